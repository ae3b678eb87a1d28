/** Reads the elements of a stream's node, which comes from elsewhere, one after the other. What is not there or no number throws BadFormatError. */
import { firstOf, nextOf, readAt } from '../../structures/listpack-reader.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { StreamId } from '../../structures/stream-id.ts';
import { expectFormat } from './bad-format.ts';

export class StreamNodeReader {
  /** The element last read. */
  readonly value = new ListpackValue();
  #bytes: Uint8Array = new Uint8Array(0);
  #position = 0;

  /** Begins a listpack, which was checked before. */
  open(bytes: Uint8Array): void {
    this.#bytes = bytes;
    this.#position = firstOf(bytes, 0);
  }

  get isAtEnd(): boolean {
    return this.#position === 0;
  }

  next(): void {
    expectFormat(this.#position !== 0, 'a node of a stream is complete');
    readAt(this.#bytes, 0, this.#position, this.value);
    this.#position = nextOf(this.#bytes, 0, this.#position);
  }

  pass(elements: number): void {
    for (let left = elements; left > 0; left--) this.next();
  }

  /** Returns a copy of the next element as text. */
  text(): Buffer {
    this.next();
    const text = Buffer.alloc(this.value.byteLength());
    this.value.writeBytes(text, 0);
    return text;
  }

  count(): number {
    const { hi, lo } = this.#integer();
    expectFormat(hi === 0, 'a count is within bounds');
    return lo >>> 0;
  }

  /** Reads an entry's id, which is relative to that of its node. */
  readId(nodeId: StreamId, out: StreamId): void {
    out.setMsFrom(nodeId, this.#integer());
    out.setSeqFrom(nodeId, this.#integer());
  }

  #integer(): ListpackValue {
    this.next();
    expectFormat(this.value.isInteger, 'an element of an entry is an integer');
    return this.value;
  }
}
