/** DUMP, RESTORE and RESTORE-ASKING: values in Redis's serialized form, between servers of any kind. */
import { shortElements } from '../../base/capacities.ts';
import { INT64_MAX } from '../../base/int64.ts';
import { freshBuffer } from '../../base/system-memory.ts';
import { Counter } from '../../channel/shard-stats.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { expiryOf, type NextExpiry, setAccessClock, typeOf, ValueType } from '../../keyspace/entry.ts';
import { expandedBytes } from '../../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type PartSink, partsEnd, readPart } from '../../keyspace/value-parts.ts';
import { BadFormatError } from '../../persistence/rdb/bad-format.ts';
import { RdbType } from '../../persistence/rdb/rdb-types.ts';
import {
  hasValidFooter, isCommonPayload, measurePayload, passPayload, type PayloadSize, restorePayload, type RestoreTarget,
  writePayload,
} from '../../persistence/rdb/value-codec.ts';
import * as errors from '../../protocol/errors.ts';
import { emitValueAtomically } from '../emit-entry.ts';
import { beginEffect, logDelete, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { Extent } from '../call/extent-kinds.ts';
import type { FlagName, ShardCommand } from '../table/command.ts';
import { CommandOptions } from '../call/options.ts';
import { handledElement } from '../call/weights.ts';
import { withValue } from '../call/with-value.ts';
import { shardRow } from './family.ts';
import { mustMovePayload, restoreMovedPayload } from './moved-payload.ts';

const options = new CommandOptions();
const replace = options.flag('replace');
const absTtl = options.flag('absttl');
/** The payload is too large for a command, and waits in pieces in a list under the key (emit-entry.ts). */
const join = options.flag('join');
const usage = options.group();
const idleTime = options.integer('idletime', usage);
const frequency = options.integer('freq', usage);
const clockMask = 0xffffff;
const frequencyMax = 255;
const firstOption = 4;
/** The bytes of a string that take as long as an element: they are checked, maybe decompressed, and copied. */
const restoredBytesPerElement = 32;
/** The types in which each string is one element. In the others a string may be a listpack of many. */
const plainTypes: readonly number[] = [RdbType.string, RdbType.set, RdbType.hash, RdbType.zset2];
/** The payload of a value that takes more memory without compression goes into the reply in parts. */
const wholePayloadBytesMax = 4 * 2 ** 20;
const lineEnd = Buffer.from('\r\n');
const noBytes: Uint8Array = new Uint8Array(0);

/** The key that the RESTORE in hand makes. */
class Target implements RestoreTarget {
  keyspace!: Keyspace;
  db = 0;
  slot = 0;
  key = noBytes;
  keyAt = 0;
  keyBytes = 0;
  expiry: NextExpiry = 'none';
  old = 0;
  isStored = false;
  isMended = false;

  aim(call: Call, old: number, expiry: NextExpiry): this {
    this.keyspace = call.keyspaceOf(1);
    this.db = call.db;
    this.slot = call.slotOf(1);
    this.key = call.bytes;
    this.keyAt = call.offset(1);
    this.keyBytes = call.length(1);
    this.expiry = expiry;
    this.old = old;
    this.isStored = call.nowMs === 0;
    this.isMended = false;
    return this;
  }

  readonly onMended = (): void => {
    this.isMended = true;
  };
}

const target = new Target();
const size: PayloadSize = { rdbType: 0, stringCount: 0, stringBytes: 0 };

export const dump = shardRow('dump', {
  arity: 2, flags: ['readonly'], keys: 'RO access',
  since: '2.6.0', summary: 'Returns the value of a key in a serialized form.', syntax: 'DUMP key',
  complexity: 'O(N) with N bytes of the value',
  tips: ['nondeterministic_output'], extent: Extent.bytes,
  leavesValues: true,
  execute(call) {
    const entry = call.findForRead(1);
    if (entry === 0) return call.reply.nil();
    if (expandedBytes(call.keyspaceOf(1), entry) > wholePayloadBytesMax) return replyInParts(call, entry);
    const { bytes, length } = writePayload(call.keyspaceOf(1), entry, 'redis');
    call.reply.bulk(bytes, 0, length);
  },
});

export const restore = restoreRow('restore', '2.6.0', 'generic', []);
export const restoreAsking = restoreRow('restore-asking', '3.0.0', 'server', ['asking']);

function replyInParts(call: Call, entry: number): void {
  const { reply } = call;
  passPayload(call.keyspaceOf(1), entry, reply.beginBulk.bind(reply), reply.raw.bind(reply));
  reply.raw(lineEnd, 0, lineEnd.length);
}

function restoreRow(name: string, since: string, group: string, flags: readonly FlagName[]): ShardCommand {
  return shardRow(name, {
    arity: -4, flags: ['write', 'denyoom', ...flags], acl: ['keyspace', 'dangerous'], keys: 'OW update',
    group, since, summary: 'Makes a key from a serialized value.',
    syntax: `${name.toUpperCase()} key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]`,
    complexity: 'O(N) with N bytes of the value',
    leavesValues: true, weigh: weighRestore,
    execute: restoreKey,
  });
}

function weighRestore(call: Call): number {
  const length = call.length(3);
  // To measure a longer collection would take long itself.
  if (length > shortElements && call.bytes[call.offset(3)] !== RdbType.string) return Infinity;
  if (!measurePayload(call.bytes, call.offset(3), length, size)) return Infinity;
  if (!plainTypes.includes(size.rdbType)) return Math.max(length, size.stringBytes);
  return size.stringCount * handledElement + Math.ceil(Math.max(length, size.stringBytes) / restoredBytesPerElement);
}

function restoreKey(call: Call): void {
  if (!options.read(call, firstOption) || !checkUsage(call)) return;
  const old = call.findForWrite(1);
  if (old !== 0 && replace.at === 0) return call.fail(errors.busyKey);
  const expiry = readExpiry(call);
  if (expiry === undefined) return;
  if (join.at === 0) return store(call, old, expiry, undefined);
  if (old === 0 || typeOf(call.keyspaceOf(1).arena, old) !== ValueType.list || call.length(3) > 0) return call.fail(errors.badDumpPayload);
  const pieces = withValue(call, 1, old);
  store(call, pieces, expiry, joined(call.keyspaceOf(1), pieces));
}

/** Returns undefined after an error reply. */
function readExpiry(call: Call): NextExpiry | undefined {
  const fromMs = absTtl.at === 0 ? call.countedFromMs : 0;
  const usualMs = call.int(2);
  if (usualMs === 0) return 'none';
  if (usualMs > 0 && Number.isSafeInteger(usualMs + fromMs)) return usualMs + fromMs;
  const ttlMs = call.int64(2);
  if (ttlMs === undefined) call.fail(errors.notInteger);
  else if (ttlMs < 0n) call.fail(errors.invalidRestoreTtl);
  else if (ttlMs + BigInt(fromMs) > INT64_MAX) call.fail(errors.invalidExpire('restore'));
  else return ttlMs + BigInt(fromMs);
  return undefined;
}

/** Returns the elements of a list one behind the other. */
function joined(keyspace: Keyspace, list: number): Uint8Array {
  const readAll = (element: PartSink['element']): void => {
    for (let position = 0; position !== partsEnd;) position = readPart(keyspace, list, position, { element, member() {} });
  };
  let length = 0;
  readAll((value) => { length += value.byteLength(); });
  const bytes = freshBuffer(length);
  let at = 0;
  readAll((value) => { at = value.writeBytes(bytes, at); });
  return bytes;
}

/** Without a joined payload it is argument 3. */
function store(call: Call, old: number, expiry: NextExpiry, payload: Uint8Array | undefined): void {
  const bytes = payload ?? call.bytes;
  const offset = payload === undefined ? call.offset(3) : 0;
  const length = payload === undefined ? call.length(3) : payload.length;
  if (!hasValidFooter(bytes, offset, length)) return call.fail(errors.badDumpPayload);
  const keyspace = call.keyspaceOf(1);
  const isReplaying = call.nowMs === 0;
  if (!isReplaying) call.stats.add(Counter.checkedPayloads, 1);
  const isMoved = payload === undefined && mustMovePayload(call);
  try {
    target.aim(call, old, expiry);
    const entry = isMoved ? restoreMovedPayload(call, target) : restorePayload(bytes, offset, length, target);
    if (entry === undefined) return call.fail(errors.oom);
    const { isMended } = target;
    // Files of other servers may have values without elements; no key has such a value, and a client may not make one.
    if (entry === 0 && !isReplaying) return call.fail(errors.badDumpFormat);
    if (isMended) call.stats.add(Counter.mendedValues, 1);
    if (entry === 0) call.stats.add(Counter.emptyValues, 1);
    else if (call.isExpired(keyspace, entry)) removeAtOnce(call, old, entry);
    else keep(call, entry, isMended || isMoved);
  } catch (error) {
    if (!(error instanceof BadFormatError)) throw error;
    return call.fail(errors.badDumpFormat);
  } finally {
    // The request may be large.
    target.key = noBytes;
  }
  call.reply.ok();
}

/** Removes a value that was restored although its time is over. The key's old value is gone by then, which is the change. */
function removeAtOnce(call: Call, old: number, entry: number): void {
  call.keyspaceOf(1).remove(call.db, call.slotOf(1), entry);
  if (old === 0) return;
  logDelete(call, 1);
  call.changes++;
}

function keep(call: Call, entry: number, isChanged: boolean): void {
  const keyspace = call.keyspaceOf(1);
  call.touch(keyspace, entry);
  const isLfu = call.control.countsUses(call.db);
  const nowSeconds = Math.floor(call.countedFromMs / 1000);
  if (idleTime.at !== 0 && !isLfu) setAccessClock(keyspace.arena, entry, (nowSeconds - call.int(idleTime.at)) & clockMask);
  if (frequency.at !== 0 && isLfu) setAccessClock(keyspace.arena, entry, ((Math.floor(nowSeconds / 60) & 0xffff) << 8) | call.int(frequency.at));
  logRestore(call, entry, isChanged);
  call.changes++;
}

/** Logs the payload as it is, unless it was repaired or moved, or others may not know its type or version. */
function logRestore(call: Call, entry: number, isChanged: boolean): void {
  const { effects } = call;
  if (!effects.enabled) return;
  call.keyspaceOf(1).noteRenewed(call.db, entry);
  const expiry = expiryOf(call.keyspaceOf(1).arena, entry);
  noteChange(call, 1, KeyEvent.restore);
  if (isChanged || join.at !== 0 || !isCommonPayload(call.bytes, call.offset(3), call.length(3))) {
    return emitValueAtomically(effects, call.db, call.keyspaceOf(1), entry);
  }
  beginEffect(call, 1, 'RESTORE', 5);
  effects.text(expiry === 'none' ? '0' : String(expiry));
  effects.bytes(call.bytes, call.offset(3), call.length(3));
  effects.text('REPLACE');
  effects.text('ABSTTL');
}

function checkUsage(call: Call): boolean {
  if (idleTime.at !== 0 && call.int64(idleTime.at)! < 0n) {
    call.fail(errors.invalidRestoreIdleTime);
    return false;
  }
  const given = frequency.at === 0 ? 0 : call.int(frequency.at);
  if (given < 0 || given > frequencyMax) {
    call.fail(errors.invalidRestoreFrequency);
    return false;
  }
  return true;
}
