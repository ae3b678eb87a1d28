/** Commands that name many members of the sorted set of key argument 1 (SortedSets.beginBatch). */
import type { Call } from '../call/call.ts';

/** Returns what `act` does in a batch that names `count` members. `entry` may be 0. */
export function inBatch<Result>(
  call: Call,
  entry: number,
  count: number,
  act: (call: Call, entry: number) => Result,
): Result {
  const { sortedSets } = call.keyspaceOf(1);
  sortedSets.beginBatch(entry, count);
  try {
    return act(call, entry);
  } finally {
    sortedSets.endBatch();
  }
}
