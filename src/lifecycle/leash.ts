/**
 * Ties a server to the test that has started it (src/testing), with a socket at the descriptor that TESSERA_LEASH names. When the
 * socket closes, however the test has ended, the server ends too. Over the same socket the test sends lines with orders that
 * clients cannot give.
 *
 *   to the server:   hold      answer nobody, not even other nodes, until `go`
 *                    advance N move all clocks forward by N milliseconds
 *                    freeze    make all clocks stand still, until `unfreeze`
 *   to the test:     ready     clients are served
 *                    done      what was said last has been done
 *
 * A server that several tests share belongs to the process that runs them, which TESSERA_LEASH_OWNER names, and ends after that one.
 */
import { existsSync, readSync, rmSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { advanceClocks, holdClocks } from '../base/clock.ts';
import { isAlive } from '../base/is-alive.ts';

const holdPollMs = 5;
const ownerPollMs = 300;

export class Leash {
  readonly #descriptor: number;
  /** A directory that is removed at the end, since nobody needs it after the test. */
  readonly #directory: string | undefined;
  #unread = '';
  #isHeld = false;

  private constructor(descriptor: number, directory: string | undefined, owner: number | undefined) {
    this.#descriptor = descriptor;
    this.#directory = directory;
    const socket = new Socket({ fd: descriptor, readable: true, writable: false });
    socket.on('data', (bytes: Buffer) => this.#take(bytes.toString('latin1')));
    if (owner === undefined) {
      socket.on('error', () => this.#end());
      socket.on('close', () => this.#end());
    } else {
      socket.on('error', () => {});
      process.on('exit', () => this.#removeFiles());
      setInterval(() => { if (!isAlive(owner)) this.#endWithRun(); }, ownerPollMs).unref();
    }
    socket.unref();
  }

  static isThere({ TESSERA_LEASH: descriptor }: NodeJS.ProcessEnv): boolean {
    return descriptor !== undefined;
  }

  /** Returns the leash of this process, if it has one. */
  static find({ TESSERA_LEASH: descriptor, TESSERA_LEASH_DIRECTORY: directory, TESSERA_LEASH_OWNER: owner }: NodeJS.ProcessEnv): Leash | undefined {
    return descriptor === undefined ? undefined : new Leash(Number(descriptor), directory, owner === undefined ? undefined : Number(owner));
  }

  ready(): void {
    this.#say('ready');
  }

  #take(text: string): void {
    this.#unread += text;
    for (let end = this.#unread.indexOf('\n'); end >= 0; end = this.#unread.indexOf('\n')) {
      const [word, number] = this.#unread.slice(0, end).split(' ');
      this.#unread = this.#unread.slice(end + 1);
      if (word === 'advance') advanceClocks(Number(number));
      if (word === 'freeze' || word === 'unfreeze') holdClocks(word === 'freeze');
      this.#say('done');
      this.#isHeld = word === 'hold' || (this.#isHeld && word !== 'go');
      if (this.#isHeld) this.#hold();
    }
  }

  /** Blocks this thread until the next line comes. Everything that answers others is then blocked too. */
  #hold(): void {
    const bytes = Buffer.alloc(64);
    const pause = new Int32Array(new SharedArrayBuffer(4));
    while (!this.#unread.includes('\n')) {
      try {
        const length = readSync(this.#descriptor, bytes);
        if (length === 0) this.#end();
        this.#unread += bytes.toString('latin1', 0, length);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') this.#end();
        Atomics.wait(pause, 0, 0, holdPollMs);
      }
    }
  }

  #say(word: string): void {
    try {
      writeSync(this.#descriptor, `${word}\n`);
    } catch {
      this.#end();
    }
  }

  #end(): never {
    this.#removeFiles();
    process.exit(0);
  }

  /** Ends with the process that ran the tests. The folder of its servers is of no more use. */
  #endWithRun(): never {
    if (this.#directory !== undefined) removeSharedFolder(dirname(this.#directory));
    process.exit(0);
  }

  #removeFiles(): void {
    if (this.#directory !== undefined) rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** Removes a folder that other servers may be removing too. rmSync stops without an error at an entry that another process has just removed. */
export function removeSharedFolder(path: string): void {
  while (existsSync(path)) rmSync(path, { recursive: true, force: true });
}
