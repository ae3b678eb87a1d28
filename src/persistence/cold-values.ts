/**
 * Moves whole values from a shard's memory to its files on disk and back. The key stays where it is, with its expiry, its type, and how
 * much it is used; nobody is told, since nothing has changed.
 */
import {
  coldFlag, coldPlaceBytes, expiryOf, expiryOwner, fieldExpiryFlag, isBlessed, isCold, keyLength, keyOffset, encodingOf, newEntry, outsideFlag,
  ownExpiryFlag, setEncoding, sizeBits, typeOf, valueLength, ValueType, writeColdPlace, writeKey,
} from '../keyspace/entry.ts';
import { chargeTo } from '../keyspace/accounts.ts';
import { changeMark, replacement } from '../keyspace/change-mark.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { activeTimesOf, setActiveTimes, splitColdRecord, writeActiveTimes } from './rdb/active-times.ts';
import { RdbWriter } from './rdb/rdb-writer.ts';
import { restoreValue, writeValue } from './rdb/value-codec.ts';

/** A smaller value frees too little memory, and a larger one keeps others waiting for too long when it comes back. */
const [leastBytes, mostBytes] = [128, 4 * 2 ** 20];
/** The most blocks of a value, whose sizes have to be added up. */
const mostBlocks = 16_384;
/** A buffer that has grown beyond this is given up again. */
const keptBytes = 2 ** 20;

let writer = new RdbWriter();

/**
 * Whether a value of at least `fromBytes` may go to disk. Collections with elements that expire stay, since those are looked at all the
 * time, and so do values whose kinds say so, and the values of blessed keys.
 */
export function mayGoCold(keyspace: Keyspace, entry: number, fromBytes = leastBytes): boolean {
  const { arena } = keyspace;
  if ((arena.i32[entry * 2]! & (coldFlag | fieldExpiryFlag)) !== 0 || isBlessed(arena, entry)) return false;
  if (typeOf(arena, entry) === ValueType.string) return isWorthIt(valueLength(arena, entry), fromBytes);
  const kind = keyspace.kindOf(entry);
  return kind.staysInMemory?.(entry) !== true && kind.blockCount(entry) <= mostBlocks && isWorthIt(kind.usedBytes(entry), fromBytes);
}

function isWorthIt(bytes: number, fromBytes: number): boolean {
  return bytes >= fromBytes && bytes <= mostBytes;
}

/** Moves a value to disk; false if there is no room for it. */
export function goCold(keyspace: Keyspace, db: number, slot: number, entry: number): boolean {
  const { arena } = keyspace;
  const cold = keyspace.cold!;
  if (writer.bytes.length > keptBytes) writer = new RdbWriter();
  writer.length = 0;
  writeActiveTimes(writer, activeTimesOf(keyspace, entry));
  writeValue(writer, keyspace, entry);
  const keyBytes = keyLength(arena, entry);
  const hash = keyspace.hashOf(arena.u8, keyOffset(arena, entry), keyBytes);
  if (!cold.store(hash, slot, writer.view())) return false;
  let fresh: number;
  try {
    fresh = unnoticed(db, () => newEntry(arena, keyBytes, coldPlaceBytes, expiryOf(arena, entry)));
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
    cold.release(cold.place);
    return false;
  }
  writeKey(arena, fresh, arena.u8, keyOffset(arena, entry), keyBytes);
  const { i32 } = arena;
  i32[fresh * 2] = (i32[fresh * 2]! & sizeBits) | (i32[entry * 2]! & ~(sizeBits | outsideFlag)) | coldFlag;
  writeColdPlace(arena, fresh, cold.place);
  unnoticed(db, () => keyspace.install(db, slot, entry, fresh));
  return true;
}

/** Brings a value back into memory if it is on disk. Returns its entry. Throws ColdReadError or ArenaFullError; nothing has changed then. */
export function comeBack(keyspace: Keyspace, db: number, slot: number, entry: number): number {
  const { arena } = keyspace;
  if (!isCold(arena, entry)) return entry;
  const { times, value } = splitColdRecord(keyspace.readCold(entry));
  const encoding = encodingOf(arena, entry);
  const { flag } = expiryOwner;
  expiryOwner.flag = arena.i32[entry * 2]! & ownExpiryFlag;
  try {
    return unnoticed(db, () => {
      const warm = restoreValue(value, {
        keyspace, db, slot, key: arena.u8, keyAt: keyOffset(arena, entry), keyBytes: keyLength(arena, entry), expiry: expiryOf(arena, entry), old: entry,
      });
      // A string that was made by APPEND is told from others.
      if (typeOf(arena, warm) === ValueType.string) setEncoding(arena, warm, encoding);
      setActiveTimes(keyspace, warm, times);
      return warm;
    });
  } finally {
    expiryOwner.flag = flag;
  }
}

/** Does what is no change of a database's data, and leaves no trace of one. */
function unnoticed<T>(db: number, action: () => T): T {
  const { isSet } = changeMark;
  const { replaced } = replacement;
  const former = chargeTo(db);
  try {
    return action();
  } finally {
    changeMark.isSet = isSet;
    replacement.replaced = replaced;
    chargeTo(former);
  }
}
