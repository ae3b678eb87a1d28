/**
 * The effects that make a key with its value and expiry, whatever was there before. Hashes and sets get the expiries of their elements
 * behind the value, since Redis and Valkey do not read each other's payloads that have them.
 *
 * No effect may reach 2 GiB. A larger list, set, hash or sorted set is made by the commands that add elements. The payload of any other value is
 * cut into pieces, which are pushed onto a list under the key, and RESTORE with JOIN makes the value of them. Only Tessera knows that option.
 */
import type { Effects } from '../effects/effects.ts';
import {
  expiryOf, fieldExpiryFlag, isBlessed, isCompressed, keyLength, keyOffset, type NextExpiry, typeOf, typeOfKey,
  valueLength, valueOffset, ValueType,
} from '../keyspace/entry.ts';
import { expandedBytes } from '../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { dumpValue } from '../persistence/rdb/value-codec.ts';
import { emitBlessing } from './emit-blessing.ts';
import { PartEmitter } from './part-emitter.ts';

const longestInteger = 20;
const digits = new Uint8Array(longestInteger);
const pxat = Buffer.from('PXAT');
const replace = Buffer.from('REPLACE');
const absttl = Buffer.from('ABSTTL');

/** Readers of a log find a command's arguments by int32 offsets. This leaves room for what they read ahead. */
const usualEffectBytesMax = 2 ** 31 - 2 ** 24;
/** The number of pieces into which a payload of that size is cut. */
const piecesAtLimit = 32;

/** Whether `emitValue` may leave several effects, which then need a transaction. */
export function hasSeveralEffects(keyspace: Keyspace, entry: number): boolean {
  if (typeOf(keyspace.arena, entry) === ValueType.string) return false;
  // A copy or a payload may be larger than the value is here.
  return hasExpiringElements(keyspace, entry) || expandedBytes(keyspace, entry) > effectBytesMax(keyspace) / 4;
}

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
  if (needsParts(keyspace, entry)) new PartEmitter(keyspace, effects).emitAll(db, entry);
  else emitPayload(effects, db, keyspace, entry);
  if (!hasExpiringElements(keyspace, entry)) return;
  if (type === ValueType.set) emitMemberExpiries(effects, db, keyspace, entry);
  else emitFieldExpiries(effects, db, keyspace, entry);
}

function effectBytesMax({ limits }: Keyspace): number {
  return limits.effectBytesMax ?? usualEffectBytesMax;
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

function emitTime(effects: Effects, atMs: NextExpiry): void {
  if (typeof atMs === 'number') effects.integer(atMs);
  else effects.text(String(atMs));
}

function needsParts(keyspace: Keyspace, entry: number): boolean {
  const type = typeOf(keyspace.arena, entry);
  const isCollection = type === ValueType.list || type === ValueType.set || type === ValueType.hash || type === ValueType.zset;
  // The compact forms are one block.
  return isCollection && expandedBytes(keyspace, entry) > effectBytesMax(keyspace) && keyspace.kindOf(entry).blockCount(entry) > 1;
}

function emitPayload(effects: Effects, db: number, keyspace: Keyspace, entry: number): void {
  const { arena } = keyspace;
  const payload = dumpValue(keyspace, entry, 'plain');
  const isCut = keyLength(arena, entry) + payload.length > effectBytesMax(keyspace);
  if (isCut) emitPieces(effects, db, keyspace, entry, payload);
  const expiry = expiryOf(arena, entry);
  effects.command(db, 'RESTORE', isCut ? 6 : 5);
  effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  emitTime(effects, expiry === 'none' ? 0 : expiry);
  effects.bytes(payload, 0, isCut ? 0 : payload.length);
  effects.bytes(replace, 0, replace.length);
  effects.bytes(absttl, 0, absttl.length);
  if (!isCut) return;
  effects.text('JOIN');
  // DEL has taken the mark away.
  if (isBlessed(arena, entry)) emitBlessing(effects, db, keyspace, entry);
}

/** Leaves the effects that make the key a list of the payload's pieces. */
function emitPieces(effects: Effects, db: number, keyspace: Keyspace, entry: number, payload: Buffer): void {
  const { arena } = keyspace;
  const pieceBytes = Math.ceil(effectBytesMax(keyspace) / piecesAtLimit);
  effects.command(db, 'DEL', 1);
  effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  for (let at = 0; at < payload.length; at += pieceBytes) {
    const piece = payload.subarray(at, at + pieceBytes);
    effects.command(db, 'RPUSH', 2);
    effects.bytes(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
    effects.bytes(piece, 0, piece.length);
  }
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
