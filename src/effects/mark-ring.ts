/**
 * A ring of the marks of a stream's log (stream-log.ts). Marks are numbered as int32 that wrap around.
 *
 *   int32 word   0  the position behind the mark   1  the database selected there   2  the number of its run
 *                3  moment                         4  float64: place in the sequence
 *                6  float64: the log's length at that position (log-progress.ts)
 */
const markWords = 8;
export const markBytes = markWords * 4;

export class MarkRing {
  readonly capacity: number = 0;
  readonly #words: Int32Array;
  readonly #floats: Float64Array;

  /** From `byteOffset` on, the buffer has room for a power of two of marks. */
  constructor(buffer: ArrayBufferLike, byteOffset: number) {
    this.#words = new Int32Array(buffer, byteOffset);
    this.#floats = new Float64Array(buffer, byteOffset);
    this.capacity = this.#words.length / markWords;
  }

  /** Returns the end of the bytes that were written before a mark. */
  positionAt(mark: number): number {
    return this.#words[this.#wordOf(mark)]!;
  }

  lengthAt(mark: number): number {
    return this.#floats[(this.#wordOf(mark) >> 1) + 3]!;
  }

  /** Returns the database that is selected at a mark; -1 before the first command. */
  dbAt(mark: number): number {
    return this.#words[this.#wordOf(mark) + 1]!;
  }

  runAt(mark: number): number {
    return this.#words[this.#wordOf(mark) + 2]!;
  }

  /** Returns a number below 0 if all shards have this mark; else 0. */
  momentAt(mark: number): number {
    return this.#words[this.#wordOf(mark) + 3]!;
  }

  placeAt(mark: number): number {
    return this.#floats[(this.#wordOf(mark) >> 1) + 2]!;
  }

  set(mark: number, length: number, db: number): void {
    const at = this.#wordOf(mark);
    this.#words[at] = length;
    this.#floats[(at >> 1) + 3] = length;
    this.#words[at + 1] = db;
  }

  setOrder(mark: number, place: number, run: number, moment: number): void {
    const at = this.#wordOf(mark);
    this.#words[at + 2] = run;
    this.#words[at + 3] = moment;
    this.#floats[(at >> 1) + 2] = place;
  }

  /** Copies the marks from `first` up to `end` out of another ring. */
  copyFrom(source: MarkRing, first: number, end: number): void {
    for (let mark = first; mark !== end; mark = (mark + 1) | 0) {
      this.set(mark, source.lengthAt(mark), source.dbAt(mark));
      this.setOrder(mark, source.placeAt(mark), source.runAt(mark), source.momentAt(mark));
    }
  }

  #wordOf(mark: number): number {
    return (mark & (this.capacity - 1)) * markWords;
  }
}
