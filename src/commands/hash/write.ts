/** HSET, HMSET, HSETNX and HDEL. A field that is set expires no more. */
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { hasField, inBatch, pairAt, removeField } from './field.ts';
import { assureRoomForFields, beginChange, findHashForRemoval, findHashForWrite, finishChange, settle, takeBack } from './key.ts';
import { logRemoved, logSet } from './log-fields.ts';
import { shardRow } from './family.ts';

/** Arguments that name fields which are removed. */
const removed = new AddressList();

export const hset = shardRow('hset', {
  arity: -4, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '2.0.0', summary: 'Sets fields to values.', syntax: 'HSET key field value [field value ...]', complexity: 'O(1) for each field',
  execute(call) {
    const added = setPairs(call, 'hset');
    if (added >= 0) call.reply.integer(added);
  },
});

export const hmset = shardRow('hmset', {
  arity: -4, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '2.0.0', summary: 'Sets fields to values: the old form of HSET.', syntax: 'HMSET key field value [field value ...]',
  complexity: 'O(N) with N fields',
  execute(call) {
    if (setPairs(call, 'hmset') >= 0) call.reply.ok();
  },
});

export const hsetnx = shardRow('hsetnx', {
  arity: 4, flags: ['write', 'denyoom', 'fast'], keys: 'RW insert',
  since: '2.0.0', summary: 'Sets a field to a value unless it exists.', syntax: 'HSETNX key field value',
  execute(call) {
    const found = findHashForWrite(call);
    if (found === wrongTypeEntry) return;
    if (hasField(call, found, 2)) return call.reply.integer(0);
    setPairsFrom(call, found);
    logSet(call);
    call.changes++;
    call.reply.integer(1);
  },
});

export const hdel = shardRow('hdel', {
  arity: -3, flags: ['write', 'fast'], keys: 'RW delete',
  since: '2.0.0', summary: 'Removes fields, and the key with its last one.', syntax: 'HDEL key field [field ...]',
  complexity: 'O(N) with N fields to remove',
  execute(call) {
    const entry = findHashForRemoval(call);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.integer(0);
    inBatch(call, entry, call.argc - 2, removeFrom, 2);
    if (removed.length > 0) {
      if (call.effects.enabled) logRemoved(call, removed);
      settle(call, entry);
      call.changes += removed.length;
    }
    call.reply.integer(removed.length);
  },
});

/** Sets the pairs from argument 2 on; returns how many fields are new, or -1 after an error reply that names `command`. */
function setPairs(call: Call, command: string): number {
  if (call.argc % 2 === 1) {
    call.fail(errors.wrongArity(command));
    return -1;
  }
  const found = findHashForWrite(call);
  if (found === wrongTypeEntry) return -1;
  const added = setPairsFrom(call, found);
  logSet(call);
  call.changes += (call.argc - 2) / 2;
  return added;
}

/** Sets all pairs of the hash `found`, or of a new one for 0, or none; returns how many fields are new. */
function setPairsFrom(call: Call, found: number): number {
  if (call.argc > 4) assureRoomForFields(call, found);
  const entry = beginChange(call, found);
  let added: number;
  try {
    added = inBatch(call, entry, (call.argc - 2) >> 1, setFrom, 2);
  } catch (error) {
    takeBack(call, found, entry);
    throw error;
  }
  finishChange(call, found, entry);
  return added;
}

function setFrom(call: Call, entry: number, first: number): number {
  const { hashes } = call.keyspaceOf(1);
  let added = 0;
  for (let i = first; i < call.argc; i += 2) if (hashes.set(entry, pairAt(call, i, false))) added++;
  return added;
}

function removeFrom(call: Call, entry: number, first: number): void {
  removed.clear();
  for (let i = first; i < call.argc; i++) if (removeField(call, entry, i)) removed.push(i);
}
