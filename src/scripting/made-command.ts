/** A command that a script puts together from Lua values, in buffers that serve one after the other. */
import { madeCommandKeptBytes } from '../base/capacities.ts';
import { DOUBLE_TEXT_BYTES_MAX, writeDouble } from '../base/format-double.ts';
import { freeReplaced } from '../base/spare-memory.ts';
import { countCopied } from '../lua/countdown.ts';
import { LuaError, placeAt } from '../lua/lua-error.ts';
import { putText } from '../lua/text-bytes.ts';
import type { LuaValue } from '../lua/value.ts';
import { MAX_COMMAND_BYTES } from '../protocol/request-limits.ts';
import { Request } from '../protocol/request.ts';

const firstBytes = 16 * 1024;

export class MadeCommand {
  /** The command as everything else reads it, once it has ended. */
  readonly request = new Request();
  #bytes = new Uint8Array(firstBytes);
  #words = new Int32Array(this.#bytes.buffer);
  /** The position at which the next argument begins. */
  #at = 0;
  #argc = 0;

  /** Begins a command of `argc` arguments with its name. */
  begin(argc: number): void {
    const { request } = this;
    if (request.args.length < argc * 2) request.args = new Int32Array(argc * 4);
    this.#at = 0;
    this.#argc = 0;
  }

  /** Adds the first argument. Bytes are copied faster than a string's characters. */
  addName(name: Uint8Array): void {
    const bytes = this.#bytes;
    const { args } = this.request;
    for (let i = 0; i < name.length; i++) bytes[i] = name[i]!;
    args[0] = 0;
    args[1] = this.#at = name.length;
    this.#argc = 1;
  }

  /** Adds an argument. Returns false if the value can be none. */
  add(value: LuaValue): boolean {
    const from = this.#at;
    if (typeof value === 'string') this.#putText(value);
    else if (typeof value === 'number') this.#putNumber(value);
    else return false;
    const { args } = this.request;
    args[this.#argc * 2] = from;
    args[this.#argc * 2 + 1] = this.#at - from;
    this.#argc++;
    return true;
  }

  end(): void {
    const { request } = this;
    request.argc = this.#argc;
    request.bytes = this.#bytes;
    request.next = this.#at;
  }

  /** Returns a hash of the arguments so far, which is not negative. */
  fingerprint(): number {
    const words = this.#words;
    const { args } = this.request;
    const end = this.#at;
    let hash = 0;
    for (let i = 0; i < this.#argc; i++) hash = mix(hash, args[i * 2 + 1]! + 1);
    for (let i = 0; i < end >>> 2; i++) hash = mix(hash, words[i]!);
    for (let i = end & ~3; i < end; i++) hash = mix(hash, this.#bytes[i]!);
    return hash >>> 2;
  }

  /** Gives back what a large command has taken. */
  release(): void {
    if (this.#bytes.length > madeCommandKeptBytes) this.request.bytes = this.#use(new Uint8Array(firstBytes));
  }

  #putText(text: string): void {
    const { length } = text;
    if (this.#at + length > this.#bytes.length) this.#grow(length);
    putText(this.#bytes, this.#at, text, length);
    this.#at += length;
  }

  #putNumber(value: number): void {
    if (Number.isNaN(value)) return this.#putText('-nan');
    if (this.#at + DOUBLE_TEXT_BYTES_MAX > this.#bytes.length) this.#grow(DOUBLE_TEXT_BYTES_MAX);
    this.#at = writeDouble(this.#bytes, this.#at, value + 0);
  }

  #grow(length: number): void {
    const neededBytes = this.#at + length;
    if (neededBytes > MAX_COMMAND_BYTES) throw new LuaError('not enough memory', placeAt(1));
    countCopied(neededBytes);
    // The options behind a large value must not double the buffer.
    const wantedBytes = Math.max(this.#bytes.length * 2, neededBytes + firstBytes);
    const wider = new Uint8Array(Math.min(MAX_COMMAND_BYTES, wantedBytes));
    wider.set(this.#bytes.subarray(0, this.#at));
    this.#use(wider);
  }

  #use(bytes: Uint8Array<ArrayBuffer>): Uint8Array {
    freeReplaced(this.#bytes);
    this.#words = new Int32Array(bytes.buffer, 0, bytes.length >>> 2);
    return (this.#bytes = bytes);
  }
}

function mix(hash: number, word: number): number {
  const sum = hash ^ word;
  return Math.imul(sum ^ (sum >>> 15), 0x2c1b3c6d);
}
