/** CLUSTER GETKEYSINSLOT and FLUSHSLOT: the cluster commands that need a slot's keys, so they run on its shard. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { Setting, SlotClaim } from '../../channel/control.ts';
import { ChangedKey } from '../../effects/changed-key.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { keyLength, keyOffset } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import type { RequestArguments } from '../table/command.ts';
import { shardRow } from './family.ts';

/** Argument indexes. */
const SLOT = 2;
const COUNT = 3;
const MODE = 3;

const asyncWord = wordBytes('async');
const syncWord = wordBytes('sync');
const removed = new ChangedKey({ isToldBefore: true });

export const getKeysInSlot = shardRow('getkeysinslot', {
  arity: 4, flags: ['stale'],
  since: '3.0.0', summary: 'Lists keys of a hash slot.', syntax: 'CLUSTER GETKEYSINSLOT slot count',
  complexity: 'O(N) with N keys asked for',
  tips: ['nondeterministic_output'],
  route: namedSlot,
  execute: (call) => {
    if (call.control.settings[Setting.clusterEnabled] !== 1) return call.fail(clusterErrors.clusterDisabled);
    const slot = call.int(SLOT);
    const wantedCount = call.int(COUNT);
    if (Number.isNaN(slot) || Number.isNaN(wantedCount)) return call.fail(errors.notInteger);
    if (!isSlot(slot) || wantedCount < 0) return call.fail(clusterErrors.invalidSlotOrCount);
    replyKeys(call, slot, wantedCount);
  },
});

export const flushSlot = shardRow('flushslot', {
  arity: -3, flags: ['write', 'admin', 'no_async_loading'], acl: ['keyspace'],
  since: '9.0.0', summary: 'Removes all keys of a hash slot.', syntax: 'CLUSTER FLUSHSLOT slot [ASYNC | SYNC]',
  complexity: 'O(N) with N keys in the slot',
  route: namedSlot,
  execute: (call) => {
    if (call.control.settings[Setting.clusterEnabled] !== 1) return call.fail(clusterErrors.clusterDisabled);
    if (call.argc > 4) return call.fail(errors.subcommandSyntax(call.latin1(1), 'CLUSTER'));
    const slot = call.int(SLOT);
    if (Number.isNaN(slot) || !isSlot(slot)) return call.fail(clusterErrors.invalidSlotArgument);
    // Large values are freed in steps either way.
    if (call.argc === 4 && !call.is(MODE, asyncWord) && !call.is(MODE, syncWord)) return call.fail(errors.syntax);
    // What the node executes of its primary or of a migration's source, at time 0, is right as it is.
    if (call.nowMs !== 0 && call.control.slotClaims[slot] === SlotClaim.imported) {
      return call.fail(clusterErrors.slotImportedHere(slot));
    }
    call.effects.beginTransaction();
    for (let db = 0; db < call.keyspaceOfSlot(slot).databaseCount; db++) removeAll(call, db, slot);
    call.effects.endTransaction();
    call.host.noteChange?.(String(slot));
    return call.reply.ok();
  },
});

/** Returns the slot that the request names, or 0 if there is no such slot. */
function namedSlot(request: RequestArguments): number {
  const slot = Number(request.text(SLOT));
  return Number.isInteger(slot) && isSlot(slot) ? slot : 0;
}

/** Removes all keys of a slot from a database, and leaves the effects. */
export function removeAll(call: Call, db: number, slot: number): void {
  const keyspace = call.keyspaceOfSlot(slot);
  const { arena } = keyspace;
  const found = new AddressList();
  for (let at = 0; at < scanEnd; ) at = keyspace.scanSlot(db, slot, at, found);
  for (let i = 0; i < found.length; i++) {
    const entry = found.at(i);
    const [offset, length] = [keyOffset(arena, entry), keyLength(arena, entry)];
    call.effects.change(KeyEvent.del, removed.at(db, slot, arena.u8, offset, length));
    call.effects.command(db, 'DEL', 1);
    call.effects.bytes(arena.u8, offset, length);
    keyspace.remove(db, slot, entry);
  }
  call.changes += found.length;
}

function isSlot(slot: number): boolean {
  return slot >= 0 && slot < SLOT_COUNT;
}

/** Answers with keys of the slot. Keys whose time is over but which are still there count, as they do in Redis. */
function replyKeys(call: Call, slot: number, wantedCount: number): void {
  const keyspace = call.keyspaceOfSlot(slot);
  const { arena } = keyspace;
  // The node's own replay (time 0) sees keys that are hidden from clients.
  const isHidden = call.nowMs !== 0 && call.control.isHidden(slot);
  const count = isHidden ? 0 : Math.min(wantedCount, keyspace.slotKeyCount(call.db, slot));
  const found = new AddressList();
  for (let at = 0; found.length < count && at < scanEnd; ) at = keyspace.scanSlot(call.db, slot, at, found);
  call.reply.array(count);
  for (let i = 0; i < count; i++) {
    const entry = found.at(i);
    call.reply.bulk(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
  }
}
