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
import { fillDraft } from '../sorted-set/store.ts';
import type { FoundPoints } from './found-points.ts';
import type { SearchQuery } from './search-query.ts';

const found = new NewMember();

/** The most members of one effect, so that it is read again with little memory. */
const membersPerEffect = 1024;
const scoreText = new Uint8Array(DOUBLE_TEXT_BYTES_MAX);

/** Stores the chosen points and answers with their number. None leave no key. */
export function storePoints(call: Call, query: SearchQuery, points: FoundPoints): void {
  if (points.chosenCount === 0) removeTarget(call, query.destination);
  else replaceOld(call, query, points);
  call.reply.integer(points.chosenCount);
}

function replaceOld(call: Call, query: SearchQuery, points: FoundPoints): void {
  const { destination } = query;
  const keyspace = call.keyspaceOf(destination);
  const fresh = keyspace.prepare(call.bytes, call.offset(destination), call.length(destination), ValueType.zset, 'none');
  try {
    fill(keyspace.sortedSets, fresh, query, points);
  } catch (error) {
    keyspace.discard(fresh);
    throw error;
  } finally {
    found.clear();
  }
  const old = call.peek(destination);
  keyspace.install(call.db, call.slotOf(destination), old, fresh);
  call.touch(keyspace, fresh);
  logStored(call, query, points, old !== 0);
  call.changes += points.chosenCount;
}

function fill(sortedSets: SortedSets, entry: number, query: SearchQuery, points: FoundPoints): void {
  const { members, chosenCount: count } = points;
  fillDraft(sortedSets, entry, {
    count,
    at(rank) {
      const i = points.chosenAt(rank);
      return found.of(scoreOf(query, points, i), members.bytes, members.offsetOf(i), members.lengthOf(i));
    },
  });
}

function scoreOf({ storesDistance, unitMeters }: SearchQuery, points: FoundPoints, i: number): number {
  return storesDistance ? points.meters(i) / unitMeters : points.score(i);
}

function logStored(call: Call, query: SearchQuery, points: FoundPoints, hasOld: boolean): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, query.destination, query.destination === 1 ? KeyEvent.geosearchstore : KeyEvent.georadiusstore);
  if (hasOld && logBlessedValue(call, query.destination)) return;
  const isOne = !hasOld && points.chosenCount <= membersPerEffect;
  if (!isOne) effects.beginTransaction();
  if (hasOld) beginEffect(call, query.destination, 'DEL', 1);
  for (let from = 0; from < points.chosenCount; from += membersPerEffect) logMembers(call, query, points, from);
  if (!isOne) effects.endTransaction();
}

function logMembers(call: Call, query: SearchQuery, points: FoundPoints, from: number): void {
  const { effects } = call;
  const { members } = points;
  const end = Math.min(points.chosenCount, from + membersPerEffect);
  beginEffect(call, query.destination, 'ZADD', 1 + 2 * (end - from));
  for (let rank = from; rank < end; rank++) {
    const i = points.chosenAt(rank);
    effects.bytes(scoreText, 0, writeDouble(scoreText, 0, scoreOf(query, points, i)));
    effects.bytes(members.bytes, members.offsetOf(i), members.lengthOf(i));
  }
}
