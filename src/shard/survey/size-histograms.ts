/** One step of counting values by length and by memory, for INFO keysizes. Redis counts with every write; here whoever asks pays. */
import { isCold, isCompressed, typeOfKey, valueLength, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type WalkCursor, walkEntries } from './entry-walk.ts';

export interface HistogramStep {
  /**
   * The lengths of strings, lists, sets, sorted sets and hashes, and then the memory of the last four. Bin 0 counts the size 0, and bin
   * n the sizes from 2^(n-1) on.
   */
  readonly histograms: readonly (readonly number[])[];
  readonly next: WalkCursor | undefined;
}

const binCount = 40;
const lastType = ValueType.hash;

export function countSizes(keyspace: Keyspace, cursor: WalkCursor, countsMemory: boolean): HistogramStep {
  const histograms = Array.from({ length: 2 * lastType + 1 }, () => Array.from({ length: binCount }, () => 0));
  const next = walkEntries(keyspace, cursor, (entry) => {
    const type = typeOfKey(keyspace.arena, entry);
    const length = type > lastType ? undefined : lengthOf(keyspace, entry);
    if (length === undefined) return 0;
    histograms[type]![binOf(length)]!++;
    if (!countsMemory || type === ValueType.string) return 0;
    const bytes = keyspace.entryBytes(entry);
    histograms[lastType + type]![binOf(bytes)]!++;
    return bytes;
  });
  return { histograms, next };
}

/** Returns undefined for a value on disk, whose length is not known here. */
function lengthOf(keyspace: Keyspace, entry: number): number | undefined {
  const { arena } = keyspace;
  if (isCold(arena, entry)) return isCompressed(arena, entry) ? keyspace.compressed.length(entry) : undefined;
  return typeOfKey(arena, entry) === ValueType.string ? valueLength(arena, entry) : keyspace.kindOf(entry).length(entry);
}

function binOf(size: number): number {
  return size < 2 ** 32 ? 32 - Math.clz32(size) : 32 + binOf(size / 2 ** 32);
}
