/**
 * An upper bound of the memory that all shards use, which takes one read. Each shard publishes a ceiling a little above what it uses, and moves
 * it only when its use has passed it or has fallen well below it. The margin grows with the size of its writes, so the sum is seldom written.
 *
 *   int32 [0] the sum   [1] the number of shards that have a ceiling   [16 + s] the ceiling of shard s, or 0 while it has none
 *         then the margin of each shard, in bytes
 */
import type { Layout } from './layout.ts';
import { MemoryDebts } from './memory-debts.ts';

const sumWord = 0;
const countWord = 1;
const firstCeilingWord = 16;
/** Ceilings count in this unit, so that the sum of the largest arenas fits into a word. */
const unitBytes = 512;
/** How far a new ceiling is above the use. A shard evicts up to twice as much in one go. */
const [marginBytesMin, marginBytesMax] = [4096, 64 * 1024];
/** The use leaves its range by half a value on average, so the next margin holds about eight. */
const marginPerMissedByte = 16;
/** The share of the limit that the margins of all shards take at most. */
const marginShare = 1 / 1024;

export class MemoryCeilings {
  readonly debts: MemoryDebts;
  readonly #words: Int32Array;
  readonly #shardCount: number = 0;

  constructor(layout: Layout, shardCount: number) {
    this.#words = layout.words(firstCeilingWord + 2 * shardCount);
    this.#shardCount = shardCount;
    this.debts = new MemoryDebts(layout, shardCount);
  }

  /** Whether the sum is known to be within the limit. */
  areWithin(limitBytes: number): boolean {
    return this.areKnown && this.sumBytes <= limitBytes;
  }

  get sumBytes(): number {
    return (this.#words[sumWord]! >>> 0) * unitBytes;
  }

  bytesOf(shard: number): number {
    return this.#words[firstCeilingWord + shard]! * unitBytes;
  }

  /** Whether all shards have a ceiling. None has one while there is no limit. */
  get areKnown(): boolean {
    return Atomics.load(this.#words, countWord) === this.#shardCount;
  }

  get areAnyKnown(): boolean {
    return this.#words[countWord] !== 0;
  }

  /** Returns by how much the sum may exceed what is in use. */
  excessBytes(limitBytes: number): number {
    return this.#shardCount * (2 * this.#largestMargin(limitBytes) + unitBytes);
  }

  /** Moves a shard's ceiling if that is due, and returns whether it was. Without a limit it takes the ceiling away. */
  note(shard: number, usedBytes: number, limitBytes: number): boolean {
    const ceilingBytes = this.bytesOf(shard);
    const marginWord = firstCeilingWord + this.#shardCount + shard;
    const largestMargin = this.#largestMargin(limitBytes);
    const floorBytes = ceilingBytes - 2 * Math.min(largestMargin, this.#words[marginWord]!) - unitBytes;
    const fits = limitBytes === 0 ? ceilingBytes === 0 : ceilingBytes > usedBytes && floorBytes <= usedBytes;
    if (fits) return false;
    const missedBytes = ceilingBytes === 0 ? 0 : Math.max(usedBytes - ceilingBytes, floorBytes - usedBytes);
    // To free memory must never raise the ceiling.
    const allowedBytes = usedBytes < floorBytes ? Math.floor((ceilingBytes - unitBytes - usedBytes) / 2) : largestMargin;
    const marginBytes = Math.min(largestMargin, allowedBytes, Math.max(marginBytesMin, missedBytes * marginPerMissedByte));
    this.#words[marginWord] = marginBytes;
    const ceiling = limitBytes === 0 ? 0 : Math.floor((usedBytes + marginBytes) / unitBytes) + 1;
    const former = Atomics.exchange(this.#words, firstCeilingWord + shard, ceiling);
    if (ceiling === 0 && former !== 0) Atomics.sub(this.#words, countWord, 1);
    Atomics.add(this.#words, sumWord, ceiling - former);
    if (ceiling !== 0 && former === 0) Atomics.add(this.#words, countWord, 1);
    return true;
  }

  #largestMargin(limitBytes: number): number {
    return Math.min(marginBytesMax, Math.floor((limitBytes * marginShare) / this.#shardCount));
  }
}
