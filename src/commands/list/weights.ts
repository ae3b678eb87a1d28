/** Bounds on the work of commands that deal with a few chunks of a list, however long it is (`weigh` of rows). */
import { ValueType } from '../../keyspace/entry.ts';
import { askedElements } from '../call/asked-elements.ts';
import type { Call } from '../call/call.ts';
import { elementsOfBytes, elementsOfCold, onDisk, peekValue } from '../call/extent.ts';

/** What it counts as to walk to an element of a full chunk, and to copy it. */
const elementsOfChunk = 256;
const elementsOfCompressed = 8 * elementsOfChunk;

export function weighIndexed(call: Call): number {
  const entry = peekValue(call, 1, ValueType.list);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : elementsOfCold(call, 1);
  const keyspace = call.keyspaceOf(1);
  if (keyspace.arena.largestElementBytes > 0) return elementsOfBytes(keyspace, entry);
  return keyspace.lists.hasCompressed(entry)
    ? elementsOfCompressed
    : Math.min(keyspace.lists.length(entry), elementsOfChunk);
}

/** Most of the elements that go are freed with their chunks, unread. */
export function weighTrim(call: Call): number {
  const entry = peekValue(call, 1, ValueType.list);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : elementsOfCold(call, 1);
  const { lists } = call.keyspaceOf(1);
  const length = lists.length(entry);
  const ofEnds = lists.hasCompressed(entry) ? elementsOfCompressed : Math.min(length, elementsOfChunk);
  return ofEnds + length - askedElements(call, true, length);
}
