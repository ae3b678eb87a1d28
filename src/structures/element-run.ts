/** Elements that are pushed at one end of a list, encoded and in the list's order, which a chunk takes in one step. */
import { backlengthBytes, encodedBytesOf, writeElement } from './listpack-encoding.ts';
import { ListpackValue } from './listpack-value.ts';
import { allowsInsert, isLarge } from './node-fill.ts';

/** Elements on their way into a list, in the order in which they are pushed. */
export interface ElementSource {
  readonly count: number;
  /** The lengths of all as text. */
  readonly bytes: number;
  read(index: number, into: ListpackValue): void;
}

const RUN_BYTES = 8192;
/** A longer element would not gain by being copied twice. */
const ELEMENT_BYTES_MAX = 256;
/** More than the encoding adds to such an element. */
const OVERHEAD_BYTES = 16;

export class ElementRun {
  readonly bytes = new Uint8Array(RUN_BYTES);
  start = 0;
  end = 0;
  count = 0;
  isLeft = false;
  readonly #value = new ListpackValue();

  begin(isLeft: boolean): void {
    this.isLeft = isLeft;
    this.start = this.end = isLeft ? RUN_BYTES : 0;
    this.count = 0;
  }

  /** Takes elements from `first` on, as long as a chunk of this size and count would admit them one by one. */
  collect(source: ElementSource, first: number, fill: number, size: number, count: number): void {
    const value = this.#value;
    for (let index = first; index < source.count; index++, this.count++) {
      source.read(index, value);
      const bytes = value.length >= 0 ? value.length : value.byteLength();
      const runBytes = this.end - this.start;
      if (bytes > ELEMENT_BYTES_MAX || runBytes + bytes + OVERHEAD_BYTES > RUN_BYTES) break;
      if (isLarge(fill, bytes) || !allowsInsert(fill, size + runBytes, count + this.count, bytes)) break;
      const encodedBytes = encodedBytesOf(value);
      const wholeBytes = encodedBytes + backlengthBytes(encodedBytes);
      if (this.isLeft) this.start -= wholeBytes;
      else this.end += wholeBytes;
      writeElement(this.bytes, this.isLeft ? this.start : this.end - wholeBytes, value, encodedBytes);
    }
    value.clear();
  }
}
