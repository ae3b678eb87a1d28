/**
 * XCLAIM: hands pending entries to a consumer. As an effect it also tells of deliveries (group-effects.ts):
 * replayed, it happens at its TIME.
 */
import { consumerSeen, markActive } from '../../keyspace/streams/consumer-times.ts';
import { consumerOf, GroupWord, incrementDeliveries, PendingWord, readLong, writeLong64 } from '../../keyspace/streams/group-records.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { logAcknowledged, logClaimed, logGroupId, noteAsked } from './group-effects.ts';
import { createConsumer, findConsumer, findGroupForWrite, FoundGroup } from './group-lookup.ts';
import { parseId, readId } from './stream-ids.ts';
import { replyEntry, replyId } from './stream-replies.ts';
import { shardRow } from './family.ts';

const FIRST_ID = 5;
const names = { keyAt: 1, groupAt: 2, consumerAt: 3 };
const id = new StreamId();

/** What an XCLAIM asks for, besides the ids. */
interface Claim {
  minIdleMs: number;
  /** Index behind the last id. */
  idsEnd: number;
  /** The time of delivery that the entries get, in milliseconds since 1970; undefined for now. */
  deliveredAt: number | undefined;
  /** The number of deliveries that the entries get; undefined for one more than before. */
  deliveries: bigint | undefined;
  isForced: boolean;
  isJustId: boolean;
  /** The id up to which the group is known to have delivered; 0-0 if none is given. */
  readonly lastId: StreamId;
}

const asked: Claim = {
  minIdleMs: 0, idsEnd: 0, deliveredAt: undefined, deliveries: undefined, isForced: false, isJustId: false,
  lastId: new StreamId(),
};
/** The pending entries that XCLAIM or XAUTOCLAIM has claimed. */
export const claimed: AddressList = new AddressList();
const inHand = new FoundGroup();
const options = new CommandOptions<Claim>({ unknown: (call, i) => streamErrors.unknownClaimOption(call.latin1(i)) })
  .on('force', 0, (claim) => { claim.isForced = true; })
  .on('justid', 0, (claim) => { claim.isJustId = true; })
  .on('idle', 1, (claim, call, i) => takeTime(claim, call, i, 'IDLE'))
  .on('time', 1, (claim, call, i) => takeTime(claim, call, i, 'TIME'))
  .on('retrycount', 1, takeDeliveries)
  .on('lastid', 1, ({ lastId }, call, i) => { readId(call, i, lastId); });

export const xclaim = shardRow('xclaim', {
  arity: -6, flags: ['write', 'fast'], keys: 'RW update',
  since: '5.0.0', summary: 'Hands pending entries of a group to one of its consumers.',
  syntax: 'XCLAIM key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]',
  complexity: 'O(log N) with N pending entries of the group',
  tips: ['nondeterministic_output'],
  execute(call) {
    if (!findGroupForWrite(call, inHand, 1, 2)) return;
    if (inHand.group === 0) return call.fail(streamErrors.noKeyOrGroup(call.latin1(1), call.latin1(2)));
    const claim = readClaim(call);
    if (claim === undefined) return;
    const { streams, arena } = call.keyspaceOf(1);
    const nowMs = call.nowMs === 0 ? claim.deliveredAt ?? 0 : call.nowMs;
    const movesGroup = claim.lastId.compareAt(arena.i32, inHand.group * 2 + GroupWord.lastId) > 0;
    if (movesGroup) claim.lastId.store(arena.i32, inHand.group * 2 + GroupWord.lastId);
    claimAll(call, inHand, claim, nowMs);
    if (claimed.length === 0) noteUnclaimed(call, inHand, movesGroup, nowMs);
    replyClaimed(call, inHand, streams, claim.isJustId);
  },
});

/**
 * Finishes an XCLAIM that has claimed nothing. As an effect it tells when the consumer was seen. The group's last id may have moved
 * all the same.
 */
function noteUnclaimed(call: Call, found: FoundGroup, movesGroup: boolean, nowMs: number): void {
  const consumer = call.nowMs === 0 ? findConsumer(call, 1, found.group, names.consumerAt) : 0;
  if (consumer !== 0) consumerSeen(call.keyspaceOf(1).arena, consumer, nowMs);
  if (call.nowMs !== 0) noteAsked(call, names, found.group);
  if (!movesGroup) return;
  call.changes++;
  logGroupId(call, 1, 2, found.group);
}

/** Reads the arguments. Returns undefined after an error. */
function readClaim(call: Call): Claim | undefined {
  const minIdleMs = call.int(4);
  if (Number.isNaN(minIdleMs)) return refuse(call, streamErrors.invalidClaimArgument('min-idle-time', 'XCLAIM'));
  asked.minIdleMs = Math.max(minIdleMs, 0);
  asked.idsEnd = FIRST_ID;
  asked.deliveredAt = asked.deliveries = undefined;
  asked.isForced = asked.isJustId = false;
  asked.lastId.setZero();
  while (asked.idsEnd < call.argc && parseId(call, asked.idsEnd, id)) asked.idsEnd++;
  return options.read(call, asked.idsEnd, asked) ? asked : undefined;
}

function takeTime(claim: Claim, call: Call, i: number, option: 'IDLE' | 'TIME'): void {
  const ms = call.int(i);
  if (Number.isNaN(ms)) return call.fail(streamErrors.invalidClaimArgument(`${option} option`, 'XCLAIM'));
  const at = option === 'TIME' ? ms : call.nowMs - ms;
  const isSane = at >= 0 && (at <= call.nowMs || call.nowMs === 0);
  claim.deliveredAt = isSane ? at : undefined;
}

function takeDeliveries(claim: Claim, call: Call, i: number): void {
  const count = call.int64(i);
  if (count === undefined) return call.fail(streamErrors.invalidClaimArgument('RETRYCOUNT option', 'XCLAIM'));
  claim.deliveries = count >= 0n ? count : undefined;
}

/** Claims what can be claimed, in the order of the arguments. */
function claimAll(call: Call, found: FoundGroup, claim: Claim, nowMs: number): void {
  claimed.release();
  for (let i = FIRST_ID; i < claim.idsEnd; i++) {
    parseId(call, i, id);
    const pending = claimOne(call, found, claim, nowMs, claimed.length === 0);
    if (pending !== 0) claimed.push(pending);
  }
}

function claimOne(call: Call, found: FoundGroup, claim: Claim, nowMs: number, isFirst: boolean): number {
  const { streams, arena } = call.keyspaceOf(1);
  const { groups } = streams;
  const { group } = found;
  let pending = groups.findPending(group, id);
  if (!streams.has(found.head, id)) {
    if (pending !== 0) forget(call, found, streams, pending);
    return 0;
  }
  if (pending === 0 && !claim.isForced) return 0;
  if (pending === 0) pending = groups.addPending(group, 0, id);
  else if (consumerOf(arena, pending) !== 0 && isTooYoung(streams, pending, claim.minIdleMs, nowMs)) return 0;
  const consumer = findConsumer(call, 1, group, names.consumerAt) || createConsumer(call, 1, group, names.consumerAt);
  groups.assign(group, pending, consumer);
  consumerSeen(arena, consumer, nowMs);
  markActive(arena, consumer, nowMs);
  const { i32 } = arena;
  if (claim.deliveries !== undefined) writeLong64(i32, pending * 2 + PendingWord.deliveries, claim.deliveries);
  else if (!claim.isJustId) incrementDeliveries(i32, pending);
  call.changes++;
  const deliveredAt = claim.deliveredAt ?? nowMs;
  // An effect tells one time, so there are two: the first has the time of the claim, the second that of the delivery as it was
  // given.
  if (isFirst && deliveredAt !== nowMs) logAt(call, found, streams, pending, nowMs);
  logAt(call, found, streams, pending, deliveredAt);
  return pending;
}

function logAt(call: Call, found: FoundGroup, { groups }: Streams, pending: number, deliveredAt: number): void {
  groups.idle.setDeliveredAt(found.group, pending, deliveredAt);
  logClaimed(call, names, found.group, pending);
}

function isTooYoung({ arena }: Streams, pending: number, minIdleMs: number, nowMs: number): boolean {
  return minIdleMs > 0 && nowMs - readLong(arena.i32, pending * 2 + PendingWord.deliveredAt) < minIdleMs;
}

/** Removes a pending entry that is no longer in the stream. */
function forget(call: Call, found: FoundGroup, { groups }: Streams, pending: number): void {
  groups.removePending(found.group, pending);
  call.changes++;
  logAcknowledged(call, 1, 2, id);
}

/** Answers with the claimed entries, or their ids only. */
export function replyClaimed(call: Call, found: FoundGroup, streams: Streams, isJustId: boolean): void {
  call.reply.array(claimed.length);
  for (let i = 0; i < claimed.length; i++) {
    id.load(streams.arena.i32, claimed.at(i) * 2);
    if (isJustId) {
      replyId(call.reply, id);
    } else {
      streams.readCursor.seek(found.head, id);
      replyEntry(call.reply, streams.readCursor.entry);
    }
  }
}

function refuse(call: Call, error: string): undefined {
  call.fail(error);
  return undefined;
}
