/**
 * Cuts a stream of RESP2 into whole replies, which stay bytes. A parser would make an object of each element, and those take many times
 * the memory of the reply.
 */

const ARRAY = 0x2a;
const BULK = 0x24;
const DIGIT_ZERO = 0x30;
const LF = 0x0a;
const MINUS = 0x2d;

export class ReplySplitter {
  readonly #onReply: (reply: Buffer) => void;
  /** What earlier chunks had of the current reply, and the number of values that it still lacks. */
  #parts: Buffer[] = [];
  #missingValues = 1;
  /** The first byte of the current line, or 0 between lines, and the length that it announces. That of a nil is below 0. */
  #type = 0;
  #length = 0;
  /** The bytes of a bulk string that have yet to come, with its line end. */
  #missingBytes = 0;

  constructor(onReply: (reply: Buffer) => void) {
    this.#onReply = onReply;
  }

  /** Reads the next bytes, of which it keeps views. */
  feed(chunk: Buffer): void {
    let start = 0;
    for (let at = 0; at < chunk.length;) {
      if (this.#missingBytes > 0) {
        const skipped = Math.min(this.#missingBytes, chunk.length - at);
        at += skipped;
        this.#missingBytes -= skipped;
      } else {
        this.#readLineByte(chunk[at++]!);
      }
      if (this.#missingValues > 0 || this.#missingBytes > 0) continue;
      this.#end(chunk.subarray(start, at));
      start = at;
    }
    if (start < chunk.length) this.#parts.push(chunk.subarray(start));
  }

  #readLineByte(byte: number): void {
    if (this.#type === 0) {
      this.#type = byte;
      this.#length = 0;
    } else if (byte === LF) {
      if (this.#type === BULK && this.#length >= 0) this.#missingBytes = this.#length + 2;
      if (this.#type === ARRAY && this.#length > 0) this.#missingValues += this.#length;
      this.#missingValues--;
      this.#type = 0;
    } else if (byte === MINUS) {
      this.#length = -Infinity;
    } else if (byte >= DIGIT_ZERO) {
      this.#length = this.#length * 10 + byte - DIGIT_ZERO;
    }
  }

  #end(last: Buffer): void {
    const reply = this.#parts.length === 0 ? last : Buffer.concat([...this.#parts.splice(0), last]);
    this.#missingValues = 1;
    this.#onReply(reply);
  }
}
