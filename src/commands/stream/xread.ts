/** XREAD: entries of several streams behind given ids. */
import { ValueType } from '../../keyspace/entry.ts';
import { holdAllValues } from '../../keyspace/lending.ts';
import { HeadWord } from '../../keyspace/streams/stream-head.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { ID_TEXT_BYTES, StreamId } from '../../structures/stream-id.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import type { KeySpec } from '../table/command.ts';
import { mayBlock, ReadOptions } from './read-options.ts';
import { isCharacter, readId } from './stream-ids.ts';
import { nextEntryReplyBytes, replyEntries } from './stream-replies.ts';
import { shardRow } from './family.ts';
import { weighRead } from './weights.ts';

const DOLLAR = 0x24;
const PLUS = 0x2b;
const GREATER = 0x3e;

/** What one call asks for, and what there is. */
class StreamRead {
  readonly options = new ReadOptions();
  /** The id behind which each key's entries are wanted. */
  readonly after: StreamId[] = [];
  /** How many entries of each key are returned. */
  readonly counts: number[] = [];
}

const inHand = new StreamRead();
const start = new StreamId();
const end = new StreamId();
end.setMax();

/** The specification of the keys behind the word STREAMS, which are as many as the ids that follow them. */
export function keysBehindStreams(startFrom: number): readonly KeySpec[] {
  return [{
    begin: { keyword: 'STREAMS', startFrom }, find: { lastKey: -1, step: 1, limit: 2 }, flags: ['RO', 'access', 'incomplete'],
  }];
}

export const xread = shardRow('xread', {
  arity: -4, flags: ['readonly', 'blocking', 'movablekeys'], keys: keysBehindStreams(1),
  since: '5.0.0', summary: 'Returns entries of streams that come after given ids.',
  syntax: 'XREAD [COUNT count] [MAXCOUNT maxcount] [MAXSIZE maxsize] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]',
  complexity: 'O(log N + M) for each stream with M entries returned',
  mayWait: mayBlock, weigh: weighRead,
  execute(call) {
    const { options, counts } = inHand;
    if (!options.read(call, false)) return;
    holdAllValues();
    for (let i = 0; i < options.keyCount; i++) if (!prepare(call, i, inHand)) return;
    let served = 0;
    for (let i = 0; i < options.keyCount; i++) if (measure(call, i, served === 0, inHand) > 0) served++;
    if (served === 0) return mayWait(call, inHand) ? undefined : call.reply.nilArray();
    if (options.blocks && !call.host.waits.claim()) return;
    if (call.reply.resp === 3) call.reply.map(served);
    else call.reply.array(served);
    for (let i = 0; i < options.keyCount; i++) if (counts[i]! > 0) serve(call, i, inHand);
  },
});

/** Makes the client wait for entries behind the ids, as they are now. Returns false if it does not wait. */
function mayWait(call: Call, { options, after }: StreamRead): boolean {
  if (!options.blocks) return false;
  return call.host.waits.begin(options.blockMs, Array.from({ length: options.keyCount }, (_, i) => {
    const id = idText(after[i]!);
    const words = options.wordsAbout(i, id);
    return { key: options.keysAt + i, type: ValueType.stream, words, kind: { name: id, variant: 0 } };
  }));
}

function idText(id: StreamId): Uint8Array {
  const text = new Uint8Array(ID_TEXT_BYTES);
  return text.subarray(0, id.writeText(text, 0));
}

/** Reads the id of key `i` and finds out whether there is anything behind it; false after an error. */
function prepare(call: Call, i: number, { options, after, counts }: StreamRead): boolean {
  const keyAt = options.keysAt + i;
  const idAt = keyAt + options.keyCount;
  const entry = findCollection(call, keyAt, ValueType.stream);
  if (entry === wrongTypeEntry) return false;
  const id = after[i] ??= new StreamId();
  if (!readWanted(call, idAt, keyAt, entry, id)) return false;
  counts[i] = entry !== 0 && hasMore(call, keyAt, entry, id) ? 1 : 0;
  return true;
}

/** Finds out how many entries of key `i` are returned. */
function measure(call: Call, i: number, isFirst: boolean, { options, after, counts }: StreamRead): number {
  if (counts[i] === 0) return 0;
  const keyAt = options.keysAt + i;
  const { streams } = call.keyspaceOf(keyAt);
  const head = streams.headOf(call.peek(keyAt));
  start.copy(after[i]!);
  start.increment();
  const count = streams.countRange(head, start, end, options.limit);
  const cursor = streams.readCursor;
  if (options.countsBytes) cursor.seek(head, start);
  counts[i] = options.countsBytes
    ? options.admitBytes(count, isFirst, (at) => nextEntryReplyBytes(cursor, at))
    : options.admit(count);
  return counts[i]!;
}

function readWanted(call: Call, idAt: number, keyAt: number, entry: number, out: StreamId): boolean {
  const { streams } = call.keyspaceOf(keyAt);
  if (isCharacter(call, idAt, DOLLAR)) {
    if (entry === 0) out.setZero();
    else out.load(streams.arena.i32, streams.headOf(entry) * 2 + HeadWord.lastId);
    return true;
  }
  if (isCharacter(call, idAt, PLUS)) {
    out.setZero();
    if (entry !== 0 && streams.length(entry) > 0) {
      streams.lastLiveId(streams.headOf(entry), out);
      out.decrement();
    }
    return true;
  }
  if (!isCharacter(call, idAt, GREATER)) return readId(call, idAt, out);
  call.fail(streamErrors.newEntriesOfRead);
  return false;
}

function hasMore(call: Call, keyAt: number, entry: number, id: StreamId): boolean {
  const { streams } = call.keyspaceOf(keyAt);
  return streams.hasAfter(streams.headOf(entry), id);
}

function serve(call: Call, i: number, { options, after, counts }: StreamRead): void {
  const keyAt = options.keysAt + i;
  const { streams } = call.keyspaceOf(keyAt);
  const head = streams.headOf(call.peek(keyAt));
  start.copy(after[i]!);
  start.increment();
  if (call.reply.resp === 2) call.reply.array(2);
  call.reply.bulk(call.bytes, call.offset(keyAt), call.length(keyAt));
  call.reply.array(counts[i]!);
  streams.readCursor.seek(head, start);
  replyEntries(call.reply, streams.readCursor, counts[i]!);
}
