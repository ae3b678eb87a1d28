/** ZREM and the removals of ranges. All of them are their own effects, with decimal scores. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, logVerbatim, noteChange, removeEmptied } from '../log-change.ts';
import type { ShardCommand } from '../table/command.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { Extent } from '../call/extent-kinds.ts';
import { Bounds, type RangeKind } from './bounds.ts';
import { inBatch } from './batch.ts';
import { shardRow } from './family.ts';

const inHand = new Bounds();

export const zrem = shardRow('zrem', {
  arity: -3, flags: ['write', 'fast'], keys: 'RW delete',
  since: '1.2.0', summary: 'Removes members from a sorted set.', syntax: 'ZREM key member [member ...]',
  complexity: 'O(M*log(N)) with N members of the sorted set, M of them to remove',
  execute(call) {
    const entry = findCollectionForWrite(call, 1, ValueType.zset);
    if (entry === wrongTypeEntry) return;
    call.reply.integer(entry === 0 ? 0 : removeMembers(call, entry));
  },
});

export const zremrangebyrank = removalRow('zremrangebyrank', '2.0.0', 'Removes the members of a range of ranks.', 'start stop', 'rank');
export const zremrangebyscore = removalRow('zremrangebyscore', '1.2.0', 'Removes the members of a range of scores.', 'min max', 'score');
export const zremrangebylex = removalRow(
  'zremrangebylex', '2.8.9', 'Removes the members of a range of names, where all have one score.', 'min max', 'member');

type Removal = 'zremrangebyrank' | 'zremrangebyscore' | 'zremrangebylex';

function removalRow(name: Removal, since: string, summary: string, range: string, kind: RangeKind): ShardCommand {
  return shardRow(name, {
    arity: 4, flags: ['write'], keys: 'RW delete',
    since, summary, syntax: `${name.toUpperCase()} key ${range}`,
    complexity: 'O(log(N)+M) with N members of the sorted set, M of them to remove', extent: kind === 'rank' ? Extent.range : Extent.value,
    execute(call) {
      if (!inHand.read(call, kind, 2, 3)) return;
      const entry = findCollectionForWrite(call, 1, ValueType.zset);
      if (entry === wrongTypeEntry) return;
      call.reply.integer(entry === 0 ? 0 : removeRange(call, entry, inHand, KeyEvent[name]));
    },
  });
}

function removeMembers(call: Call, entry: number): number {
  const count = inBatch(call, entry, call.argc - 2, removeEach);
  if (count > 0) logVerbatim(call, 'ZREM', KeyEvent.zrem);
  settle(call, entry, count);
  return count;
}

function removeEach(call: Call, entry: number): number {
  const { sortedSets } = call.keyspaceOf(1);
  let count = 0;
  for (let i = 2; i < call.argc; i++) if (sortedSets.remove(entry, call.bytes, call.offset(i), call.length(i))) count++;
  return count;
}

function removeRange(call: Call, entry: number, bounds: Bounds, event: KeyEvent): number {
  const { sortedSets } = call.keyspaceOf(1);
  if (!bounds.find(call, sortedSets, entry)) return 0;
  const count = bounds.to - bounds.from;
  sortedSets.removeRange(entry, bounds.from, count);
  if (call.effects.enabled) logRange(call, bounds, event);
  settle(call, entry, count);
  return count;
}

/** Leaves the effect of a removal, whose event has the command's name. */
function logRange(call: Call, bounds: Bounds, event: KeyEvent): void {
  const name = event.name.toUpperCase();
  if (!bounds.hasUnusualScore(call)) return logVerbatim(call, name, event);
  noteChange(call, 1, event);
  beginEffect(call, 1, name, 3);
  for (const score of bounds.decimalScores()) call.effects.text(score);
}

/** Counts the changes, and removes the key if it is empty. */
function settle(call: Call, entry: number, count: number): void {
  if (count === 0) return;
  call.changes += count;
  removeEmptied(call, 1, entry);
}
