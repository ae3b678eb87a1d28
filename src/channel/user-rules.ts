/**
 * What shards have to know of users who may not do everything, since scripts call commands there: the number of each
 * client's user, and the users' lines. The door writes both before such a client's script is sent. A line is as in an ACL file, behind
 * the user's number and a space.
*/
import { SharedValue } from './shared-value.ts';

export class UserRules {
  /** The address space that is reserved. Memory is taken as there are lines. */
  static readonly byteLength = 16 * 1024 * 1024;

  /** The number of each client's user, at the client's position among the door's sessions; 0 if the user may do everything. */
  readonly userOfClient: Uint32Array;
  readonly #lines: SharedValue<readonly string[]>;

  constructor(buffer: SharedArrayBuffer, byteOffset: number, userOfClient: Uint32Array) {
    this.userOfClient = userOfClient;
    this.#lines = new SharedValue<readonly string[]>(buffer, byteOffset, UserRules.byteLength, []);
  }

  /** Writes the lines, one character a byte. Those for which there is no room are left out: without rules nothing is allowed. */
  write(lines: readonly string[]): void {
    for (let count = lines.length; !this.#lines.set(lines.slice(0, count));) count = Math.floor(count * 0.9);
  }

  /** The array is the same until the lines change. */
  read(): readonly string[] {
    return this.#lines.value;
  }
}
