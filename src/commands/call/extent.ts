/**
 * Tells how much of a value a command is going to read, before it does. This decides whether the door may execute it
 * itself.
 */
import { isCold, isCompressed, typeOf, typeOfKey, ValueType } from '../../keyspace/entry.ts';
import { type ScriptStore, ScriptTrait } from '../../channel/script-store.ts';
import { expandedBytes } from '../../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { type Arguments, askedElements } from './asked-elements.ts';
import type { Call } from './call.ts';
import { Extent } from './extent-kinds.ts';

const maxlenWord = wordBytes('maxlen');
const exactWord = wordBytes('=');
const approximateWord = wordBytes('~');
const element = new ListpackValue();
/** The bytes that take as long as an element where each byte is read. */
export const bytesPerElement = 8;
/** The bytes that take as long as an element where they are only copied. */
export const copiedBytesPerElement = 512;
/** What an element counts as that may be removed. */
export const removedElement = 8;
/** What an element of a list counts as that may have to be decompressed. */
const compressedElement = 8;
/** The bytes of a compressed value that take as long as an element to bring back and to read. */
const compressedBytesPerElement = 4;
/** What `peekValue` returns for a value that is cold. */
export const onDisk = -1;
/** The number of blocks beyond which a value is not measured, since that takes time itself. */
export const measuredBlocks = 64;

/** Returns how many elements the call is going to deal with at most. Nothing changes yet. */
export function elementsToRead(call: Call, extent: number): number {
  if (extent >= Extent.script) return Infinity;
  const keyspace = call.keyspaceOf(1);
  const entry = call.findToWeigh(1);
  if (entry !== 0 && isCold(keyspace.arena, entry)) {
    return elementsOfCold(call, 1) + (extent === Extent.count ? countOf(call) : 0);
  }
  if (extent === Extent.bytes) return entry === 0 ? 0 : elementsOfBytes(keyspace, entry);
  if (entry === 0 || typeOf(keyspace.arena, entry) === ValueType.string) return 0;
  if (extent === Extent.end) return typeOf(keyspace.arena, entry) === ValueType.list ? elementsOfEnds(keyspace, entry) : 0;
  if (extent === Extent.count) return countOf(call);
  if (extent === Extent.excess) return Math.max(0, keyspace.kindOf(entry).length(entry) - keptEntries(call));
  const weight = typeOf(keyspace.arena, entry) === ValueType.list && keyspace.lists.hasCompressed(entry) ? compressedElement : 1;
  return weight * askedElements(call, extent === Extent.range, keyspace.kindOf(entry).length(entry));
}

function countOf(call: Call): number {
  return call.argc === 2 ? 1 : Number.isNaN(call.int(2)) ? Infinity : Math.abs(call.int(2));
}

/** Returns what it takes to read all of the cold value of key argument `i`. */
export function elementsOfCold(call: Call, i: number): number {
  const { arena, compressed } = call.keyspaceOf(i);
  const entry = call.findToWeigh(i);
  return isCompressed(arena, entry) ? Math.ceil(compressed.plainBytes(entry) / compressedBytesPerElement) : Infinity;
}

/** Returns the entry of key argument `i` if it has a value of this type, expired or not; else 0 or `onDisk`. Nothing changes. */
export function peekValue(call: Call, i: number, type: number): number {
  const keyspace = call.keyspaceOf(i);
  const entry = call.findToWeigh(i);
  if (entry === 0 || typeOfKey(keyspace.arena, entry) !== type) return 0;
  return isCold(keyspace.arena, entry) ? onDisk : entry;
}

/** Whether doors run the script or function that argument 1 names, in the way that `extent` says. */
export function isShortScript(scripts: ScriptStore, extent: number, command: Arguments): boolean {
  const { bytes } = command;
  const at = command.offset(1);
  const length = command.length(1);
  if (extent === Extent.function) return scripts.functions.isShortAt(bytes, at, length);
  if (extent === Extent.script) return (scripts.traitsAt(bytes, at, length) & ScriptTrait.isShort) !== 0;
  return (scripts.traitsOfText(bytes, at, length) & ScriptTrait.isShort) !== 0;
}

/** Returns what it takes to read every byte of a value that is not cold. */
export function elementsOfBytes(keyspace: Keyspace, entry: number): number {
  const isMeasured = typeOf(keyspace.arena, entry) === ValueType.string || keyspace.kindOf(entry).blockCount(entry) <= measuredBlocks;
  return isMeasured ? expandedBytes(keyspace, entry) / bytesPerElement : Infinity;
}

/** Returns the size of the larger of a list's first and last element. */
function elementsOfEnds({ lists }: Keyspace, entry: number): number {
  let bytes = 0;
  for (const isLeft of [true, false]) {
    lists.readEnd(entry, isLeft, element);
    bytes = Math.max(bytes, element.length);
  }
  return bytes / bytesPerElement;
}

/** Returns how many entries the MAXLEN of XTRIM leaves in a stream at least; 0 if that is not known. */
function keptEntries(call: Call): number {
  if (!call.is(2, maxlenWord)) return 0;
  const threshold = call.int(call.is(3, exactWord) || call.is(3, approximateWord) ? 4 : 3);
  return Number.isNaN(threshold) ? 0 : threshold;
}
