/**
 * A server as a child process of a test. It ends when the test process does, however that ends, and never keeps it from ending:
 * each of them holds one end of a socket (src/lifecycle/leash.ts).
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { launchCommand } from './launch-command.ts';
import { ServerError } from './server-error.ts';

const leashDescriptor = 3;
const lastWordsMax = 4000;
/** What is loaded into the tests' process, and what is measured there, is not for the server. */
const forTestsOnly = { NODE_OPTIONS: undefined, NODE_V8_COVERAGE: undefined };
const stopMsMax = 10_000;

interface Asking {
  readonly word: 'ready' | 'done';
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #leash: Socket;
  readonly #directory: string;
  readonly #ended: Promise<void>;
  readonly #asking: Asking[] = [];
  /** The last output of the server. */
  #words = '';
  #isEnded = false;

  /**
   * Starts a server. `words` are those of a command line. The process has a directory of its own until `removeFiles` is called. With an
   * `owner` it outlives this process and ends with that one.
   */
  constructor(words: readonly string[], directory = makeDirectory(), owner?: number) {
    this.#directory = directory;
    const { program, words: before, environment } = launchCommand();
    // An attempt before this one, whose port was taken, has removed it.
    mkdirSync(directory, { recursive: true });
    this.#child = spawn(program, [...before, '--dir', directory, ...words], {
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
      env: {
        ...process.env, ...forTestsOnly, ...environment, TESSERA_LEASH: String(leashDescriptor), TESSERA_LEASH_DIRECTORY: directory,
        ...(owner === undefined ? {} : { TESSERA_LEASH_OWNER: String(owner) }),
      },
      detached: owner !== undefined,
    });
    this.#leash = this.#child.stdio[leashDescriptor] as Socket;
    this.#leash.on('data', (bytes: Buffer) => this.#hear(bytes.toString('latin1')));
    this.#leash.on('error', () => undefined);
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      stream.on('data', (bytes: Buffer) => { this.#words = `${this.#words}${bytes}`.slice(-lastWordsMax); });
      (stream as Socket).unref();
    }
    this.#ended = new Promise((resolve) => {
      this.#child.once('error', (error) => this.#end(error.message, resolve));
      // Only at this event has all output of the server arrived.
      this.#child.once('close', (code, signal) => this.#end(`it ended with ${signal ?? `code ${code}`}`, resolve));
    });
  }

  get pid(): number {
    return this.#child.pid!;
  }

  get isRunning(): boolean {
    return !this.#isEnded;
  }

  /** Resolves once clients are served. Rejects with the last output of the server if it ends instead. */
  async ready(): Promise<void> {
    await this.#answer('ready');
    this.#child.unref();
  }

  /** Writes a line to the leash, and resolves when the server has carried it out. */
  async say(line: string): Promise<void> {
    this.#leash.write(`${line}\n`);
    await this.#answer('done');
  }

  /** Stops the server in order. Resolves when it has ended. */
  async stop(): Promise<void> {
    await this.#endBy('SIGTERM');
  }

  async kill(): Promise<void> {
    await this.#endBy('SIGKILL');
  }

  /** Removes the files of the server. Called when it will not be started with them again. */
  removeFiles(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #endBy(signal: NodeJS.Signals): Promise<void> {
    if (this.#isEnded) return;
    this.#child.ref();
    this.#child.kill(signal);
    const insisting = setTimeout(() => this.#child.kill('SIGKILL'), stopMsMax);
    await this.#ended;
    clearTimeout(insisting);
  }

  async #answer(word: Asking['word']): Promise<void> {
    if (this.#isEnded) throw this.#failure('it is not running');
    this.#leash.ref();
    try {
      await new Promise<void>((resolve, reject) => { this.#asking.push({ word, resolve, reject }); });
    } finally {
      if (this.#asking.length === 0) this.#leash.unref();
    }
  }

  #hear(text: string): void {
    for (const word of text.split('\n')) {
      const at = this.#asking.findIndex((asking) => asking.word === word);
      if (at >= 0) this.#asking.splice(at, 1)[0]!.resolve();
    }
  }

  #end(reason: string, resolve: () => void): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    for (const { reject } of this.#asking.splice(0)) reject(this.#failure(reason));
    resolve();
  }

  #failure(reason: string): ServerError {
    const words = this.#words.trim();
    return new ServerError(`The server does not serve: ${reason}.${words === '' ? '' : ` Its last words:\n${words}`}`);
  }
}

export function makeDirectory(): string {
  // This throws where no server can be started, before anything is left behind.
  launchCommand();
  return mkdtempSync(join(tmpdir(), 'tessera-'));
}
