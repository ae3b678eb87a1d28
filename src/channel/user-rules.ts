/**
 * What shards have to know of users who may not do everything, since scripts call commands there: the number of each
 * client's user, and the users' lines. The door writes both before such a client's script is sent.
 *
 *   int32 words: [0] lock   [1] changes with the lines   [2] bytes of the lines
 *   then a line for each user, as in an ACL file, behind the user's number and a space
 */
import { locked } from './shared-lock.ts';

const lockWord = 0;
const versionWord = 1;
const lengthWord = 2;
const headBytes = 64;

export class UserRules {
  /** The address space that is reserved. Memory is taken as there are lines. */
  static readonly byteLength = 16 * 1024 * 1024;

  /** The number of each client's user, at the client's position among the door's sessions. */
  readonly userOfClient: Uint32Array;
  readonly #words: Int32Array;
  readonly #text: Buffer;

  constructor(buffer: SharedArrayBuffer, byteOffset: number, userOfClient: Uint32Array) {
    this.userOfClient = userOfClient;
    this.#words = new Int32Array(buffer, byteOffset, headBytes / 4);
    this.#text = Buffer.from(buffer, byteOffset + headBytes, UserRules.byteLength - headBytes);
  }

  /** A number that changes with the lines. */
  get version(): number {
    return Atomics.load(this.#words, versionWord);
  }

  /** Writes the lines, one character a byte. Those for which there is no room are left out: without rules nothing is allowed. */
  write(lines: readonly string[]): void {
    locked(this.#words, lockWord, () => {
      let length = 0;
      for (const line of lines) {
        if (length + line.length + 1 > this.#text.length) break;
        length += this.#text.write(`${line}\n`, length, 'latin1');
      }
      this.#words[lengthWord] = length;
      Atomics.add(this.#words, versionWord, 1);
    });
  }

  read(): readonly string[] {
    return locked(this.#words, lockWord, () => this.#text.toString('latin1', 0, this.#words[lengthWord]).split('\n').slice(0, -1));
  }
}
