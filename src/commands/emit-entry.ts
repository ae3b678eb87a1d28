/**
 * The effects that make a key with its value and expiry, whatever was there before. Hashes and sets get the expiries of their elements
 * behind the value, since Redis and Valkey do not read each other's payloads that have them.
 *
 * A payload (emit-payload.ts) is the fastest to write and to replay, but it is in memory as a whole, and without
 * compression. So a large list, set, hash, sorted set or stream is made by the commands that add elements instead.
 */
import type { Effects } from '../effects/effects.ts';
import {
  expiryOf, fieldExpiryFlag, isBlessed, isCompressed, keyLength, keyOffset, typeOf, typeOfKey,
  valueLength, valueOffset, ValueType,
} from '../keyspace/entry.ts';
import { expandedBytes } from '../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { isMadeOfElements } from '../keyspace/value-parts.ts';
import { dumpValue } from '../persistence/rdb/value-codec.ts';
import { emitBlessing } from './emit-blessing.ts';
import { effectBytesMax, emitPayload, emitTime } from './emit-payload.ts';
import { PartEmitter } from './part-emitter.ts';

const longestInteger = 20;
const digits = new Uint8Array(longestInteger);
const pxat = Buffer.from('PXAT');

/** A larger collection is made in parts. */
const payloadBytesMax = 8 * 2 ** 20;

/** Whether `emitValue` may leave several effects, which then need a transaction. */
export function hasSeveralEffects(keyspace: Keyspace, entry: number): boolean {
  const type = typeOf(keyspace.arena, entry);
  if (type === ValueType.string) return false;
  // A copy or a payload may be larger than the value is here.
  const bytesMax = Math.min(payloadBytesMax, effectBytesMax(keyspace)) / 4;
  return hasExpiringElements(keyspace, entry) || expandedBytes(keyspace, entry) > bytesMax;
}

/** Leaves all that makes a key, for a base or a migration. */
export function emitEntry(effects: Effects, db: number, keyspace: Keyspace, entry: number): void {
  emitValue(effects, db, keyspace, entry);
  if (isBlessed(keyspace.arena, entry)) emitBlessing(effects, db, keyspace, entry);
}

/** Does what `emitValue` does for a command that has begun no transaction, in one of its own where that is needed. */
export function emitValueAtomically(effects: Effects, db: number, keyspace: Keyspace, entry: number): void {
  const several = hasSeveralEffects(keyspace, entry);
  if (several) effects.beginTransaction();
  emitValue(effects, db, keyspace, entry);
  if (several) effects.endTransaction();
}

/** Leaves the effects that give a key its value and expiry. It stays blessed if it was. */
export function emitValue(effects: Effects, db: number, keyspace: Keyspace, entry: number): void {
  const type = isCompressed(keyspace.arena, entry) ? typeOfKey(keyspace.arena, entry) : typeOf(keyspace.arena, entry);
  if (type === ValueType.string) return emitString(effects, db, keyspace, entry);
  if (needsParts(keyspace, entry)) {
    new PartEmitter(keyspace, effects).emitAll(db, entry);
  } else {
    const payload = dumpValue(keyspace, entry, 'plain');
    emitPayload(effects, db, keyspace, entry, { payload, expiry: expiryOf(keyspace.arena, entry) });
  }
  if (!hasExpiringElements(keyspace, entry)) return;
  if (type === ValueType.set) emitMemberExpiries(effects, db, keyspace, entry);
  else emitFieldExpiries(effects, db, keyspace, entry);
}

function hasExpiringElements({ arena }: Keyspace, entry: number): boolean {
  return (arena.i32[entry * 2]! & fieldExpiryFlag) !== 0;
}

function emitString(effects: Effects, db: number, { arena, compressed }: Keyspace, entry: number): void {
  const expiry = expiryOf(arena, entry);
  effects.command(db, 'SET', expiry === 'none' ? 2 : 4);
  effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  if (isCompressed(arena, entry)) {
    const text = compressed.read(entry);
    effects.bytes(text, 0, text.length);
  } else {
    effects.bytes(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
  }
  if (expiry === 'none') return;
  effects.bytes(pxat, 0, pxat.length);
  emitTime(effects, expiry);
}

function needsParts(keyspace: Keyspace, entry: number): boolean {
  // The compact forms are one block.
  if (!isMadeOfElements(keyspace, entry) || keyspace.kindOf(entry).blockCount(entry) <= 1) return false;
  return expandedBytes(keyspace, entry) > Math.min(payloadBytesMax, effectBytesMax(keyspace));
}

function emitFieldExpiries(effects: Effects, db: number, { arena, hashes }: Keyspace, entry: number): void {
  hashes.startWalk(entry);
  while (hashes.nextField()) {
    if (hashes.expiryMs === 0) continue;
    effects.command(db, 'HPEXPIREAT', 5);
    effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
    effects.integer(hashes.expiryMs);
    effects.text('FIELDS');
    effects.integer(1);
    const { field } = hashes;
    if (field.isInteger) effects.bytes(digits, 0, field.writeText(digits, 0));
    else effects.bytes(field.bytes, field.offset, field.length);
  }
}

function emitMemberExpiries(effects: Effects, db: number, { arena, sets }: Keyspace, entry: number): void {
  const count = sets.dueCount(entry, Infinity);
  sets.startExpiring(entry);
  for (let left = count; left > 0; left--) {
    sets.nextExpiring();
    effects.command(db, 'SPEXPIREAT', 5);
    effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
    effects.integer(sets.expiryMs);
    effects.text('MEMBERS');
    effects.integer(1);
    const { element } = sets;
    effects.bytes(element.bytes, element.offset, element.length);
  }
}
