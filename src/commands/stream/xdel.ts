/** XDEL and XSETID. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { writeLong64 } from '../../keyspace/streams/group-records.ts';
import { HeadWord } from '../../keyspace/streams/stream-head.ts';
import type { Streams } from '../../keyspace/streams/streams.ts';
import * as errors from '../../protocol/errors.ts';
import * as streamErrors from '../../protocol/stream-errors.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { logVerbatim } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { parseId, readId } from './stream-ids.ts';
import { shardRow } from './family.ts';

const id = new StreamId();
const top = new StreamId();

/** What an XSETID asks for. */
class NewCounters {
  readonly lastId = new StreamId();
  entriesAdded: bigint | undefined;
  /** The largest id of an entry that was removed; 0-0 if none is given. */
  readonly maxDeletedId = new StreamId();
}

const inHand = new NewCounters();
const options = new CommandOptions<NewCounters>()
  .on('entriesadded', 1, (counters, call, i) => {
    counters.entriesAdded = call.int64(i);
    if (counters.entriesAdded === undefined) call.fail(errors.notInteger);
    else if (counters.entriesAdded < 0n) call.fail(streamErrors.setIdEntriesAdded);
  })
  .on('maxdeletedid', 1, ({ lastId, maxDeletedId }, call, i) => {
    if (readId(call, i, maxDeletedId) && lastId.compare(maxDeletedId) < 0) call.fail(streamErrors.setIdBelowGiven);
  });

export const xdel = shardRow('xdel', {
  arity: -3, flags: ['write', 'fast'], keys: 'RW delete',
  since: '5.0.0', summary: 'Removes entries from a stream.', syntax: 'XDEL key id [id ...]', complexity: 'O(log N) for each id',
  execute(call) {
    const entry = findCollectionForWrite(call, 1, ValueType.stream);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.reply.integer(0);
    for (let i = 2; i < call.argc; i++) if (!readId(call, i, id)) return;
    const { streams } = call.keyspaceOf(1);
    const removed = deleteAll(call, streams, streams.headOf(entry));
    if (removed > 0) {
      call.changes += removed;
      logVerbatim(call, 'XDEL', KeyEvent.xdel);
    }
    call.reply.integer(removed);
  },
});

function deleteAll(call: Call, streams: Streams, head: number): number {
  streams.assureRoomToRemove(head, call.argc);
  let removed = 0;
  for (let i = 2; i < call.argc; i++) {
    parseId(call, i, id);
    if (streams.deleteAndNote(head, id)) removed++;
  }
  return removed;
}

export const xsetid = shardRow('xsetid', {
  arity: -3, flags: ['write', 'denyoom', 'fast'], keys: 'RW update',
  since: '5.0.0', summary: 'Sets the last id of a stream and its counters, as replication needs it.',
  syntax: 'XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]',
  execute(call) {
    inHand.entriesAdded = undefined;
    inHand.maxDeletedId.setZero();
    if (!readId(call, 2, inHand.lastId) || !options.read(call, 3, inHand)) return;
    const { lastId, entriesAdded, maxDeletedId } = inHand;
    const entry = findCollectionForWrite(call, 1, ValueType.stream);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) return call.fail(errors.noSuchKey);
    const { streams } = call.keyspaceOf(1);
    const head = streams.headOf(entry);
    const error = objection(streams, head, inHand);
    if (error !== undefined) return call.fail(error);
    const { i32 } = streams.arena;
    lastId.store(i32, head * 2 + HeadWord.lastId);
    if (entriesAdded !== undefined) writeLong64(i32, head * 2 + HeadWord.entriesAdded, entriesAdded);
    if (!maxDeletedId.isZero) maxDeletedId.store(i32, head * 2 + HeadWord.maxDeletedId);
    call.changes++;
    logVerbatim(call, 'XSETID', KeyEvent.xsetid);
    call.reply.ok();
  },
});

function objection(streams: Streams, head: number, { lastId, entriesAdded }: NewCounters): string | undefined {
  const { i32 } = streams.arena;
  if (lastId.compareAt(i32, head * 2 + HeadWord.maxDeletedId) < 0) return streamErrors.setIdBelowDeleted;
  const length = i32[head * 2 + HeadWord.length]!;
  if (length === 0) return undefined;
  streams.lastLiveId(head, top);
  if (lastId.compare(top) < 0) return streamErrors.setIdBelowTop;
  return entriesAdded !== undefined && entriesAdded < BigInt(length) ? streamErrors.setIdBelowLength : undefined;
}
