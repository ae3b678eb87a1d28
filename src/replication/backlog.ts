/**
 * The newest bytes of the stream, for replicas that are being sent them and for those that come back. Positions count bytes from
 * the beginning of the history, as replicas do. Memory is taken in blocks. A block is used again when nobody needs its bytes
 * any more: V8 collects its whole heap for each 64 MB of new blocks, which takes longer than to fill them.
 */
import { assert } from '../base/assert.ts';
import { backlogBlockBytes, backlogSpareBlocksMax } from '../base/capacities.ts';
import { copyBytes } from '../base/copy-bytes.ts';
import { freeBuffer } from '../base/spare-memory.ts';

export class Backlog {
  /** The position behind the last byte. */
  end: number;
  /** Before this position the end may lie within a command, since a replica adds a long piece in slices. */
  wholeFrom = 0;
  #blocks: Buffer[] = [];
  readonly #spare: Buffer[] = [];
  /** The position at which the first block begins, and that of the first byte that can still be read. */
  #origin: number;
  #start: number;

  constructor(start: number) {
    this.end = start;
    this.#origin = start;
    this.#start = start;
  }

  /** The position of the first byte that can still be read. */
  get start(): number {
    return this.#start;
  }

  get usedBytes(): number {
    return this.#blocks.length * backlogBlockBytes;
  }

  append(source: Uint8Array, offset: number, length: number): void {
    for (let from = offset, left = length; left > 0;) {
      const at = (this.end - this.#origin) % backlogBlockBytes;
      if (at === 0 && this.end - this.#origin === this.usedBytes) this.#blocks.push(this.#spare.pop() ?? Buffer.allocUnsafeSlow(backlogBlockBytes));
      const piece = Math.min(left, backlogBlockBytes - at);
      copyBytes(this.#blocks.at(-1)!, at, source, from, piece);
      this.end += piece;
      from += piece;
      left -= piece;
    }
  }

  /** Returns bytes from `position` on: as many as lie together, and at most `bytesMax`. They stay valid until they are released. */
  read(position: number, bytesMax: number): Buffer {
    assert(position >= this.#origin && position <= this.end, 'the backlog keeps what is still read');
    const distance = position - this.#origin;
    const at = distance % backlogBlockBytes;
    return this.#blocks[Math.floor(distance / backlogBlockBytes)]!.subarray(at, Math.min(backlogBlockBytes, at + bytesMax, at + this.end - position));
  }

  /** Notes that bytes before `position` are not needed any more. */
  release(position: number): void {
    this.#start = Math.max(this.#start, Math.min(position, this.end));
    const count = Math.floor((this.#start - this.#origin) / backlogBlockBytes);
    if (count === 0) return;
    for (const block of this.#blocks.splice(0, count)) {
      if (this.#spare.length < backlogSpareBlocksMax) this.#spare.push(block);
      else freeBuffer(block);
    }
    this.#origin += count * backlogBlockBytes;
  }
}
