/** Compresses a value in memory: the first step on the way of cold values (cold-values.ts), which also brings it back. */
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
import { isRandomString, middleLooksRandom } from '../keyspace/looks-random.ts';
import { rewriteEntry } from '../keyspace/rewrite-entry.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { prefixLength } from '../structures/key-prefixes.ts';
import { coldRecordOf, mayGoCold, unnoticed } from './cold-values.ts';

export interface CompressionMode {
  readonly usesDictionary: boolean;
  /** Whether a client waits for it. */
  readonly isPaced?: boolean;
  /** Whether a value is compressed even if it does not shrink, which is for tests. */
  readonly isForced?: boolean;
}

/** A smaller value would save too little to pay for its reads. */
const compressedBytesMin = 48;
/** A value has to shrink to this share of its memory. */
const shareMax = 7 / 8;
/** A prefix has to be this share of its key's memory. */
const prefixShareMin = 1 / 20;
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
  const isHopeless =
    failuresInRow >= failuresMax && mode.isForced !== true && middleLooksRandom(plain, 0, plain.length);
  const fresh = isHopeless ? 0 : unnoticed(db, () => replace(keyspace, db, slot, entry, mode));
  value.plain = nothing;
  failuresInRow = fresh === 0 ? failuresInRow + 1 : 0;
  keyspace.compressed.addTo(fresh === 0 ? 'failures' : 'compressions', 1);
  if (fresh !== 0) return fresh;
  keyspace.compressed.addTo('randomFailures', Number(isRandomString(keyspace.arena, entry)));
  keyspace.candidates.reject(db, List.compress, entry);
  return 0;
}

/** Whether a value, or some of its nodes, is worth a try. */
export function mayShrink(keyspace: Keyspace, entry: number, isForced = false): boolean {
  return mayCompressNodes(keyspace, entry) || mayCompress(keyspace, entry, isForced ? 0 : compressedBytesMin);
}

/**
 * Compresses the next piece of a key: one node of a list or a stream, or else the value and the beginning of the key.
 * Returns true while there are further pieces. The entry stays where it is until then.
 */
export function shrinkKey(keyspace: Keyspace, db: number, slot: number, entry: number, mode: CompressionMode): boolean {
  const isForced = mode.isForced === true;
  if (mayCompressNodes(keyspace, entry)) {
    if (compressNode(keyspace, db, entry)) return true;
    keyspace.candidates.reject(db, List.compress, entry);
  } else if (mayCompress(keyspace, entry, isForced ? 0 : compressedBytesMin)) {
    if (compressValue(keyspace, db, slot, entry, mode) !== 0) return false;
  }
  const prefix = worthyPrefix(keyspace, entry, isForced);
  if (prefix >= 0) shortenKey(keyspace, db, slot, entry, prefix);
  return false;
}

/** Returns the prefix for which an entry is worth rewriting, or -1. */
export function worthyPrefix(keyspace: Keyspace, entry: number, isForced: boolean): number {
  const prefix = prefixFor(keyspace.arena, entry);
  if (prefix < 0 || isForced) return prefix;
  return prefixLength(keyspace.arena, prefix) >= keyspace.entryBytes(entry) * prefixShareMin ? prefix : -1;
}

function compressNode(keyspace: Keyspace, db: number, entry: number): boolean {
  const { arena } = keyspace;
  const open = arena.open(entry);
  const hasMore = unnoticed(db, () => keyspace.kindOf(entry).compressSome!(entry));
  arena.open(open);
  return hasMore;
}

/** Gives a key a prefix, unless there is no memory for its new entry. */
function shortenKey(keyspace: Keyspace, db: number, slot: number, entry: number, prefix: number): void {
  const { arena } = keyspace;
  const shape = { prefix, hasExpiryRoom: hasExpiryRoom(arena, entry) };
  try {
    unnoticed(db, () => keyspace.candidates.update(db, rewriteEntry(keyspace, db, slot, entry, shape)));
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
  } finally {
    arena.open(0);
  }
}

/** Whether a value has nodes, some of which may be plain. */
function mayCompressNodes(keyspace: Keyspace, entry: number): boolean {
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
