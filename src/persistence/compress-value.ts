/** Compresses a value in memory: the first step on the way of cold values (cold-values.ts), which also brings it back. */
import { chargeTo } from '../keyspace/accounts.ts';
import { List } from '../keyspace/candidates.ts';
import { prefixFor } from '../keyspace/common-prefix.ts';
import type { FlatValue } from '../keyspace/compressed-values.ts';
import {
  blessedFlag,
  coldFlag,
  hasExpiryRoom,
  incompressibleFlag,
  isCollection,
  typeOf,
  ValueType,
} from '../keyspace/entry.ts';
import { flatten, isFlat } from '../keyspace/flat-form.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { looksRandom, probedBytesMax } from '../keyspace/looks-random.ts';
import { rewriteEntry } from '../keyspace/rewrite-entry.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { coldRecordOf, mayGoCold, unnoticed } from './cold-values.ts';

export interface CompressionMode {
  readonly usesDictionary: boolean;
  /** Whether a client waits for it. */
  readonly isPaced?: boolean;
  /** Whether a value is compressed even if it does not shrink, which is for tests. */
  readonly isForced?: boolean;
}

/** A smaller value would save too little to pay for its reads. */
export const compressedBytesMin = 48;
/** A value has to shrink to this share of its memory. */
const shareMax = 7 / 8;
/** After so many values in a row that have not shrunk, those that look random are not tried. */
const failuresMax = 8;

const nothing = new Uint8Array(0);
const value: FlatValue = {
  type: 0,
  keyHash: 0,
  plain: nothing,
  packedBytes: 0,
  isPaced: false,
  length: 0,
  entryBytes: 0,
  mostBytes: 0,
  usesDictionary: false,
  prefix: -1,
};
let failuresInRow = 0;

/**
 * Whether a value is worth a try as a whole. Others would take long to read, or not come back in the form that they
 * had.
 */
export function mayCompress(keyspace: Keyspace, entry: number, fromBytes = compressedBytesMin): boolean {
  const { arena } = keyspace;
  if ((arena.i32[entry * 2]! & coldFlag) !== 0 || (arena.i32[entry * 2 + 2]! & incompressibleFlag) !== 0) return false;
  return (
    (isFlat(keyspace, entry) || keyspace.kindOf(entry).isCompressible === true) && mayGoCold(keyspace, entry, fromBytes)
  );
}

/**
 * Returns the key's new entry; 0 if there is no memory for it, or the value does not shrink. It is then not tried again
 * until it is written.
 */
export function compressValue(
  keyspace: Keyspace,
  db: number,
  slot: number,
  entry: number,
  mode: CompressionMode,
): number {
  const plain = (value.plain = isFlat(keyspace, entry) ? flatten(keyspace, entry) : coldRecordOf(keyspace, entry));
  const middle = Math.max(0, plain.length - probedBytesMax) >> 1;
  const isHopeless =
    failuresInRow >= failuresMax && mode.isForced !== true && looksRandom(plain, middle, plain.length - middle);
  const fresh = isHopeless ? 0 : unnoticed(db, () => replace(keyspace, db, slot, entry, mode));
  value.plain = nothing;
  failuresInRow = fresh === 0 ? failuresInRow + 1 : 0;
  keyspace.compressed.addTo(fresh === 0 ? 'failures' : 'compressions', 1);
  if (fresh === 0) keyspace.candidates.reject(db, List.compress, entry);
  return fresh;
}

/** Compresses the nodes of a list or a stream from `position` on, as `ValueKind.compressSome` does. */
export function compressNodes(keyspace: Keyspace, db: number, entry: number, position: number): number {
  const { arena } = keyspace;
  const open = arena.open(entry);
  const next = unnoticed(db, () => keyspace.kindOf(entry).compressSome!(entry, position));
  arena.open(open);
  if (next < 0) keyspace.candidates.reject(db, List.compress, entry);
  return next;
}

/** Gives a key a prefix. Returns its new entry; 0 if there is no memory for that. */
export function shortenKey(keyspace: Keyspace, db: number, slot: number, entry: number, prefix: number): number {
  const { arena } = keyspace;
  const former = chargeTo(db);
  try {
    const fresh = rewriteEntry(keyspace, db, slot, entry, { prefix, hasExpiryRoom: hasExpiryRoom(arena, entry) });
    keyspace.candidates.update(db, fresh);
    return fresh;
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
    return 0;
  } finally {
    arena.open(0);
    chargeTo(former);
  }
}

/** Whether a value has nodes, some of which may be plain. */
export function mayCompressNodes(keyspace: Keyspace, entry: number): boolean {
  const { arena } = keyspace;
  const type = typeOf(arena, entry);
  const hasNodes = type === ValueType.stream || (type === ValueType.list && !isFlat(keyspace, entry));
  return hasNodes && (arena.i32[entry * 2 + 2]! & (incompressibleFlag | blessedFlag)) === 0;
}

function replace(keyspace: Keyspace, db: number, slot: number, entry: number, mode: CompressionMode): number {
  const { arena } = keyspace;
  const { plain } = value;
  const isString = !isCollection(arena, entry);
  const entryBytes = (value.entryBytes = keyspace.entryBytes(entry));
  const valueBytes = isString ? plain.length : keyspace.accounts.valueBytes(entry);
  value.keyHash = keyspace.hashOfEntry(entry);
  value.length = isString ? plain.length : keyspace.kindOf(entry).length(entry);
  value.mostBytes = mode.isForced === true ? plain.length : Math.floor(valueBytes * shareMax);
  value.usesDictionary = mode.usesDictionary;
  value.prefix = prefixFor(arena, entry);
  value.isPaced = mode.isPaced === true;
  try {
    const fresh = keyspace.compressed.store(entry, value);
    if (fresh === 0) return 0;
    // The sizes of blocks are rounded up, which may undo a small gain.
    const isGain = keyspace.entryBytes(fresh) < entryBytes || mode.isForced === true;
    if (isGain) keyspace.install(db, slot, entry, fresh);
    else keyspace.discard(fresh);
    return isGain ? fresh : 0;
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
    return 0;
  }
}
