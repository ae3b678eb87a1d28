/** Ranges of slots as the migration commands name them. */
import { SLOT_COUNT } from '../../base/crc16.ts';

export interface Range {
  readonly start: number;
  /** The last slot, which belongs to the range. */
  readonly end: number;
}

export function* slotsOfRanges(ranges: readonly Range[]): Generator<number> {
  for (const { start, end } of ranges) for (let slot = start; slot <= end; slot++) yield slot;
}

/**
 * Yields the first slot of each range, and those of its others at which one of `dividers` begins or has ended. Up to
 * the next of these, all slots are in the same dividers.
 */
export function* edgesOfRanges(ranges: readonly Range[], dividers: readonly Range[]): Generator<number> {
  const isEdge = new Uint8Array(SLOT_COUNT + 1);
  for (const { start, end } of dividers) isEdge[start] = isEdge[end + 1] = 1;
  for (const { start, end } of ranges) {
    const ofRange = isEdge.subarray(0, end + 1);
    for (let slot = start; slot >= 0; slot = ofRange.indexOf(1, slot + 1)) yield slot;
  }
}

export function isInRanges(ranges: readonly Range[], slot: number): boolean {
  return ranges.some(({ start, end }) => start <= slot && slot <= end);
}

/** Whether there is a slot that is in both. */
export function overlap(one: readonly Range[], other: readonly Range[]): boolean {
  return one.some((a) => other.some((b) => a.start <= b.end && b.start <= a.end));
}

/** Returns the ranges as text: `0-100 200-200`, as Valkey shows them, or with another separator. */
export function printRanges(ranges: readonly Range[], separator: string): string {
  return ranges.map(({ start, end }) => `${start}-${end}`).join(separator);
}

/** Reads the text that `printRanges` returns. Returns undefined if it is no such list. */
export function parseRanges(text: string, separator: string): Range[] | undefined {
  const ranges: Range[] = [];
  for (const word of text.split(separator)) {
    const match = /^(\d{1,5})-(\d{1,5})$/.exec(word);
    const [start, end] = match === null ? [NaN, NaN] : [Number(match[1]), Number(match[2])];
    if (!(start <= end && end < SLOT_COUNT)) return undefined;
    ranges.push({ start, end });
  }
  return ranges;
}
