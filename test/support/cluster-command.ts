/** Runs `tessera cluster` as a person does, and takes care that no node of a cluster outlives the tests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isAlive } from '../../src/base/is-alive.ts';
import { atExit } from './at-exit.ts';
import { makeTempDir } from './temp-dir.ts';

const launcher = new URL('../../src/launch.sh', import.meta.url).pathname;

export interface Outcome {
  readonly code: number | null;
  readonly output: string;
  readonly errors: string;
}

type OnOutput = (output: string, interrupt: (signal?: NodeJS.Signals) => void, pid: number) => void;

/** Runs `tessera cluster`; `onOutput` sees what has come so far, and the process. */
export async function tessera(words: readonly string[], onOutput?: OnOutput): Promise<Outcome> {
  return await runProgram(['cluster', ...words], onOutput);
}

export async function runProgram(words: readonly string[], onOutput?: OnOutput, environment = {}): Promise<Outcome> {
  const child = spawn('sh', [launcher, ...words], { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, REDISCLI_AUTH: undefined, npm_lifecycle_event: undefined, ...environment } });
  let [output, errors] = ['', ''];
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString();
    onOutput?.(output, (signal = 'SIGINT') => child.kill(signal), child.pid!);
  });
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, output, errors };
}

/** Returns the processes that run in directories of `root`. */
export function processesIn(root: string): number[] {
  const names = existsSync(root) ? readdirSync(root) : [];
  return names.map((name) => join(root, name, 'tessera.pid')).filter((path) => existsSync(path)).map((path) => Number(readFileSync(path, 'utf8'))).filter(isAlive);
}

/** Returns a directory in which a cluster can be made. Processes that still run there at exit are killed, so that none outlives the tests. */
export function newRoot(): string {
  const root = join(makeTempDir('cluster-cli'), 'cluster');
  atExit(() => processesIn(root).forEach((pid) => process.kill(pid, 'SIGKILL')));
  return root;
}
