/** RENAME, RENAMENX, COPY, MOVE: a value gets another key or database. The keys may live on two shards. */
import { Setting } from '../../channel/control.ts';
import { loadCode } from '../../families/load.ts';
import { accessClock, isCold, setAccessClock, typeOf } from '../../keyspace/entry.ts';
import { familyTypeOf } from '../../keyspace/family-types.ts';
import { areEqual } from '../../protocol/ascii.ts';
import * as clusterErrors from '../../protocol/cluster-errors.ts';
import * as errors from '../../protocol/errors.ts';
import { bytesOfFirstKey } from '../call/added-bytes.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { oneKey } from '../table/key-specs.ts';
import { Extent } from '../call/extent-kinds.ts';
import { duplicate, needsTransaction, relocateValue } from './duplicate.ts';
import { shardRow } from './family.ts';
import { transferOf } from './transfer-effects.ts';
import { isSmall } from './transfer-effects.ts';

export const rename = shardRow('rename', {
  arity: 3, flags: ['write'], keys: [...oneKey('RW access delete'), ...oneKey('OW update', 2)], extent: Extent.all,
  since: '1.0.0', summary: 'Gives a value another key, in place of what was there.', syntax: 'RENAME key newkey',
  complexity: 'O(1) within a shard, else O(N) with N bytes of the value',
  linkedKeys: 'renames', isQuickNow: renamesQuickly, weigh: weighLinks,
  execute: (call) => renameKey(call, false),
});

export const renamenx = shardRow('renamenx', {
  arity: 3, flags: ['write', 'fast'], keys: [...oneKey('RW access delete'), ...oneKey('OW insert', 2)], extent: Extent.all,
  since: '1.0.0', summary: 'Gives a value another key unless that is taken.', syntax: 'RENAMENX key newkey',
  complexity: 'O(1) within a shard, else O(N) with N bytes of the value',
  quickArgc: 0, linkedKeys: 'renames', isQuickNow: renamesQuickly, weigh: weighLinks,
  execute: (call) => renameKey(call, true),
});

export const copy = shardRow('copy', {
  arity: -3, flags: ['write', 'denyoom'], keys: [...oneKey('RO access'), ...oneKey('OW update', 2)], databases: { option: 'db' },
  extent: Extent.all,
  since: '6.2.0', summary: 'Copies a value to another key.', syntax: 'COPY source destination [DB destination-db] [REPLACE]',
  complexity: 'O(N) with N bytes or elements of the value',
  changesOtherDatabases: true, addedBytes: bytesOfFirstKey,
  execute: copyKey,
});

export const move = shardRow('move', {
  arity: 3, extraWord: 'replace', flags: ['write', 'fast'], keys: 'RW access update', databases: [2],
  extent: Extent.all,
  since: '1.0.0', summary: 'Moves a key to another database.', syntax: 'MOVE key db [REPLACE]', complexity: 'O(1)',
  quickArgc: 0, changesOtherDatabases: true, isQuickNow: hasNoWaiters,
  execute: moveKey,
});

const [int32Min, int32Max] = [-(2 ** 31), 2 ** 31 - 1];

/** The part of a family's code that RENAME uses (families/family-code.ts). */
interface RenameHook {
  readonly prepareRename?: (call: Call, entry: number) => ((placed: number) => void) | undefined;
}

/** What COPY asks for. */
interface CopyRequest {
  db: number;
  isReplacing: boolean;
}

const copying = { db: 0, isReplacing: false };
const copyOptions = new CommandOptions<CopyRequest>()
  .on('replace', 0, (request) => { request.isReplacing = true; })
  .on('db', 1, (request, call, i) => { request.db = parseDb(call, i); });

function renameKey(call: Call, onlyIfAbsent: boolean): void {
  const source = call.findForWrite(1);
  if (source === 0) {
    call.fail(errors.noSuchKey);
    return;
  }
  if (sameKey(call)) {
    if (onlyIfAbsent) call.reply.integer(0);
    else call.reply.ok();
    return;
  }
  const isTaken = call.peek(2) !== 0;
  if (onlyIfAbsent && isTaken) {
    call.reply.integer(0);
    return;
  }
  const finish = hookOf(call, source)?.(call, source);
  if (call.failed) return;
  relocate(call, source, 2, call.db, finish);
  if (onlyIfAbsent) call.reply.integer(1);
  else call.reply.ok();
}

function copyKey(call: Call): void {
  copying.db = call.db;
  copying.isReplacing = false;
  if (!copyOptions.read(call, 3, copying)) return undefined;
  const { db, isReplacing } = copying;
  if (db !== call.db && call.control.settings[Setting.clusterEnabled] === 1) return call.fail(errors.dbIndexOutOfRange);
  if (db === call.db && sameKey(call)) return call.fail(errors.sameObject);
  const source = call.findForRead(1);
  if (source === 0 || (!isReplacing && call.peek(2, db) !== 0)) {
    call.reply.integer(0);
    return;
  }
  const several = needsTransaction(call, source, 2, db);
  if (several) call.effects.beginTransaction();
  try {
    duplicate(call, source, 2, db);
  } finally {
    if (several) call.effects.endTransaction();
  }
  call.changes++;
  call.reply.integer(1);
}

function moveKey(call: Call): void {
  if (call.control.settings[Setting.clusterEnabled] === 1) return call.fail(clusterErrors.moveInCluster);
  const db = parseDb(call, 2);
  if (db < 0) return;
  if (db === call.db) return call.fail(errors.sameObject);
  const source = call.findForWrite(1);
  const isReplacing = call.argc > 3;
  if (source === 0 || (call.peek(1, db) !== 0 && !isReplacing)) {
    call.reply.integer(0);
    return;
  }
  relocate(call, source, 1, db);
  call.reply.integer(1);
}

/** Puts the value of key argument 1 under key argument `target` of `db` and removes it from where it was. */
function relocate(call: Call, source: number, target: number, db: number, finish?: (placed: number) => void): void {
  const from = call.keyspaceOf(1);
  const to = call.keyspaceOf(target);
  call.effects.beginTransaction();
  try {
    const clock = accessClock(from.arena, source);
    const placed = relocateValue(call, source, transferOf(db === call.db ? 'RENAME' : 'MOVE', target, db));
    // A clock that counts uses means nothing where the time of the last use is wanted, and the other way round.
    if (call.control.countsUses(db) === call.control.countsUses(call.db)) setAccessClock(to.arena, placed, clock);
    finish?.(placed);
  } finally {
    call.effects.endTransaction();
  }
  call.changes++;
}

function hookOf(call: Call, source: number): RenameHook['prepareRename'] {
  const family = familyTypeOf(typeOf(call.keyspaceOf(1).arena, source))?.family;
  return family === undefined ? undefined : loadCode<RenameHook>(family).prepareRename;
}

/** Bounds the work on the values that are linked to the source. The AOF gets each of them whole. */
function weighLinks(call: Call): number {
  const source = call.findToWeigh(1);
  return source === 0 || hookOf(call, source) === undefined ? 0 : Infinity;
}

function renamesQuickly(call: Call): boolean {
  const keyspace = call.keyspaceOf(1);
  if (keyspace !== call.keyspaceOf(2) || !hasNoWaiters(call)) return false;
  const source = call.findToWeigh(1);
  if (source === 0) return true;
  if (isCold(keyspace.arena, source) || hookOf(call, source) !== undefined) return false;
  // The AOF gets a small value whole if its slot changes.
  return call.slotOf(1) === call.slotOf(2) || !isSmall(keyspace, source);
}

/** A client that waits for the new key may be served all of the value. */
function hasNoWaiters(call: Call): boolean {
  return call.keyspaceOf(1).waits.count === 0;
}

function sameKey(call: Call): boolean {
  return areEqual(call, 1, 2);
}

/** A database index, or -1 after an error reply. */
function parseDb(call: Call, i: number): number {
  const db = call.int(i);
  if (Number.isNaN(db)) {
    call.fail(errors.notInteger);
    return -1;
  }
  if (db < int32Min || db > int32Max) {
    call.fail(errors.outOfRangeBetween(int32Min, int32Max));
    return -1;
  }
  if (db < 0 || db >= call.keyspaceOf(1).databaseCount) {
    call.fail(errors.dbIndexOutOfRange);
    return -1;
  }
  return db;
}
