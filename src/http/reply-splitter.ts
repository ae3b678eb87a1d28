/** Cuts a stream of RESP into whole replies, which stay bytes. */
import { ReplyScanner } from '../protocol/reply-scanner.ts';

export class ReplySplitter {
  readonly #onReply: (reply: Buffer) => void;
  readonly #scanner = new ReplyScanner();
  /** What earlier chunks had of the current reply. */
  readonly #parts: Buffer[] = [];

  constructor(onReply: (reply: Buffer) => void) {
    this.#onReply = onReply;
  }

  /** Reads the next bytes, of which it keeps views. */
  feed(chunk: Buffer): void {
    let start = 0;
    for (let end; (end = this.#scanner.scan(chunk, start, chunk.length)) >= 0; start = end) {
      const last = chunk.subarray(start, end);
      this.#onReply(this.#parts.length === 0 ? last : Buffer.concat([...this.#parts.splice(0), last]));
    }
    if (start < chunk.length) this.#parts.push(chunk.subarray(start));
  }
}
