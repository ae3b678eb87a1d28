/**
 * SINTER, SUNION, SDIFF, and the same with STORE and CARD. The keys may lie on several shards. A STORE
 * builds its result beside the data set and puts it in place at once, so that it is all or nothing.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import * as errors from '../../protocol/errors.ts';
import { bytesOfLargestKey } from '../call/added-bytes.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import type { CommandText, ShardCommand } from '../table/command.ts';
import { allKeys, countedKeys, oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { replyMember } from './members.ts';
import {
  beginMembers, common, inTurn, isFirstSmall, nextMember, ofAny, onlyInFirst, type Operand, readOperands, type Walk,
} from './operands.ts';
import { replyAll } from './read.ts';
import { type Fill, makeSet, storeSet } from './store.ts';
import { shardRow } from './family.ts';

/** What a CARD asks for. */
interface CardRequest {
  /** The number at which counting ends; 0 for no limit. */
  limit: number;
}

const inHand: CardRequest = { limit: 0 };
const cardOptions = new CommandOptions<CardRequest>().on('limit', 1, takeLimit);
/** APPROX allows for an error; there is none. */
const approximateOptions = new CommandOptions<CardRequest>().on('limit', 1, takeLimit).on('approx', 0, () => {});
/** With more sets it is quicker to build the result than to look each member up in the others. */
const searchedSetsMax = 4;
const firstCountedKey = 2;
const manyTimesMany = 'O(N*M) with N members of the smallest set and M sets';
const allMembers = 'O(N) with N members of all sets together';

export const sinter = readRow('sinter', 'Returns what all of some sets have.', manyTimesMany, (call) => {
  const operands = readOperands(call, 1, call.argc);
  if (operands === undefined) return;
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  common.begin(operands);
  for (let member = common.next(operands); member !== undefined; member = common.next(operands), count++) {
    replyMember(call, member);
  }
  call.reply.closeSet(deferred, count);
});
export const sunion = readRow(
  'sunion', 'Returns what any of some sets has.', allMembers, (call) => replyResult(call, inTurn, fillWithAny),
);
export const sdiff = readRow(
  'sdiff', 'Returns what a set has and none of some others.', allMembers,
  (call) => replyResult(call, onlyInFirst, fillWithDifference),
);

export const sinterstore = storeRow('sinterstore', 'Stores what all of some sets have.', manyTimesMany, KeyEvent.sinterstore, fillWithCommon);
export const sunionstore = storeRow('sunionstore', 'Stores what any of some sets has.', allMembers, KeyEvent.sunionstore, fillWithAny);
export const sdiffstore = storeRow(
  'sdiffstore', 'Stores what a set has and none of some others.', allMembers, KeyEvent.sdiffstore, fillWithDifference,
);

export const sintercard = cardRow(
  'sintercard', { since: '7.0.0', summary: 'Counts what all of some sets have.', complexity: manyTimesMany },
  (_, operands) => countWalked(operands, common),
);
export const sunioncard = cardRow(
  'sunioncard', { since: '8.10.0', summary: 'Counts what any of some sets has.', complexity: allMembers },
  countAny, true,
);
export const sdiffcard = cardRow(
  'sdiffcard', { since: '8.10.0', summary: 'Counts what a set has and none of some others.', complexity: allMembers },
  countDifference,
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
    ...(fill === fillWithAny && { addedBytes: (call: Call) => bytesOfLargestKey(call, 2, call.argc - 2) }),
    execute(call) {
      const operands = readOperands(call, 2, call.argc);
      if (operands !== undefined) storeSet(call, event, makeSet(call, call.length(1), fill, operands));
    },
  });
}

function cardRow(
  name: string, text: Pick<CommandText, 'since' | 'summary' | 'complexity'>,
  count: (call: Call, operands: Operand[]) => number,
  mayApproximate = false,
): ShardCommand {
  return shardRow(name, {
    arity: -3, flags: ['readonly', 'movablekeys'], keys: countedKeys('RO access'), extent: Extent.all,
    ...text, syntax: `${name.toUpperCase()} numkeys key [key ...]${mayApproximate ? ' [APPROX]' : ''} [LIMIT limit]`,
    execute(call) {
      const end = readKeyCount(call);
      if (end === undefined) return;
      inHand.limit = 0;
      if (!(mayApproximate ? approximateOptions : cardOptions).read(call, end, inHand)) return;
      const operands = readOperands(call, firstCountedKey, end);
      if (operands !== undefined) call.reply.integer(count(call, operands));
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

function countWalked(operands: Operand[], walk: Walk): number {
  let count = 0;
  walk.begin(operands);
  while (walk.next(operands) !== undefined) if (++count === inHand.limit) break;
  return count;
}

function countAny(call: Call, operands: Operand[]): number {
  return operands.length <= searchedSetsMax ? countWalked(operands, ofAny) : countBuilt(call, operands, fillUpToLimit);
}

function countDifference(call: Call, operands: Operand[]): number {
  if (operands.length <= searchedSetsMax || isFirstSmall(operands)) return countWalked(operands, onlyInFirst);
  return countBuilt(call, operands, fillWithDifference);
}

/** Counts a result that is built beside the data set, in the shard of the first key. */
function countBuilt(call: Call, operands: Operand[], fill: Fill): number {
  const keyspace = call.keyspaceOf(firstCountedKey);
  let result = 0;
  try {
    result = makeSet(call, 0, fill, operands, firstCountedKey);
    return Math.min(keyspace.sets.length(result), inHand.limit || Infinity);
  } finally {
    dropResult(keyspace, result);
  }
}

/** Frees a result that was no key, if it has been made. */
function dropResult(keyspace: Keyspace, result: number): void {
  if (result !== 0) keyspace.discard(result);
  changeMark.isSet = false;
}

function replyResult(call: Call, walk: Walk, fill: Fill): void {
  const operands = readOperands(call, 1, call.argc);
  if (operands === undefined) return;
  if (operands.length > searchedSetsMax || !replyAsFound(call, operands, walk)) replyBuilt(call, operands, fill);
}

/** Answers with members as they are found, unless the first is an integer (false): Redis sorts those that a result begins with. */
function replyAsFound(call: Call, operands: Operand[], walk: Walk): boolean {
  walk.begin(operands);
  let member = walk.next(operands);
  if (member?.isInteger === true) return false;
  const deferred = call.reply.arrayDeferred();
  let count = 0;
  for (; member !== undefined; member = walk.next(operands), count++) replyMember(call, member);
  call.reply.closeSet(deferred, count);
  return true;
}

/** Answers with a result that is built beside the data set, so that its members are in the order that Redis gives them. */
function replyBuilt(call: Call, operands: Operand[], fill: Fill): void {
  const keyspace = call.keyspaceOf(1);
  let result = 0;
  try {
    result = makeSet(call, 0, fill, operands);
    call.reply.set(keyspace.sets.length(result));
    replyAll(call, keyspace.sets, result);
  } finally {
    dropResult(keyspace, result);
  }
}

function fillWithCommon(operands: Operand[], sets: Sets, entry: number): void {
  addWalked(common, operands, sets, entry);
}

function fillWithAny(operands: Operand[], sets: Sets, entry: number): void {
  let most = 0;
  for (const { size } of operands) most = Math.max(most, size);
  sets.begin(entry, most);
  for (const operand of operands) addAll(operand, sets, entry);
}

function fillUpToLimit(operands: Operand[], sets: Sets, entry: number): void {
  if (inHand.limit === 0) return fillWithAny(operands, sets, entry);
  sets.begin(entry, 0);
  for (const operand of operands) {
    beginMembers(operand);
    for (let member = nextMember(operand); member !== undefined; member = nextMember(operand)) {
      sets.add(entry, member, false);
      if (sets.length(entry) === inHand.limit) return;
    }
  }
}

function fillWithDifference(operands: Operand[], sets: Sets, entry: number): void {
  if (isFirstSmall(operands)) return addWalked(onlyInFirst, operands, sets, entry);
  sets.begin(entry, operands[0]!.size);
  addAll(operands[0]!, sets, entry);
  for (let i = 1; i < operands.length && sets.length(entry) > 0; i++) {
    const other = operands[i]!;
    beginMembers(other);
    for (let member = nextMember(other); member !== undefined; member = nextMember(other)) sets.remove(entry, member);
  }
}

function addWalked(walk: Walk, operands: Operand[], sets: Sets, entry: number): void {
  walk.begin(operands);
  for (let member = walk.next(operands); member !== undefined; member = walk.next(operands)) {
    sets.add(entry, member, true);
  }
}

function addAll(operand: Operand, sets: Sets, entry: number): void {
  const isEmpty = sets.length(entry) === 0;
  beginMembers(operand);
  for (let member = nextMember(operand); member !== undefined; member = nextMember(operand)) {
    sets.add(entry, member, isEmpty);
  }
}
