/** XAUTOCLAIM: hands pending entries that have been idle for long to a consumer, step by step. */
import { consumerSeen, markActive } from '../../keyspace/streams/consumer-times.ts';
import { incrementDeliveries, PendingWord, readLong } from '../../keyspace/streams/group-records.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { logAcknowledged, logClaimed, noteAsked } from './group-effects.ts';
import { createConsumer, findConsumer, findGroupForWrite, FoundGroup } from './group-lookup.ts';
import { readStart } from './stream-ids.ts';
import { replyId } from './stream-replies.ts';
import { claimed, replyClaimed } from './xclaim.ts';
import { weighClaim } from './weights.ts';
import { shardRow } from './family.ts';

const COUNT_DEFAULT = 100;
/** Pending entries that are looked at for each that may be returned. */
const ATTEMPTS_PER_ENTRY = 10;
/** The largest count, which is Redis's: a tenth or a sixteenth of the largest long, whichever is less. */
const COUNT_MAX = (2n ** 63n - 1n) / 16n;
/** What an entry may take in a consumer's tree. */
const ENTRY_ROOM_BYTES = 32;
const OVERHEAD_BYTES = 256 * 1024;
const FIRST_OPTION = 6;
const names = { keyAt: 1, groupAt: 2, consumerAt: 3 };
const start = new StreamId();
const id = new StreamId();

interface Claim {
  minIdleMs: number;
  count: number;
  isJustId: boolean;
}

const options = new CommandOptions<Claim>()
  .on('count', 1, (claim, call, i) => {
    const count = Number.isFinite(call.int(i)) ? call.int(i) : call.int64(i);
    if (count === undefined || count < 1 || count > COUNT_MAX) call.fail(streamErrors.claimCountNotPositive);
    claim.count = Number(count);
  })
  .on('justid', 0, (claim) => { claim.isJustId = true; });

const asked: Claim = { minIdleMs: 0, count: 0, isJustId: false };
/** What a step finds besides: the pending entries that are no longer in the stream, and where the next step begins. */
const gone = new AddressList();
const next = new StreamId();
const inHand = new FoundGroup();

export const xautoclaim = shardRow('xautoclaim', {
  arity: -6, flags: ['write', 'fast'], keys: 'RW delete',
  since: '6.2.0', summary: 'Hands pending entries of a group that have been idle for long to one of its consumers.',
  syntax: 'XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]', complexity: 'O(1) while COUNT is small',
  tips: ['nondeterministic_output'], weigh: (call) => weighClaim(call, COUNT_DEFAULT, ATTEMPTS_PER_ENTRY),
  execute(call) {
    const claim = readClaim(call);
    if (claim === undefined || !findGroupForWrite(call, inHand, 1, 2)) return;
    if (inHand.group === 0) return call.fail(streamErrors.noKeyOrGroup(call.latin1(1), call.latin1(2)));
    const { streams } = call.keyspaceOf(1);
    look(call, streams, inHand, claim);
    if (claimed.length > 0) take(call, inHand, streams, claim);
    else noteAsked(call, names, inHand.group);
    call.reply.array(3);
    replyId(call.reply, next);
    replyClaimed(call, inHand, streams, claim.isJustId);
    call.reply.array(gone.length);
    for (let i = 0; i < gone.length; i++) forget(call, inHand, streams, gone.at(i));
  },
});

function readClaim(call: Call): Claim | undefined {
  const minIdleMs = call.int(4);
  if (Number.isNaN(minIdleMs)) return refuse(call, streamErrors.invalidClaimArgument('min-idle-time', 'XAUTOCLAIM'));
  if (!readStart(call, 5, start)) return undefined;
  asked.minIdleMs = Math.max(minIdleMs, 0);
  asked.count = COUNT_DEFAULT;
  asked.isJustId = false;
  return options.read(call, FIRST_OPTION, asked) ? asked : undefined;
}

/** Walks the group's pending entries from `start` on, without changing anything. */
function look({ nowMs }: Call, streams: Streams, found: FoundGroup, { minIdleMs, count }: Claim): void {
  const cursor = streams.pendingWalk;
  claimed.release();
  gone.release();
  let on = streams.groups.seekPending(found.group, start, cursor);
  for (let attempts = count * ATTEMPTS_PER_ENTRY; on && attempts > 0; attempts--, on = cursor.next()) {
    if (claimed.length + gone.length >= count) break;
    const { i32 } = streams.arena;
    id.load(i32, cursor.ref * 2);
    const idleMs = nowMs - readLong(i32, cursor.ref * 2 + PendingWord.deliveredAt);
    if (!streams.has(found.head, id)) gone.push(cursor.ref);
    else if (minIdleMs === 0 || idleMs >= minIdleMs) claimed.push(cursor.ref);
  }
  if (on) next.load(streams.arena.i32, cursor.ref * 2);
  else next.setZero();
}

function take(call: Call, found: FoundGroup, { groups, arena }: Streams, { isJustId }: Claim): void {
  call.keyspaceOf(1).assureRoom(claimed.length * ENTRY_ROOM_BYTES + OVERHEAD_BYTES);
  const consumer = findConsumer(call, 1, found.group, names.consumerAt) || createConsumer(call, 1, found.group, names.consumerAt);
  consumerSeen(arena, consumer, call.nowMs);
  markActive(arena, consumer, call.nowMs);
  for (let i = 0; i < claimed.length; i++) {
    const pending = claimed.at(i);
    groups.assign(found.group, pending, consumer);
    groups.idle.setDeliveredAt(found.group, pending, call.nowMs);
    if (!isJustId) incrementDeliveries(arena.i32, pending);
    logClaimed(call, names, found.group, pending);
    call.changes++;
  }
}

/** Removes what is pending though it is no longer in the stream, and answers with its id. */
function forget(call: Call, found: FoundGroup, { groups, arena }: Streams, pending: number): void {
  id.load(arena.i32, pending * 2);
  groups.removePending(found.group, pending);
  logAcknowledged(call, 1, 2, id);
  call.changes++;
  replyId(call.reply, id);
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
