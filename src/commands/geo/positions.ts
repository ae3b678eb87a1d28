/** GEOPOS, GEOHASH and GEODIST: what single members' scores say. */
import { ValueType } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { formatFixed, writeFixed } from '../../protocol/format-fixed.ts';
import { distanceMeters } from '../../structures/geo/geo-distance.ts';
import { geohashText, GeoPosition } from '../../structures/geo/geohash.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { readUnit } from './geo-arguments.ts';
import { usualQuickArgc } from '../table/command.ts';
import { shardRow } from './family.ts';

const distanceDecimals = 4;
const distanceText = new Uint8Array(32);
const firstMember = 2;
const from = new GeoPosition();
const to = new GeoPosition();

export const geopos = shardRow('geopos', {
  arity: -2, flags: ['readonly'], keys: 'RO access', quickArgc: usualQuickArgc,
  since: '3.2.0', summary: 'Tells longitudes and latitudes of members of a geospatial index.', syntax: 'GEOPOS key [member [member ...]]',
  complexity: 'O(1) for each member.',
  execute: (call) => eachMember(call, replyMemberPosition),
});

export const geohash = shardRow('geohash', {
  arity: -2, flags: ['readonly'], keys: 'RO access', quickArgc: usualQuickArgc,
  since: '3.2.0', summary: 'Tells positions of members of a geospatial index as geohash strings.',
  syntax: 'GEOHASH key [member [member ...]]', complexity: 'O(1) for each member.',
  execute: (call) => eachMember(call, replyMemberHash),
});

export const geodist = shardRow('geodist', {
  arity: -4, flags: ['readonly'], keys: 'RO access', quickArgc: usualQuickArgc,
  since: '3.2.0', summary: 'Tells the distance between two members of a geospatial index.',
  syntax: 'GEODIST key member1 member2 [M | KM | FT | MI]',
  execute(call) {
    if (call.argc > 5) return call.fail(errors.syntax);
    const unitMeters = call.argc === 5 ? readUnit(call, 4) : 1;
    if (unitMeters === undefined) return;
    const entry = findCollection(call, 1, ValueType.zset);
    if (entry === wrongTypeEntry) return;
    if (entry === 0 || !locate(call, 1, entry, 2, from) || !locate(call, 1, entry, 3, to)) return call.reply.nil();
    const meters = distanceMeters(from.longitude, from.latitude, to.longitude, to.latitude);
    replyDistance(call, meters / unitMeters);
  },
});

export function replyDistance({ reply }: Call, distance: number): void {
  const length = writeFixed(distanceText, distance, distanceDecimals);
  if (length < 0) reply.bulkLatin1(formatFixed(distance, distanceDecimals));
  else reply.bulk(distanceText, 0, length);
}

export function replyPosition(call: Call, longitude: number, latitude: number): void {
  call.reply.array(2);
  call.reply.double(longitude);
  call.reply.double(latitude);
}

function replyMemberPosition(call: Call, isMember: boolean): void {
  if (isMember) replyPosition(call, from.longitude, from.latitude);
  else call.reply.nilArray();
}

function replyMemberHash({ reply }: Call, isMember: boolean): void {
  if (!isMember) return reply.nil();
  const text = geohashText(from);
  reply.bulk(text, 0, text.length);
}

/** Answers with what `reply` says of each member argument, whose position is in `from` if it is a member. */
function eachMember(call: Call, reply: (call: Call, isMember: boolean) => void): void {
  const entry = findCollection(call, 1, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  call.reply.array(call.argc - firstMember);
  for (let i = firstMember; i < call.argc; i++) reply(call, entry !== 0 && locate(call, 1, entry, i, from));
}

/** Finds the position of the member that argument `i` names, in the `entry` of key argument `key`. */
export function locate(call: Call, key: number, entry: number, i: number, position: GeoPosition): boolean {
  const score = call.keyspaceOf(key).sortedSets.scoreOf(entry, call.bytes, call.offset(i), call.length(i));
  if (Number.isNaN(score)) return false;
  position.setScore(score);
  return true;
}
