/**
 * A value with its expiry under another key, as COPY, RENAME and MOVE make it. That one is blessed if the first is. The two keys may live
 * on two shards. If memory runs out nothing has changed.
 */
import { assureProcessRoom } from '../../base/process-room.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { chargeTo } from '../../keyspace/accounts.ts';
import {
  encodingOf, expiryOf, isBlessed, isOutside, typeOf, valueLength, valueOffset, ValueType,
} from '../../keyspace/entry.ts';
import { copyStream } from '../../persistence/rdb/stream-codec.ts';
import { dumpValue, restorePayload } from '../../persistence/rdb/value-codec.ts';
import type { Call } from '../call/call.ts';
import { stringUnder } from '../string/write-string.ts';
import { emitBlessing } from '../emit-blessing.ts';
import { hasSeveralEffects } from '../emit-entry.ts';
import { noteChange } from '../log-change.ts';
import { type Transfer, TransferEffects, transferOf } from './transfer-effects.ts';

/**
 * Puts the value and expiry of key argument 1's entry `source` under key argument `target` of `db`, in
 * place of what is there, and leaves the effect. `source` stays where it is. Returns the new entry.
 */
export function duplicate(call: Call, source: number, target: number, db: number): number {
  const isToBeBlessed = isBlessed(call.keyspaceOf(1).arena, source);
  const transfer = transferOf('COPY', target, db);
  const effects = effectsOf(call, source, transfer);
  const placed = place(call, source, target, db, isString(call, source) ? placeString : placeCopy);
  call.keyspaceOf(target).noteRenewed(db, placed);
  noteChange(call, target, KeyEvent.copyTo, db);
  return settle(call, placed, transfer, effects, isToBeBlessed);
}

/** Whether the effects of a copy of `source` under key argument `target` of `db` are several, and so a transaction. */
export function needsTransaction(call: Call, source: number, target: number, db: number): boolean {
  const from = call.keyspaceOf(1);
  const old = occupant(call, target, db);
  const wasBlessed = old !== 0 && isBlessed(call.keyspaceOf(target).arena, old);
  return hasSeveralEffects(from, source) || isBlessed(from.arena, source) !== wasBlessed;
}

/** Does what `duplicate` does and removes `source`. Within a shard, only a short string is copied. */
export function relocateValue(call: Call, source: number, transfer: Transfer): number {
  const { name, target, db } = transfer;
  const effects = effectsOf(call, source, transfer);
  const from = call.keyspaceOf(1);
  const to = call.keyspaceOf(target);
  const isNear = from === to && isOutside(from.arena, source);
  const isToBeBlessed = isBlessed(from.arena, source);
  const placed = place(call, source, target, db, isNear ? placeHusk : isString(call, source) ? placeString : placeCopy);
  to.noteRenewed(db, placed);
  if (isNear) from.handOver(call.db, source, db, call.slotOf(target), placed);
  from.remove(call.db, call.slotOf(1), source);
  const isRename = name === 'RENAME';
  noteChange(call, 1, isRename ? KeyEvent.renameFrom : KeyEvent.moveFrom);
  noteChange(call, target, isRename ? KeyEvent.renameTo : KeyEvent.moveTo, db);
  settle(call, placed, transfer, effects, isToBeBlessed);
  effects?.emitRemoval();
  return placed;
}

function effectsOf(call: Call, source: number, transfer: Transfer): TransferEffects | undefined {
  return call.effects.enabled ? new TransferEffects(call, transfer, source, occupant(call, transfer.target, transfer.db)) : undefined;
}

/** Makes the new entry in one of the ways below, at the expense of its database. */
function place(call: Call, source: number, target: number, db: number, way: typeof placeString): number {
  if (way !== placeHusk) assureProcessRoom(call.keyspaceOf(1).entryBytes(source));
  const former = chargeTo(db);
  try {
    return way(call, source, target, db);
  } finally {
    chargeTo(former);
  }
}

function settle(call: Call, placed: number, { target, db }: Transfer, effects: TransferEffects | undefined, isToBeBlessed: boolean): number {
  const to = call.keyspaceOf(target);
  // What was there before has left its mark.
  const hasOtherMark = to.blessings.set(db, placed, isToBeBlessed);
  call.touch(to, placed, db);
  if (effects === undefined) return placed;
  effects.emitArrival(placed);
  if (!hasOtherMark) return placed;
  noteChange(call, target, KeyEvent.markInherited, db);
  emitBlessing(call.effects, db, to, placed);
  return placed;
}

/** Places a string with the first `bytes` bytes of `source`, or with all. */
function placeString(call: Call, source: number, target: number, db: number, bytes?: number): number {
  const { arena } = call.keyspaceOf(1);
  const length = bytes ?? valueLength(arena, source);
  const string = stringUnder(call, target, occupant(call, target, db), db);
  return call.keyspaceOf(target).strings.put(
    string.of(arena.u8, valueOffset(arena, source), length, encodingOf(arena, source), expiryOf(arena, source)));
}

function placeCopy(call: Call, source: number, target: number, db: number): number {
  const from = call.keyspaceOf(1);
  const hasBlockCopy = from.kindOf(source).copyFrom !== undefined || typeOf(from.arena, source) === ValueType.stream;
  if (hasBlockCopy) return placeCollection(call, source, target, db);
  // The payload is there beside the copy.
  assureProcessRoom(2 * from.entryBytes(source));
  const payload = dumpValue(from, source);
  return restorePayload(payload, 0, payload.length, {
    keyspace: call.keyspaceOf(target), db, slot: call.slotOf(target), key: call.bytes, keyAt: call.offset(target),
    keyBytes: call.length(target), expiry: expiryOf(from.arena, source), old: occupant(call, target, db),
  });
}

/** Places a copy of a collection, which is made block by block, so that nothing in it has to be read. */
function placeCollection(call: Call, source: number, target: number, db: number): number {
  const from = call.keyspaceOf(1);
  const to = call.keyspaceOf(target);
  const entry = to.prepare(call.bytes, call.offset(target), call.length(target), typeOf(from.arena, source), expiryOf(from.arena, source));
  try {
    if (typeOf(from.arena, source) === ValueType.stream) copyStream(from.streams, source, to.streams, entry);
    else to.copyValue(from, source, entry);
  } catch (error) {
    to.discard(entry);
    throw error;
  }
  to.install(db, call.slotOf(target), occupant(call, target, db), entry);
  return entry;
}

/** Places an entry with the type and expiry of `source` and no value yet. */
function placeHusk(call: Call, source: number, target: number, db: number): number {
  if (isString(call, source)) return placeString(call, source, target, db, 0);
  const keyspace = call.keyspaceOf(1);
  const { arena } = keyspace;
  const entry = keyspace.prepare(call.bytes, call.offset(target), call.length(target), typeOf(arena, source), expiryOf(arena, source));
  keyspace.install(db, call.slotOf(target), occupant(call, target, db), entry);
  return entry;
}

function occupant(call: Call, target: number, db: number): number {
  return call.keyspaceOf(target).find(db, call.slotOf(target), call.bytes, call.offset(target), call.length(target));
}

function isString(call: Call, entry: number): boolean {
  return typeOf(call.keyspaceOf(1).arena, entry) === ValueType.string;
}
