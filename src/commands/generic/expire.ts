/** EXPIRE, PEXPIRE, EXPIREAT, PEXPIREAT and PERSIST. All leave PEXPIREAT, PERSIST or DEL as their effect. */
import { addInt64, INT64_MAX, INT64_MIN, type Int64 } from '../../base/int64.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { expiryFlag, expiryOf } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { beginEffect, logDelete, logVerbatim, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import type { ShardCommand } from '../table/command.ts';
import { shardRow } from './family.ts';

const options = new CommandOptions({ unknown: (call, i) => errors.unsupportedOption(call.latin1(i)) });
const nx = options.flag('nx');
const xx = options.flag('xx');
const gt = options.flag('gt');
const lt = options.flag('lt');

export const expire = expireRow('expire', '1.0.0', 'seconds from now', 1000, true);
export const pexpire = expireRow('pexpire', '2.6.0', 'milliseconds from now', 1, true);
export const expireat = expireRow('expireat', '1.2.0', 'a time in seconds', 1000, false);
export const pexpireat = expireRow('pexpireat', '2.6.0', 'a time in milliseconds', 1, false);

export const persist = shardRow('persist', {
  arity: 2, flags: ['write', 'fast'], keys: 'RW update',
  since: '2.2.0', summary: 'Removes the expiry of a key.', syntax: 'PERSIST key',
  leavesValues: true,
  execute(call) {
    const entry = call.findForWrite(1);
    const removed = entry !== 0 && call.keyspaceOf(1).clearExpiry(call.db, call.slotOf(1), entry);
    if (removed) {
      logVerbatim(call, 'PERSIST', KeyEvent.persist);
      call.changes++;
    }
    call.reply.integer(removed ? 1 : 0);
  },
});

function expireRow(name: string, since: string, what: string, unitMs: number, isRelative: boolean): ShardCommand {
  const unit = `${isRelative ? '' : 'unix-time-'}${unitMs === 1 ? 'milliseconds' : 'seconds'}`;
  return shardRow(name, {
    arity: -3, flags: ['write', 'fast'], keys: 'RW update',
    since, summary: `Sets the expiry of a key to ${what}.`, syntax: `${name.toUpperCase()} key ${unit} [NX | XX | GT | LT]`,
    leavesValues: true,
    execute: (call) => execute(call, name, unitMs, isRelative),
  });
}

function execute(call: Call, name: string, unitMs: number, isRelative: boolean): void {
  if (!readConditions(call)) return;
  const atMs = parseTime(call, name, unitMs, isRelative);
  if (atMs === undefined) return;
  const entry = call.findForWrite(1);
  if (entry === 0 || !isMet(call, entry, atMs)) {
    call.reply.integer(0);
    return;
  }
  setOrDelete(call, entry, atMs);
  call.changes++;
  call.reply.integer(1);
}

/** Reads the conditions; false after an error reply. */
function readConditions(call: Call): boolean {
  if (!options.read(call, 3)) return false;
  if (nx.at !== 0 && (xx.at | gt.at | lt.at) !== 0) call.fail(errors.expireNxConflict);
  else if (gt.at !== 0 && lt.at !== 0) call.fail(errors.expireGtLtConflict);
  return !call.failed;
}

/** Reads a time as milliseconds since 1970. Returns undefined after an error reply. */
function parseTime(call: Call, name: string, unit: number, isRelative: boolean): Int64 | undefined {
  const ms = call.int(2) * unit + (isRelative ? call.countedFromMs : 0);
  if (Number.isSafeInteger(ms)) return ms;
  const value = call.int64(2);
  if (value === undefined) {
    call.fail(errors.notInteger);
    return undefined;
  }
  const unitMs = BigInt(unit);
  const inRange = value <= INT64_MAX / unitMs && value >= INT64_MIN / unitMs;
  const atMs = inRange ? addInt64(value * unitMs, isRelative ? call.countedFromMs : 0) : undefined;
  if (atMs === undefined) call.fail(errors.invalidExpire(name));
  return atMs;
}

/** Whether a new expiry meets the conditions. A key without expiry counts as one that never expires. */
function isMet(call: Call, entry: number, atMs: Int64): boolean {
  if ((nx.at | xx.at | gt.at | lt.at) === 0) return true;
  const { arena } = call.keyspaceOf(1);
  const hasExpiry = (arena.i32[entry * 2]! & expiryFlag) !== 0;
  if (nx.at !== 0) return !hasExpiry;
  if (xx.at !== 0 && !hasExpiry) return false;
  if (gt.at !== 0) return hasExpiry && atMs > (expiryOf(arena, entry) as Int64);
  if (lt.at !== 0) return !hasExpiry || atMs < (expiryOf(arena, entry) as Int64);
  return true;
}

/** Gives the key its expiry, or deletes it if that time has come; leaves the effect. */
function setOrDelete(call: Call, entry: number, atMs: Int64): void {
  const keyspace = call.keyspaceOf(1);
  if (atMs <= call.nowMs) {
    keyspace.remove(call.db, call.slotOf(1), entry);
    logDelete(call, 1);
    return;
  }
  keyspace.setExpiry(call.db, call.slotOf(1), entry, atMs);
  if (!call.effects.enabled) return;
  noteChange(call, 1, KeyEvent.expire);
  beginEffect(call, 1, 'PEXPIREAT', 2);
  if (typeof atMs === 'number') call.effects.integer(atMs);
  else call.effects.text(String(atMs));
}
