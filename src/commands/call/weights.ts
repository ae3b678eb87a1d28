/** Bounds on work, in elements (shard/work-bound.ts), that commands of several types share. Nothing changes, and the arguments may be wrong. */
import { isCold, maxInlineValueBytes, typeOfKey, valueLength, ValueType } from '../../keyspace/entry.ts';
import { hasSlowValues } from '../../keyspace/read-cold.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import type { Call } from './call.ts';
import {
  bytesPerElement, copiedBytesPerElement, elementsOfCold, elementsToRead, measuredBlocks, onDisk, peekValue,
} from './extent.ts';
import { Extent } from './extent-kinds.ts';

const [countWord, exactlyWord] = [wordBytes('count'), wordBytes('exactly')];
const usualCount = 10;
const patternBytesPerPass = 64;
/** What an element counts as that is looked up, matched, sorted or stored. */
export const handledElement = 16;
/** What it counts as to go through the registers of a HyperLogLog, or through all slots. */
export const elementsOfPass = 1024;
/** What it counts as to find the next slots that have keys. */
export const elementsOfSlots = 128;
/** Keys and fields that expire within this time may be over when the command is executed. */
export const soonMs = 100;

/** Returns the largest COUNT among the arguments, and at least that of a scan without one. */
export function countAsked(call: Call): number {
  let count = usualCount;
  for (let i = 2; i < call.argc - 1; i++) if ((call.is(i, countWord) || call.is(i, exactlyWord)) && call.int(i + 1) > count) count = call.int(i + 1);
  return count;
}

/** Bounds the work on the names of `count` keys of any of the shards. */
export function elementsOfNames(call: Call, count: number): number {
  let largestBytes = 0;
  for (const { arena } of call.heldKeyspaces()) largestBytes = Math.max(largestBytes, arena.largestFlatBytes);
  return count * (handledElement + Math.ceil(largestBytes / copiedBytesPerElement));
}

/**
 * Bounds the work on `count` elements of the value of key argument `i`; with Infinity on all. A value of one block is
 * read whole, unless it is a list. In a string, `stringBytes` count as an element.
 */
export function elementsOfValue(call: Call, i: number, count: number, stringBytes: number = bytesPerElement): number {
  const keyspace = call.keyspaceOf(i);
  const entry = call.findToWeigh(i);
  if (entry === 0) return 0;
  const type = typeOfKey(keyspace.arena, entry);
  if (isCold(keyspace.arena, entry)) {
    const elements = elementsOfCold(call, i);
    if (elements === Infinity || type === ValueType.string) return elements;
    return elements * (type > ValueType.hash ? call.argc : 1) + keyspace.compressed.length(entry) * handledElement;
  }
  if (type === ValueType.string) return Math.ceil(valueLength(keyspace.arena, entry) / stringBytes);
  const kind = keyspace.kindOf(entry);
  const blockCount = kind.blockCount(entry);
  if (count !== Infinity && (blockCount > 1 || type === ValueType.list)) return 0;
  const ofElements = Math.max(kind.length(entry), blockCount) * handledElement;
  // The length of these types says little about their size.
  if (blockCount > measuredBlocks) return type === ValueType.module || type === ValueType.stream ? Infinity : ofElements;
  return ofElements + Math.ceil(keyspace.entryBytes(entry) / bytesPerElement) * (type === ValueType.module ? call.argc : 1);
}

/** Bounds a write into the first `bytes` bytes of the first argument's string, which is moved and filled with zeros if it is shorter. */
export function elementsOfGrowth(call: Call, bytes: number): number {
  const isSmall = bytes >= 0 && bytes <= maxInlineValueBytes;
  if (isSmall && !hasSlowValues(call.keyspaceOf(1), true)) return handledElement;
  const entry = peekValue(call, 1, ValueType.string);
  if (!(bytes >= 0)) return Infinity;
  if (entry === onDisk) return elementsOfCold(call, 1) + Math.ceil(bytes / bytesPerElement);
  const isLongEnough = entry !== 0 && valueLength(call.keyspaceOf(1).arena, entry) >= bytes;
  // A string that is long enough may be gone by the time of the command.
  return Math.ceil(bytes / (isLongEnough ? copiedBytesPerElement : bytesPerElement));
}

/** Bounds KEYS, which may match each part of its pattern against every key. */
export function weighKeys(call: Call): number {
  let count = 0;
  for (const keyspace of call.heldKeyspaces()) count += keyspace.keyCount(call.db);
  return elementsOfSlots + elementsOfNames(call, count) * (1 + Math.floor(call.length(1) / patternBytesPerPass));
}

/** Bounds a read of up to `bytes` bytes of the first argument's string, as quick as a copy. */
export function elementsOfPart(call: Call, bytes: number): number {
  const entry = peekValue(call, 1, ValueType.string);
  if (entry === 0 || entry === onDisk) return elementsToRead(call, Extent.bytes);
  return Math.ceil(Math.min(bytes, valueLength(call.keyspaceOf(1).arena, entry)) / copiedBytesPerElement);
}

/** Returns how many units the range in the arguments `i` and `i + 1` has at most; Infinity if only the value tells. */
export function unitsOfRange(call: Call, i: number): number {
  if (call.argc < i + 2) return Infinity;
  const start = call.int(i);
  const end = call.int(i + 1);
  const units = end - start + 1;
  return start >= 0 === end >= 0 && Number.isFinite(units) ? Math.max(1, units) : Infinity;
}
