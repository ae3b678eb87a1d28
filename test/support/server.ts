/**
 * A server process under test: Tessera or redis-server, seen alike from outside.
 *
 * It is ready when its log says so, its log is kept for the report of a failure, and it never
 * outlives the test process: the exit hook kills it, and where the host has setpriv the kernel
 * does so too when the test process itself was killed.
 */
import { execFileSync, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { atExit, atProcessExit } from './at-exit.ts';
import { withoutServers } from './redis-binary.ts';
import { patienceMs, within } from './until.ts';

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
  readonly tlsPort?: number;
  readonly unixSocket?: string;
}

export interface Launch {
  readonly command: string;
  readonly args: readonly string[];
  /** Variables beside those of this process. */
  readonly environment?: NodeJS.ProcessEnv;
  readonly address: ServerAddress;
  readonly dir: string;
  readonly readyTimeoutMs?: number;
  /** Open files the server may have (ulimit -n). */
  readonly openFilesMax?: number;
  /** The numbers of system calls that the kernel refuses to the server. */
  readonly forbiddenCalls?: readonly number[];
  readonly outlivesFile?: boolean;
}

/** Makes a further handle of a running server's process (server-pool.ts). */
interface Sharing {
  readonly owner: Server;
  readonly address: ServerAddress;
}

const READY_TEXT = 'Ready to accept connections';
const SETPRIV = '/usr/bin/setpriv';
const WITHOUT_CALLS = new URL('without-system-calls.ts', import.meta.url).pathname;
const lastWordsLength = 3000;

export class Server {
  /** The servers of the current test file that it has neither stopped nor killed. */
  static readonly inUse = new Set<Server>();
  readonly address: ServerAddress;
  readonly dir: string;
  readonly pid: number;
  readonly headStart: string;
  readonly #child: ChildProcess;
  readonly #exited: Promise<number | string>;
  readonly #readyTimeoutMs: number;
  #log = '';
  #onLog: (() => void) | undefined;

  constructor(launch: Launch | Sharing) {
    if (withoutServers) throw new Error('npm run test:unit starts no servers: a test that needs one belongs in test/e2e or test/cluster');
    this.address = launch.address;
    Server.inUse.add(this);
    if ('owner' in launch) {
      this.dir = launch.owner.dir;
      this.pid = launch.owner.pid;
      this.headStart = launch.owner.headStart;
      this.#child = launch.owner.#child;
      this.#exited = launch.owner.#exited;
      this.#readyTimeoutMs = launch.owner.#readyTimeoutMs;
      return;
    }
    this.dir = launch.dir;
    this.headStart = launch.environment?.['TESSERA_HEAD_START'] ?? '';
    this.#readyTimeoutMs = launch.readyTimeoutMs ?? 2 * patienceMs;
    const words = guarded(launch);
    this.#child = spawn(words[0]!, words.slice(1), {
      cwd: launch.dir, stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...launch.environment },
    });
    this.pid = this.#child.pid ?? 0;
    (launch.outlivesFile === true ? atProcessExit : atExit)(() => void this.kill());
    const collect = (text: Buffer): void => {
      this.#log += text.toString();
      this.#onLog?.();
    };
    this.#child.stdout?.on('data', collect);
    this.#child.stderr?.on('data', collect);
    this.#exited = new Promise((resolve) => {
      this.#child.once('error', (error) => resolve(error.message));
      this.#child.once('close', (code, signal) => resolve(code ?? signal ?? 'unknown'));
    });
  }

  get log(): string {
    return this.#log;
  }

  /** The exit code, or the name of the signal that ended the process. */
  get exited(): Promise<number | string> {
    return this.#exited;
  }

  /**
   * Returns what the report of a lost connection needs: the last that the server logged, and how it ended if it has, or does
   * within a second.
   */
  async lastWords(): Promise<string> {
    const end = await within('an end', this.#exited, 1000).catch(() => undefined);
    return `${this.log.slice(-lastWordsLength)}\n(${end === undefined ? 'it runs on' : `it ended with ${end}`})`;
  }

  /** Waits until the log says that connections are accepted. */
  async ready(): Promise<this> {
    const said = new Promise<void>((resolve) => {
      this.#onLog = () => this.#log.includes(READY_TEXT) && resolve();
      this.#onLog();
    });
    const ended = this.#exited.then((code) => {
      throw new Error(`the server ended with ${code} before it was ready`);
    });
    try {
      await within('the server is ready', Promise.race([said, ended]), this.#readyTimeoutMs);
    } catch (error) {
      this.#child.kill('SIGKILL');
      throw new Error(`${(error as Error).message}\n${this.#log}`, { cause: error });
    } finally {
      ended.catch(() => undefined);
    }
    return this;
  }

  /** Ordered shutdown: SIGTERM must lead to exit code 0. */
  async stop(): Promise<void> {
    Server.inUse.delete(this);
    this.#child.kill('SIGTERM');
    try {
      const code = await within('the server stops after SIGTERM', this.#exited);
      if (code !== 0) throw new Error(`the server ended with ${code} after SIGTERM`);
    } catch (error) {
      this.#child.kill('SIGKILL');
      throw new Error(`${(error as Error).message}\n${this.#log}`, { cause: error });
    }
  }

  /** kill -9, as a crash. */
  async kill(): Promise<void> {
    Server.inUse.delete(this);
    this.#child.kill('SIGKILL');
    await this.#exited;
  }

  /** Resident memory now, as the kernel counts it. */
  residentBytes(): number {
    if (process.platform !== 'linux') return Number(execFileSync('ps', ['-o', 'rss=', '-p', String(this.pid)], { encoding: 'utf8' })) * 1024;
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8');
    return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1] ?? Number.NaN) * 1024;
  }
}

function guarded(launch: Launch): string[] {
  const words = [launch.command, ...launch.args];
  if (launch.openFilesMax !== undefined) {
    words.unshift('/bin/sh', '-c', `ulimit -n ${launch.openFilesMax} && exec "$@"`, 'sh');
  }
  if (launch.forbiddenCalls !== undefined) {
    if (!words[0]!.startsWith('/')) words.unshift('/usr/bin/env');
    words.unshift(process.execPath, WITHOUT_CALLS, launch.forbiddenCalls.join(','));
  }
  if (existsSync(SETPRIV)) words.unshift(SETPRIV, '--pdeathsig', 'KILL', '--');
  return words;
}
