/**
 * Finds where replies end in a stream of RESP2 or RESP3, so that they can be passed on as bytes. A parser would make an object of each
 * element, and those take many times the memory of the reply.
 */

const DIGIT_ZERO = 0x30;
const LF = 0x0a;
const MINUS = 0x2d;

/** What follows a line, by its first byte. */
const Follows = { unknown: 0, nothing: 1, bytes: 2, values: 3, pairs: 4, attributes: 5 } as const;
const followsOf = new Uint8Array(256);
for (const [types, follows] of [
  ['+-:_,#(', Follows.nothing], ['$=!', Follows.bytes], ['*~>', Follows.values], ['%', Follows.pairs], ['|', Follows.attributes],
] as const) for (const type of Buffer.from(types)) followsOf[type] = follows;

/** The results of `scan` that are no position. */
export const Scan = { incomplete: -1, malformed: -2 } as const;

export class ReplyScanner {
  /** The number of values that the current reply still lacks. */
  #missingValues = 1;
  /** What follows the current line; `unknown` between lines. */
  #follows: number = Follows.unknown;
  /** The length that the current line announces, and whether it is that of a nil. */
  #length = 0;
  #isNil = false;
  /** The bytes of a string that have yet to come, with its line end. */
  #missingBytes = 0;

  /** Reads on from `start`. Returns the position behind the current reply, or one of Scan. The next call begins where this one has ended. */
  scan(bytes: Uint8Array, start: number, end: number): number {
    for (let at = start; at < end;) {
      if (this.#missingBytes > 0) {
        const skipped = Math.min(this.#missingBytes, end - at);
        at += skipped;
        this.#missingBytes -= skipped;
      } else if (this.#follows === Follows.unknown) {
        this.#follows = followsOf[bytes[at++]!]!;
        if (this.#follows === Follows.unknown) return Scan.malformed;
        continue;
      } else {
        at = this.#readLine(bytes, at, end);
      }
      if (this.#missingValues > 0 || this.#missingBytes > 0) continue;
      this.#missingValues = 1;
      return at;
    }
    return Scan.incomplete;
  }

  #readLine(bytes: Uint8Array, start: number, end: number): number {
    const hasLength = this.#follows !== Follows.nothing;
    for (let at = start; at < end;) {
      const byte = bytes[at++]!;
      if (byte === LF) {
        this.#endLine();
        return at;
      }
      if (hasLength && byte >= DIGIT_ZERO) this.#length = this.#length * 10 + byte - DIGIT_ZERO;
      else if (byte === MINUS) this.#isNil = true;
    }
    return end;
  }

  #endLine(): void {
    const follows = this.#isNil ? Follows.nothing : this.#follows;
    if (follows === Follows.bytes) this.#missingBytes = this.#length + 2;
    else if (follows === Follows.values) this.#missingValues += this.#length;
    else if (follows !== Follows.nothing) this.#missingValues += this.#length * 2;
    // Attributes stand before a value and do not count as one.
    if (follows !== Follows.attributes) this.#missingValues--;
    this.#follows = Follows.unknown;
    this.#length = 0;
    this.#isNil = false;
  }
}
