/**
 * The owners of all slots. This is a value, kept as ranges of slots with the same owner. A change makes a new one, and costs as
 * much as there are ranges, not slots, since a reshard makes thousands of changes. What is computed from the ranges is computed
 * once.
 */
import { assert } from '../base/assert.ts';
import { SLOT_COUNT } from '../base/crc16.ts';
import { type Range, printRanges } from './migration/ranges.ts';
import { perObject } from '../base/per-object.ts';
import { bitmapOfRanges, noSlots } from './slot-bitmap.ts';

export const NO_OWNER = '';

export interface SlotRange extends Range {
  readonly ownerId: string;
}

const slotCountOf = perObject((ranges: readonly Range[]) =>
  ranges.reduce((count, { start, end }) => count + end - start + 1, 0));
const textOf = perObject((ranges: readonly Range[]) => printRanges(ranges, ','));
const noRanges: readonly SlotRange[] = [];

export class SlotOwners {
  static readonly none = new SlotOwners([]);

  /** The longest ranges of slots with the same owner, in ascending order. Slots without an owner are left out. */
  readonly ranges: readonly SlotRange[];
  #byOwner: ReadonlyMap<string, readonly SlotRange[]> | undefined;
  #places: Int16Array | undefined;
  readonly #bitmaps = new Map<string, Uint8Array>();

  private constructor(ranges: readonly SlotRange[]) {
    this.ranges = ranges;
  }

  /** Makes the value from the owner of each slot. */
  static of(ids: readonly string[]): SlotOwners {
    assert(ids.length === SLOT_COUNT, 'every slot has an owner or none');
    const ranges: SlotRange[] = [];
    for (let start = 0; start < SLOT_COUNT; ) {
      const ownerId = ids[start]!;
      let next = start + 1;
      while (next < SLOT_COUNT && ids[next] === ownerId) next++;
      if (ownerId !== NO_OWNER) ranges.push({ start, end: next - 1, ownerId });
      start = next;
    }
    return new SlotOwners(ranges);
  }

  /** Returns the id of the slot's owner, or NO_OWNER. */
  at(slot: number): string {
    let [low, high] = [0, this.ranges.length - 1];
    while (low <= high) {
      const middle = (low + high) >> 1;
      const { start, end, ownerId } = this.ranges[middle]!;
      if (slot < start) high = middle - 1;
      else if (slot > end) low = middle + 1;
      else return ownerId;
    }
    return NO_OWNER;
  }

  /** Yields the owner of each slot. */
  *[Symbol.iterator](): Generator<string> {
    let slot = 0;
    for (const { start, end, ownerId } of this.ranges) {
      for (; slot < start; slot++) yield NO_OWNER;
      for (; slot <= end; slot++) yield ownerId;
    }
    for (; slot < SLOT_COUNT; slot++) yield NO_OWNER;
  }

  owns(id: string): boolean {
    return this.rangesOf(id).length > 0;
  }

  /** Returns the ranges of one owner. */
  rangesOf(id: string): readonly SlotRange[] {
    return this.#ranges().get(id) ?? noRanges;
  }

  /** Returns how many slots one owner has. */
  countOf(id: string): number {
    return slotCountOf(this.rangesOf(id));
  }

  /** Returns the ranges of one owner as text, such as `0-100,200-200`. */
  textOf(id: string): string {
    return textOf(this.rangesOf(id));
  }

  /** Returns for each slot the place of its owner among `ids`, or -1. The result must not be changed. */
  places(): Int16Array {
    if (this.#places !== undefined) return this.#places;
    const places = new Int16Array(SLOT_COUNT).fill(-1);
    for (const [place, ranges] of [...this.#ranges().values()].entries()) {
      for (const { start, end } of ranges) places.fill(place, start, end + 1);
    }
    return (this.#places = places);
  }

  /** Returns the ids of all nodes that own a slot, in the order of their first slots. */
  ids(): Iterable<string> {
    return this.#ranges().keys();
  }

  /** Returns the slots of one owner in the form that the bus carries. The result must not be changed. */
  slotsOf(id: string): Uint8Array {
    const ranges = this.rangesOf(id);
    if (ranges.length === 0) return noSlots;
    let bitmap = this.#bitmaps.get(id);
    if (bitmap === undefined) this.#bitmaps.set(id, bitmap = bitmapOfRanges(ranges));
    return bitmap;
  }

  /** Returns the owners after these slots were given to `ownerId`, or to nobody with NO_OWNER. */
  with(slots: Iterable<number>, ownerId: string): SlotOwners {
    return this.withRanges(runsOf(slots), ownerId);
  }

  /** Does the same as `with` for ranges of slots, which may be in any order. */
  withRanges(given: readonly Range[], ownerId: string): SlotOwners {
    const changes = given.toSorted((a, b) => a.start - b.start);
    const kept = without(this.ranges, changes);
    const taken = ownerId === NO_OWNER ? [] : changes.map(({ start, end }) => ({ start, end, ownerId }));
    return new SlotOwners(joined([...kept, ...taken].toSorted((a, b) => a.start - b.start)));
  }

  /** Returns the owners after one node has lost all its slots. */
  without(id: string): SlotOwners {
    return this.owns(id) ? new SlotOwners(this.ranges.filter(({ ownerId }) => ownerId !== id)) : this;
  }

  #ranges(): ReadonlyMap<string, readonly SlotRange[]> {
    return this.#byOwner ??= Map.groupBy(this.ranges, ({ ownerId }) => ownerId);
  }
}

function runsOf(slots: Iterable<number>): Range[] {
  const runs: { start: number; end: number }[] = [];
  for (const slot of [...slots].toSorted((a, b) => a - b)) {
    const last = runs.at(-1);
    if (last !== undefined && slot <= last.end + 1) last.end = slot;
    else runs.push({ start: slot, end: slot });
  }
  return runs;
}

/** Returns what is left of the ranges without those in `changes`, which are in ascending order. */
function without(ranges: readonly SlotRange[], changes: readonly Range[]): SlotRange[] {
  const rest: SlotRange[] = [];
  let first = 0;
  for (const { start, end, ownerId } of ranges) {
    while (first < changes.length && changes[first]!.end < start) first++;
    let from = start;
    for (let i = first; i < changes.length && changes[i]!.start <= end; i++) {
      const change = changes[i]!;
      if (change.start > from) rest.push({ start: from, end: change.start - 1, ownerId });
      from = Math.max(from, change.end + 1);
    }
    if (from <= end) rest.push({ start: from, end, ownerId });
  }
  return rest;
}

/** Joins neighbouring ranges with the same owner. */
function joined(ranges: readonly SlotRange[]): SlotRange[] {
  const runs: SlotRange[] = [];
  for (const range of ranges) {
    const last = runs.at(-1);
    if (last !== undefined && last.ownerId === range.ownerId && range.start <= last.end + 1) {
      runs[runs.length - 1] = { start: last.start, end: Math.max(last.end, range.end), ownerId: last.ownerId };
    } else runs.push(range);
  }
  return runs;
}
