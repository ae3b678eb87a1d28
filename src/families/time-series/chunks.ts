/**
 * The samples of a series: an array of chunks (chunk.ts) in the order of time, none of them empty. A chunk's block grows with its samples, so
 * a short series is small whatever its chunk size.
 *
 *   granule 0 of the head   the array, the number of chunks
 *           1               the chunk size in bytes, 1 if the encoding is UNCOMPRESSED
 *
 * UNCOMPRESSED only limits a chunk to as many samples as it has room for in Redis, and is the form in RDB files.
 */
import { type Arena, Purpose } from '../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../memory/block-mover.ts';
import { appendSample, decodeChunk, Field, formatChunk, headerBytes, retractSample, Sample, sampleBytesMax, type Samples, Word } from './chunk.ts';

const HeadWord = { array: 0, count: 1, chunkBytes: 2, isPlain: 3 } as const;
export const plainSampleBytes = 16;
/** Late samples let a chunk grow to so many times its size before it is split. */
const splitFactor = 1.2;
/** A late sample reads and rewrites its chunk, so it splits a compressed one that has more samples than this. */
const lateCountMax = 1024;
const anyBits = 2 ** 30;
const copied = new Sample();

/** A view of the chunks of the series at `head`. Methods that add samples throw ArenaFullError. */
export class Chunks {
  readonly arena: Arena;
  head: number;
  /** 0 in a view that only reads the series, or frees it. */
  entry: number;

  constructor(arena: Arena, head: number, entry = 0) {
    this.arena = arena;
    this.head = head;
    this.entry = entry;
  }

  /** Has to be called before blocks are allocated or freed, since rules change several series by turns. */
  open(): void {
    this.arena.open(this.entry);
  }

  get chunkCount(): number {
    return this.arena.i32[this.head * 2 + HeadWord.count]!;
  }

  get chunkBytes(): number {
    return this.arena.i32[this.head * 2 + HeadWord.chunkBytes]!;
  }

  set chunkBytes(bytes: number) {
    this.arena.i32[this.head * 2 + HeadWord.chunkBytes] = bytes;
  }

  get isPlain(): boolean {
    return this.arena.i32[this.head * 2 + HeadWord.isPlain] === 1;
  }

  set isPlain(isPlain: boolean) {
    this.arena.i32[this.head * 2 + HeadWord.isPlain] = Number(isPlain);
  }

  /** The time of the newest sample; -1 without one. */
  get lastTime(): number {
    const count = this.chunkCount;
    return count === 0 ? -1 : this.arena.f64[this.chunkAt(count - 1) + Field.lastTime]!;
  }

  /** The value of the newest sample; 0 without one. */
  get lastValue(): number {
    const count = this.chunkCount;
    return count === 0 ? 0 : this.arena.f64[this.chunkAt(count - 1) + Field.lastValue]!;
  }

  chunkAt(i: number): number {
    return this.arena.i32[this.#placeOf(i)]!;
  }

  firstTimeOf(i: number): number {
    return this.arena.f64[this.chunkAt(i) + Field.firstTime]!;
  }

  lastTimeOf(i: number): number {
    return this.arena.f64[this.chunkAt(i) + Field.lastTime]!;
  }

  countOf(i: number): number {
    return this.arena.i32[this.chunkAt(i) * 2 + Word.count]!;
  }

  samplesOf(i: number): Samples {
    return decodeChunk(this.arena, this.chunkAt(i));
  }

  /** Returns the index of the first chunk that ends at `time` or later, or the number of chunks. */
  search(time: number): number {
    let [low, high] = [0, this.chunkCount];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.lastTimeOf(middle) < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Visits the samples between two times, both included, until `visit` returns false. It must not keep the sample. */
  scan(from: number, to: number, isReverse: boolean, visit: (sample: Sample) => boolean): void {
    const sample = new Sample();
    const [first, last, step] = [this.search(from), Math.min(this.search(to), this.chunkCount - 1), isReverse ? -1 : 1];
    for (let i = isReverse ? last : first; i >= first && i <= last; i += step) {
      if (this.firstTimeOf(i) > to) continue;
      const { times, values } = this.samplesOf(i);
      for (let at = isReverse ? times.length - 1 : 0; at >= 0 && at < times.length; at += step) {
        if (times[at]! >= from && times[at]! <= to && !visit(sample.set(times[at]!, values[at]!))) return;
      }
    }
  }

  /** Returns the first sample between two times that is a number, from either end. */
  firstNumber(from: number, to: number, isReverse: boolean): Sample | undefined {
    let found: Sample | undefined;
    this.scan(from, to, isReverse, (sample) => {
      if (!Number.isNaN(sample.value)) found = sample;
      return found === undefined;
    });
    return found;
  }

  /** Adds a sample behind all others. Returns whether it has begun a chunk. */
  append(sample: Sample): boolean {
    const count = this.chunkCount;
    if (count > 0) {
      const { isPlain } = this;
      const hasRoom = !isPlain || (this.countOf(count - 1) + 1) * plainSampleBytes <= this.chunkBytes;
      if (hasRoom && this.#push(count - 1, sample, isPlain ? anyBits : this.#dataBytes() * 8)) return false;
    }
    this.#insertChunk(count);
    this.#push(count, sample, anyBits);
    return true;
  }

  /**
   * Adds a sample that is not later than the newest. If there is one of the same time, `resolve` gets its value and returns the new one; it
   * may throw.
   */
  upsert(sample: Sample, resolve: (old: number) => number): void {
    if (sample.time === this.lastTime) {
      // A counter may change its newest sample many times in a millisecond.
      copied.set(sample.time, resolve(this.lastValue));
      retractSample(this.arena, this.chunkAt(this.chunkCount - 1));
      this.#push(this.chunkCount - 1, copied, anyBits);
      return undefined;
    }
    const next = this.search(sample.time);
    const i = next > 0 && this.firstTimeOf(next) > sample.time ? next - 1 : next;
    const samples = this.samplesOf(i);
    if (!this.isPlain && samples.times.length > lateCountMax) {
      this.#halve(i, samples);
      return this.upsert(sample, resolve);
    }
    const at = samples.times.findLastIndex((time) => time < sample.time) + 1;
    if (samples.times[at] !== sample.time) {
      return this.#replace(i, { times: spliced(samples.times, at, 0, sample.time), values: spliced(samples.values, at, 0, sample.value) });
    }
    const value = resolve(samples.values[at]!);
    if (Object.is(value, samples.values[at])) return undefined;
    samples.values[at] = value;
    return this.#replace(i, samples);
  }

  /** Removes the samples between two times, both included. Returns how many they were. */
  remove(from: number, to: number): number {
    if (from > to) return 0;
    let removed = 0;
    for (let i = this.search(from); i < this.chunkCount && this.firstTimeOf(i) <= to;) {
      if (this.firstTimeOf(i) >= from && this.lastTimeOf(i) <= to) {
        let end = i;
        for (; end < this.chunkCount && this.lastTimeOf(end) <= to; end++) removed += this.countOf(end);
        this.removeChunks(i, end);
        continue;
      }
      const { times, values } = this.samplesOf(i);
      const [at, count] = [times.findIndex((time) => time >= from), times.filter((time) => time >= from && time <= to).length];
      if (count > 0) this.#replace(i, { times: spliced(times, at, count), values: spliced(values, at, count) });
      removed += count;
      i++;
    }
    return removed;
  }

  /** Puts samples, at least one, into a chunk of their own at index `i`. */
  insert(i: number, { times, values }: Samples): void {
    this.#insertChunk(i);
    for (let at = 0; at < times.length; at++) this.#push(i, copied.set(times[at]!, values[at]!), anyBits);
  }

  /** Frees the chunks from `first` up to `end`, and with the last of all the array. */
  removeChunks(first: number, end: number): void {
    if (first === end) return;
    this.open();
    const { arena, chunkCount } = this;
    for (let i = first; i < end; i++) arena.free(this.chunkAt(i), Purpose.value);
    arena.i32.copyWithin(this.#placeOf(first), this.#placeOf(end), this.#placeOf(chunkCount));
    arena.i32[this.head * 2 + HeadWord.count] = chunkCount - (end - first);
    if (end - first < chunkCount) return;
    arena.free(this.#placeOf(0) / 2, Purpose.structure);
    arena.i32[this.head * 2 + HeadWord.array] = 0;
  }

  /** Offers the chunk at an index, and with the first the array. Returns the next index, or `moveEnd`. */
  moveChunk(mover: BlockMover, i: number): number {
    if (i >= this.chunkCount) return moveEnd;
    if (i === 0) mover.moveAt(this.head * 2 + HeadWord.array);
    mover.moveAt(this.#placeOf(i));
    return i + 1;
  }

  get bytesOfChunks(): number {
    let bytes = this.chunkCount === 0 ? 0 : this.arena.capacityBytes(this.#placeOf(0) / 2);
    for (let i = 0; i < this.chunkCount; i++) bytes += this.arena.capacityBytes(this.chunkAt(i));
    return bytes;
  }

  /** Large chunks count their header into their size, since a block just above a power of two would take a quarter more memory. */
  #dataBytes(): number {
    const { chunkBytes } = this;
    return chunkBytes < 1024 ? chunkBytes : chunkBytes - headerBytes - sampleBytesMax;
  }

  #placeOf(i: number): number {
    return this.arena.i32[this.head * 2 + HeadWord.array]! * 2 + i;
  }

  #replace(i: number, samples: Samples): void {
    this.insert(i + 1, samples);
    this.removeChunks(i, i + 1);
    const { times } = samples;
    const bytes = this.isPlain ? times.length * plainSampleBytes : this.arena.i32[this.chunkAt(i) * 2 + Word.bits]! / 8;
    if (bytes > this.chunkBytes * splitFactor) this.#halve(i, samples);
  }

  #halve(i: number, { times, values }: Samples): void {
    const half = times.length >>> 1;
    this.insert(i + 1, { times: times.subarray(0, half), values: values.subarray(0, half) });
    this.insert(i + 2, { times: times.subarray(half), values: values.subarray(half) });
    this.removeChunks(i, i + 1);
  }

  #push(i: number, sample: Sample, bitsMax: number): boolean {
    const { arena } = this;
    const chunk = this.chunkAt(i);
    const neededBytes = headerBytes + (arena.i32[chunk * 2 + Word.bits]! >>> 3) + sampleBytesMax;
    return appendSample(arena, neededBytes <= arena.capacityBytes(chunk) ? chunk : this.#grow(i, neededBytes), sample, bitsMax);
  }

  /** Doubles a chunk's block up to the chunk size, and adds an eighth beyond that. */
  #grow(i: number, neededBytes: number): number {
    this.open();
    const fullBytes = headerBytes + this.#dataBytes() + sampleBytesMax;
    const bytes = neededBytes <= fullBytes ? Math.min(neededBytes * 2, fullBytes) : Math.ceil(neededBytes * 1.125);
    const grown = this.#move(this.chunkAt(i), bytes, Purpose.value);
    this.arena.i32[this.#placeOf(i)] = grown;
    return grown;
  }

  #insertChunk(i: number): void {
    this.open();
    const { arena, chunkCount } = this;
    const chunk = arena.alloc(headerBytes + sampleBytesMax, Purpose.value);
    try {
      const array = this.#placeOf(0) / 2;
      if (array === 0 || arena.capacityBytes(array) === chunkCount * 4) {
        const grown = array === 0 ? arena.alloc(8, Purpose.structure) : this.#move(array, chunkCount * 8, Purpose.structure);
        arena.i32[this.head * 2 + HeadWord.array] = grown;
      }
    } catch (error) {
      arena.free(chunk, Purpose.value);
      throw error;
    }
    formatChunk(arena, chunk);
    arena.i32.copyWithin(this.#placeOf(i + 1), this.#placeOf(i), this.#placeOf(chunkCount));
    arena.i32[this.#placeOf(i)] = chunk;
    arena.i32[this.head * 2 + HeadWord.count] = chunkCount + 1;
  }

  #move(block: number, bytes: number, purpose: Purpose): number {
    const { arena } = this;
    const moved = arena.alloc(bytes, purpose);
    arena.u8.copyWithin(moved * 8, block * 8, block * 8 + arena.capacityBytes(block));
    arena.free(block, purpose);
    return moved;
  }
}

function spliced(numbers: Float64Array, at: number, removed: number, ...added: readonly number[]): Float64Array {
  const result = new Float64Array(numbers.length - removed + added.length);
  result.set(numbers.subarray(0, at));
  result.set(added, at);
  result.set(numbers.subarray(at + removed), at + added.length);
  return result;
}
