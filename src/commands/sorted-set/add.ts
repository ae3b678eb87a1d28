/**
 * ZADD and ZINCRBY. What ZADD does on conditions it does again when it is replayed, so it is its own
 * effect, with decimal scores; an increment leaves the score that has come out.
 */
import { DOUBLE_TEXT_BYTES_MAX, writeDouble } from '../../base/format-double.ts';
import { parseDouble } from '../../base/parse-double.ts';
import type { Effects } from '../../effects/effects.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { NewMember } from '../../keyspace/sorted-sets/new-member.ts';
import { PutFlag, PutResult } from '../../keyspace/sorted-sets/sorted-sets.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { createCollection, findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { beginEffect, logVerbatim, noteChange } from '../log-change.ts';
import { CommandOptions } from '../call/options.ts';
import { inBatch } from './batch.ts';
import { shardRow } from './family.ts';

const newMember = new NewMember();
const firstOption = 2;
const LETTER_X = 0x78;
const scoreText = new Uint8Array(DOUBLE_TEXT_BYTES_MAX);

/** What a command asks for, and what becomes of its pairs. */
class Addition {
  /** Bits of PutFlag. */
  flags = 0;
  /** Whether the client wants to know how many members have changed, and not how many are new. */
  countsChanges = false;
  /** Index of the first score. Its member stands behind it, and then the other pairs. */
  first = 0;
  scores = new Float64Array(16);
  /** Whether one of the scores was given as a hexadecimal number. */
  hasHexadecimal = false;
  added = 0;
  updated = 0;
  /** Whether the last pair did not meet the conditions. */
  isSkipped = false;
}

const inHand = new Addition();
const options = new CommandOptions<Addition>()
  .on('nx', 0, (addition) => { addition.flags |= PutFlag.ifAbsent; })
  .on('xx', 0, (addition) => { addition.flags |= PutFlag.ifPresent; })
  .on('gt', 0, (addition) => { addition.flags |= PutFlag.ifGreater; })
  .on('lt', 0, (addition) => { addition.flags |= PutFlag.ifLess; })
  .on('ch', 0, (addition) => { addition.countsChanges = true; })
  .on('incr', 0, (addition) => { addition.flags |= PutFlag.increment; });

export const zadd = shardRow('zadd', {
  arity: -4, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '1.2.0', summary: 'Adds members to a sorted set or changes their scores; creates the key if need be.',
  syntax: 'ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]',
  complexity: 'O(log(N)) for each member, with N members of the sorted set',
  execute: (call) => add(call, inHand, 0),
});

export const zincrby = shardRow('zincrby', {
  arity: 4, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '1.2.0', summary: 'Adds to the score of a member of a sorted set, which is 0 before it is there.',
  syntax: 'ZINCRBY key increment member', complexity: 'O(log(N)) with N members of the sorted set', argumentTypes: { increment: 'double' },
  execute: (call) => add(call, inHand, PutFlag.increment),
});

/** Executes ZADD, and ZINCRBY, whose name stands for the flags `given`. */
function add(call: Call, addition: Addition, given: number): void {
  addition.flags = given;
  addition.countsChanges = false;
  addition.first = options.readLeading(call, firstOption, addition);
  const error = conflictOf(addition, call.argc - addition.first);
  if (error !== '') return call.fail(error);
  if (!readScores(call, addition)) return call.fail(errors.notFloat);
  const entry = findCollectionForWrite(call, 1, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  if (entry === 0 && (addition.flags & PutFlag.ifPresent) !== 0) replyNothing(call, addition);
  else if (entry === 0) addToNew(call, addition);
  else addPairs(call, entry, addition);
}

/** Returns the error if the options do not go together, else ''. `count` arguments are left for the pairs. */
function conflictOf({ flags }: Addition, count: number): string {
  if (count === 0 || count % 2 !== 0) return errors.syntax;
  if ((flags & PutFlag.ifAbsent) !== 0 && (flags & PutFlag.ifPresent) !== 0) return errors.zaddNxXxConflict;
  const sides = flags & (PutFlag.ifGreater | PutFlag.ifLess | PutFlag.ifAbsent);
  if ((sides & (sides - 1)) !== 0) return errors.zaddGtLtNxConflict;
  return (flags & PutFlag.increment) !== 0 && count > 2 ? errors.zaddSingleIncrement : '';
}

/** Reads every score before anything is changed. */
function readScores(call: Call, addition: Addition): boolean {
  const { first } = addition;
  const count = (call.argc - first) >>> 1;
  if (count > addition.scores.length) addition.scores = new Float64Array(count * 2);
  addition.hasHexadecimal = false;
  for (let i = 0; i < count; i++) {
    const argument = first + i * 2;
    const score = parseDouble(call.bytes, call.offset(argument), call.length(argument));
    if (Number.isNaN(score)) return false;
    addition.scores[i] = score;
    addition.hasHexadecimal ||= isHexadecimal(call, argument);
  }
  return true;
}

/** Whether argument `i`, which is a number, has an x behind its 0. */
function isHexadecimal(call: Call, i: number): boolean {
  if (call.length(i) < 3) return false;
  const at = call.offset(i) + 1;
  return (call.bytes[at]! | 0x20) === LETTER_X || (call.bytes[at + 1]! | 0x20) === LETTER_X;
}

function addToNew(call: Call, addition: Addition): void {
  const entry = createCollection(call, 1, ValueType.zset);
  const keyspace = call.keyspaceOf(1);
  try {
    keyspace.sortedSets.create(entry, call.length(addition.first + 1), (call.argc - addition.first) >>> 1);
    addPairs(call, entry, addition);
  } catch (error) {
    keyspace.remove(call.db, call.slotOf(1), entry);
    throw error;
  }
}

function addPairs(call: Call, entry: number, addition: Addition): void {
  if (!inBatch(call, entry, (call.argc - addition.first) >>> 1, putPairs)) return call.fail(errors.scoreNotNumber);
  const changed = addition.added + addition.updated;
  const isIncrement = (addition.flags & PutFlag.increment) !== 0;
  if (changed > 0) {
    if (isIncrement) logScore(call, addition.first + 1, newMember.score);
    else if (addition.hasHexadecimal) logDecimal(call, addition);
    else logVerbatim(call, 'ZADD', KeyEvent.zadd);
    call.changes += changed;
  }
  if (!isIncrement) call.reply.integer(addition.countsChanges ? changed : addition.added);
  else if (addition.isSkipped) call.reply.nil();
  else call.reply.double(newMember.score);
}

/** Puts the pairs into the sorted set. Returns false when a score would be no number, which one pair alone can come to. */
function putPairs(call: Call, entry: number): boolean {
  const addition = inHand;
  const { sortedSets } = call.keyspaceOf(1);
  const { first, flags, scores } = addition;
  addition.added = 0;
  addition.updated = 0;
  for (let i = first; i < call.argc; i += 2) {
    const result = sortedSets.put(entry, newMember.of(scores[(i - first) >>> 1]!, call.bytes, call.offset(i + 1), call.length(i + 1)), flags);
    if (result === PutResult.notNumber) return false;
    if (result === PutResult.added) addition.added++;
    else if (result === PutResult.updated) addition.updated++;
    addition.isSkipped = result === PutResult.skipped;
  }
  return true;
}

/** Logs the command with decimal scores: Valkey 9.1 takes no others. */
function logDecimal(call: Call, { first, scores }: Addition): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, 1, KeyEvent.zadd);
  beginEffect(call, 1, 'ZADD', call.argc - 1);
  for (let i = firstOption; i < call.argc; i++) {
    const isScore = i >= first && (i - first) % 2 === 0;
    if (isScore) logNumber(effects, scores[(i - first) >>> 1]!);
    else effects.bytes(call.bytes, call.offset(i), call.length(i));
  }
}

function logScore(call: Call, member: number, score: number): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, 1, KeyEvent.zincr);
  beginEffect(call, 1, 'ZADD', 3);
  logNumber(effects, score);
  effects.bytes(call.bytes, call.offset(member), call.length(member));
}

function logNumber(effects: Effects, score: number): void {
  if (score !== 0 && Number.isSafeInteger(score)) effects.integer(score);
  else effects.bytes(scoreText, 0, writeDouble(scoreText, 0, score));
}

function replyNothing(call: Call, { flags }: Addition): void {
  if ((flags & PutFlag.increment) === 0) call.reply.integer(0);
  else call.reply.nil();
}
