/**
 * SET with all its options, and the commands that are some of them: SETNX, SETEX, PSETEX, GETSET.
 * Conditions have been judged by the time of the effect, which is a plain SET.
 */
import { Counter } from '../../channel/shard-stats.ts';
import { type NextExpiry, ValueType } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { withValue } from '../call/with-value.ts';
import { logDelete } from '../log-change.ts';
import { type ConditionKind, meetsCondition } from './condition.ts';
import { ExpiryOptions, readExpiry } from './expiry-options.ts';
import { replyValue } from './get.ts';
import { argumentUnder, logSet, writeArgument, writeString } from './write-string.ts';
import { usualQuickArgc } from '../table/command.ts';
import { shardRow } from './family.ts';

const options = new CommandOptions();
const presence = options.group();
const nx = options.flag('nx', presence);
const xx = options.flag('xx', presence);
const comparisons = (['ifeq', 'ifne', 'ifdeq', 'ifdne'] as const).map((kind) => ({ kind, option: options.valued(kind, presence) }));
const lifetime = options.group();
const expiry = new ExpiryOptions(options, lifetime);
const keepTtl = options.flag('keepttl', lifetime);
const returnOld = options.flag('get');

export const set = shardRow('set', {
  arity: -3, flags: ['write', 'denyoom'], keys: 'RW access update variable_flags', quickArgc: usualQuickArgc,
  keyUses: [
    { options: ['get'], flags: ['RW', 'access', 'update'] },
    { options: ['ifeq', 'ifne', 'ifdeq', 'ifdne'], flags: ['RW', 'update'] },
    { flags: ['OW', 'update'] },
  ],
  since: '1.0.0', summary: 'Sets the string value of a key, whatever it held; creates the key if need be.',
  syntax: 'SET key value [NX | XX | IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest | IFDNE ifdne-digest] [GET] ' +
    '[EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]',
  leavesValues: true,
  execute(call) {
    if (call.argc > 3) {
      setWithOptions(call);
      return;
    }
    writeArgument(call, 1, call.findForWrite(1), 2, 'none');
    call.reply.ok();
  },
});

export const setnx = shardRow('setnx', {
  arity: 3, flags: ['write', 'denyoom', 'fast'], keys: 'OW insert',
  since: '1.0.0', summary: 'Sets the string value of a key that does not exist yet.', syntax: 'SETNX key value',
  leavesValues: true,
  execute(call) {
    const entry = call.findForWrite(1);
    if (entry === 0) writeArgument(call, 1, 0, 2, 'none');
    call.reply.integer(entry === 0 ? 1 : 0);
  },
});

export const setex = shardRow('setex', {
  arity: 4, flags: ['write', 'denyoom'], keys: 'OW update', quickArgc: usualQuickArgc,
  since: '2.0.0', summary: 'Sets the string value and the time to live of a key.', syntax: 'SETEX key seconds value',
  leavesValues: true,
  execute: (call) => setExpiring(call, 1000, 'setex'),
});

export const psetex = shardRow('psetex', {
  arity: 4, flags: ['write', 'denyoom'], keys: 'OW update', quickArgc: usualQuickArgc,
  since: '2.6.0', summary: 'Sets the string value and the time to live in milliseconds of a key.', syntax: 'PSETEX key milliseconds value',
  leavesValues: true,
  execute: (call) => setExpiring(call, 1, 'psetex'),
});

export const getset = shardRow('getset', {
  arity: 3, flags: ['write', 'denyoom', 'fast'], keys: 'RW access update',
  since: '1.0.0', summary: 'Sets the string value of a key and returns the one it had.', syntax: 'GETSET key value',
  execute(call) {
    const entry = call.findForRead(1);
    if (entry !== 0 && !call.hasType(call.keyspaceOf(1), entry, ValueType.string)) return;
    replaceAndReply(call, entry, 'none');
  },
});

function setExpiring(call: Call, unitMs: number, name: string): void {
  const atMs = readExpiry(call, 2, unitMs, call.countedFromMs, name);
  if (atMs === undefined) return;
  writeArgument(call, 1, call.findForWrite(1), 3, atMs);
  call.reply.ok();
}

function setWithOptions(call: Call): void {
  if (!options.read(call, 3)) return;
  const atMs = expiry.isGiven ? expiry.read(call, 'set') : 'none';
  if (atMs === undefined) return;
  const found = returnOld.at !== 0 ? call.findForRead(1) : call.findForWrite(1);
  const comparison = presence.given === undefined || (nx.at | xx.at) !== 0 ? undefined : comparisons.find(isGiven);
  const entry = returnOld.at !== 0 || comparison !== undefined ? withValue(call, 1, found) : found;
  const isMet = judge(call, entry, comparison);
  if (isMet === undefined) return;
  if (isMet && atMs !== 'none' && atMs <= call.nowMs) {
    expireAtOnce(call, entry);
  } else if (isMet) {
    overwrite(call, entry, keepTtl.at !== 0 ? 'keep' : atMs);
  } else if (returnOld.at !== 0 && entry !== 0) {
    replyValue(call, 1, entry);
  } else {
    call.reply.nil();
  }
}

function isGiven({ option }: (typeof comparisons)[number]): boolean {
  return option.at !== 0;
}

/** Whether the key is to be set; undefined after an error reply. */
function judge(call: Call, entry: number, comparison: (typeof comparisons)[number] | undefined): boolean | undefined {
  if (entry === 0) return xx.at === 0 && (comparison === undefined || isMetByAbsence(comparison.kind));
  if (nx.at === 0 && comparison === undefined && returnOld.at === 0) return true;
  const keyspace = call.keyspaceOf(1);
  if ((comparison !== undefined || returnOld.at !== 0) && !call.hasType(keyspace, entry, ValueType.string)) return undefined;
  if (comparison === undefined) return nx.at === 0;
  return meetsCondition(call, keyspace, entry, comparison.kind, comparison.option.at);
}

function isMetByAbsence(kind: ConditionKind): boolean {
  return kind === 'ifne' || kind === 'ifdne';
}

/** Stores nothing, since the value's time is over already. Only the old value goes. */
function expireAtOnce(call: Call, entry: number): void {
  if (returnOld.at === 0) call.reply.ok();
  else if (entry === 0) call.reply.nil();
  else replyValue(call, 1, entry);
  call.stats.add(Counter.expiredKeys, 1);
  if (entry === 0) return;
  call.keyspaceOf(1).remove(call.db, call.slotOf(1), entry);
  logDelete(call, 1);
}

function overwrite(call: Call, entry: number, next: NextExpiry): void {
  if (returnOld.at !== 0) {
    replaceAndReply(call, entry, next);
    return;
  }
  writeArgument(call, 1, entry, 2, next);
  call.reply.ok();
}

/**
 * Stores argument 2 under the key and answers with the string that was there. Memory is reserved before the answer,
 * which could not be taken back.
 */
function replaceAndReply(call: Call, entry: number, next: NextExpiry): void {
  const string = argumentUnder(call, 1, entry, 2, next);
  if (entry === 0) {
    writeString(call, 1, string);
    return call.reply.nil();
  }
  const keyspace = call.keyspaceOf(1);
  const target = keyspace.strings.reserve(string);
  replyValue(call, 1, entry);
  call.touch(keyspace, keyspace.strings.store(string, target));
  logSet(call, 1, string);
}
