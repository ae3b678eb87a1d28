/** A set in the place of whatever key argument 1 holds, and its effects: a DEL and SADDs of many members each, or a blessed key's whole value. */
import type { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import type { Call } from '../call/call.ts';
import { totalSize } from '../call/inputs.ts';
import { beginEffect, logBlessedValue, noteChange, removeTarget } from '../log-change.ts';
import { logMember } from './members.ts';
import type { Operand } from './operands.ts';

/** Adds the result to an empty set. */
export type Fill = (operands: Operand[], sets: Sets, entry: number) => void;

/** The most members of one effect, so that it is read again with little memory. */
const membersPerEffect = 1024;
const cursor = new SetCursor();

/**
 * Returns the entry of a set that is in no table yet. Its name is the first `keyBytes` of argument `key`. If `fill`
 * throws, the entry is freed.
 */
export function makeSet(call: Call, keyBytes: number, fill: Fill, operands: Operand[], key = 1): number {
  const keyspace = call.keyspaceOf(key);
  const { sets } = keyspace;
  const fresh = keyspace.prepare(call.bytes, call.offset(key), keyBytes, ValueType.set, 'none');
  try {
    sets.beginBatch(fresh, totalSize(operands));
    try {
      fill(operands, sets, fresh);
    } finally {
      sets.endBatch();
    }
  } catch (error) {
    keyspace.discard(fresh);
    throw error;
  }
  return fresh;
}

/** Stores a set of `makeSet`, which is the event, and answers with its size. An empty one leaves no key. */
export function storeSet(call: Call, event: KeyEvent, fresh: number): void {
  const keyspace = call.keyspaceOf(1);
  const { sets } = keyspace;
  const size = sets.length(fresh);
  if (size === 0) {
    keyspace.discard(fresh);
    removeTarget(call, 1);
  } else {
    const old = call.peek(1);
    keyspace.install(call.db, call.slotOf(1), old, fresh);
    call.touch(keyspace, fresh);
    if (call.effects.enabled) logStored(call, event, fresh, old !== 0);
    call.changes++;
  }
  call.reply.integer(size);
}

function logStored(call: Call, event: KeyEvent, entry: number, hasOld: boolean): void {
  const { effects } = call;
  const { sets } = call.keyspaceOf(1);
  noteChange(call, 1, event);
  if (hasOld && logBlessedValue(call, 1)) return;
  const size = sets.length(entry);
  const isOne = !hasOld && size <= membersPerEffect;
  if (!isOne) effects.beginTransaction();
  if (hasOld) beginEffect(call, 1, 'DEL', 1);
  cursor.start(sets, entry);
  for (let left = size; left > 0; left -= membersPerEffect) logMembers(call, Math.min(left, membersPerEffect));
  if (!isOne) effects.endTransaction();
}

/** Leaves an effect that adds the next `count` members of the walk. */
function logMembers(call: Call, count: number): void {
  beginEffect(call, 1, 'SADD', count + 1);
  for (let i = 0; i < count && cursor.next(); i++) logMember(call, cursor.member);
}
