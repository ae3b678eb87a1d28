/**
 * Changes settings of servers for a while. A child process (setting-keeper.ts) makes the changes, and undoes them when
 * its standard input closes. So they are undone even if this process is killed.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { Access, Address } from './connect.ts';
import { pathForChildren } from './standard-streams.ts';
import { CommandError } from './usage.ts';

/** A line to the child. It answers with a line of JSON: null, or the reason why the setting stays as it is. */
export interface SettingChange {
  /** The server's name, for people. */
  readonly server: string;
  readonly address: Address;
  readonly access: Access;
  readonly directive: string;
  readonly value: string;
}

/** main.ts runs the child's code for this argument. */
const keeperWord = '--keep-settings';

export class TemporarySettings {
  #child: ChildProcessByStdio<Writable, Readable, null> | undefined;
  #lines: AsyncIterator<string> | undefined;
  #closed: Promise<unknown> | undefined;
  #isOver = false;

  /** Resolves with the reason if the setting could not be changed. */
  async change(change: SettingChange): Promise<string | undefined> {
    if (this.#isOver) return 'the command is ending';
    const child = this.#child ?? this.#start();
    child.stdin.write(`${JSON.stringify({ ...change, access: accessForChild(change.access) })}\n`);
    return (await this.#nextAnswer<string | null>()) ?? undefined;
  }

  /** Undoes all changes. Resolves with a sentence for each that could not be undone. */
  async undo(): Promise<readonly string[]> {
    this.#isOver = true;
    if (this.#child === undefined) return [];
    this.#child.stdin.end();
    const failures = await this.#nextAnswer<string[]>().catch((error: Error) => [error.message]);
    await this.#closed;
    return failures;
  }

  #start(): ChildProcessByStdio<Writable, Readable, null> {
    const words = [...programWords(), keeperWord];
    // In a session of its own it outlives the terminal, and a kill of the process group.
    const child = (this.#child = spawn(process.execPath, words, { detached: true, stdio: ['pipe', 'pipe', 'ignore'] }));
    this.#closed = new Promise((resolve) => child.once('close', resolve).once('error', resolve));
    child.stdin.on('error', () => undefined);
    this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    return child;
  }

  async #nextAnswer<T>(): Promise<T> {
    const { done, value } = await this.#lines!.next();
    if (done === true) throw new CommandError('the process that puts changed settings back has ended early');
    return JSON.parse(value) as T;
  }
}

/** The source tree may have been imported by another program. */
function programWords(): string[] {
  const { url } = import.meta;
  return url.endsWith('.ts') ? [fileURLToPath(new URL('../main.ts', url))] : [...process.execArgv, process.argv[1]!];
}

/** One of the files for TLS may be this process's standard input. */
function accessForChild(access: Access): Access {
  const { tls } = access;
  if (tls === undefined) return access;
  const [caFile, certFile, keyFile] = [tls.caFile, tls.certFile, tls.keyFile].map(
    (path) => path && pathForChildren(path),
  );
  return { ...access, tls: { ...tls, caFile, certFile, keyFile } };
}
