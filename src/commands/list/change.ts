/** LINSERT, LSET, LREM, LTRIM: changing a list elsewhere than at its ends. */
import { INT64_MAX } from '../../base/int64.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { encodingOf, ValueType } from '../../keyspace/entry.ts';
import type { Lists } from '../../keyspace/lists.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { logVerbatim, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { findList, finishRemoval, value } from './elements.ts';
import { shardRow } from './family.ts';
import { weighIndexed, weighTrim } from './weights.ts';

const beforeWord = wordBytes('before');
const afterWord = wordBytes('after');
/** What is looked for, beside the element that is written. */
const sought = new ListpackValue();

export const linsert = shardRow('linsert', {
  arity: 5, flags: ['write', 'denyoom'], keys: 'RW insert', extent: Extent.bytes,
  since: '2.2.0', summary: 'Adds an element before or behind the first one that equals another.',
  syntax: 'LINSERT key <BEFORE | AFTER> pivot element', complexity: 'O(N) with N elements up to the pivot',
  execute(call) {
    const isAfter = call.is(2, afterWord);
    if (!isAfter && !call.is(2, beforeWord)) return call.fail(errors.syntax);
    const entry = findCollectionForWrite(call, 1, ValueType.list);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.integer(0);
    const { lists } = call.keyspaceOf(1);
    const index = findFirst(call, lists, entry, 3);
    if (index < 0) return call.reply.integer(-1);
    put(call, entry, 4, index, isAfter ? 'after' : 'before');
    logVerbatim(call, 'LINSERT', KeyEvent.linsert);
    call.reply.integer(lists.length(entry));
  },
});

export const lset = shardRow('lset', {
  arity: 4, flags: ['write', 'denyoom'], keys: 'RW update', extent: Extent.bytes, weigh: weighIndexed,
  since: '1.0.0', summary: 'Sets the element at an index of a list.', syntax: 'LSET key index element',
  complexity: 'O(log N) with N the length of the list',
  execute(call) {
    const entry = findCollectionForWrite(call, 1, ValueType.list);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.fail(errors.noSuchKey);
    const given = call.int(2);
    if (Number.isNaN(given)) return call.fail(errors.notInteger);
    const { lists } = call.keyspaceOf(1);
    const length = lists.length(entry);
    const index = given < 0 ? given + length : given;
    if (!(index >= 0 && index < length)) return call.fail(errors.indexOutOfRange);
    put(call, entry, 3, index, 'instead');
    lists.settle(entry, true);
    logVerbatim(call, 'LSET', KeyEvent.lset);
    call.reply.ok();
  },
});

export const lrem = shardRow('lrem', {
  arity: 4, flags: ['write'], keys: 'RW delete',
  since: '1.0.0', summary: 'Takes elements out of a list that equal a value, from its head or its tail.', syntax: 'LREM key count element',
  complexity: 'O(N+M) with N the length of the list and M elements taken out', extent: Extent.value,
  execute(call) {
    const given = call.int(2);
    if (Number.isNaN(given)) return call.fail(errors.notInteger);
    if (given === Number.NEGATIVE_INFINITY && call.int64(2)! < -INT64_MAX) return call.fail(errors.outOfRangeBetween(-INT64_MAX, INT64_MAX));
    const entry = findList(call, 1);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.integer(0);
    const removed = removeEqual(call, entry, given);
    if (removed > 0) {
      logVerbatim(call, 'LREM', KeyEvent.lrem);
      call.changes += removed;
      if (finishRemoval(call, 1, entry)) noteChange(call, 1, KeyEvent.del);
    }
    call.reply.integer(removed);
  },
});

export const ltrim = shardRow('ltrim', {
  arity: 4, flags: ['write'], keys: 'RW delete',
  since: '1.0.0', summary: 'Takes out of a list all elements but those of a range.', syntax: 'LTRIM key start stop',
  complexity: 'O(N) with N elements taken out', extent: Extent.value, weigh: weighTrim,
  execute(call) {
    const [start, stop] = [call.int(2), call.int(3)];
    if (Number.isNaN(start) || Number.isNaN(stop)) return call.fail(errors.notInteger);
    const entry = findList(call, 1);
    if (entry === wrongTypeEntry) return;
    if (entry !== 0) trim(call, entry, start, stop);
    call.reply.ok();
  },
});

function trim(call: Call, entry: number, start: number, stop: number): void {
  const { lists } = call.keyspaceOf(1);
  const length = lists.length(entry);
  const first = Math.max(0, start < 0 ? start + length : start);
  const last = Math.min(length - 1, stop < 0 ? stop + length : stop);
  const kept = Math.max(0, last - first + 1);
  // An LTRIM that keeps all elements is a change to Redis, too.
  if (kept === length) return noteChange(call, 1, KeyEvent.ltrim);
  if (kept === 0) {
    lists.remove(entry, 0, length);
  } else {
    lists.remove(entry, last + 1, length - 1 - last);
    lists.remove(entry, 0, first);
  }
  logVerbatim(call, 'LTRIM', KeyEvent.ltrim);
  call.changes += length - kept;
  if (finishRemoval(call, 1, entry)) noteChange(call, 1, KeyEvent.del);
}

/** Makes the list fit for argument `i` and puts that at an index; when memory runs out the encoding is as before. */
function put(call: Call, entry: number, i: number, index: number, where: 'before' | 'after' | 'instead'): void {
  value.setBytes(call.bytes, call.offset(i), call.length(i));
  const keyspace = call.keyspaceOf(1);
  const encoding = encodingOf(keyspace.arena, entry);
  try {
    keyspace.lists.makeFit(entry, call.length(i), 1);
    if (where === 'instead') keyspace.lists.replace(entry, index, value);
    else keyspace.lists.insert(entry, index, where === 'after', value);
  } catch (error) {
    keyspace.lists.takeBack(entry, true, 0, encoding);
    throw error;
  }
  value.clear();
  call.changes++;
}

/** The index of the first element that equals argument `i`, or -1. */
function findFirst(call: Call, lists: Lists, entry: number, i: number): number {
  const { cursor } = lists;
  const length = lists.length(entry);
  sought.setBytes(call.bytes, call.offset(i), call.length(i));
  lists.seek(entry, 0, cursor);
  let index = 0;
  for (; index < length && !cursor.equals(sought); index++) cursor.next();
  sought.clear();
  return index < length ? index : -1;
}

/** Takes out elements that equal argument 3: all for 0, else so many, from the tail on when negative. Returns how many. */
function removeEqual(call: Call, entry: number, given: number): number {
  sought.setBytes(call.bytes, call.offset(3), call.length(3));
  const removed = call.keyspaceOf(1).lists.removeEqual(entry, sought, given === 0 ? Number.POSITIVE_INFINITY : Math.abs(given), given < 0);
  sought.clear();
  return removed;
}
