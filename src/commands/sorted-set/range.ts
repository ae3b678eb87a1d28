/** ZRANGE and its older relatives, and the counts of ranges: ZCOUNT, ZLEXCOUNT. */
import { ValueType } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';
import type { ShardCommand } from '../table/command.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import type { RangeKind } from './bounds.ts';
import { olderRange, repliedRange, type RangeForm, RangeRequest } from './range-request.ts';
import { beginMembers, replyBackward, replyForward } from './reply-members.ts';
import { shardRow } from './family.ts';

const inHand = new RangeRequest();
const complexity = 'O(log(N)+M) with N members of the sorted set, M of them returned';

export const zrange = rangeRow(
  'zrange', '1.2.0', 'Returns the members of a range of ranks, scores or names.',
  'ZRANGE key start stop [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]', repliedRange);

export const zrevrange = rangeRow(
  'zrevrange', '1.2.0', 'Returns the members of a range of ranks that count from the end.',
  'ZREVRANGE key start stop [WITHSCORES]', olderRange('rank', true));

export const zrangebyscore = rangeRow(
  'zrangebyscore', '1.0.5', 'Returns the members of a range of scores.',
  'ZRANGEBYSCORE key min max [WITHSCORES] [LIMIT offset count]', olderRange('score', false));

export const zrevrangebyscore = rangeRow(
  'zrevrangebyscore', '2.2.0', 'Returns the members of a range of scores from the last to the first.',
  'ZREVRANGEBYSCORE key max min [WITHSCORES] [LIMIT offset count]', olderRange('score', true));

export const zrangebylex = rangeRow(
  'zrangebylex', '2.8.9', 'Returns the members of a range of names, where all have one score.',
  'ZRANGEBYLEX key min max [LIMIT offset count]', olderRange('member', false));

export const zrevrangebylex = rangeRow(
  'zrevrangebylex', '2.8.9', 'Returns the members of a range of names from the last to the first, where all have one score.',
  'ZREVRANGEBYLEX key max min [LIMIT offset count]', olderRange('member', true));

export const zcount = countRow('zcount', '2.0.0', 'Counts the members of a range of scores.', 'score');
export const zlexcount = countRow('zlexcount', '2.8.9', 'Counts the members of a range of names, where all have one score.', 'member');

function rangeRow(name: string, since: string, summary: string, syntax: string, form: RangeForm): ShardCommand {
  return shardRow(name, {
    arity: -4, flags: ['readonly'], keys: 'RO access',
    since, summary, syntax: `${syntax} [XX]`, complexity,
    extent: form.kind === undefined || form.kind === 'rank' ? Extent.range : Extent.value,
    execute: (call) => replyRange(call, form, inHand),
  });
}

function countRow(name: string, since: string, summary: string, kind: RangeKind): ShardCommand {
  return shardRow(name, {
    arity: 4, flags: ['readonly', 'fast'], keys: 'RO access',
    since, summary, syntax: `${name.toUpperCase()} key min max`, complexity: 'O(log(N)) with N members of the sorted set',
    execute: (call) => replyCount(call, kind, inHand),
  });
}

function replyRange(call: Call, form: RangeForm, request: RangeRequest): void {
  if (!request.read(call, 2, form)) return;
  const entry = findCollection(call, 1, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  if (entry === 0 && request.needsKey) return call.reply.nilArray();
  const count = entry === 0 ? 0 : request.find(call, call.keyspaceOf(1).sortedSets, entry);
  const { bounds, isReverse, hasScores, offset } = request;
  beginMembers(call, count, hasScores);
  if (count === 0) return;
  if (isReverse) replyBackward(call, entry, bounds.to - 1 - offset, count, hasScores);
  else replyForward(call, entry, bounds.from + offset, count, hasScores);
}

function replyCount(call: Call, kind: RangeKind, { bounds }: RangeRequest): void {
  if (!bounds.read(call, kind, 2, 3)) return;
  const entry = findCollection(call, 1, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  const isFound = entry !== 0 && bounds.find(call, call.keyspaceOf(1).sortedSets, entry);
  call.reply.integer(isFound ? bounds.to - bounds.from : 0);
}
