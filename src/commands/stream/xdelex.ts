/** XDELEX and XACKDEL: removing entries with a say in what becomes of what groups know of them. */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { lengthOf } from '../../keyspace/streams/stream-head.ts';
import { dropped, type Fate, type References, removeEntry } from '../../keyspace/streams/stream-references.ts';
import { StreamId } from '../../structures/stream-id.ts';
import { logVerbatim } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { findCollectionForWrite, wrongTypeEntry } from '../call/collection.ts';
import { findGroup, FoundGroup } from './group-lookup.ts';
import { type IdBlock, RemovalOptions } from './reference-options.ts';
import { parseId } from './stream-ids.ts';
import { weighRemoval } from './weights.ts';
import { shardRow } from './family.ts';

const id = new StreamId();
const found = new FoundGroup();
const options = new RemovalOptions();

export const xdelex = shardRow('xdelex', {
  arity: -5, flags: ['write', 'fast'], keys: 'RW delete',
  since: '8.2.0', summary: 'Removes entries from a stream, with what groups know of them or only if no group needs them.',
  syntax: 'XDELEX key [KEEPREF | DELREF | ACKED] IDS numids id [id ...]', complexity: 'O(log N) for each id and group',
  weigh: weighRemoval,
  execute(call) {
    const entry = findCollectionForWrite(call, 1, ValueType.stream);
    if (entry === wrongTypeEntry) return;
    if (!options.read(call, 2)) return;
    const { ids, references } = options;
    if (entry === 0) return replyAbsent(call, ids);
    if (!ids.areIds(call)) return;
    const { streams } = call.keyspaceOf(1);
    const head = streams.headOf(entry);
    const before = lengthOf(streams.arena, head);
    found.head = head;
    dropped.count = 0;
    removeEach(call, ids, references, remove);
    const isShorter = lengthOf(streams.arena, head) < before;
    // References may have been dropped of entries that are long gone.
    if (isShorter || dropped.count > 0) note(call, 'XDELEX', isShorter);
  },
});

export const xackdel = shardRow('xackdel', {
  arity: -6, flags: ['write', 'fast'], keys: 'RW delete update',
  since: '8.2.0', summary: 'Acknowledges entries that are pending for a group and removes them from the stream.',
  syntax: 'XACKDEL key group [KEEPREF | DELREF | ACKED] IDS numids id [id ...]', complexity: 'O(log N) for each id and group',
  weigh: weighRemoval,
  execute(call) {
    if (!findGroup(call, found, 1, 2)) return;
    if (!options.read(call, 3)) return;
    const { ids, references } = options;
    if (found.group === 0) return replyAbsent(call, ids);
    if (!ids.areIds(call)) return;
    const { arena } = call.keyspaceOf(1);
    const before = lengthOf(arena, found.head);
    const hasFound = removeEach(call, ids, references, acknowledgeAndRemove);
    if (hasFound) note(call, 'XACKDEL', lengthOf(arena, found.head) < before);
  },
});

function remove(call: Call, { head }: FoundGroup, references: References): Fate {
  return removeEntry(call.keyspaceOf(1).streams, head, id, references);
}

/** Acknowledges an entry and removes it. One that was pending counts as removed, even if it had been removed before. */
function acknowledgeAndRemove(call: Call, { head, group }: FoundGroup, references: References): Fate {
  const { streams } = call.keyspaceOf(1);
  const pending = streams.groups.findPending(group, id);
  if (pending === 0) return -1;
  streams.groups.removePending(group, pending);
  return removeEntry(streams, head, id, references) === 2 ? 2 : 1;
}

/** Answers with the fate of each id. Returns whether any was found. */
function removeEach(call: Call, { idsAt, idsEnd }: IdBlock, references: References, removeOne: typeof remove): boolean {
  call.keyspaceOf(1).streams.assureRoomToRemove(found.head, idsEnd - idsAt);
  let hasFound = false;
  call.reply.array(idsEnd - idsAt);
  for (let i = idsAt; i < idsEnd; i++) {
    parseId(call, i, id);
    const fate = removeOne(call, found, references);
    hasFound ||= fate > 0;
    call.reply.integer(fate);
  }
  return hasFound;
}

/** Leaves the command as its effect. That entries are gone is told only if some are. */
function note(call: Call, name: string, isShorter: boolean): void {
  call.changes++;
  logVerbatim(call, name, isShorter ? KeyEvent.xdel : KeyEvent.unnamed);
}

function replyAbsent({ reply }: Call, { idsAt, idsEnd }: IdBlock): void {
  reply.array(idsEnd - idsAt);
  for (let i = 0; i < idsEnd - idsAt; i++) reply.integer(-1);
}
