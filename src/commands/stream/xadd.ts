/** XADD: appends an entry, and may trim the stream. Its effect has the id, and what was trimmed made exact. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { HeadWord } from '../../keyspace/streams/stream-head.ts';
import { assureRoomToTrim, trimStream } from '../../keyspace/streams/stream-trim.ts';
import { ENTRY_BYTES_MAX, type Streams } from '../../keyspace/streams/streams.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { NewEntry } from '../../structures/stream-nodes.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { AddRequest } from './add-request.ts';
import { createStream } from './create-stream.ts';
import { logProducerSettings, logRecord, logSender } from './producer-effects.ts';
import { replyIdAt } from './stream-replies.ts';
import { logTrim, logTrimming, trimArguments } from './trim-effect.ts';
import { weighAdd } from './weights.ts';
import { shardRow } from './family.ts';

const idmpWord = Buffer.from('IDMP');
/** The number of arguments that tell the sender: IDMP, the producer and what it calls the entry. */
const SENDER_ARGUMENTS = 3;

/** The request in hand, filled anew by each call. */
const request = new AddRequest();
const newEntry = new NewEntry();
const last = new StreamId();

export const xadd = shardRow('xadd', {
  arity: -5, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '5.0.0', summary: 'Appends an entry to a stream, which is created if need be.',
  syntax: 'XADD key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] [IDMPAUTO pid | IDMP pid iid] ' +
  '[<MAXLEN | MINID> [= | ~] threshold [LIMIT count]] <* | id> field value [field value ...]',
  complexity: 'O(1) to append; to trim, O(N) with N entries that go',
  tips: ['nondeterministic_output'], weigh: weighAdd,
  execute(call) {
    if (!request.read(call)) return;
    const fieldCount = call.argc - request.idAt - 1;
    if (fieldCount < 2 || fieldCount % 2 !== 0) return call.fail(errors.wrongArity('xadd'));
    if (request.givenParts === 'whole' && request.given.isZero) return call.fail(streamErrors.streamIdZero);
    append(call, request);
  },
});

function append(call: Call, added: AddRequest): void {
  const { sender, trim } = added;
  const found = findCollectionForWrite(call, 1, ValueType.stream);
  if (found === wrongTypeEntry) return;
  if (found === 0 && !added.createsStream) return call.reply.nil();
  const { streams } = call.keyspaceOf(1);
  sender.settle(call, added.idAt + 1);
  // Redis sends its replicas an entry that came again as it was sent, without an id.
  const isRepeated = sender.isGiven && call.nowMs === 0 && added.givenParts === 'none';
  if (isRepeated || (sender.isGiven && call.nowMs !== 0)) {
    if (found !== 0 && replyDuplicate(call, added, streams, streams.headOf(found))) return;
    if (isRepeated) return call.reply.nil();
  }
  if (!chooseId(call, added, streams, found)) return;
  const argumentBytes = fieldBytes(call, added.idAt + 1);
  if (argumentBytes > ENTRY_BYTES_MAX) return call.fail(streamErrors.streamEntryTooLarge);
  if (found !== 0 && trim.thresholdAt !== 0) assureRoomToTrim(streams, streams.headOf(found), trim.trimming);
  const head = streams.headOf(found === 0 ? createWithEntry(call, added, argumentBytes) : found);
  if (found !== 0) add(call, added, streams, head, argumentBytes);
  const removed = trim.thresholdAt === 0 ? 0 : trimStream(streams, head, trim.trimming);
  call.changes++;
  added.writeId();
  log(call, added, streams, head, removed);
  call.reply.bulk(added.idText, 0, added.idBytes);
}

/** A new key with the entry; if there is no room for that, there is no key either. */
function createWithEntry(call: Call, added: AddRequest, argumentBytes: number): number {
  const entry = createStream(call, 1);
  const keyspace = call.keyspaceOf(1);
  const { streams } = keyspace;
  try {
    add(call, added, streams, streams.headOf(entry), argumentBytes);
  } catch (error) {
    keyspace.remove(call.db, call.slotOf(1), entry);
    throw error;
  }
  return entry;
}

function add(call: Call, added: AddRequest, streams: Streams, head: number, argumentBytes: number): void {
  if (added.sender.isGiven) addOnce(call, added, streams, head, argumentBytes);
  else streams.add(head, entryOf(call, added), argumentBytes);
}

/** Adds the entry and remembers what its producer calls it, or does neither. */
function addOnce(call: Call, added: AddRequest, streams: Streams, head: number, argumentBytes: number): void {
  const { producers } = streams;
  const { sender, id } = added;
  added.hasBegun = call.nowMs !== 0 && producers.begin(head);
  const state = producers.stateForWrite(head);
  let record = 0;
  try {
    record = producers.record(state, sender.producer, sender.own, id);
    streams.add(head, entryOf(call, added), argumentBytes);
  } catch (error) {
    if (record !== 0) producers.forget(state, sender.producer, record);
    if (added.hasBegun) producers.abandon(head);
    throw error;
  }
  producers.settle(state, sender.producer, id);
}

function entryOf(call: Call, { id, idAt }: AddRequest): NewEntry {
  return newEntry.of(id, call, idAt + 1, (call.argc - idAt - 1) / 2);
}

/**
 * Answers with the id of the entry that was added when this one was sent first; false when it is new. Replicas are not told of it once
 * that entry is gone, since they would refuse the record.
 */
function replyDuplicate(call: Call, added: AddRequest, streams: Streams, head: number): boolean {
  const { producers, arena } = streams;
  const { sender, id } = added;
  const state = producers.stateOf(head);
  const record = state === 0 ? 0 : producers.find(state, sender.producer, sender.own, call.nowMs);
  if (record === 0) return false;
  producers.countDuplicate(state);
  call.changes++;
  id.load(arena.i32, record * 2);
  added.writeId();
  noteChange(call, 1, KeyEvent.unnamed);
  if (streams.has(head, id)) logRecord(call, sender, added.idText, added.idBytes);
  replyIdAt(call.reply, arena, record * 2);
  return true;
}

/** Chooses the new entry's id. Returns false after an error. */
function chooseId(call: Call, { id, given, givenParts }: AddRequest, streams: Streams, entry: number): boolean {
  if (entry === 0) last.setZero();
  else last.load(streams.arena.i32, streams.headOf(entry) * 2 + HeadWord.lastId);
  if (last.isMax) return refuse(call, streamErrors.streamIdsExhausted);
  if (givenParts === 'none') setNext(id, call.nowMs);
  else if (givenParts === 'open' && given.msHi === last.msHi && given.msLo === last.msLo) {
    if ((last.seqHi & last.seqLo) === -1) return refuse(call, streamErrors.streamIdTooSmall);
    id.copy(last);
    id.increment();
  } else {
    id.copy(given);
  }
  return id.compare(last) > 0 || refuse(call, streamErrors.streamIdTooSmall);
}

/** Makes `id` the first one of this time that is greater than the last. */
function setNext(id: StreamId, nowMs: number): void {
  if (nowMs > last.ms) {
    id.setMs(nowMs);
  } else {
    id.copy(last);
    id.increment();
  }
}

function fieldBytes(call: Call, first: number): number {
  let bytes = 0;
  for (let i = first; i < call.argc; i++) bytes += call.length(i);
  return bytes;
}

function log(call: Call, added: AddRequest, streams: Streams, head: number, removed: number): void {
  const { sender } = added;
  if (!call.effects.enabled) return;
  if (!added.hasBegun) return logAdd(call, added, removed, sender.isGiven);
  // Settings come before what is remembered by them, and trimming last, since only entries that are there are remembered.
  call.effects.beginTransaction();
  logAdd(call, added, 0, false);
  logProducerSettings(call, streams, head);
  logRecord(call, sender, added.idText, added.idBytes);
  if (removed > 0) logTrim(call, added.trim);
  call.effects.endTransaction();
}

function logAdd(call: Call, { idAt, idText, idBytes, sender, trim }: AddRequest, removed: number, hasSender: boolean): void {
  const { effects } = call;
  noteChange(call, 1, KeyEvent.xadd);
  beginEffect(call, 1, 'XADD', 1 + (removed > 0 ? trimArguments(trim) : 0) + (hasSender ? SENDER_ARGUMENTS : 0) + call.argc - idAt);
  if (removed > 0) logTrimming(call, trim);
  if (hasSender) {
    effects.bytes(idmpWord, 0, idmpWord.length);
    logSender(call, sender);
  }
  effects.bytes(idText, 0, idBytes);
  for (let i = idAt + 1; i < call.argc; i++) effects.bytes(call.bytes, call.offset(i), call.length(i));
  if (removed > 0) noteChange(call, 1, KeyEvent.xtrim);
}

function refuse(call: Call, error: string): false {
  call.fail(error);
  return false;
}
