/** HSETEX: fields with their values and one expiry, on conditions about the fields. */
import { KeyEvent } from '../../effects/key-events.ts';
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import { hasField, inBatch, pairAt, removeField } from './field.ts';
import type { FieldBlock } from './field-block.ts';
import { FieldOptions } from './field-options.ts';
import { assureRoomForFields, beginChange, findHashForWrite, finishChange, settle, takeBack } from './key.ts';
import { logExpiries, logFieldExpiry, logRemoval, tellPairs } from './log-fields.ts';
import { shardRow } from './family.ts';

const inHand = new FieldOptions('hsetex', 2, 'keepttl', errors.keepTtlConflict, true);
/** Arguments that name fields. */
const fields = new AddressList();

export const hsetex = shardRow('hsetex', {
  arity: -6, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '8.0.0', summary: 'Sets fields to values and sets their expiry.',
  syntax: 'HSETEX key [FNX | FXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL] ' +
    'FIELDS numfields field value [field value ...]',
  complexity: 'O(N) with N fields',
  execute(call) {
    if (!inHand.read(call)) return;
    const entry = findHashForWrite(call);
    if (entry === wrongTypeEntry) return;
    if (!isMet(call, entry, inHand)) return call.reply.integer(0);
    if (inHand.isTimeGiven && inHand.atMs <= call.nowMs) removeAll(call, entry, inHand);
    else setAll(call, entry, inHand);
    call.reply.integer(1);
  },
});

/** Whether the key is there or not, and all of the fields or none, as the options want it. */
function isMet(call: Call, entry: number, options: FieldOptions): boolean {
  const { block, wantsKey, wantsNone, wantsAll } = options;
  if (wantsKey !== undefined && wantsKey !== (entry !== 0)) return false;
  return (!wantsNone && !wantsAll) || inBatch(call, entry, block.count, hasWantedFields, options);
}

function hasWantedFields(call: Call, entry: number, { block, wantsAll }: FieldOptions): boolean {
  for (let i = block.first; i < block.end; i += 2) if (hasField(call, entry, i) !== wantsAll) return false;
  return true;
}

/** Fields whose time has come when they are set are only removed, though what is told is that all were set and then removed. */
function removeAll(call: Call, entry: number, { block }: FieldOptions): void {
  fields.clear();
  if (entry !== 0) inBatch(call, entry, block.count, removeEach, block);
  if (entry === 0) noteChange(call, 1, KeyEvent.new);
  noteChange(call, 1, KeyEvent.hset);
  tellPairs(call, block.first, block.end);
  noteChange(call, 1, KeyEvent.hdel);
  tellPairs(call, block.first, block.end);
  if (entry === 0) return noteChange(call, 1, KeyEvent.del);
  if (fields.length > 0) logRemoval(call, fields);
  settle(call, entry);
  call.changes += fields.length;
}

function removeEach(call: Call, entry: number, { first, end }: FieldBlock): void {
  for (let i = first; i < end; i += 2) if (removeField(call, entry, i)) fields.push(i);
}

function setAll(call: Call, found: number, options: FieldOptions): void {
  const { block } = options;
  assureRoomForFields(call, found);
  const entry = beginChange(call, found);
  fields.clear();
  try {
    inBatch(call, entry, block.count, setEach, options);
  } catch (error) {
    takeBack(call, found, entry);
    throw error;
  }
  finishChange(call, found, entry);
  call.changes += block.count;
  if (call.effects.enabled) logAll(call, entry, options);
}

function setEach(call: Call, entry: number, { block, changesExpiry, isTimeGiven, atMs }: FieldOptions): void {
  const { hashes } = call.keyspaceOf(1);
  for (let i = block.first, { end } = block; i < end; i += 2) {
    const field = pairAt(call, i, changesExpiry);
    hashes.set(entry, isTimeGiven ? field.expiring(atMs) : field);
    fields.push(i);
  }
}

/** The effects are an HSET, which takes expiries away, and HPEXPIREATs. */
function logAll(call: Call, entry: number, { block, isTimeGiven, isKeepGiven, atMs }: FieldOptions): void {
  const { effects } = call;
  effects.beginTransaction();
  noteChange(call, 1, KeyEvent.hset);
  tellPairs(call, block.first, block.end);
  beginEffect(call, 1, 'HSET', 1 + block.count * 2);
  for (let i = block.first; i < block.end; i++) effects.bytes(call.bytes, call.offset(i), call.length(i));
  if (isTimeGiven) logExpiries(call, fields, atMs);
  else if (isKeepGiven) inBatch(call, entry, block.count, logKeptExpiries, block);
  effects.endTransaction();
}

function logKeptExpiries(call: Call, entry: number, { first, end }: FieldBlock): void {
  for (let i = first; i < end; i += 2) logFieldExpiry(call, entry, i);
}
