/**
 * Tells whether a shard's AOF has all changes of a slot, so that a read need not wait for writes to other keys.
 *
 * The changes of a shard fall into periods. One is open, the one before it is closed and on its way into the file, and
 * all earlier ones are there. The first commit that finds the closed period saved closes the open one. A change stamps
 * its slot with the number that the open period will have once the change is saved.
 *
 * Only the holder of the shard's lock writes. Stamps and the number only grow, so a reader behind the lock may wait
 * longer than it has to, and never less.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import { floatsOver, type Layout } from './layout.ts';

/** A shard's words: the open period, the stamp of the last change of all slots, and the end of the closed period. */
const [periodWord, allSlotsWord, endPositionWord] = [0, 1, 2];
const endPlaceFloat = 2;
const shardWords = 6;
/** Numbers wrap, so a stamp that seems to be further ahead is an old one. */
const wrapDistance = 2 ** 16;

export class UnsavedSlots {
  readonly #stamps: Int32Array;
  readonly #words: Int32Array;
  readonly #floats: Float64Array;

  static ofShards(layout: Layout, shardCount: number): UnsavedSlots[] {
    const stamps = layout.words(SLOT_COUNT);
    return Array.from({ length: shardCount }, () => new UnsavedSlots(stamps, layout.words(shardWords)));
  }

  private constructor(stamps: Int32Array, words: Int32Array) {
    this.#stamps = stamps;
    this.#words = words;
    this.#floats = floatsOver(words);
  }

  noteChange(slot: number): void {
    this.#stamps[indexOf(slot)] = this.#words[periodWord]! + 2;
  }

  noteChangeOfAll(): void {
    this.#words[allSlotsWord] = this.#words[periodWord]! + 2;
  }

  /** The position in the log behind the closed period, and the place of its last command. */
  get endPosition(): number {
    return this.#words[endPositionWord]!;
  }

  get endPlace(): number {
    return this.#floats[endPlaceFloat]!;
  }

  /** Called between two commands, if the closed period is saved. */
  closePeriod(position: number, last: { readonly place: number }): void {
    this.#words[endPositionWord] = position;
    this.#floats[endPlaceFloat] = last.place;
    this.#words[periodWord]! += 1;
  }

  isSaved(slot: number): boolean {
    // Bug switch read-shows-what-the-aof-lacks: true.
    return this.#isOver(this.#stamps[indexOf(slot)]!) && this.#isOver(this.#words[allSlotsWord]!);
  }

  #isOver(stamp: number): boolean {
    const ahead = (stamp - this.#words[periodWord]!) | 0;
    return ahead <= 0 || ahead > wrapDistance;
  }
}

/** Neighbouring slots are of different shards, which are not to share a cache line. */
function indexOf(slot: number): number {
  return ((slot & 63) << 8) | (slot >> 6);
}
