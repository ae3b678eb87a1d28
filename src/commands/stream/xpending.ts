/** XPENDING: what is pending for a group or a consumer. */
import { CONSUMER_BYTES, consumerOf, PendingWord, readLong } from '../../keyspace/streams/group-records.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { findConsumer, findGroup, FoundGroup } from './group-lookup.ts';
import { readEnd, readStart } from './stream-ids.ts';
import { replyDeliveries, replyIdAt } from './stream-replies.ts';
import { weighPending } from './weights.ts';
import { shardRow } from './family.ts';

const idleWord = wordBytes('idle');
const SUMMARY_ARGC = 3;
const RANGE_ARGC_LEAST = 6;
const RANGE_ARGC_MOST = 9;
/** The least number of arguments with IDLE. */
const IDLE_ARGC_LEAST = 8;
const first = new StreamId();

interface Range {
  readonly start: StreamId;
  readonly end: StreamId;
  minIdleMs: number;
  count: number;
  /** Index of the consumer's name, or 0. */
  consumerAt: number;
}

const asked: Range = { start: new StreamId(), end: new StreamId(), minIdleMs: 0, count: 0, consumerAt: 0 };
/** The consumers or pending entries of a reply. */
const listed = new AddressList();
const inHand = new FoundGroup({ isReadOnly: true });

export const xpending = shardRow('xpending', {
  arity: -3, flags: ['readonly'], keys: 'RO access', weigh: weighPending,
  since: '5.0.0', summary: 'Tells what is pending for a group of consumers.',
  syntax: 'XPENDING key group [[IDLE min-idle-time] start end count [consumer]]',
  complexity: 'O(N) with N entries returned, or looked at with IDLE; O(1) for the summary of a group with few consumers',
  tips: ['nondeterministic_output'],
  execute(call) {
    const isSummary = call.argc === SUMMARY_ARGC;
    if (!isSummary && (call.argc < RANGE_ARGC_LEAST || call.argc > RANGE_ARGC_MOST)) return call.fail(errors.syntax);
    const range = isSummary ? undefined : readRange(call);
    if ((range === undefined && !isSummary) || !findGroup(call, inHand, 1, 2)) return;
    if (inHand.group === 0) return call.fail(streamErrors.noKeyOrGroup(call.latin1(1), call.latin1(2)));
    const { streams } = call.keyspaceOf(1);
    if (range === undefined) replySummary(call, inHand, streams);
    else replyRange(call, inHand, streams, range);
  },
});

function readRange(call: Call): Range | undefined {
  let at = 3;
  let minIdleMs = 0;
  if (call.is(at, idleWord)) {
    minIdleMs = call.int(4);
    if (Number.isNaN(minIdleMs)) return refuse(call, errors.notInteger);
    if (call.argc < IDLE_ARGC_LEAST) return refuse(call, errors.syntax);
    at = 5;
  }
  const count = call.int(at + 2);
  if (Number.isNaN(count)) return refuse(call, errors.notInteger);
  if (!readStart(call, at, asked.start) || !readEnd(call, at + 1, asked.end)) return undefined;
  asked.minIdleMs = minIdleMs;
  asked.count = Math.max(count, 0);
  asked.consumerAt = at + 3 < call.argc ? at + 3 : 0;
  return asked;
}

function replySummary(call: Call, found: FoundGroup, streams: Streams): void {
  const { groups, arena, pendingWalk: cursor } = streams;
  const { reply } = call;
  const { group } = found;
  const count = groups.pendingCount(group);
  reply.array(4);
  reply.integer(count);
  if (count === 0) {
    reply.nil();
    reply.nil();
    reply.nilArray();
    return;
  }
  first.setZero();
  groups.seekPending(group, first, cursor);
  replyIdAt(reply, arena, cursor.ref * 2);
  groups.lastPending(group, cursor);
  replyIdAt(reply, arena, cursor.ref * 2);
  replyConsumers(call, found, streams);
}

function replyConsumers({ reply }: Call, found: FoundGroup, { groups, arena, consumerWalk: cursor }: Streams): void {
  listed.release();
  for (let on = groups.firstConsumer(found.group, cursor); on; on = cursor.next()) {
    if (groups.pendingCountOf(cursor.ref) > 0) listed.push(cursor.ref);
  }
  reply.array(listed.length);
  for (let i = 0; i < listed.length; i++) {
    const consumer = listed.at(i);
    reply.array(2);
    reply.bulk(arena.u8, consumer * 8 + CONSUMER_BYTES, arena.i32[consumer * 2]!);
    reply.bulkInteger(groups.pendingCountOf(consumer));
  }
}

function replyRange(call: Call, found: FoundGroup, streams: Streams, range: Range): void {
  const { groups, pendingWalk: cursor } = streams;
  const consumer = range.consumerAt === 0 ? 0 : findConsumer(call, 1, found.group, range.consumerAt);
  if (range.consumerAt !== 0 && consumer === 0) return call.reply.array(0);
  const on = consumer === 0 ? groups.seekPending(found.group, range.start, cursor) : groups.seekPendingOf(consumer, range.start, cursor);
  listed.release();
  if (on) gather(call, streams, range);
  call.reply.array(listed.length);
  for (let i = 0; i < listed.length; i++) replyPending(call, streams, listed.at(i));
}

function gather({ nowMs }: Call, { arena: { i32 }, pendingWalk: cursor }: Streams, range: Range): void {
  const { end, count, minIdleMs } = range;
  for (let on = true; on && listed.length < count && end.compareAt(i32, cursor.ref * 2) >= 0; on = cursor.next()) {
    const idleMs = nowMs - readLong(i32, cursor.ref * 2 + PendingWord.deliveredAt);
    if (minIdleMs === 0 || idleMs >= minIdleMs) listed.push(cursor.ref);
  }
}

function replyPending({ reply, nowMs }: Call, { arena }: Streams, pending: number): void {
  const { i32, u8 } = arena;
  const consumer = consumerOf(arena, pending);
  reply.array(4);
  replyIdAt(reply, arena, pending * 2);
  if (consumer === 0) reply.bulkLatin1('');
  else reply.bulk(u8, consumer * 8 + CONSUMER_BYTES, i32[consumer * 2]!);
  reply.integer(consumer === 0 ? -1 : Math.max(nowMs - readLong(i32, pending * 2 + PendingWord.deliveredAt), 0));
  replyDeliveries(reply, arena, pending);
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
