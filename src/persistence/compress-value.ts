/** Compresses a value in memory: the first step on the way of cold values (cold-values.ts), which also brings it back. */
import { List } from '../keyspace/candidates.ts';
import {
  coldFlag, encodingOf, incompressibleFlag, outsideFlag, setValueAddress, typeOf, valueLength, valueOffset, ValueType,
} from '../keyspace/entry.ts';
import { HashEncoding } from '../keyspace/hashes/hashes.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { coldRecordOf, mayGoCold, newColdEntry, unnoticed } from './cold-values.ts';

export interface CompressionMode {
  readonly usesDictionary: boolean;
  /** Whether a value is compressed even if it does not shrink, which is for tests. */
  readonly isForced?: boolean;
}

/** A value has to shrink to this share of its size. */
const shareMax = 7 / 8;
/** More than a frame and its block add to bytes that do not shrink. */
const overheadBytesMax = 1024;
/** After so many values in a row that have not shrunk, strings that look random are not tried. */
const failuresMax = 8;
/** So many random bytes have 162 different ones, give or take 5. Text has far fewer. */
const [probedBytes, distinctMin] = [256, 145];

const seen = new Uint8Array(256);
let failuresInRow = 0;

/** Whether a value is worth a try. Other types would not come back in the very form that they had, which clients could tell. */
export function mayCompress(keyspace: Keyspace, entry: number, fromBytes?: number): boolean {
  const { arena } = keyspace;
  if ((arena.i32[entry * 2]! & coldFlag) !== 0 || (arena.i32[entry * 2 + 2]! & incompressibleFlag) !== 0) return false;
  const type = typeOf(arena, entry);
  if (type === ValueType.hash) return encodingOf(arena, entry) === HashEncoding.listpack && mayGoCold(keyspace, entry, fromBytes);
  return (type === ValueType.string || keyspace.kindOf(entry).isCompressible === true) && mayGoCold(keyspace, entry, fromBytes);
}

/** Returns false if there is no memory for that, or the value does not shrink. It is then not tried again until it is written. */
export function compressValue(keyspace: Keyspace, db: number, slot: number, entry: number, mode: CompressionMode): boolean {
  const isHopeless = failuresInRow >= failuresMax && mode.isForced !== true && looksRandom(keyspace, entry);
  const hasShrunk = !isHopeless && unnoticed(db, () => replace(keyspace, db, slot, entry, mode));
  failuresInRow = hasShrunk ? 0 : failuresInRow + 1;
  keyspace.compressed.addTo(hasShrunk ? 'compressions' : 'failures', 1);
  if (!hasShrunk) keyspace.candidates.reject(db, List.compress, entry);
  return hasShrunk;
}

function replace(keyspace: Keyspace, db: number, slot: number, entry: number, { usesDictionary, isForced }: CompressionMode): boolean {
  const { arena, compressed } = keyspace;
  const kind = typeOf(arena, entry) === ValueType.string ? undefined : keyspace.kindOf(entry);
  const length = kind?.length(entry) ?? valueLength(arena, entry);
  const record = coldRecordOf(keyspace, entry);
  const mostBytes = isForced === true ? record.length + overheadBytesMax : Math.floor((kind?.usedBytes(entry) ?? length) * shareMax);
  let block = 0;
  arena.open(0);
  try {
    block = compressed.store(record, mostBytes, usesDictionary);
    if (block === 0) return false;
    const fresh = newColdEntry(arena, entry, 0);
    arena.i32[fresh * 2]! |= outsideFlag;
    setValueAddress(arena, fresh, block);
    const savedBytes = keyspace.entryBytes(entry) - keyspace.entryBytes(fresh);
    compressed.describe(block, length, savedBytes);
    // The sizes of blocks are rounded up, which may undo a small gain.
    const isGain = savedBytes > 0 || isForced === true;
    if (isGain) keyspace.install(db, slot, entry, fresh);
    else keyspace.discard(fresh);
    return isGain;
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
    if (block !== 0) compressed.free(block);
    return false;
  }
}

/** Whether the middle of a string looks like what its client has compressed or encrypted. */
function looksRandom({ arena }: Keyspace, entry: number): boolean {
  if (typeOf(arena, entry) !== ValueType.string || valueLength(arena, entry) < probedBytes) return false;
  const from = valueOffset(arena, entry) + ((valueLength(arena, entry) - probedBytes) >> 1);
  const { u8 } = arena;
  let distinct = 0;
  seen.fill(0);
  for (let at = from; at < from + probedBytes; at++) {
    distinct += 1 - seen[u8[at]!]!;
    seen[u8[at]!] = 1;
  }
  return distinct >= distinctMin;
}
