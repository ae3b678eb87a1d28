/** Integers of 64 bits that are collected and then sorted. The list is filled and cleared many times. */
import type { Int64Words } from '../base/int64-words.ts';
import { withRoom } from '../base/with-room.ts';

export class IntegerList {
  length = 0;
  /** The lower word of each integer, then the upper one. */
  #words = new Int32Array(256);

  push({ hi, lo }: Int64Words): void {
    this.#words = withRoom(this.#words, this.length * 2 + 2);
    this.#words[this.length * 2] = lo;
    this.#words[this.length++ * 2 + 1] = hi;
  }

  read(index: number, value: Int64Words): void {
    value.setWords(this.#words[index * 2 + 1]!, this.#words[index * 2]!);
  }

  sort(): void {
    if (this.length < 2) return;
    // oxlint-disable-next-line unicorn/no-array-sort
    new BigInt64Array(this.#words.buffer, 0, this.length).sort();
  }
}
