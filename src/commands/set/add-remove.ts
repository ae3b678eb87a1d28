/** SADD, SREM and SMOVE. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { areEqual } from '../../protocol/ascii.ts';
import { AddressList } from '../../structures/address-list.ts';
import { IntegerList } from '../../structures/integer-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { beginEffect, logVerbatim, noteChange, removeEmptied } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { createCollection, findCollectionForWrite, removeIfEmpty, wrongTypeEntry } from '../call/collection.ts';
import { oneKey } from '../table/key-specs.ts';
import { findForRemoval, inBatch, readMember } from './members.ts';
import { shardRow } from './family.ts';

const member = new ListpackValue();
/** Arguments whose member the command has added so far. */
const added = new AddressList();
const integers = new IntegerList();
/** Fewer integers are added quicker one by one. */
const sortedIntegersLeast = 8;

export const sadd = shardRow('sadd', {
  arity: -3, flags: ['write', 'denyoom', 'fast'], keys: 'RW insert',
  since: '1.0.0', summary: 'Adds members to a set; creates the key if need be.', syntax: 'SADD key member [member ...]',
  complexity: 'O(1) for each member',
  execute(call) {
    const found = findCollectionForWrite(call, 1, ValueType.set);
    if (found === wrongTypeEntry) return;
    const entry = found === 0 ? createCollection(call, 1, ValueType.set) : found;
    const count = addArguments(call, entry);
    if (count > 0) {
      logVerbatim(call, 'SADD', KeyEvent.sadd);
      call.changes += count;
    }
    call.reply.integer(count);
  },
});

export const srem = shardRow('srem', {
  arity: -3, flags: ['write', 'fast'], keys: 'RW delete',
  since: '1.0.0', summary: 'Removes members from a set; with the last one goes the key.', syntax: 'SREM key member [member ...]',
  complexity: 'O(N) with N members to remove',
  execute(call) {
    const entry = findForRemoval(call, 1);
    if (entry === wrongTypeEntry) return;
    const count = entry === 0 ? 0 : inBatch(call, entry, removeArguments);
    if (count > 0) {
      logVerbatim(call, 'SREM', KeyEvent.srem);
      removeEmptied(call, 1, entry);
      call.changes += count;
    }
    call.reply.integer(count);
  },
});

export const smove = shardRow('smove', {
  arity: 4, flags: ['write', 'fast'], keys: [...oneKey('RW access delete'), ...oneKey('RW insert', 2)],
  since: '1.0.0', summary: 'Moves a member from one set to another.', syntax: 'SMOVE source destination member',
  execute(call) {
    const source = call.findForWrite(1);
    const target = call.findForWrite(2);
    if (source === 0) return call.reply.integer(0);
    if (!call.hasType(call.keyspaceOf(1), source, ValueType.set)) return;
    if (target !== 0 && !call.hasType(call.keyspaceOf(2), target, ValueType.set)) return;
    const isThere = call.keyspaceOf(1).sets.has(source, readMember(call, 3, member));
    if (isThere && !isSameKey(call)) moveMember(call, source, target);
    call.reply.integer(isThere ? 1 : 0);
  },
});

/** Adds all member arguments, or none: what was added before memory ran out is taken back. Returns how many are new. */
function addArguments(call: Call, entry: number): number {
  const { sets } = call.keyspaceOf(1);
  added.clear();
  try {
    if (readsIntegers(call, entry)) {
      sets.addIntegers(entry, integers);
      return integers.length;
    }
    inBatch(call, entry, addEach);
    return added.length;
  } catch (error) {
    for (let i = 0; i < added.length; i++) sets.remove(entry, readMember(call, added.at(i), member));
    removeIfEmpty(call, 1, entry);
    throw error;
  }
}

/** Whether the members are many integers for an intset. They are in `integers` then. */
function readsIntegers(call: Call, entry: number): boolean {
  if (call.argc - 2 < sortedIntegersLeast || !call.keyspaceOf(1).sets.takesIntegers(entry, call.argc - 2)) return false;
  integers.length = 0;
  for (let i = 2; i < call.argc && readMember(call, i, member).isInteger; i++) integers.push(member);
  return integers.length === call.argc - 2;
}

function addEach(call: Call, entry: number): void {
  const { sets } = call.keyspaceOf(1);
  for (let i = 2; i < call.argc; i++) if (sets.add(entry, readMember(call, i, member))) added.push(i);
}

function removeArguments(call: Call, entry: number): number {
  const { sets } = call.keyspaceOf(1);
  let count = 0;
  for (let i = 2; i < call.argc; i++) if (sets.remove(entry, readMember(call, i, member))) count++;
  return count;
}

/** Moves the member of argument 3, which the source has. It is added first, as only that may fail. */
function moveMember(call: Call, source: number, target: number): void {
  const entry = target === 0 ? createCollection(call, 2, ValueType.set) : target;
  const isNew = addTo(call, entry);
  call.keyspaceOf(1).sets.remove(source, member);
  logMove(call, source, isNew);
  call.changes += isNew ? 2 : 1;
}

function addTo(call: Call, entry: number): boolean {
  try {
    return call.keyspaceOf(2).sets.add(entry, member);
  } catch (error) {
    removeIfEmpty(call, 2, entry);
    throw error;
  }
}

/** Leaves the effects, and removes the source with its last member. */
function logMove(call: Call, source: number, isNew: boolean): void {
  const { effects } = call;
  if (isNew) effects.beginTransaction();
  logOne(call, 'SREM', 1, KeyEvent.srem);
  removeEmptied(call, 1, source);
  if (!isNew) return;
  logOne(call, 'SADD', 2, KeyEvent.sadd);
  effects.endTransaction();
}

/** Leaves the effect that adds argument 3 to the set of argument `key`, or removes it from there. */
function logOne(call: Call, name: string, key: number, event: KeyEvent): void {
  noteChange(call, key, event);
  beginEffect(call, key, name, 2);
  call.effects.bytes(call.bytes, call.offset(3), call.length(3));
}

function isSameKey(call: Call): boolean {
  return areEqual(call, 1, 2);
}
