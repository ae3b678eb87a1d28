/**
 * SINTER, SUNION, SDIFF, and the same with STORE and CARD. The keys may lie on several shards. A STORE
 * builds its result beside the data set and puts it in place at once, so that it is all or nothing.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import type { CommandText, ShardCommand } from '../table/command.ts';
import { allKeys, countedKeys, oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { replyMember } from './members.ts';
import { each, eachCommon, eachInTurn, eachOfAny, eachOnlyInFirst, isFirstSmall, readOperands, type Operand } from './operands.ts';
import { replyAll } from './read.ts';
import { storeSet } from './store.ts';
import { shardRow } from './family.ts';

/** Adds the result to an empty set. */
type Fill = (operands: readonly Operand[], sets: Sets, entry: number) => void;

/** What a CARD asks for. */
interface CardRequest {
  /** The number at which counting ends; 0 for no limit. */
  limit: number;
}

const cardOptions = new CommandOptions<CardRequest>().on('limit', 1, takeLimit);
/** APPROX allows for an error; there is none. */
const approximateOptions = new CommandOptions<CardRequest>().on('limit', 1, takeLimit).on('approx', 0, () => {});
/** With more sets it is quicker to build the result than to look each member up in the others. */
const searchedSetsMax = 4;
const manyTimesMany = 'O(N*M) with N members of the smallest set and M sets';
const allMembers = 'O(N) with N members of all sets together';

export const sinter = readRow('sinter', 'Returns what all of some sets have.', manyTimesMany, (call) => {
  const operands = readOperands(call, 1, call.argc);
  if (operands === undefined) return;
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  eachCommon(operands, (member) => {
    replyMember(call, member);
    count++;
    return true;
  });
  call.reply.closeSet(deferred, count);
});
export const sunion = readRow('sunion', 'Returns what any of some sets has.', allMembers, (call) => replyResult(call, eachInTurn, fillWithAny));
export const sdiff = readRow(
  'sdiff', 'Returns what a set has and none of some others.', allMembers, (call) => replyResult(call, eachOnlyInFirst, fillWithDifference),
);

export const sinterstore = storeRow('sinterstore', 'Stores what all of some sets have.', manyTimesMany, KeyEvent.sinterstore, fillWithCommon);
export const sunionstore = storeRow('sunionstore', 'Stores what any of some sets has.', allMembers, KeyEvent.sunionstore, fillWithAny);
export const sdiffstore = storeRow(
  'sdiffstore', 'Stores what a set has and none of some others.', allMembers, KeyEvent.sdiffstore, fillWithDifference,
);

export const sintercard = cardRow(
  'sintercard', { since: '7.0.0', summary: 'Counts what all of some sets have.', complexity: manyTimesMany }, eachCommon,
);
export const sunioncard = cardRow(
  'sunioncard', { since: '8.10.0', summary: 'Counts what any of some sets has.', complexity: allMembers }, eachOfAny, true,
);
export const sdiffcard = cardRow(
  'sdiffcard', { since: '8.10.0', summary: 'Counts what a set has and none of some others.', complexity: allMembers }, eachOnlyInFirst,
);

function readRow(name: string, summary: string, complexity: string, execute: (call: Call) => void): ShardCommand {
  return shardRow(name, {
    arity: -2, flags: ['readonly'], keys: allKeys('RO access'), extent: Extent.all,
    since: '1.0.0', summary, syntax: `${name.toUpperCase()} key [key ...]`, complexity,
    tips: ['nondeterministic_output_order'],
    execute,
  });
}

function storeRow(name: string, summary: string, complexity: string, event: KeyEvent, fill: Fill): ShardCommand {
  return shardRow(name, {
    arity: -3, flags: ['write', 'denyoom'], keys: [...oneKey('OW update'), ...allKeys('RO access', 1, 2)], extent: Extent.all,
    since: '1.0.0', summary, syntax: `${name.toUpperCase()} destination key [key ...]`, complexity,
    execute(call) {
      const operands = readOperands(call, 2, call.argc);
      if (operands !== undefined) storeSet(call, event, (sets, entry) => fillInBatch(fill, operands, sets, entry));
    },
  });
}

function cardRow(
  name: string, text: Pick<CommandText, 'since' | 'summary' | 'complexity'>, eachOf: typeof eachCommon, mayApproximate = false,
): ShardCommand {
  return shardRow(name, {
    arity: -3, flags: ['readonly', 'movablekeys'], keys: countedKeys('RO access'), extent: Extent.all,
    ...text, syntax: `${name.toUpperCase()} numkeys key [key ...]${mayApproximate ? ' [APPROX]' : ''} [LIMIT limit]`,
    execute(call) {
      const end = readKeyCount(call);
      if (end === undefined) return;
      const request = { limit: 0 };
      if (!(mayApproximate ? approximateOptions : cardOptions).read(call, end, request)) return;
      const operands = readOperands(call, 2, end);
      if (operands !== undefined) call.reply.integer(countUpTo(request.limit || Infinity, operands, eachOf));
    },
  });
}

/** Index of the argument behind the keys, or undefined after an error reply. */
function readKeyCount(call: Call): number | undefined {
  const count = call.int(1);
  if (count >= 1 && count <= call.argc - 2) return 2 + count;
  call.fail(count >= 1 ? errors.keyCountTooLarge : errors.keyCountNotPositive);
  return undefined;
}

function takeLimit(request: CardRequest, call: Call, i: number): void {
  request.limit = call.int(i);
  if (!(request.limit >= 0)) call.fail(errors.limitNegative);
}

function countUpTo(limit: number, operands: readonly Operand[], eachOf: typeof eachCommon): number {
  let count = 0;
  eachOf(operands, () => ++count < limit);
  return count;
}

function replyResult(call: Call, eachOf: typeof eachCommon, fill: Fill): void {
  const operands = readOperands(call, 1, call.argc);
  if (operands === undefined) return;
  if (operands.length > searchedSetsMax || !replyAsFound(call, operands, eachOf)) replyBuilt(call, operands, fill);
}

/** Answers with members as they are found, unless the first is an integer (false): Redis sorts those that a result begins with. */
function replyAsFound(call: Call, operands: readonly Operand[], eachOf: typeof eachCommon): boolean {
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  let isInOrder = true;
  eachOf(operands, (member) => {
    if (count++ === 0 && member.isInteger) return (isInOrder = false);
    replyMember(call, member);
    return true;
  });
  if (isInOrder) call.reply.closeSet(deferred, count);
  else call.reply.dropDeferred(deferred);
  return isInOrder;
}

/** Answers with a result that is built beside the data set, so that its members are in the order that Redis gives them. */
function replyBuilt(call: Call, operands: readonly Operand[], fill: Fill): void {
  const keyspace = call.keyspaceOf(1);
  const result = keyspace.prepare(call.bytes, 0, 0, ValueType.set, 'none');
  try {
    fillInBatch(fill, operands, keyspace.sets, result);
    call.reply.set(keyspace.sets.length(result));
    replyAll(call, keyspace.sets, result);
  } finally {
    keyspace.discard(result);
    // The result was no key.
    changeMark.isSet = false;
  }
}

function fillInBatch(fill: Fill, operands: readonly Operand[], sets: Sets, entry: number): void {
  sets.beginBatch(entry, operands.reduce((sum, { size }) => sum + size, 0));
  try {
    fill(operands, sets, entry);
  } finally {
    sets.endBatch();
  }
}

function fillWithCommon(operands: readonly Operand[], sets: Sets, entry: number): void {
  eachCommon(operands, (member) => sets.add(entry, member, true));
}

function fillWithAny(operands: readonly Operand[], sets: Sets, entry: number): void {
  sets.begin(entry, operands.reduce((most, { size }) => Math.max(most, size), 0));
  for (const operand of operands) addAll(operand, sets, entry);
}

function fillWithDifference(operands: readonly Operand[], sets: Sets, entry: number): void {
  if (isFirstSmall(operands)) {
    eachOnlyInFirst(operands, (member) => sets.add(entry, member, true));
    return;
  }
  const [first, ...others] = operands;
  sets.begin(entry, first!.size);
  addAll(first!, sets, entry);
  for (const other of others) {
    if (sets.length(entry) === 0) return;
    each(other, (member) => {
      sets.remove(entry, member);
      return true;
    });
  }
}

function addAll(operand: Operand, sets: Sets, entry: number): void {
  const isEmpty = sets.length(entry) === 0;
  each(operand, (member) => {
    sets.add(entry, member, isEmpty);
    return true;
  });
}
