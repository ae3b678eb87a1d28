/** GEOADD: members with a geohash as their score. Its effect is the ZADD of what has changed. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import { PutFlag, PutResult } from '../../keyspace/sorted-sets/sorted-sets.ts';
import * as errors from '../../protocol/errors.ts';
import { GeoPosition, scoreOf } from '../../structures/geo/geohash.ts';
import type { Call } from '../call/call.ts';
import { createCollection, findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import { inBatch } from '../sorted-set/batch.ts';
import { CommandOptions } from '../call/options.ts';
import { usualQuickArgc } from '../table/command.ts';
import { readPosition } from './geo-arguments.ts';
import { shardRow } from './family.ts';

const given = new NewMember();
const position = new GeoPosition();
const firstOption = 2;
/** The number of arguments of an item: longitude, latitude, member. */
const itemArguments = 3;

/** What a command asks for, and which of its items have changed something. */
class GeoAddition {
  /** Bits of PutFlag. */
  flags = 0;
  countsChanges = false;
  /** Index of the first item. */
  first = 0;
  itemCount = 0;
  scores = new Float64Array(16);
  /** Holds 1 for each item that has changed something. */
  changed = new Uint8Array(16);
}

const inHand = new GeoAddition();
const options = new CommandOptions<GeoAddition>()
  .on('nx', 0, (addition) => { addition.flags |= PutFlag.ifAbsent; })
  .on('xx', 0, (addition) => { addition.flags |= PutFlag.ifPresent; })
  .on('ch', 0, (addition) => { addition.countsChanges = true; });

export const geoadd = shardRow('geoadd', {
  arity: -5, flags: ['write', 'denyoom'], keys: 'RW update',
  since: '3.2.0', summary: 'Adds members to a geospatial index or moves them; creates the key if need be.',
  syntax: 'GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]',
  complexity: 'O(log(N)) for each member, with N members of the index.',
  quickArgc: usualQuickArgc,
  execute(call) {
    if (!readAddition(call, inHand)) return;
    const entry = findCollectionForWrite(call, 1, ValueType.zset);
    if (entry === wrongTypeEntry) return;
    if (entry === 0 && (inHand.flags & PutFlag.ifPresent) !== 0) return call.reply.integer(0);
    const added = entry === 0 ? putIntoNew(call, inHand) : inBatch(call, entry, inHand.itemCount, putItems);
    const count = logChanged(call, inHand);
    call.changes += count;
    call.reply.integer(inHand.countsChanges ? count : added);
  },
});

/** Reads every argument before anything is changed; false after an error reply. */
function readAddition(call: Call, addition: GeoAddition): boolean {
  addition.flags = 0;
  addition.countsChanges = false;
  addition.first = options.readLeading(call, firstOption, addition);
  addition.itemCount = (call.argc - addition.first) / itemArguments;
  const isBoth = addition.flags === (PutFlag.ifAbsent | PutFlag.ifPresent);
  if (isBoth || addition.itemCount === 0 || !Number.isInteger(addition.itemCount)) call.fail(errors.syntax);
  else readScores(call, addition);
  return !call.failed;
}

function readScores(call: Call, addition: GeoAddition): void {
  const { first, itemCount } = addition;
  if (itemCount > addition.scores.length) {
    addition.scores = new Float64Array(itemCount * 2);
    addition.changed = new Uint8Array(itemCount * 2);
  }
  for (let i = 0; i < itemCount; i++) {
    if (readPosition(call, first + i * itemArguments, position) === undefined) return;
    addition.scores[i] = scoreOf(position.longitude, position.latitude);
  }
}

function putIntoNew(call: Call, addition: GeoAddition): number {
  const entry = createCollection(call, 1, ValueType.zset);
  const keyspace = call.keyspaceOf(1);
  try {
    keyspace.sortedSets.create(entry, call.length(addition.first + 2));
    return inBatch(call, entry, addition.itemCount, putItems);
  } catch (error) {
    keyspace.remove(call.db, call.slotOf(1), entry);
    throw error;
  }
}

/** Puts the items into the sorted set, and returns how many members are new. */
function putItems(call: Call, entry: number): number {
  const { first, itemCount, flags, scores, changed } = inHand;
  const { sortedSets } = call.keyspaceOf(1);
  let added = 0;
  for (let i = 0; i < itemCount; i++) {
    const member = first + i * itemArguments + 2;
    const result = sortedSets.put(entry, given.of(scores[i]!, call.bytes, call.offset(member), call.length(member)), flags);
    changed[i] = Number(result === PutResult.added || result === PutResult.updated);
    if (result === PutResult.added) added++;
  }
  return added;
}

/** Leaves the effect of the items that have changed something, and returns their number. */
function logChanged(call: Call, { first, itemCount, scores, changed }: GeoAddition): number {
  let count = 0;
  for (let i = 0; i < itemCount; i++) count += changed[i]!;
  const { effects } = call;
  if (count === 0 || !effects.enabled) return count;
  noteChange(call, 1, KeyEvent.zadd);
  beginEffect(call, 1, 'ZADD', 1 + 2 * count);
  for (let i = 0; i < itemCount; i++) {
    if (changed[i] === 0) continue;
    const member = first + i * itemArguments + 2;
    effects.text(String(scores[i]!));
    effects.bytes(call.bytes, call.offset(member), call.length(member));
  }
  return count;
}
