/**
 * The effects that make a key of a payload, whatever was there before. No effect may reach 2 GiB, so a larger payload
 * is cut into pieces, which are pushed onto a list under the key, and RESTORE with JOIN makes the value of them. Only
 * Tessera knows that option.
 */
import type { Effects } from '../effects/effects.ts';
import { isBlessed, keyLength, keyOffset, type NextExpiry } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { emitBlessing } from './emit-blessing.ts';

const replace = Buffer.from('REPLACE');
const absttl = Buffer.from('ABSTTL');

/** Readers of a log find a command's arguments by int32 offsets. This leaves room for what they read ahead. */
const usualEffectBytesMax = 2 ** 31 - 2 ** 24;
/** The number of pieces into which a payload of that size is cut. */
const piecesAtLimit = 32;

export function effectBytesMax({ limits }: Keyspace): number {
  return limits.effectBytesMax ?? usualEffectBytesMax;
}

export function emitPayload(
  effects: Effects,
  db: number,
  keyspace: Keyspace,
  entry: number,
  { payload, expiry }: { readonly payload: Buffer; readonly expiry: NextExpiry },
): void {
  const { arena } = keyspace;
  const isCut = keyLength(arena, entry) + payload.length > effectBytesMax(keyspace);
  if (isCut) emitPieces(effects, db, keyspace, entry, payload);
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

export function emitTime(effects: Effects, atMs: NextExpiry): void {
  if (typeof atMs === 'number') effects.integer(atMs);
  else effects.text(String(atMs));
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
