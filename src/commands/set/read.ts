/** SCARD, SISMEMBER, SMISMEMBER, SMEMBERS and SSCAN. */
import { valueAddress, ValueType } from '../../keyspace/entry.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import type { Sets } from '../../keyspace/sets/sets.ts';
import { AddressList } from '../../structures/address-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Call } from '../call/call.ts';
import { findCollection, wrongTypeEntry } from '../call/collection.ts';
import { replyListpack } from '../call/element.ts';
import { Extent } from '../call/extent-kinds.ts';
import { liveLength } from '../call/overdue-fields.ts';
import { matchesPattern, readCursor, ScanOptions } from '../call/scan-arguments.ts';
import { inBatch, memberText, readMember, replyMember } from './members.ts';
import { shardRow } from './family.ts';

const member = new ListpackValue();
const cursor = new SetCursor();
const found = new AddressList();
const scanOptions = new ScanOptions();

export const scard = shardRow('scard', {
  arity: 2, flags: ['readonly', 'fast'], keys: 'RO',
  since: '1.0.0', summary: 'Counts the members of a set.', syntax: 'SCARD key',
  execute(call) {
    const entry = findCollection(call, 1, ValueType.set);
    if (entry !== wrongTypeEntry) call.reply.integer(liveLength(call, call.keyspaceOf(1), entry));
  },
});

export const sismember = shardRow('sismember', {
  arity: 3, extraWord: 'xx', flags: ['readonly', 'fast'], keys: 'RO',
  since: '1.0.0', summary: 'Tells whether a set has a member.', syntax: 'SISMEMBER key member [XX]',
  execute(call) {
    const entry = findCollection(call, 1, ValueType.set);
    if (entry === 0 && call.argc > 3) call.reply.integer(-1);
    else if (entry !== wrongTypeEntry) replyPresence(call, entry, 2);
  },
});

export const smismember = shardRow('smismember', {
  arity: -3, flags: ['readonly', 'fast'], keys: 'RO access',
  since: '6.2.0', summary: 'Tells which of some members a set has.', syntax: 'SMISMEMBER key member [member ...]',
  complexity: 'O(N) with N members to look for',
  execute(call) {
    const entry = findCollection(call, 1, ValueType.set);
    if (entry === wrongTypeEntry) return;
    call.reply.array(call.argc - 2);
    inBatch(call, entry, replyPresences);
  },
});

export const smembers = shardRow('smembers', {
  arity: 2, flags: ['readonly'], keys: 'RO access',
  since: '1.0.0', summary: 'Returns all members of a set.', syntax: 'SMEMBERS key', complexity: 'O(N) with N members',
  tips: ['nondeterministic_output_order'], extent: Extent.value,
  execute(call) {
    const entry = findCollection(call, 1, ValueType.set);
    if (entry === wrongTypeEntry) return;
    const { sets } = call.keyspaceOf(1);
    call.reply.set(liveLength(call, call.keyspaceOf(1), entry));
    if (entry !== 0) replyAll(call, sets, entry);
  },
});

export const sscan = shardRow('sscan', {
  arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.counted,
  since: '2.8.0', summary: 'Walks through the members of a set.', syntax: 'SSCAN key cursor [MATCH pattern] [COUNT count]',
  complexity: 'O(N) with N members to look at in this call',
  tips: ['nondeterministic_output'],
  execute(call) {
    const from = readCursor(call, 2);
    if (from === undefined) return;
    const entry = findCollection(call, 1, ValueType.set);
    if (entry === wrongTypeEntry) return;
    if (entry === 0) {
      call.reply.array(2);
      call.reply.bulkInteger(0);
      call.reply.array(0);
    } else if (scanOptions.read(call, 3)) {
      replyPage(call, entry, from % scanEnd, scanOptions);
    }
  },
});

/** Answers with every member of a set in the shard of key argument 1, without the header. */
export function replyAll(call: Call, sets: Sets, entry: number): void {
  const { arena } = call.keyspaceOf(1);
  if (sets.isListpack(entry)) return replyListpack(call, arena, valueAddress(arena, entry) * 8, 1, 1);
  for (cursor.start(sets, entry, call.nowMs); cursor.next();) replyMember(call, cursor.member);
}

function replyPresences(call: Call, entry: number): void {
  for (let i = 2; i < call.argc; i++) replyPresence(call, entry, i);
}

function replyPresence(call: Call, entry: number, i: number): void {
  const isThere = entry !== 0 && call.keyspaceOf(1).sets.hasLive(entry, readMember(call, i, member), call.nowMs);
  call.reply.integer(isThere ? 1 : 0);
}

/**
 * Answers with a part of the members: of a table those from a position in hash order on, which is the cursor, of a compact set all
 * at once.
 */
function replyPage(call: Call, entry: number, from: number, options: ScanOptions): void {
  const { sets } = call.keyspaceOf(1);
  const next = sets.isTable(entry) ? collectRecords(sets, entry, from, options.count) : scanEnd;
  call.reply.array(2);
  call.reply.bulkInteger(next === scanEnd ? 0 : next);
  if (options.match === 0 && sets.earliestExpiry(entry) > call.nowMs) {
    call.reply.array(sets.isTable(entry) ? found.length : sets.length(entry));
    return sets.isTable(entry) ? void replyRecords(call, sets, entry, 0) : replyAll(call, sets, entry);
  }
  const deferred = call.reply.arrayDeferred();
  const count = (sets.isTable(entry) ? replyRecords : replyCompact)(call, sets, entry, options.match);
  call.reply.closeArray(deferred, count);
}

/** Walks on until at least `count` records are found or all is seen; returns where to go on. */
function collectRecords(sets: Sets, entry: number, from: number, count: number): number {
  found.clear();
  let position = from;
  do position = sets.scanTable(entry, position, found);
  while (position < scanEnd && found.length < count);
  return position;
}

function replyRecords(call: Call, sets: Sets, entry: number, match: number): number {
  let count = 0;
  for (let i = 0; i < found.length; i++) {
    if (sets.isRecordOverdue(entry, found.at(i), call.nowMs)) continue;
    sets.readRecord(found.at(i), member);
    if (replyIfMatching(call, match, member)) count++;
  }
  return count;
}

function replyCompact(call: Call, sets: Sets, entry: number, match: number): number {
  let count = 0;
  for (cursor.start(sets, entry); cursor.next();) if (replyIfMatching(call, match, cursor.member)) count++;
  return count;
}

function replyIfMatching(call: Call, match: number, scanned: ListpackValue): boolean {
  const { bytes, offset, length } = memberText(scanned);
  if (match !== 0 && !matchesPattern(call, match, bytes, offset, length)) return false;
  call.reply.bulk(bytes, offset, length);
  return true;
}
