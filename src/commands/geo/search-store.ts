/**
 * What a geo search has found as a sorted set, in place of whatever the destination holds. Its effects are
 * a DEL, if there was something, and ZADDs of many members each; for a blessed key it is the whole value.
 */
import { DOUBLE_TEXT_BYTES_MAX, writeDouble } from '../../base/format-double.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, logBlessedValue, noteChange, removeTarget } from '../log-change.ts';
import type { FoundPoints } from './found-points.ts';
import type { SearchQuery } from './search-query.ts';

const found = new NewMember();

/** The most members of one effect, so that it is read again with little memory. */
const membersPerEffect = 1024;
const scoreText = new Uint8Array(DOUBLE_TEXT_BYTES_MAX);

/** Stores the points that `order` names and answers with their number. None leave no key. */
export function storePoints(call: Call, query: SearchQuery, points: FoundPoints, order: readonly number[]): void {
  if (order.length === 0) removeTarget(call, query.destination);
  else replaceOld(call, query, points, order);
  call.reply.integer(order.length);
}

function replaceOld(call: Call, query: SearchQuery, points: FoundPoints, order: readonly number[]): void {
  const { destination } = query;
  const keyspace = call.keyspaceOf(destination);
  const fresh = keyspace.prepare(call.bytes, call.offset(destination), call.length(destination), ValueType.zset, 'none');
  try {
    fill(keyspace.sortedSets, fresh, query, points, order);
  } catch (error) {
    keyspace.discard(fresh);
    throw error;
  }
  const old = call.peek(destination);
  keyspace.install(call.db, call.slotOf(destination), old, fresh);
  call.touch(keyspace, fresh);
  logStored(call, query, points, order, old !== 0);
  call.changes += order.length;
}

function fill(sortedSets: SortedSets, entry: number, query: SearchQuery, points: FoundPoints, order: readonly number[]): void {
  const { members } = points;
  sortedSets.createLarge(entry, order.length);
  sortedSets.beginFilling(entry);
  try {
    for (const i of order) sortedSets.put(entry, found.of(scoreOf(query, points, i), members.bytes, members.offsetOf(i), members.lengthOf(i)));
  } finally {
    sortedSets.endBatch();
  }
  sortedSets.settle(entry);
}

function scoreOf({ storesDistance, unitMeters }: SearchQuery, points: FoundPoints, i: number): number {
  return storesDistance ? points.meters(i) / unitMeters : points.score(i);
}

function logStored(call: Call, query: SearchQuery, points: FoundPoints, order: readonly number[], hasOld: boolean): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, query.destination, query.destination === 1 ? KeyEvent.geosearchstore : KeyEvent.georadiusstore);
  if (hasOld && logBlessedValue(call, query.destination)) return;
  const isOne = !hasOld && order.length <= membersPerEffect;
  if (!isOne) effects.beginTransaction();
  if (hasOld) beginEffect(call, query.destination, 'DEL', 1);
  for (let from = 0; from < order.length; from += membersPerEffect) logMembers(call, query, points, order.slice(from, from + membersPerEffect));
  if (!isOne) effects.endTransaction();
}

function logMembers(call: Call, query: SearchQuery, points: FoundPoints, order: readonly number[]): void {
  const { effects } = call;
  const { members } = points;
  beginEffect(call, query.destination, 'ZADD', 1 + 2 * order.length);
  for (const i of order) {
    effects.bytes(scoreText, 0, writeDouble(scoreText, 0, scoreOf(query, points, i)));
    effects.bytes(members.bytes, members.offsetOf(i), members.lengthOf(i));
  }
}
