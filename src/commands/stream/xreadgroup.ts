/** XREADGROUP: new entries for a consumer of a group, or again those that are pending for it. */
import { ValueType } from '../../keyspace/entry.ts';
import { GroupWord, incrementDeliveries, PendingWord, writeLong } from '../../keyspace/streams/group-records.ts';
import { countRead } from '../../keyspace/streams/lag.ts';
import { consumerSeen, markActive } from '../../keyspace/streams/consumer-times.ts';
import { lengthOf } from '../../keyspace/streams/stream-head.ts';
import type { StreamCursor } from '../../keyspace/streams/stream-cursor.ts';
import { holdAllValues } from '../../keyspace/lending.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { TreeCursor } from '../../structures/tree-cursor.ts';
import type { Call } from '../call/call.ts';
import type { KeyWait } from '../call/key-waits.ts';
import { logClaimed, logDelivered, logGroupId, logSeen, meetConsumer, noteAsked, noteSeen } from './group-effects.ts';
import { claimForReading, findClaimable, pendingReplyBytes, replyNeverDelivered } from './read-claim.ts';
import { findGroup, findGroupForWrite, FoundGroup } from './group-lookup.ts';
import { mayBlock, ReadOptions } from './read-options.ts';
import { isCharacter, readId } from './stream-ids.ts';
import { nextEntryReplyBytes, replyEntry, replyId } from './stream-replies.ts';
import { weighRead } from './weights.ts';
import { keysBehindStreams } from './xread.ts';
import { shardRow } from './family.ts';

const DOLLAR = 0x24;
const PLUS = 0x2b;
const GREATER = 0x3e;
/** The bytes that an entry takes when it becomes pending, with room for trees that grow. */
const PENDING_ROOM_BYTES = 160;
const OVERHEAD_BYTES = 256 * 1024;

const newEntries = Buffer.from('>');

/** What one call asks for, and how far it is. */
class GroupRead {
  readonly options = new ReadOptions();
  readonly names = { keyAt: 0, groupAt: 0, consumerAt: 0 };
  /** The group of the stream that is served. */
  readonly found = new FoundGroup();
  /** Whether nothing has been returned yet. */
  isFirst = true;
  /** What the entries that are delivered will take at most, of all streams up to the one that was prepared last. */
  roomBytes = 0;
  /** What may be claimed of the stream that is served. */
  claimable: readonly number[] = [];
  /** The id behind which each key's entries are wanted; the greatest id stands for new entries. */
  readonly after: StreamId[] = [];
  /** The id from which on entries of the stream are served. */
  readonly start = new StreamId();
}

/** The call in hand, filled anew each time. */
const inHand = new GroupRead();
const end = new StreamId();
end.setMax();

export const xreadgroup = shardRow('xreadgroup', {
  arity: -7, flags: ['write', 'blocking', 'movablekeys'], keys: keysBehindStreams(4),
  since: '5.0.0', summary: 'Returns new or pending entries of streams for a consumer of a group.',
  syntax: 'XREADGROUP GROUP group consumer [COUNT count] [MAXCOUNT maxcount] [MAXSIZE maxsize] [BLOCK milliseconds] ' +
    '[CLAIM min-idle-time] [NOACK] STREAMS key [key ...] id [id ...]',
  complexity: 'O(log N + M) for each stream with M entries returned',
  mayWait: mayBlock, weigh: weighRead,
  execute(call) {
    if (!inHand.options.read(call, true)) return;
    holdAllValues();
    inHand.isFirst = true;
    inHand.roomBytes = OVERHEAD_BYTES;
    inHand.names.groupAt = inHand.options.groupAt;
    inHand.names.consumerAt = inHand.options.groupAt + 1;
    for (let i = 0; i < inHand.options.keyCount; i++) if (!prepare(call, inHand, i)) return;
    if (inHand.options.keyCount === 1) serveOne(call, inHand);
    else serveSeveral(call, inHand);
  },
});

function serveOne(call: Call, read: GroupRead): void {
  if (!isServed(call, read, 0)) return mayWait(call, read) ? undefined : call.reply.nilArray();
  if (read.options.blocks && !call.host.waits.claim()) return;
  if (call.reply.resp === 3) call.reply.map(1);
  else call.reply.array(1);
  serve(call, read, 0);
}

/** Answers about several streams. One may be named twice, so how many have something to return is known only at the end. */
function serveSeveral(call: Call, read: GroupRead): void {
  const handle = call.reply.arrayDeferred();
  let served = 0;
  try {
    for (let i = 0; i < read.options.keyCount; i++) {
      if (!isServed(call, read, i)) continue;
      if (served === 0 && read.options.blocks && !call.host.waits.claim()) break;
      serve(call, read, i);
      served++;
    }
  } catch (error) {
    call.reply.dropDeferred(handle);
    throw error;
  }
  if (served === 0) {
    call.reply.dropDeferred(handle);
    if (!mayWait(call, read)) call.reply.nilArray();
  } else if (call.reply.resp === 3) {
    call.reply.closeMap(handle, served);
  } else {
    call.reply.closeArray(handle, served);
  }
}

/** Makes the client wait for new entries. Returns false if it does not wait. */
function mayWait(call: Call, read: GroupRead): boolean {
  const { options } = read;
  if (!options.blocks) return false;
  const waits: KeyWait[] = [];
  const kind = { name: options.groupAt, variant: Number.isNaN(options.minIdleMs) ? 0 : 1 + options.minIdleMs };
  // A client that waits already keeps its place in the line.
  for (let i = 0; i < options.keyCount && !call.host.waits.isServing; i++) {
    const words = options.wordsAbout(i, newEntries);
    waits.push({ key: options.keysAt + i, type: ValueType.stream, words, wantsAnyChange: true, kind });
  }
  return call.host.waits.begin(options.blockMs, waits);
}

/** Finds the group of key `i` and reads its id; false after an error. */
function prepare(call: Call, read: GroupRead, i: number): boolean {
  const keyAt = read.options.keysAt + i;
  const idAt = keyAt + read.options.keyCount;
  if (!findGroupForWrite(call, read.found, keyAt, read.options.groupAt)) return false;
  if (read.found.group === 0) return refuse(call, streamErrors.noKeyOrGroupToRead(call.latin1(keyAt), call.latin1(read.options.groupAt)));
  const id = read.after[i] ??= new StreamId();
  if (isCharacter(call, idAt, DOLLAR)) return refuse(call, streamErrors.lastIdOfReadGroup);
  if (isCharacter(call, idAt, PLUS)) return refuse(call, streamErrors.topIdOfReadGroup);
  if (!isCharacter(call, idAt, GREATER)) return readId(call, idAt, id);
  id.setMax();
  assureRoom(call, read, keyAt);
  return true;
}

/** Throws ArenaFullError unless there is room for what is delivered of the stream, so that nothing is done by halves. */
function assureRoom(call: Call, read: GroupRead, keyAt: number): void {
  const keyspace = call.keyspaceOf(keyAt);
  const { arena, streams } = keyspace;
  const { head, group } = read.found;
  const claimed = Number.isNaN(read.options.minIdleMs) ? 0 : streams.groups.pendingCount(group);
  let bytes = (Math.min(lengthOf(arena, head), read.options.limit) + claimed) * PENDING_ROOM_BYTES;
  if (!arena.hasRoom(read.roomBytes + bytes)) {
    read.start.load(arena.i32, group * 2 + GroupWord.lastId);
    read.start.increment();
    bytes = (streams.countRange(head, read.start, end, read.options.limit) + claimed) * PENDING_ROOM_BYTES;
  }
  read.roomBytes += bytes;
  keyspace.assureRoom(read.roomBytes);
}

/**
 * Finds the group of key `i` again. Returns whether its stream is in the reply, as it always is where the consumer asks for what is
 * pending, be that nothing.
 */
function isServed(call: Call, read: GroupRead, i: number): boolean {
  read.names.keyAt = read.options.keysAt + i;
  findGroup(call, read.found, read.names.keyAt, read.options.groupAt);
  if (read.options.limit === 0) return false;
  if (!read.after[i]!.isMax) return true;
  read.claimable = findClaimable(call, read.found, read.names.keyAt, read.options);
  if (read.claimable.length > 0) return true;
  const { streams, arena } = call.keyspaceOf(read.names.keyAt);
  read.start.load(arena.i32, read.found.group * 2 + GroupWord.lastId);
  const hasNew = streams.hasAfter(read.found.head, read.start);
  if (!hasNew) noteAsked(call, read.names, read.found.group);
  return hasNew;
}

function serve(call: Call, read: GroupRead, i: number): void {
  const consumer = meetConsumer(call, read.names, read.found.group);
  if (call.reply.resp === 2) call.reply.array(2);
  call.reply.bulk(call.bytes, call.offset(read.names.keyAt), call.length(read.names.keyAt));
  if (read.after[i]!.isMax) {
    call.changes++;
    serveNew(call, read, consumer);
  } else {
    read.start.copy(read.after[i]!);
    read.start.increment();
    servePending(call, read, consumer);
  }
}

/** Delivers what is claimed, then entries behind the group's last one. */
function serveNew(call: Call, read: GroupRead, consumer: number): void {
  const { arena, streams } = call.keyspaceOf(read.names.keyAt);
  const { head, group } = read.found;
  const claimed = read.claimable.length === 0 ? 0 : admitClaimed(call, read);
  read.start.load(arena.i32, group * 2 + GroupWord.lastId);
  read.start.increment();
  const cursor = streams.readCursor;
  const available = streams.countRange(head, read.start, end, Math.min(read.options.limit, read.options.count - claimed));
  const count = available === 0 ? 0 : admitNew(read, cursor, available, claimed === 0);
  read.isFirst = false;
  call.reply.array(claimed + count);
  for (let i = 0; i < claimed; i++) claimForReading(call, read.found, read.names, consumer, read.claimable[i]!);
  if (count > 0) deliverNew(call, read, consumer, count);
}

function admitClaimed(call: Call, read: GroupRead): number {
  if (!read.options.countsBytes) return read.options.admit(read.claimable.length);
  return read.options.admitBytes(
    read.claimable.length, read.isFirst, (i) => pendingReplyBytes(call, read.found, read.names.keyAt, read.claimable[i]!),
  );
}

function admitNew(read: GroupRead, cursor: StreamCursor, available: number, isAlone: boolean): number {
  if (!read.options.countsBytes) return read.options.admit(available);
  cursor.seek(read.found.head, read.start);
  return read.options.admitBytes(available, read.isFirst && isAlone, (i) => nextEntryReplyBytes(cursor, i));
}

function deliverNew(call: Call, read: GroupRead, consumer: number, count: number): void {
  const { arena, streams } = call.keyspaceOf(read.names.keyAt);
  const { head, group } = read.found;
  const cursor = streams.readCursor;
  const isClaiming = !Number.isNaN(read.options.minIdleMs);
  cursor.seek(head, read.start);
  for (let left = count; left > 0; left--) {
    replyEntry(call.reply, cursor.entry, isClaiming ? 2 : 0);
    if (isClaiming) replyNeverDelivered(call);
    countRead(arena, head, group, cursor.entry.id);
    cursor.entry.id.store(arena.i32, group * 2 + GroupWord.lastId);
    if (!read.options.noAck) deliver(call, read, consumer, cursor.entry.id);
    if (left > 1) cursor.next();
  }
  if (read.options.noAck) {
    if (consumerSeen(arena, consumer, call.nowMs)) logSeen(call, read.names);
  } else {
    consumerSeen(arena, consumer, call.nowMs);
    markActive(arena, consumer, call.nowMs);
    cursor.seek(head, read.start);
    logDelivered(call, read.names, group, cursor, count);
  }
  logGroupId(call, read.names.keyAt, read.names.groupAt, group);
}

function deliver(call: Call, read: GroupRead, consumer: number, id: StreamId): void {
  const { arena, streams: { groups } } = call.keyspaceOf(read.names.keyAt);
  let pending = groups.findPending(read.found.group, id);
  if (pending === 0) pending = groups.addPending(read.found.group, consumer, id);
  else groups.assign(read.found.group, pending, consumer);
  groups.idle.setDeliveredAt(read.found.group, pending, call.nowMs);
  writeLong(arena.i32, pending * 2 + PendingWord.deliveries, 1);
}

const id = new StreamId();

/** Answers with what is pending for the consumer. Of entries that are gone there is only the id. */
function servePending(call: Call, read: GroupRead, consumer: number): void {
  const { arena, streams } = call.keyspaceOf(read.names.keyAt);
  const cursor = new TreeCursor(arena);
  const has = streams.groups.seekPendingOf(consumer, read.start, cursor);
  const available = has ? Math.min(read.options.count, streams.groups.pendingCountOf(consumer) - cursor.rank) : 0;
  const count = admitPending(call, read, cursor, available);
  read.isFirst = false;
  streams.groups.seekPendingOf(consumer, read.start, cursor);
  call.reply.array(count);
  let hasDelivered = false;
  for (let left = count; left > 0; left--, cursor.next()) {
    id.load(arena.i32, cursor.ref * 2);
    if (streams.readCursor.seek(read.found.head, id) && streams.readCursor.entry.id.compare(id) === 0) {
      replyEntry(call.reply, streams.readCursor.entry);
      streams.groups.idle.setDeliveredAt(read.found.group, cursor.ref, call.nowMs);
      incrementDeliveries(arena.i32, cursor.ref);
      consumerSeen(arena, consumer, call.nowMs);
      markActive(arena, consumer, call.nowMs);
      logClaimed(call, read.names, read.found.group, cursor.ref);
      hasDelivered = true;
    } else {
      call.reply.array(2);
      replyId(call.reply, id);
      call.reply.nilArray();
    }
  }
  noteSeen(call, read.names, consumer);
  if (hasDelivered) call.changes++;
}

function admitPending(call: Call, read: GroupRead, cursor: TreeCursor, available: number): number {
  if (!read.options.countsBytes) return read.options.admit(available);
  return read.options.admitBytes(available, read.isFirst, (i) => {
    if (i > 0) cursor.next();
    return pendingReplyBytes(call, read.found, read.names.keyAt, cursor.ref);
  });
}

function refuse(call: Call, error: string): false {
  call.fail(error);
  return false;
}
