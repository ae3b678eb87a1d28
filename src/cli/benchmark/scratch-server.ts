/**
 * A contestant's process: on loopback, with a random password, pinned to its CPUs, and in a temporary directory.
 *
 * A shell in a session of its own guards it. When the shell's standard input closes, it kills the server and removes
 * the directory. So nothing stays however this process ends, even by SIGKILL.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onCpus } from '../../benchmark/affinity.ts';
import type { RoundTrip } from '../../benchmark/exchanges.ts';
import { fieldsOf } from '../../health/info-fields.ts';
import { type Client, withClient } from '../connect.ts';
import { ErrorReply } from '../move/resp-reader.ts';
import { CommandError } from '../usage.ts';
import type { Contestant } from './contestants.ts';

export const loopback = '127.0.0.1';

/** The first line of input starts the server. The last kill is for children that a peer has forked. */
const guardScript = `
  if read -r _; then
    "$@" 2>&1 &
    exec > /dev/null 2>&1
    read -r _
    kill -9 $!
    wait
  fi
  rm -rf "$0"
  kill -9 0`;
const patienceMs = 60_000;
const logLengthMax = 1500;

export class ScratchServer {
  readonly contestant: Contestant;
  readonly port: number;
  readonly password = randomUUID();
  pid = 0;
  readonly #directory = mkdtempSync(resolve(tmpdir(), 'tessera-benchmark-'));
  readonly #configPath = join(this.#directory, 'server.conf');
  readonly #guard: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  #log = '';
  #isReady = false;

  constructor(contestant: Contestant, cpus: readonly number[], port: number) {
    this.contestant = contestant;
    this.port = port;
    const words = ['-c', guardScript, this.#directory, ...contestant.command, this.#configPath];
    const env = { ...process.env, NOTIFY_SOCKET: undefined };
    this.#guard = onCpus(cpus, () => spawn('/bin/sh', words, { detached: true, env }));
    this.#closed = once(this.#guard, 'close').catch((error: Error) => (this.#log = error.message));
    this.#guard.stdin.on('error', () => undefined);
    this.#guard.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.#isReady ||= /ready to accept connections/i.test(this.#log + text);
      this.#log = (this.#log + text).slice(-logLengthMax);
    });
  }

  get cores(): number {
    return this.contestant.cores;
  }

  /** The error to report if the server has ended. */
  get failure(): CommandError | undefined {
    return this.#guard.stdout.readable ? undefined : this.#error('has ended');
  }

  async start(): Promise<void> {
    const directives = {
      ...this.contestant.directives,
      bind: loopback,
      port: this.port,
      requirepass: this.password,
      dir: this.#directory,
      save: '',
    };
    const lines = Object.entries(directives).map(([name, value]) => `${name} ${JSON.stringify(value)}\n`);
    writeFileSync(this.#configPath, lines.join(''));
    this.#guard.stdin.write('\n');
    for (const endMs = performance.now() + patienceMs; !this.#isReady; await sleep(20)) {
      if (this.failure !== undefined || performance.now() > endMs) throw this.#error('has not started');
    }
    this.pid = Number(fieldsOf(await this.#withClient((client) => client.text('INFO', 'server'))).get('process_id'));
    if (!(this.pid > 1)) throw this.#error('tells no process ID of this host');
  }

  /** Suspends or resumes a peer, whose I/O threads may spin while it is idle. */
  setIdle(isIdle: boolean): void {
    if (this.contestant.product !== 'Tessera' && this.cores > 1) process.kill(this.pid, isIdle ? 'SIGSTOP' : 'SIGCONT');
  }

  /** Throws CommandError at an error reply. */
  async send(pipelines: readonly RoundTrip[]): Promise<void> {
    await this.#withClient(async (client) => {
      for (const { bytes, replyCount } of pipelines) {
        const error = (await client.send(bytes, replyCount)).find((reply) => reply instanceof ErrorReply);
        if (error !== undefined) throw new CommandError(`${this.contestant.name} says: ${error.text}`);
      }
    });
  }

  async stop(): Promise<void> {
    this.#guard.stdin.destroy();
    await this.#closed;
  }

  #withClient<T>(use: (client: Client) => Promise<T>): Promise<T> {
    const access = { login: { user: undefined, password: this.password }, silenceMsMax: patienceMs };
    return withClient({ host: loopback, port: this.port }, access, use);
  }

  #error(what: string): CommandError {
    return new CommandError(`the server "${this.contestant.name}" ${what}. Its log ends with:\n${this.#log.trim()}`);
  }
}
