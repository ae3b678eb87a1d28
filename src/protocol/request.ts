/**
 * A command as it lies in the bytes that a client has sent. Each parser has a single object of this class and sets it to one
 * command after the other, so nothing is allocated for them. Whoever needs a command for longer has to copy it.
 */
import { copyOf } from '../base/copy-bytes.ts';
import { withRoom } from '../base/with-room.ts';
import { equalsIgnoreCase, latin1 } from './ascii.ts';

/** V8 keeps an array of up to 64 bytes within its object, which is worth it since there is one for each client. */
const initialArguments = 8;
const noBytes = new Uint8Array(0);

export class Request {
  /** The index of the command's row in the table; -1 while it is not known. */
  id = -1;
  /**
   * The slot of the first key. The bits above its 16 have the answers for keys that are not here, if the slot is moving
   * (slot-decision.ts).
   */
  slot = 0;
  /** By argument, the slots of the first keys, if a door has just looked for all (door/judge/key-homes.ts). */
  keySlots: Int32Array | undefined;
  /** The command lies in `bytes[at, next)`. */
  bytes: Uint8Array = noBytes;
  at = 0;
  next = 0;
  /** The number of arguments, of which the first is the command's name. */
  argc = 0;
  /** The arguments as pairs of an offset from `at` and a length. */
  args: Int32Array;

  constructor(args = new Int32Array(initialArguments * 2)) {
    this.args = args;
  }

  /** Makes a command of words. */
  static of(id: number, words: readonly Uint8Array[]): Request {
    const request = new Request(new Int32Array(words.length * 2));
    request.id = id;
    request.bytes = Buffer.concat(words);
    request.next = request.bytes.length;
    request.argc = words.length;
    let offset = 0;
    for (const [i, { length }] of words.entries()) {
      request.args[i * 2] = offset;
      request.args[i * 2 + 1] = length;
      offset += length;
    }
    return request;
  }

  /** Takes the offsets and lengths of `argc` arguments from `words[at]` on. */
  takeArguments(words: Int32Array, at: number, argc: number): void {
    this.argc = argc;
    this.args = withRoom(this.args, argc * 2);
    for (let i = 0; i < argc * 2; i++) this.args[i] = words[at + i]!;
  }

  /** Returns the position of argument `i` in `bytes`. */
  offset(i: number): number {
    return this.at + this.args[i * 2]!;
  }

  length(i: number): number {
    return this.args[i * 2 + 1]!;
  }

  /** Returns argument `i` as text, with one character for each byte. */
  text(i: number): string {
    return latin1(this.bytes, this.offset(i), this.length(i));
  }

  is(i: number, lowerCaseWord: Uint8Array): boolean {
    return equalsIgnoreCase(this.bytes, this.offset(i), this.length(i), lowerCaseWord);
  }

  /** Forgets the bytes, so that others can use them again. */
  release(): void {
    this.bytes = noBytes;
  }

  /** Returns a copy of the command with bytes of its own. */
  copy(): Request {
    const copy = new Request(this.args.slice(0, this.argc * 2));
    copy.id = this.id;
    copy.slot = this.slot;
    copy.bytes = copyOf(this.bytes, this.at, this.next);
    copy.next = copy.bytes.length;
    copy.argc = this.argc;
    return copy;
  }

  /** Whether another request has the same row, slot and arguments. */
  equals(other: Request): boolean {
    const length = this.next - this.at;
    if (this.id !== other.id || this.slot !== other.slot || this.argc !== other.argc || length !== other.next - other.at) return false;
    for (let i = 0; i < this.argc * 2; i++) if (this.args[i] !== other.args[i]) return false;
    for (let i = 0; i < length; i++) if (this.bytes[this.at + i] !== other.bytes[other.at + i]) return false;
    return true;
  }

  /** Returns a copy with one more argument. */
  withArgument(added: Uint8Array): Request {
    const length = this.next - this.at;
    const args = new Int32Array(this.argc * 2 + 2);
    args.set(this.args.subarray(0, this.argc * 2));
    args[this.argc * 2] = length;
    args[this.argc * 2 + 1] = added.length;
    const longer = new Request(args);
    longer.id = this.id;
    longer.slot = this.slot;
    longer.bytes = Buffer.concat([this.bytes.subarray(this.at, this.next), added]);
    longer.next = longer.bytes.length;
    longer.argc = this.argc + 1;
    return longer;
  }
}
