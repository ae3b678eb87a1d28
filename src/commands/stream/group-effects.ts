/**
 * What changes in groups, as commands that redis-server understands. Times are in them: an XCLAIM that is
 * replayed happens at its TIME, so that it also tells when its consumer was seen and active. One that
 * claims nothing tells only when the consumer was seen.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { consumerSeen } from '../../keyspace/streams/consumer-times.ts';
import { ConsumerWord, GroupWord, PendingWord, readLong, readLong64 } from '../../keyspace/streams/group-records.ts';
import type { StreamCursor } from '../../keyspace/streams/stream-cursor.ts';
import { ID_TEXT_BYTES, StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import { createConsumer, findConsumer } from './group-lookup.ts';

const id = new StreamId();
const text = new Uint8Array(ID_TEXT_BYTES);
const nullId = Buffer.from('0-0');
const timeWord = Buffer.from('TIME');
const retryCountWord = Buffer.from('RETRYCOUNT');
const forceWord = Buffer.from('FORCE');
const justIdWord = Buffer.from('JUSTID');
const lastIdWord = Buffer.from('LASTID');
const setIdWord = Buffer.from('SETID');
const entriesReadWord = Buffer.from('ENTRIESREAD');
const createConsumerWord = Buffer.from('CREATECONSUMER');
/** The most ids of one XCLAIM, as a command has not endlessly many arguments. */
const IDS_PER_CLAIM = 1000;
const CLAIM_ARGUMENTS = 12;

/** The places of an effect's names among the arguments. */
export interface GroupNames {
  readonly keyAt: number;
  readonly groupAt: number;
  readonly consumerAt: number;
}

/** Leaves the effects of a delivery: `count` entries from the cursor's on were delivered for the first time, now. */
export function logDelivered(call: Call, names: GroupNames, group: number, cursor: StreamCursor, count: number): void {
  const { effects } = call;
  if (!effects.enabled) return;
  let left = count;
  while (left > 0) {
    const batch = Math.min(left, IDS_PER_CLAIM);
    beginClaim(call, names, batch);
    for (let i = 0; i < batch; i++, left--) {
      effects.bytes(text, 0, cursor.entry.id.writeText(text, 0));
      if (left > 1) cursor.next();
    }
    endIds(call, call.nowMs);
    effects.integer(1);
    endClaim(call, names.keyAt, group);
  }
}

/** Leaves the effect of a claim: a pending entry is the consumer's now, with the time and the number of deliveries that it has. */
export function logClaimed(call: Call, names: GroupNames, group: number, pending: number): void {
  const { effects } = call;
  if (!effects.enabled) return;
  const { i32 } = call.keyspaceOf(names.keyAt).arena;
  beginClaim(call, names, 1);
  id.load(i32, pending * 2);
  effects.bytes(text, 0, id.writeText(text, 0));
  const deliveredAt = readLong(i32, pending * 2 + PendingWord.deliveredAt);
  endIds(call, deliveredAt);
  effects.text(String(readLong64(i32, pending * 2 + PendingWord.deliveries)));
  endClaim(call, names.keyAt, group);
}

/** Leaves the effect that tells that the consumer was seen now. */
export function logSeen(call: Call, names: GroupNames): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, names.keyAt, KeyEvent.none);
  effects.command(call.db, 'XCLAIM', 8);
  writeNames(call, names);
  effects.integer(0);
  effects.bytes(nullId, 0, nullId.length);
  effects.bytes(timeWord, 0, timeWord.length);
  effects.integer(call.nowMs);
  effects.bytes(justIdWord, 0, justIdWord.length);
}

/** Finds the consumer that a command names, or creates it. */
export function meetConsumer(call: Call, names: GroupNames, group: number): number {
  const known = findConsumer(call, names.keyAt, group, names.consumerAt);
  if (known !== 0) return known;
  const created = createConsumer(call, names.keyAt, group, names.consumerAt);
  call.changes++;
  logConsumerCreated(call, names);
  return created;
}

/** Notes that a consumer has asked for entries and got none, for which it is created too. */
export function noteAsked(call: Call, names: GroupNames, group: number): void {
  noteSeen(call, names, meetConsumer(call, names, group));
}

/** As in Redis, the time at which a consumer was seen is no change. It leaves an effect only for a new consumer. */
export function noteSeen(call: Call, names: GroupNames, consumer: number): void {
  const { arena } = call.keyspaceOf(names.keyAt);
  const isNew = readLong(arena.i32, consumer * 2 + ConsumerWord.seenAt) === 0;
  if (consumerSeen(arena, consumer, call.nowMs) && isNew) logSeen(call, names);
}

function logConsumerCreated(call: Call, names: GroupNames): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, names.keyAt, KeyEvent.none);
  effects.command(call.db, 'XGROUP', 4);
  effects.bytes(createConsumerWord, 0, createConsumerWord.length);
  writeNames(call, names);
}

/** Leaves the effect that gives the group the last id and the counter of entries that it has now. */
export function logGroupId(call: Call, keyAt: number, groupAt: number, group: number, event: KeyEvent = KeyEvent.none): void {
  const { effects } = call;
  if (!effects.enabled) return;
  const { i32 } = call.keyspaceOf(keyAt).arena;
  noteChange(call, keyAt, event);
  effects.command(call.db, 'XGROUP', 6);
  effects.bytes(setIdWord, 0, setIdWord.length);
  effects.bytes(call.bytes, call.offset(keyAt), call.length(keyAt));
  effects.bytes(call.bytes, call.offset(groupAt), call.length(groupAt));
  writeLastId(call, i32, group);
  effects.bytes(entriesReadWord, 0, entriesReadWord.length);
  const entriesRead = readLong(i32, group * 2 + GroupWord.entriesRead);
  if (Number.isSafeInteger(entriesRead)) effects.integer(entriesRead);
  else effects.text(String(readLong64(i32, group * 2 + GroupWord.entriesRead)));
}

/** Leaves the effect of an acknowledgement: an entry is no longer pending. */
export function logAcknowledged(call: Call, keyAt: number, groupAt: number, acknowledged: StreamId): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, keyAt, KeyEvent.none);
  beginEffect(call, keyAt, 'XACK', 3);
  effects.bytes(call.bytes, call.offset(groupAt), call.length(groupAt));
  effects.bytes(text, 0, acknowledged.writeText(text, 0));
}

function beginClaim(call: Call, names: GroupNames, ids: number): void {
  noteChange(call, names.keyAt, KeyEvent.none);
  call.effects.command(call.db, 'XCLAIM', CLAIM_ARGUMENTS + ids);
  writeNames(call, names);
  call.effects.integer(0);
}

/** Writes what stands behind the ids of an XCLAIM. The number of deliveries must follow. */
function endIds({ effects }: Call, atMs: number): void {
  effects.bytes(timeWord, 0, timeWord.length);
  effects.integer(atMs);
  effects.bytes(retryCountWord, 0, retryCountWord.length);
}

function endClaim(call: Call, keyAt: number, group: number): void {
  const { effects } = call;
  effects.bytes(forceWord, 0, forceWord.length);
  effects.bytes(justIdWord, 0, justIdWord.length);
  effects.bytes(lastIdWord, 0, lastIdWord.length);
  writeLastId(call, call.keyspaceOf(keyAt).arena.i32, group);
}

function writeNames(call: Call, { keyAt, groupAt, consumerAt }: GroupNames): void {
  const { effects, bytes } = call;
  effects.bytes(bytes, call.offset(keyAt), call.length(keyAt));
  effects.bytes(bytes, call.offset(groupAt), call.length(groupAt));
  effects.bytes(bytes, call.offset(consumerAt), call.length(consumerAt));
}

function writeLastId({ effects }: Call, i32: Int32Array, group: number): void {
  id.load(i32, group * 2 + GroupWord.lastId);
  effects.bytes(text, 0, id.writeText(text, 0));
}
