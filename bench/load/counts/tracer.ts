/** Builds and drives tracer.c, which counts the instructions of one thread of one server. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { makeTempDir } from '../../../test/support/temp-dir.ts';
import { until } from '../../../test/support/until.ts';

const source = join(import.meta.dirname, 'tracer.c');
/** The clock stops a little ahead, since it must not go back for a server that has just read it. */
const leadMs = 200;

/** Returns why this host cannot count instructions, or undefined if it can. */
export function obstacleToCounting(): string | undefined {
  if (process.platform !== 'linux' || process.arch !== 'x64') return 'counting instructions needs Linux on x86-64';
  if (linuxFfi() === undefined) return 'counting instructions needs Node 26.9 or newer';
  if (spawnSync('cc', ['--version']).status !== 0) return 'counting instructions needs a C compiler as `cc`';
  const { status, stderr } = spawnSync(compile(makeTempDir('tracer'), 'tracer'), { encoding: 'utf8' });
  return status === 0 ? undefined : `counting instructions needs ptrace, which this host refuses (${stderr?.trim()})`;
}

export class Tracer {
  readonly #dir = makeTempDir('tracer');
  readonly #clockFile = join(this.#dir, 'clock');
  readonly #countsFile = join(this.#dir, 'counts');
  /** The variables with which the server has to start. */
  readonly environment = {
    CLOCK_FILE: this.#clockFile,
    LD_PRELOAD: compile(this.#dir, 'clock.so', '-DPRELOADED', '-shared', '-fPIC', '-ldl'),
  };
  #thread = 0;

  constructor() {
    writeFileSync(this.#clockFile, new BigInt64Array(4));
  }

  /** Stops the server's clock for good. */
  stopClock(): void {
    const file = openSync(this.#clockFile, 'r+');
    const [wallNs, uptimeNs] = [BigInt(Date.now() + leadMs) * 1_000_000n, process.hrtime.bigint()];
    // The times are in place before the first word tells the server to use them.
    writeSync(file, BigInt64Array.of(0n, wallNs, uptimeNs + BigInt(leadMs * 1e6)));
    writeSync(file, BigInt64Array.of(1n), 0, 8, 0);
    closeSync(file);
  }

  /** Single-steps a thread from now on. The tracer ends with the server. */
  async attach(thread: number): Promise<void> {
    const counts = openSync(this.#countsFile, 'w');
    const { pid } = spawn(compile(this.#dir, 'tracer'), [String(thread)], {
      stdio: ['ignore', counts, 'inherit'],
    });
    closeSync(counts);
    this.#thread = thread;
    await until('the tracer is attached', () => this.#status().includes(`TracerPid:\t${pid}\n`));
  }

  /** Returns the instructions of the longest wake-up during `exchange`. The others come from timeouts. */
  async count(exchange: () => Promise<unknown>): Promise<number> {
    const earlier = await this.#wakeUps(0);
    await exchange();
    return Math.max(...(await this.#wakeUps(earlier.length)).slice(earlier.length));
  }

  /** Waits until the thread sleeps after more than so many wake-ups, and returns the instructions of each. */
  #wakeUps(knownCount: number): Promise<number[]> {
    return until('the traced thread sleeps', () => {
      if (!this.#status().includes('State:\tS')) return undefined;
      const counts = readFileSync(this.#countsFile, 'latin1').split('\n').slice(0, -1).map(Number);
      return counts.length > knownCount && counts;
    });
  }

  #status(): string {
    return readFileSync(`/proc/${this.#thread}/status`, 'latin1');
  }
}

function compile(dir: string, name: string, ...options: string[]): string {
  execFileSync('cc', ['-O2', '-o', join(dir, name), source, ...options]);
  return join(dir, name);
}
