/** Bounds what BY and GET add to the work of SORT: for each element, each may look up and copy any value. */
import { isCold, typeOf, ValueType } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import type { Call } from '../call/call.ts';
import { bytesPerElement, copiedBytesPerElement } from '../call/extent.ts';
import { handledElement } from '../call/weights.ts';

const [byWord, getWord] = [wordBytes('by'), wordBytes('get')];
/** A value that is no larger than this is not among those whose size an arena knows. */
const unseenBytes = 4096;

export function weighPatterns(call: Call): number {
  let [count, bytes] = [0, 0];
  for (let i = 2; i < call.argc - 1; i++) {
    if (!call.is(i, byWord) && !call.is(i, getWord)) continue;
    count++;
    bytes += call.length(i + 1);
  }
  return count === 0 ? 0 : (count * weighLookUp(call) + bytes / bytesPerElement) * Math.max(1, lengthOf(call));
}

function weighLookUp(call: Call): number {
  let largestBytes = unseenBytes;
  for (const keyspace of call.heldKeyspaces()) {
    if (keyspace.expiringFieldsCount(call.db) > 0 || keyspace.compressed.count > 0) return Infinity;
    largestBytes = Math.max(largestBytes, keyspace.arena.largestElementBytes, keyspace.arena.largestFlatBytes);
  }
  return handledElement + largestBytes / copiedBytesPerElement;
}

function lengthOf(call: Call): number {
  const keyspace = call.keyspaceOf(1);
  const entry = call.findToWeigh(1);
  if (entry === 0 || typeOf(keyspace.arena, entry) === ValueType.string) return 0;
  return isCold(keyspace.arena, entry) ? Infinity : keyspace.kindOf(entry).length(entry);
}
