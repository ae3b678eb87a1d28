/** HGETDEL and HGETEX: the values of fields, and the fields' end or their new expiry in one step. */
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { expireFoundField, logExpiryChanges } from './expire.ts';
import { inBatch, removeField, replyValueOf, setFieldExpiry } from './field.ts';
import { FieldBlock } from './field-block.ts';
import { FieldOptions } from './field-options.ts';
import { assureRoomForFields, findHashForRemoval, settle } from './key.ts';
import { logRemoved } from './log-fields.ts';
import { shardRow } from './family.ts';

const block = new FieldBlock(1, errors.fieldCountNotPositive);
const options = new FieldOptions('hgetex', 1, 'persist', errors.persistConflict, false);
/** Arguments that name fields which have changed. */
const changed = new AddressList();

export const hgetdel = shardRow('hgetdel', {
  arity: -5, flags: ['write', 'fast'], keys: 'RW access delete',
  since: '8.0.0', summary: 'Returns the values of fields and removes the fields.', syntax: 'HGETDEL key FIELDS numfields field [field ...]',
  complexity: 'O(N) with N fields',
  execute(call) {
    const entry = findHashForRemoval(call);
    if (entry === wrongTypeEntry || !block.readLast(call, 2)) return;
    changed.clear();
    call.reply.array(block.count);
    inBatch(call, entry, block.count, getAndRemove, block);
    if (changed.length === 0) return;
    logRemoved(call, changed);
    settle(call, entry);
    call.changes += changed.length;
  },
});

export const hgetex = shardRow('hgetex', {
  arity: -5, flags: ['write', 'fast'], keys: 'RW access update',
  since: '8.0.0', summary: 'Returns the values of fields and sets or removes their expiry.',
  syntax: 'HGETEX key [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | PERSIST] ' +
    'FIELDS numfields field [field ...]',
  complexity: 'O(N) with N fields',
  execute(call) {
    const entry = findHashForRemoval(call);
    if (entry === wrongTypeEntry || !options.read(call)) return;
    const { block: fields } = options;
    if (options.changesExpiry && fields.count > 1) assureRoomForFields(call, entry);
    changed.clear();
    call.reply.array(fields.count);
    inBatch(call, entry, fields.count, getAndChange, options);
    if (changed.length > 0) logExpiryChanges(call, entry, changed, options.atMs);
  },
});

function getAndRemove(call: Call, entry: number, { first, end }: FieldBlock): void {
  for (let i = first; i < end; i++) {
    if (!replyValueOf(call, entry, i)) continue;
    removeField(call, entry, i);
    changed.push(i);
  }
}

function getAndChange(call: Call, entry: number, given: FieldOptions): void {
  const { first, end } = given.block;
  for (let i = first; i < end; i++) if (replyValueOf(call, entry, i) && changeExpiry(call, entry, i, given)) changed.push(i);
}

/** Carries out the options on a field that was found. Returns whether they have changed it. */
function changeExpiry(call: Call, entry: number, i: number, { isTimeGiven, isKeepGiven, atMs }: FieldOptions): boolean {
  if (isTimeGiven) expireFoundField(call, entry, i, atMs);
  else if (!isKeepGiven || call.keyspaceOf(1).hashes.expiryMs === 0) return false;
  else setFieldExpiry(call, entry, i, 0);
  return true;
}
