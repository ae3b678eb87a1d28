/** Members on their way from one sorted set, argument 1, into another, argument 2: how they leave, arrive, and are told. */
import { DOUBLE_TEXT_BYTES_MAX, writeDouble } from '../../base/format-double.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import { PutResult } from '../../keyspace/sorted-sets/sorted-sets.ts';
import { areEqual } from '../../protocol/ascii.ts';
import type { Call } from '../call/call.ts';
import { createCollection, wrongTypeEntry } from '../call/collection.ts';
import { beginEffect, noteChange, removeEmptied } from '../log-change.ts';
import type { MadeMembers } from './made-members.ts';

/** More than a member takes in a sorted set beside its text, and what a sorted set takes anew as it grows. */
const memberBytesMax = 128;
const leastBytes = 2 ** 20;
const given = new NewMember();
const scoreText = new Uint8Array(DOUBLE_TEXT_BYTES_MAX);

/**
 * Finds the sorted set that members of the source go to. Returns its entry, 0 if there is none yet, or wrongTypeEntry when the call
 * has been answered: with an error, or with nothing where both keys are the same.
 */
export function findTarget(call: Call, source: number): number {
  if (!call.hasType(call.keyspaceOf(1), source, ValueType.zset)) return wrongTypeEntry;
  const target = call.findForWrite(2);
  if (target !== 0 && !call.hasType(call.keyspaceOf(2), target, ValueType.zset)) return wrongTypeEntry;
  if (!areEqual(call, 1, 2)) return target;
  call.reply.nilArray();
  return wrongTypeEntry;
}

/**
 * Moves members of the source, at least one, and leaves the effects. They are added first, as only that may fail. `event` is what the
 * source is told.
 */
export function moveMembers(call: Call, source: number, target: number, members: MadeMembers, event: KeyEvent): void {
  const { count, names } = members;
  call.keyspaceOf(2).assureRoom(leastBytes + names.offsetOf(count) * 2 + count * memberBytesMax);
  const changed = putAll(call, target, members);
  const { sortedSets } = call.keyspaceOf(1);
  for (let i = 0; i < count; i++) sortedSets.remove(source, names.bytes, names.offsetOf(i), names.lengthOf(i));
  call.changes += count + changed;
  const { effects } = call;
  if (changed > 0) effects.beginTransaction();
  noteChange(call, 1, event);
  beginEffect(call, 1, 'ZREM', 1 + count);
  for (let i = 0; i < count; i++) effects.bytes(names.bytes, names.offsetOf(i), names.lengthOf(i));
  removeEmptied(call, 1, source);
  if (changed === 0) return;
  noteChange(call, 2, KeyEvent.zadd);
  beginEffect(call, 2, 'ZADD', 1 + count * 2);
  for (let i = 0; i < count; i++) {
    const { score, bytes, offset, length } = members.at(i);
    effects.bytes(scoreText, 0, writeDouble(scoreText, 0, score));
    effects.bytes(bytes, offset, length);
  }
  effects.endTransaction();
}

/** Answers with the members and their scores, or with nothing if none has moved. */
export function replyMoved(call: Call, members: MadeMembers, isBackwards = false): void {
  const { count } = members;
  if (count === 0) return call.reply.nilArray();
  call.reply.array(count);
  for (let i = 0; i < count; i++) {
    const { score, bytes, offset, length } = members.at(isBackwards ? count - 1 - i : i);
    call.reply.array(2);
    call.reply.bulk(bytes, offset, length);
    call.reply.double(score);
  }
}

/** Returns how many members are new, or have another score than before. Without room for them a new sorted set goes again. */
function putAll(call: Call, found: number, members: MadeMembers): number {
  const keyspace = call.keyspaceOf(2);
  if (found !== 0) return putInto(keyspace, found, members);
  const target = createCollection(call, 2, ValueType.zset);
  try {
    keyspace.sortedSets.create(target, members.at(0).length, members.count);
    return putInto(keyspace, target, members);
  } catch (error) {
    keyspace.remove(call.db, call.slotOf(2), target);
    throw error;
  }
}

function putInto({ sortedSets }: Keyspace, target: number, members: MadeMembers): number {
  let changed = 0;
  try {
    for (let i = 0; i < members.count; i++) {
      const { score, bytes, offset, length } = members.at(i);
      if (sortedSets.put(target, given.of(score, bytes, offset, length)) !== PutResult.same) changed++;
    }
  } finally {
    given.clear();
  }
  return changed;
}
