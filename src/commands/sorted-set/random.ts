/** ZRANDMEMBER: one member or some at random, all different or not. */
import { ValueType } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { DrawnNumbers } from '../../structures/drawn-numbers.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { readDrawCount, refusesDraws } from '../call/draw-count.ts';
import { Extent } from '../call/extent-kinds.ts';
import { beginMembers, replyMember } from './reply-members.ts';
import { shardRow } from './family.ts';

const withScores = wordBytes('withscores');
const drawn = new DrawnNumbers();

export const zrandmember = shardRow('zrandmember', {
  arity: -2, flags: ['readonly'], keys: 'RO access', extent: Extent.count,
  since: '6.2.0', summary: 'Returns members of a sorted set at random.', syntax: 'ZRANDMEMBER key [count [WITHSCORES]]',
  complexity: 'O(N) with N members returned',
  tips: ['nondeterministic_output'],
  execute(call) {
    if (call.argc > 2) replySome(call);
    else replyOne(call);
  },
});

function replyOne(call: Call): void {
  const entry = findCollection(call, 1, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.nil();
  const { sortedSets } = call.keyspaceOf(1);
  sortedSets.cursor.moveTo(entry, call.random.below(sortedSets.length(entry)));
  replyMember(call, sortedSets.cursor, false);
}

function replySome(call: Call): void {
  const count = readDrawCount(call, withScores);
  if (Number.isNaN(count)) return;
  const entry = findCollection(call, 1, ValueType.zset);
  if (entry === wrongTypeEntry) return;
  const hasScores = call.argc === 4;
  if (entry === 0 || count === 0) return call.reply.array(0);
  if (refusesDraws(call, count)) return;
  const size = call.keyspaceOf(1).sortedSets.length(entry);
  if (count >= size) replyAll(call, entry, size, hasScores);
  else if (count < 0) replyRepeating(call, entry, size, -count, hasScores);
  else replyDistinct(call, entry, size, count, hasScores);
}

/** Answers with all members from the last to the first, as Redis does. */
function replyAll(call: Call, entry: number, size: number, hasScores: boolean): void {
  const { cursor } = call.keyspaceOf(1).sortedSets;
  beginMembers(call, size, hasScores);
  for (let on = cursor.moveTo(entry, size - 1); on; on = cursor.prev()) replyMember(call, cursor, hasScores);
}

function replyRepeating(call: Call, entry: number, size: number, count: number, hasScores: boolean): void {
  const { cursor } = call.keyspaceOf(1).sortedSets;
  beginMembers(call, count, hasScores);
  for (let left = count; left > 0; left--) {
    cursor.moveTo(entry, call.random.below(size));
    replyMember(call, cursor, hasScores);
  }
}

/** Draws `count` different ranks below `size` (Floyd's algorithm: Bentley, "A sample of brilliance", 1987). */
function replyDistinct(call: Call, entry: number, size: number, count: number, hasScores: boolean): void {
  const { cursor } = call.keyspaceOf(1).sortedSets;
  beginMembers(call, count, hasScores);
  drawn.begin(count);
  for (let top = size - count; top < size; top++) {
    let rank = call.random.below(top + 1);
    if (!drawn.add(rank)) drawn.add((rank = top));
    cursor.moveTo(entry, rank);
    replyMember(call, cursor, hasScores);
  }
  drawn.end();
}
