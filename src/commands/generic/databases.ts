/** DBSIZE, FLUSHDB, FLUSHALL, SWAPDB, RANDOMKEY: commands about whole databases, on every shard at once. */
import { assertsAll } from '../../base/assert.ts';
import { keySlot, SLOT_COUNT } from '../../base/crc16.ts';
import { Setting } from '../../channel/control.ts';
import { keyLength, keyOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { emptiedAtOnceBytesMax } from '../../keyspace/unlinked.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import type { RequestArguments } from '../table/command.ts';
import { bytesPerElement } from '../call/extent.ts';
import { elementsOfNames, elementsOfPass, elementsOfSlots, handledElement, soonMs } from '../call/weights.ts';
import { shardRow } from './family.ts';

const asyncWord = wordBytes('async');
const syncWord = wordBytes('sync');
/** The number of hidden keys that RANDOMKEY draws at most, before it looks for one that is not hidden. */
const hiddenDrawsMax = 1000;
/** The number of draws after which a key whose time is over, but which has to stay, is the answer, as in Redis. */
const expiredDrawsMax = 100;

export const dbsize = shardRow('dbsize', {
  arity: 1, flags: ['readonly', 'fast'],
  weigh: (call) => (call.control.settings[Setting.hasHiddenSlots] === 1 ? elementsOfPass : call.shardCount),
  group: 'server', since: '1.0.0', summary: 'Counts the keys of the database.', syntax: 'DBSIZE',
  tips: ['request_policy:all_shards', 'response_policy:agg_sum'], place: 'every-shard',
  execute: (call) => call.reply.integer(countKeys(call) - countHiddenKeys(call)),
});

export const flushdb = shardRow('flushdb', {
  arity: -1, flags: ['write'], acl: ['keyspace', 'dangerous'],
  group: 'server', since: '1.0.0', summary: 'Removes all keys of the database.', syntax: 'FLUSHDB [ASYNC | SYNC]',
  complexity: 'O(N) with N keys', weigh: weighFlush,
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'], place: 'every-shard', awaitsFreeing,
  execute(call) {
    const isLazy = readMode(call, call.db);
    if (isLazy === undefined) return;
    for (const keyspace of call.heldKeyspaces()) empty(keyspace, call.db, isLazy);
    forgetDictionaries(call);
    if (call.db === 0) call.control.definitions.replace([]);
    call.control.settings[Setting.flushes]!++;
    call.effects.changeDatabases(true);
    call.effects.command(call.db, 'FLUSHDB', 0);
    call.host.noteChange?.(`of database ${call.db}`);
    call.changes++;
    call.reply.ok();
  },
});

export const flushall = shardRow('flushall', {
  arity: -1, flags: ['write'], acl: ['keyspace', 'dangerous'], databases: 'all',
  group: 'server', since: '1.0.0', summary: 'Removes all keys of all databases.', syntax: 'FLUSHALL [ASYNC | SYNC]',
  complexity: 'O(N) with N keys',
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'], place: 'every-shard', awaitsFreeing,
  execute(call) {
    const isLazy = readMode(call);
    if (isLazy === undefined) return;
    for (const keyspace of call.heldKeyspaces()) for (let db = 0; db < keyspace.databaseCount; db++) empty(keyspace, db, isLazy);
    forgetDictionaries(call);
    if (assertsAll && !isLazy) for (const { arena } of call.heldKeyspaces()) arena.check();
    call.control.definitions.replace([]);
    call.control.settings[Setting.flushes]!++;
    Atomics.add(call.control.flushAllCount, 0, 1);
    call.effects.changeDatabases(true);
    call.effects.command(call.db, 'FLUSHALL', 0);
    call.host.noteChange?.();
    call.changes++;
    call.reply.ok();
  },
});

export const swapdb = shardRow('swapdb', {
  arity: 3, flags: ['write', 'fast'], acl: ['keyspace', 'dangerous'], databases: [1, 2],
  group: 'server', since: '4.0.0', summary: 'Exchanges two databases.', syntax: 'SWAPDB index1 index2', complexity: 'O(1) for each shard',
  place: 'every-shard',
  execute(call) {
    if (call.control.settings[Setting.clusterEnabled] === 1) return call.fail(clusterErrors.swapDbInCluster);
    const [first, second] = [call.int(1), call.int(2)];
    if (!isInt32(first)) return call.fail(errors.invalidFirstDb);
    if (!isInt32(second)) return call.fail(errors.invalidSecondDb);
    const { databaseCount } = call.keyspaceOfSlot(call.participants[0]!);
    if (Math.min(first, second) < 0 || Math.max(first, second) >= databaseCount) return call.fail(errors.dbIndexOutOfRange);
    for (const keyspace of call.heldKeyspaces()) {
      noteSwap(call, keyspace, first, second);
      keyspace.swap(first, second);
    }
    call.effects.changeDatabases(false);
    call.effects.command(call.db, 'SWAPDB', 2);
    call.effects.integer(first);
    call.effects.integer(second);
    call.host.noteChange?.(`${first} ${second}`);
    call.changes++;
    call.reply.ok();
  },
});

export const randomkey = shardRow('randomkey', {
  arity: 1, flags: ['readonly'],
  weigh: weighDraw,
  since: '1.0.0', summary: 'Draws a key at random.', syntax: 'RANDOMKEY',
  tips: ['request_policy:all_shards', 'response_policy:special', 'nondeterministic_output'], place: 'every-shard',
  execute(call) {
    // Each expired key that is drawn is gone afterwards, so this ends.
    for (let draws = 0; countKeys(call) > 0; draws++) {
      const keyspace = drawKeyspace(call);
      const { arena } = keyspace;
      const entry = keyspace.random(call.db, call.random);
      if (call.control.isHidden(keySlot(arena.u8, keyOffset(arena, entry), keyLength(arena, entry)))) {
        if (draws < hiddenDrawsMax) continue;
        replyFirstVisible(call);
        return;
      }
      // There may be only keys that are over while expiry is held back, so one of them has to do in the end.
      if (!call.isExpired(keyspace, entry) || (call.isExpiryHeldBack && draws >= expiredDrawsMax)) {
        call.reply.bulk(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
        return;
      }
      call.expire(keyspace, keySlot(arena.u8, keyOffset(arena, entry), keyLength(arena, entry)), entry);
    }
    call.reply.nil();
  },
});

/** FLUSHDB passes all slots, watches and waiting clients, and frees at most a block for every few bytes. */
function weighFlush(call: Call): number {
  if (call.db === 0 && !call.control.definitions.isEmpty) return Infinity;
  let elements = elementsOfPass;
  for (const { unlinked, watches, waits } of call.heldKeyspaces()) {
    elements += unlinked.flushedBytes(call.db) / bytesPerElement + (watches.count + waits.count) * handledElement;
  }
  return elements;
}

/** RANDOMKEY draws again after each key that is hidden or has expired, and all keys may have. */
function weighDraw(call: Call): number {
  if (call.control.settings[Setting.hasHiddenSlots] === 1) return Infinity;
  for (const { dueTimes } of call.heldKeyspaces()) if (dueTimes.earliestMs(call.db) <= call.nowMs + soonMs) return Infinity;
  return elementsOfSlots + elementsOfNames(call, 1);
}

/** Counts hidden keys too. */
function countKeys(call: Call): number {
  let count = 0;
  for (const keyspace of call.heldKeyspaces()) count += keyspace.keyCount(call.db);
  return count;
}

function countHiddenKeys(call: Call): number {
  const { control } = call;
  if (control.settings[Setting.hasHiddenSlots] === 0) return 0;
  let count = 0;
  for (let slot = 0; slot < SLOT_COUNT; slot++) if (control.isHidden(slot)) count += call.keyspaceOfSlot(slot).slotKeyCount(call.db, slot);
  return count;
}

/** Answers with the first key that is not hidden, which has to do where nearly all are. */
function replyFirstVisible(call: Call): void {
  for (const keyspace of call.heldKeyspaces()) {
    let slot = keyspace.nextUsedSlot(call.db, 0);
    while (slot >= 0 && call.control.isHidden(slot)) slot = keyspace.nextUsedSlot(call.db, slot + 1);
    if (slot < 0) continue;
    const found = new AddressList();
    const { arena } = keyspace;
    for (let at = 0; found.length === 0; ) at = keyspace.scanSlot(call.db, slot, at, found);
    call.reply.bulk(arena.u8, keyOffset(arena, found.at(0)), keyLength(arena, found.at(0)));
    return;
  }
  call.reply.nil();
}

/** Draws a keyspace, each as likely as its share of the keys. */
function drawKeyspace(call: Call): Keyspace {
  let rank = call.random.below(countKeys(call));
  for (const keyspace of call.heldKeyspaces()) {
    rank -= keyspace.keyCount(call.db);
    if (rank < 0) return keyspace;
  }
  return call.keyspaceOfSlot(call.participants[0]!);
}

function awaitsFreeing(request: RequestArguments, isLazyByDefault: boolean): boolean {
  return request.argc === 1 ? !isLazyByDefault : request.text(1).toLowerCase() === 'sync';
}

/** Reads whether the memory comes back in steps, as it does with SYNC too where there is much of it. Returns undefined after an error reply. */
function readMode(call: Call, db?: number): boolean | undefined {
  const bytes = call.heldKeyspaces().reduce((sum, { unlinked }) => sum + unlinked.flushedBytes(db), 0);
  const isMuch = bytes > emptiedAtOnceBytesMax;
  if (call.argc === 1) return isMuch || call.control.settings[Setting.lazyUserFlush] === 1;
  if (call.argc === 2 && call.is(1, asyncWord)) return true;
  if (call.argc === 2 && call.is(1, syncWord)) return isMuch;
  call.fail(errors.syntax);
  return undefined;
}

/** Once all keys are gone, no later value is compressed by what they have shared. */
function forgetDictionaries(call: Call): void {
  const held = call.heldKeyspaces();
  for (const keyspace of held) {
    for (let db = 0; db < keyspace.databaseCount; db++) if (keyspace.keyCount(db) > 0) return;
  }
  held[0]!.compressed.trainer?.dictionaries.forget();
}

function empty(keyspace: Keyspace, db: number, isLazy: boolean): void {
  if (keyspace.watches.count > 0) {
    const { u8 } = keyspace.arena;
    keyspace.watches.touchAll(
      (watched, offset, length) => watched === db && keyspace.find(db, keySlot(u8, offset, length), u8, offset, length) !== 0,
    );
  }
  if (isLazy) keyspace.unlinkDatabase(db);
  else keyspace.flush(db);
}

/**
 * Tells watches of a swap: a watched key changes with its database if it is in either of them. Keys whose time is over are removed
 * first.
 */
function noteSwap(call: Call, keyspace: Keyspace, first: number, second: number): void {
  if (keyspace.watches.count === 0 || first === second) return;
  const { u8 } = keyspace.arena;
  const isIn = (db: number, offset: number, length: number): boolean => {
    const slot = keySlot(u8, offset, length);
    const entry = keyspace.find(db, slot, u8, offset, length);
    if (entry === 0 || !call.isExpired(keyspace, entry)) return entry !== 0;
    call.expire(keyspace, slot, entry, db);
    return false;
  };
  keyspace.watches.touchAll((watched, offset, length) =>
    (watched === first || watched === second) && [first, second].map((db) => isIn(db, offset, length)).includes(true));
}

function isInt32(n: number): boolean {
  return !Number.isNaN(n) && n === (n | 0);
}
