/**
 * Moves whole values from a shard's memory to its files on disk, and brings back those and compressed ones (compress-value.ts). The key stays
 * where it is, with its expiry, its type, and how much it is used; nobody is told, since nothing has changed.
 */
import { freeReplaced } from '../base/spare-memory.ts';
import {
  coldFlag, coldPlaceBytes, expiryOf, expiryOwner, fieldExpiryFlag, isBlessed, isCold, isCompressed, keyLength,
  keyOffset, encodingOf, newColdEntry, ownExpiryFlag, setEncoding, typeOf, typeOfKey, valueLength, ValueType,
  writeColdPlace,
} from '../keyspace/entry.ts';
import { chargeTo } from '../keyspace/accounts.ts';
import { coldBytesMin } from '../keyspace/candidates.ts';
import { changeMark, replacement } from '../keyspace/change-mark.ts';
import { expandedBytes } from '../keyspace/expanded-bytes.ts';
import { unflatten } from '../keyspace/flat-form.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { lending } from '../keyspace/lending.ts';
import { NewString } from '../keyspace/new-string.ts';
import { readCold } from '../keyspace/read-cold.ts';
import { hasFlatForm } from '../keyspace/value-view.ts';
import { ArenaFullError } from '../memory/arena.ts';
import { allowance } from '../memory/growth.ts';
import { activeTimesOf, setActiveTimes, splitColdRecord, writeActiveTimes } from './rdb/active-times.ts';
import { RdbWriter } from './rdb/rdb-writer.ts';
import { type RestoreTarget, restoreValue, writeValue } from './rdb/value-codec.ts';

/** A larger value keeps others waiting for too long when it comes back. */
const mostBytes = 4 * 2 ** 20;
/** The most blocks of a value, whose sizes have to be added up. */
const mostBlocks = 16_384;
/** A buffer that has grown beyond this is given up again. */
const keptBytes = 2 ** 20;

let writer = new RdbWriter();
const restored = new NewString();

/**
 * Whether a value of at least `fromBytes` may go to disk. Collections with elements that expire stay, since those are looked at all the
 * time, and so do values whose kinds say so, and the values of blessed keys.
 */
export function mayGoCold(keyspace: Keyspace, entry: number, fromBytes = coldBytesMin): boolean {
  const { arena } = keyspace;
  if (isCompressed(arena, entry)) return !isBlessed(arena, entry);
  if ((arena.i32[entry * 2]! & (coldFlag | fieldExpiryFlag)) !== 0 || isBlessed(arena, entry)) return false;
  if (typeOf(arena, entry) === ValueType.string) return isWorthIt(valueLength(arena, entry), fromBytes);
  const kind = keyspace.kindOf(entry);
  if (kind.staysInMemory?.(entry) === true || kind.blockCount(entry) > mostBlocks) return false;
  return isWorthIt(expandedBytes(keyspace, entry) - arena.capacityBytes(entry), fromBytes);
}

function isWorthIt(bytes: number, fromBytes: number): boolean {
  return bytes >= fromBytes && bytes <= mostBytes;
}

/** Moves a value to disk; false if there is no room for it. */
export function goCold(keyspace: Keyspace, db: number, slot: number, entry: number): boolean {
  const { arena } = keyspace;
  const cold = keyspace.cold!;
  if (!cold.store(keyspace.hashOfEntry(entry), slot, coldRecordOf(keyspace, entry))) return false;
  let fresh: number;
  try {
    fresh = unnoticed(db, () => newColdEntry(arena, entry, coldPlaceBytes));
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
    cold.release(cold.place);
    return false;
  }
  writeColdPlace(arena, fresh, cold.place);
  unnoticed(db, () => keyspace.install(db, slot, entry, fresh));
  return true;
}

/** Returns a value as it is kept while it is cold. That is valid until the next call. */
export function coldRecordOf(keyspace: Keyspace, entry: number): Buffer {
  if (writer.bytes.length > keptBytes) {
    freeReplaced(writer.bytes);
    writer = new RdbWriter();
  }
  writer.length = 0;
  writeActiveTimes(writer, activeTimesOf(keyspace, entry));
  writeValue(writer, keyspace, entry);
  return writer.view();
}

/**
 * Brings a value back if it is compressed or on disk, and returns its entry. In a command that is a loan, which may end
 * three look-ups later. Throws ColdReadError or ArenaFullError; nothing has changed then.
 */
export function comeBack(keyspace: Keyspace, db: number, slot: number, entry: number): number {
  if (!isCold(keyspace.arena, entry)) return entry;
  return lending.lender?.lend(keyspace, db, slot, entry) ?? bringBack(keyspace, db, slot, entry);
}

/** Does the same for a cold value, without a loan. */
export function bringBack(keyspace: Keyspace, db: number, slot: number, entry: number): number {
  const { arena, compressed } = keyspace;
  const isFlat = isCompressed(arena, entry) && hasFlatForm(keyspace, entry);
  const record = isFlat ? undefined : splitColdRecord(readCold(keyspace, entry));
  if (isCompressed(arena, entry)) compressed.addTo('decompressions', 1);
  const encoding = encodingOf(arena, entry);
  const { flag } = expiryOwner;
  expiryOwner.flag = arena.i32[entry * 2]! & ownExpiryFlag;
  try {
    return unnoticed(db, () => {
      const target = {
        keyspace, db, slot, key: arena.u8, keyAt: keyOffset(arena, entry), keyBytes: keyLength(arena, entry), expiry: expiryOf(arena, entry), old: entry,
      };
      const warm = record === undefined ? restoreFlat(target) : restoreValue(record.value, target);
      // A string that was made by APPEND is told from others.
      if (typeOf(arena, warm) === ValueType.string) setEncoding(arena, warm, encoding);
      setActiveTimes(keyspace, warm, record?.times ?? []);
      return warm;
    });
  } finally {
    expiryOwner.flag = flag;
  }
}

/** The value has never left memory, so it is not checked again, and takes the form that it had. */
function restoreFlat({ keyspace, db, slot, key, keyAt, keyBytes, expiry, old }: RestoreTarget): number {
  const type = typeOfKey(keyspace.arena, old);
  if (type === ValueType.string) {
    const text = keyspace.compressed.read(old);
    restored.into(db, slot, old).under(key, keyAt, keyBytes).of(text, 0, text.length, 0, expiry);
    const entry = keyspace.strings.put(restored);
    restored.of(key, 0, 0, 0);
    return entry;
  }
  const entry = keyspace.prepare(key, keyAt, keyBytes, type, expiry);
  try {
    unflatten(keyspace, old, entry);
  } catch (error) {
    keyspace.discard(entry);
    throw error;
  }
  keyspace.install(db, slot, old, entry);
  return entry;
}

/** Does what is no change of a database's data, and leaves no trace of one. The command's allowance refuses nothing. */
export function unnoticed<T>(db: number, action: () => T): T {
  const { isSet } = changeMark;
  const { replaced } = replacement;
  const { isReserved } = allowance;
  const former = chargeTo(db);
  allowance.isReserved = true;
  try {
    return action();
  } finally {
    changeMark.isSet = isSet;
    replacement.replaced = replaced;
    allowance.isReserved = isReserved;
    chargeTo(former);
  }
}
