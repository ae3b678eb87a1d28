/**
 * TS.ADD, TS.MADD, TS.INCRBY, TS.DECRBY and TS.DEL. As in Redis, `ts.add` is published even for a sample that is not stored. A command that
 * has several effects makes them one transaction.
 */
import type { Call } from '../../commands/call/call.ts';
import { beginEffect, logVerbatim, noteChange } from '../../commands/log-change.ts';
import { ChangedKey } from '../../effects/changed-key.ts';
import { changeMark } from '../../keyspace/change-mark.ts';
import { typeOf } from '../../keyspace/entry.ts';
import { holdAllValues } from '../../keyspace/lending.ts';
import { ArenaFullError } from '../../memory/arena.ts';
import { oom } from '../../protocol/errors.ts';
import { eventNamed } from '../family-code.ts';
import { defaultPolicy, doubleAt, findWord, isPlainNumber, isWord, readBounds, readPolicy, rejectArity, seriesAt } from './arguments.ts';
import { Sample } from './chunk.ts';
import { compactRemoval, compactSample, expectAllDestinations, expectDestinations } from './compaction.ts';
import { createSeries, readNewSeries } from './create.ts';
import { addDefaultRule, planDefaultRules } from './default-rules.ts';
import * as errors from './errors.ts';
import { reject, Rejection } from './errors.ts';
import { duplicatePolicies } from './family.ts';
import { liveRules } from './links.ts';
import { Policy, type Series } from './series.ts';
import { seriesType, storeOf } from './store.ts';
import { beginEffects } from './transaction.ts';

const events = { add: eventNamed('ts.add'), incrby: eventNamed('ts.incrby'), decrby: eventNamed('ts.decrby'), del: eventNamed('ts.del') };
const sample = new Sample();
const unchanged = new ChangedKey();
const asterisk = 0x2a;
/** More than a new series and its first sample take beside the arguments. */
const newSeriesBytes = 2 ** 20;

export function add(call: Call): void {
  try {
    readSample(call, 2);
    const entry = call.findForWrite(1);
    if (entry === 0) {
      call.reply.integer(addAt(call, 1, createForSample(call, 4), Policy.none));
    } else {
      const at = call.argc === 4 ? 0 : findWord(call, 4, 'on_duplicate');
      call.reply.integer(addAt(call, 1, entry, at === 0 ? Policy.none : readPolicy(call, at)));
    }
  } catch (error) {
    if (error instanceof Rejection) publishAdd(call, 1);
    throw error;
  }
}

export function madd(call: Call): void {
  if (call.argc % 3 !== 1) rejectArity(call);
  // What fails the whole command comes before the first change: a value that cannot be read from disk, and TRYAGAIN.
  holdAllValues();
  for (let i = 1; i < call.argc; i += 3) {
    const entry = call.findForWrite(i);
    const keyspace = call.keyspaceOf(i);
    if (entry !== 0 && typeOf(keyspace.arena, entry) === seriesType) expectAllDestinations(call, storeOf(keyspace).current(entry));
  }
  call.reply.array((call.argc - 1) / 3);
  if (call.argc > 4) beginEffects(call);
  for (let i = 1; i < call.argc; i += 3) {
    try {
      readSample(call, i + 1);
      call.reply.integer(addAt(call, i, call.findForWrite(i), Policy.none));
    } catch (error) {
      if (!(error instanceof Rejection || error instanceof ArenaFullError)) throw error;
      publishAdd(call, i);
      call.reply.error(error instanceof Rejection ? error.text : oom);
    }
  }
}

export function incrby(call: Call): void {
  increment(call, 'TS.INCRBY', 1);
}

export function decrby(call: Call): void {
  increment(call, 'TS.DECRBY', -1);
}

export function del(call: Call): void {
  const [from, to] = readBounds(call, 2);
  const series = seriesAt(call, 1, call.findForWrite(1));
  // The bucket could not be computed again from what is left of it.
  if (call.nowMs !== 0 && liveRules(call, series).some((rule) => rule.startOf(from) < series.keptFrom)) reject(errors.deletionBeyondRetention);
  expectRoom(call, 1, series);
  const last = Math.min(to, series.lastTime);
  for (const time of from <= last ? [from, last] : []) expectDestinations(call, series, time);
  changeMark.isSet = true;
  const removed = series.remove(from, to);
  if (removed > 0) compactRemoval(call, series, from, last);
  logVerbatim(call, 'TS.DEL', events.del);
  call.reply.integer(removed);
}

function increment(call: Call, name: string, sign: number): void {
  const entry = call.findForWrite(1);
  const found = entry === 0 ? undefined : seriesAt(call, 1, entry);
  const by = doubleAt(call, 2);
  if (Number.isNaN(by)) reject(errors.invalidIncrement);
  const at = findWord(call, 3, 'timestamp');
  if (at + 1 === call.argc) reject(errors.invalidTimestamp);
  const time = at === 0 ? call.countedFromMs : readTime(call, at + 1);
  if (found !== undefined && time < found.lastTime) reject(errors.incrementInPast);
  if (Number.isNaN(found?.lastValue)) reject(errors.incrementOfNan);
  const series = found ?? seriesAt(call, 1, createForSample(call, 3));
  const isStored = store(call, 1, series, sample.set(time, series.lastValue + sign * by), Policy.last);
  noteChange(call, 1, sign > 0 ? events.incrby : events.decrby);
  call.reply.integer(isStored ? time : series.lastTime);
  if (!isStored) return;
  beginEffect(call, 1, name, 4);
  call.effects.bytes(call.bytes, call.offset(2), call.length(2));
  call.effects.text('TIMESTAMP');
  call.effects.integer(time);
}

/** Creates a series with the options from argument `first` on and the default rules, and makes sure that its sample does not fail then. */
function createForSample(call: Call, first: number): number {
  const wanted = readNewSeries(call, first);
  const bytes = newSeriesBytes + call.spanBytes * 64 + roomFor(wanted.settings.chunkBytes);
  call.keyspaceOf(1).assureRoom(bytes);
  const rules = planDefaultRules(call, wanted, bytes);
  beginEffects(call);
  const entry = createSeries(call, wanted);
  for (const rule of rules) addDefaultRule(call, entry, rule);
  return entry;
}

/** Stores `sample` under key argument `i`, and returns the time to answer with. */
function addAt(call: Call, i: number, entry: number, wantedPolicy: number): number {
  const keyspace = call.keyspaceOf(i);
  if (entry === 0 || typeOf(keyspace.arena, entry) !== seriesType) reject(errors.notSeries);
  const series = storeOf(keyspace).current(entry);
  const policy = wantedPolicy || series.policy || defaultPolicy(call);
  if (!store(call, i, series, sample, policy)) {
    publishAdd(call, i);
    return series.lastTime;
  }
  const { effects } = call;
  if (!effects.enabled) return sample.time;
  noteChange(call, i, events.add);
  beginEffect(call, i, 'TS.ADD', policy === series.policy ? 3 : 5);
  effects.integer(sample.time);
  effects.bytes(call.bytes, call.offset(i + 2), call.length(i + 2));
  if (policy !== series.policy) for (const word of ['ON_DUPLICATE', duplicatePolicies[policy - 1]!]) effects.text(word);
  return sample.time;
}

/** Stores a sample and applies the rules. Returns false if IGNORE drops it. */
function store(call: Call, i: number, series: Series, added: Sample, policy: number): boolean {
  if (added.time < series.keptFrom) reject(errors.beyondRetention);
  if (policy === Policy.last && series.ignores(added)) return false;
  const hasRules = series.firstRule !== 0;
  expectRoom(call, i, series);
  if (hasRules) expectDestinations(call, series, added.time);
  const isNewest = added.time > series.lastTime;
  if (isNewest) series.addNewest(added);
  else series.upsert(added, resolverOf(policy, added.value));
  changeMark.isSet = true;
  call.changes++;
  if (hasRules) compactSample(call, series, added, isNewest);
  return true;
}

/** Returns what makes the value of a time that has a sample already. */
function resolverOf(policy: number, value: number): (old: number) => number {
  return (old) => {
    if (policy === Policy.first) return Number.isNaN(old) ? value : old;
    if (policy === Policy.last) return Number.isNaN(value) ? old : value;
    if (policy === Policy.block || Number.isNaN(old) !== Number.isNaN(value)) reject(errors.duplicate);
    return policy === Policy.sum ? old + value : policy === Policy.min ? Math.min(old, value) : Math.max(old, value);
  };
}

/** Reads the time at argument `i` and the value behind it into `sample`. */
function readSample(call: Call, i: number): void {
  sample.value = doubleAt(call, i + 1);
  if (Number.isNaN(sample.value) || !isPlainNumber(call, i + 1)) {
    // A rule's sum may overflow, and its effect then names an infinite value.
    const isInfinite = call.nowMs === 0 && Math.abs(sample.value) === Infinity;
    if (!isInfinite && !['nan', '-nan', '+nan'].some((word) => isWord(call, i + 1, word))) reject(errors.invalidValue);
  }
  sample.time = readTime(call, i);
}

function readTime(call: Call, i: number): number {
  if (call.length(i) === 1 && call.bytes[call.offset(i)] === asterisk) return call.countedFromMs;
  const time = call.int(i);
  if (time >= 0 && time !== Infinity) return time;
  return reject(Number.isNaN(time) ? errors.invalidTimestamp : time < 0 ? errors.negativeTimestamp : errors.hugeTimestamp);
}

function expectRoom(call: Call, i: number, series: Series): void {
  call.keyspaceOf(i).assureRoom(roomFor(series.chunkBytes) + series.chunkCount * 8);
}

/** A chunk that is rewritten or split is there up to three times, and each size of block may need a page. */
function roomFor(chunkBytes: number): number {
  return 2 ** 20 + chunkBytes * 6;
}

function publishAdd(call: Call, i: number): void {
  call.effects.change(events.add, unchanged.at(call.db, call.slotOf(i), call.bytes, call.offset(i), call.length(i)));
}
