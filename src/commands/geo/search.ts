/**
 * GEOSEARCH, GEOSEARCHSTORE and the older GEORADIUS family: members of a sorted set of geohashes within a
 * shape. The source and the destination may live on two shards.
 */
import { ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { GeoPosition } from '../../structures/geo/geohash.ts';
import { ScoreRanges } from '../../structures/geo/geo-search.ts';
import { type GeoShape, outside } from '../../structures/geo/geo-shape.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { FoundPoints } from './found-points.ts';
import { replyDistance, replyPosition } from './positions.ts';
import { readSearch, type SearchQuery, type SearchStyle } from './search-query.ts';
import { storePoints } from './search-store.ts';

const points = new FoundPoints();
const position = new GeoPosition();
const ranges = new ScoreRanges();

/** Returns the handler of a command that searches in this style. */
export function searchIn(style: SearchStyle): (call: Call) => void {
  return (call) => search(call, style);
}

function search(call: Call, style: SearchStyle): void {
  const entry = findCollection(call, style.source, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  const keyspace = call.keyspaceOf(style.source);
  const query = readSearch(call, style, entry);
  if (query === undefined) return;
  points.clear();
  if (query.shape !== undefined) collect(keyspace, entry, query.shape, query.isAnyEnough ? query.count : Infinity);
  const wanted = query.count === 0 ? points.length : Math.min(query.count, points.length);
  points.choose(query.order, wanted);
  if (query.destination === 0) reply(call, query);
  else storePoints(call, query, points);
  points.clear();
}

/** Collects the members within a shape, and ends as soon as `limit` points are found. */
function collect({ sortedSets }: Keyspace, entry: number, shape: GeoShape, limit: number): void {
  const { cursor } = sortedSets;
  const { count, from, to } = ranges.cover(shape);
  for (let i = 0; i < count; i++) {
    const rank = sortedSets.rankOfScore(entry, from[i]!, false);
    for (let on = cursor.moveTo(entry, rank); on; on = cursor.next()) {
      const { score } = cursor;
      if (score >= to[i]!) break;
      position.setScore(score);
      const meters = shape.distanceTo(position.longitude, position.latitude);
      if (meters !== outside) points.add(cursor, score, position, meters);
      if (points.length >= limit) return;
    }
  }
}

function reply(call: Call, { withDistance, withHash, withPosition, unitMeters }: SearchQuery): void {
  const { members } = points;
  const partCount = 1 + Number(withDistance) + Number(withHash) + Number(withPosition);
  call.reply.array(points.chosenCount);
  for (let rank = 0; rank < points.chosenCount; rank++) {
    const i = points.chosenAt(rank);
    if (partCount > 1) call.reply.array(partCount);
    call.reply.bulk(members.bytes, members.offsetOf(i), members.lengthOf(i));
    if (withDistance) replyDistance(call, points.meters(i) / unitMeters);
    if (withHash) replyHash(call, points.score(i));
    if (withPosition) replyPosition(call, points.longitude(i), points.latitude(i));
  }
}

/** Answers with the score as a whole number. It is positive here, and at the map's very corner beyond the safe integers. */
function replyHash(call: Call, score: number): void {
  const hash = Math.trunc(score);
  if (Number.isSafeInteger(hash)) call.reply.integer(hash);
  else call.reply.integer64(BigInt(hash));
}
