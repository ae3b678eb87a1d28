/**
 * A single-producer single-consumer ring of records in shared memory.
 *
 * Positions count 8-byte granules and wrap as int32; `(tail - head) | 0` is what is in flight.
 * A record is contiguous: one that does not fit before the end of the buffer is preceded by a
 * filler record (negative length) and starts at the beginning.
 *
 *   int32 word   0        tail, stored by the producer
 *                1        shift, stored by the producer: position p lies at granule `(p + shift) & mask`
 *               16        head, stored by the consumer, in a cache line of its own
 *               17        1 while the producer waits for room
 *               32...     data, `capacityBytes`
 *
 *   record word  0        length in bytes, a multiple of 8; below zero: filler of that length
 *                1...     see records.ts
 *
 * Neither side allocates. The producer writes in place between `reserve` and `commit`, and
 * nothing is seen by the consumer before `publish`.
 *
 * Rings may lie in one buffer. They then share its views, which stay in the processor's cache while a thread goes from ring to ring.
 */
import { assert } from '../base/assert.ts';
import { firstCount } from '../base/head-start.ts';
import { sparseMemory } from '../base/sparse-memory.ts';
import { type MemoryRange, shrinkRing } from '../base/system-memory.ts';
import { Sleep, sleep } from '../base/sleep.ts';

const tailWord = 0;
const shiftWord = 1;
const headWord = 16;
const waitingWord = 17;
const dataWord = 32;

const viewsOfBuffers = new WeakMap<ArrayBufferLike, readonly [Int32Array, Uint8Array, Float64Array]>();

/** Returns the memory of rings with these capacities, in one buffer. */
export function ringMemory(capacities: readonly number[]): MemoryRange[] {
  assert(capacities.every((bytes) => bytes >= 4096 && (bytes & (bytes - 1)) === 0), 'a ring holds a power of two of bytes');
  const lengths = capacities.map((bytes) => dataWord * 4 + bytes);
  const buffer = sparseMemory(lengths.reduce((sum, bytes) => sum + bytes, 0));
  let end = 0;
  const ranges = lengths.map((byteLength) => ({ buffer, byteOffset: (end += byteLength) - byteLength, byteLength }));
  const first = firstCount('ringGranule');
  for (const { byteOffset } of first === 0 ? [] : ranges) {
    const words = new Int32Array(buffer, byteOffset, dataWord);
    words[tailWord] = words[headWord] = first;
    words[shiftWord] = -first;
  }
  return ranges;
}

export class Ring {
  readonly memory: MemoryRange;
  /** Views of the whole buffer, into which the indexes of records point. */
  readonly i32: Int32Array;
  readonly u8: Uint8Array;
  readonly f64: Float64Array;
  readonly capacityBytes: number = 0;
  /** The index of the ring's first word. */
  readonly #base: number = 0;
  readonly #mask: number = 0;
  readonly #firstPosition: number = firstCount('ringGranule');
  readonly #side: 'producer' | 'consumer';
  /** The position up to which this side has written or read. The other side learns of it later. */
  #position: number = 0;
  /** The other side's position as last seen. */
  #seen: number = 0;
  #shift: number = 0;

  static create(capacityBytes: number): Ring {
    return new Ring(ringMemory([capacityBytes])[0]!);
  }

  /** Attaches a thread to its side, which each does once. Positions start where the ring stands. */
  constructor(memory: MemoryRange, side: 'producer' | 'consumer' = 'producer') {
    const { buffer, byteOffset, byteLength } = memory;
    if (!viewsOfBuffers.has(buffer)) viewsOfBuffers.set(buffer, [new Int32Array(buffer), new Uint8Array(buffer), new Float64Array(buffer)]);
    [this.i32, this.u8, this.f64] = viewsOfBuffers.get(buffer)!;
    this.#side = side;
    this.memory = memory;
    this.#base = byteOffset >> 2;
    this.capacityBytes = (byteLength | 0) - dataWord * 4;
    this.#mask = (this.capacityBytes >> 3) - 1;
    this.takeOver();
  }

  /** Takes this side over from another thread, which has published or released all it did. */
  takeOver(): void {
    this.#position = Atomics.load(this.i32, this.#base + (this.#side === 'producer' ? tailWord : headWord));
    this.#seen = Atomics.load(this.i32, this.#base + (this.#side === 'producer' ? headWord : tailWord));
    this.#shift = this.i32[this.#base + shiftWord]!;
  }

  /** Whether the consumer has released all that was published. */
  get isDrained(): boolean {
    return Atomics.load(this.i32, this.#base + headWord) === Atomics.load(this.i32, this.#base + tailWord);
  }

  /** Whether nothing has been published, so that the ring has taken no memory. That also holds for a moment when its positions wrap. */
  get isUnused(): boolean {
    return this.i32[this.#base + tailWord] === this.#firstPosition;
  }

  // Producer side.

  /** Writes at the beginning again if the ring is empty. So only as much of it takes memory as was ever in flight, and that stays in the caches. */
  startOver(): void {
    this.#seen = Atomics.load(this.i32, this.#base + headWord);
    if (this.#seen === this.#position) this.i32[this.#base + shiftWord] = this.#shift = -this.#position & this.#mask;
  }

  /** Gives the pages that a burst has used back to the system, if the ring is empty. All that was written has to be published. */
  shrink(): void {
    if (!this.isUnused && this.isDrained) shrinkRing(this.memory);
  }

  /** Int32 index of `bytes` contiguous bytes to write, or -1 while the consumer is too far behind. */
  reserve(bytes: number): number {
    const granules = (bytes + 7) >> 3;
    const size = this.#mask + 1;
    const at = (this.#position + this.#shift) & this.#mask;
    const filler = at + granules > size ? size - at : 0;
    if (((this.#position + filler + granules - this.#seen) | 0) > size) {
      this.#seen = Atomics.load(this.i32, this.#base + headWord);
      if (((this.#position + filler + granules - this.#seen) | 0) > size) return -1;
    }
    if (filler === 0) return this.#base + dataWord + at * 2;
    this.i32[this.#base + dataWord + at * 2] = -filler * 8;
    this.#position = (this.#position + filler) | 0;
    return this.#base + dataWord;
  }

  /** Contiguous bytes that can be written right now from where `reserve` would answer for `bytes`. */
  roomAfterReserve(): number {
    const at = (this.#position + this.#shift) & this.#mask;
    const free = this.#mask + 1 - ((this.#position - this.#seen) | 0);
    return Math.min(this.#mask + 1 - at, free) * 8;
  }

  /** Ends the record begun at `index`; `bytes` is rounded up to a granule. */
  commit(index: number, bytes: number): void {
    const rounded = (bytes + 7) & ~7;
    this.i32[index] = rounded;
    this.#position = (this.#position + (rounded >> 3)) | 0;
    assert(((this.#position - this.#seen) | 0) <= this.#mask + 1, 'a record overwrites none that is unread');
  }

  publish(): void {
    Atomics.store(this.i32, this.#base + tailWord, this.#position);
  }

  /** Bytes published and not yet released, as any thread sees them. */
  get filledBytes(): number {
    return ((Atomics.load(this.i32, this.#base + tailWord) - Atomics.load(this.i32, this.#base + headWord)) | 0) * 8;
  }

  /** Blocks this thread until the consumer has released something. */
  waitForRoom(timeoutMs: number): void {
    Atomics.store(this.i32, this.#base + waitingWord, 1);
    sleep(Sleep.room, this.i32, this.#base + headWord, this.#seen, timeoutMs);
    Atomics.store(this.i32, this.#base + waitingWord, 0);
  }

  // Consumer side.

  /** Int32 index of the next record, or -1 if nothing more is published. */
  next(): number {
    for (;;) {
      if (this.#position === this.#seen) {
        this.#seen = Atomics.load(this.i32, this.#base + tailWord);
        if (this.#position === this.#seen) return -1;
        this.#shift = this.i32[this.#base + shiftWord]!;
      }
      const index = this.#base + dataWord + ((this.#position + this.#shift) & this.#mask) * 2;
      const bytes = this.i32[index]!;
      if (bytes > 0) return index;
      this.#position = (this.#position + (-bytes >> 3)) | 0;
    }
  }

  /** Steps over the record at `index`. Its bytes stay valid until `release`. */
  advance(index: number): void {
    this.#position = (this.#position + (this.i32[index]! >> 3)) | 0;
  }

  /** Gives everything stepped over back to the producer. */
  release(): void {
    Atomics.store(this.i32, this.#base + headWord, this.#position);
    if (Atomics.load(this.i32, this.#base + waitingWord) === 1) Atomics.notify(this.i32, this.#base + headWord);
  }

  /** Whether the producer has published more than this side has stepped over. */
  get hasMore(): boolean {
    return this.#position !== this.#seen || Atomics.load(this.i32, this.#base + tailWord) !== this.#position;
  }
}
