/** Writes and reads `REPLCONF ACK offset [FACK synced]`, which a synchronous replica sends for each round. */
import { integerLength, parseInteger, writeInteger } from '../protocol/ascii.ts';

const [plainHead, syncedHead] = [3, 5].map((argc) => Buffer.from(`*${argc}\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n`));
const syncedWord = Buffer.from('$4\r\nFACK\r\n');
const [dollar, carriageReturn, lineFeed] = Buffer.from('$\r\n');

export class Acknowledgement {
  offset = 0;
  /** The offset that is on the replica's disk; -1 if it has no AOF. */
  synced = -1;
  /** What `write` has written. */
  readonly bytes = new Uint8Array(128);
  /** The number that `#readNumber` has found. */
  #number = 0;

  /** Returns the number of bytes. */
  write(): number {
    const { bytes, offset, synced } = this;
    const end = writeNumber(bytes, writeWord(bytes, 0, synced < 0 ? plainHead! : syncedHead!), offset);
    return synced < 0 ? end : writeNumber(bytes, writeWord(bytes, end, syncedWord), synced);
  }

  /** Returns the end of the acknowledgement at `start`; -1 if anything else is there, or only a part of one. */
  read(bytes: Uint8Array, start: number, end: number): number {
    const hasSynced = bytes[start + 1] === syncedHead![1];
    let at = this.#readNumber(bytes, skipWord(bytes, start, hasSynced ? syncedHead! : plainHead!), end);
    this.offset = this.#number;
    if (hasSynced) at = this.#readNumber(bytes, skipWord(bytes, at, syncedWord), end);
    this.synced = hasSynced ? this.#number : -1;
    return at;
  }

  #readNumber(bytes: Uint8Array, at: number, end: number): number {
    if (at < 0 || at + 7 > end || bytes[at] !== dollar) return -1;
    const lengthDigits = bytes[at + 2] === carriageReturn ? 1 : 2;
    const length = parseInteger(bytes, at + 1, lengthDigits);
    const first = at + lengthDigits + 3;
    if (!(length > 0 && first + length + 2 <= end && endsLine(bytes, first - 2) && endsLine(bytes, first + length))) {
      return -1;
    }
    this.#number = parseInteger(bytes, first, length);
    return this.#number >= 0 && this.#number !== Infinity ? first + length + 2 : -1;
  }
}

function writeWord(bytes: Uint8Array, at: number, word: Uint8Array): number {
  for (let i = 0; i < word.length; i++) bytes[at + i] = word[i]!;
  return at + word.length;
}

function writeNumber(bytes: Uint8Array, at: number, number: number): number {
  bytes[at] = dollar!;
  return endLine(
    bytes,
    writeInteger(bytes, endLine(bytes, writeInteger(bytes, at + 1, integerLength(number))), number),
  );
}

function endLine(bytes: Uint8Array, at: number): number {
  bytes[at] = carriageReturn!;
  bytes[at + 1] = lineFeed!;
  return at + 2;
}

function skipWord(bytes: Uint8Array, at: number, word: Uint8Array): number {
  if (at < 0) return -1;
  for (let i = 0; i < word.length; i++) if (bytes[at + i] !== word[i]) return -1;
  return at + word.length;
}

function endsLine(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === carriageReturn && bytes[at + 1] === lineFeed;
}
