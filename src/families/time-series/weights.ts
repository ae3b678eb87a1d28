/**
 * Bounds the work of commands on time series (`weigh` of rows). Reads go by the samples in the chunks of their range.
 *
 * A late sample has its chunk written again, and the buckets of all rules computed again.
 * Any sample may be late by the time it is executed, so one that is not yet counts too, but less.
 */
import type { Call } from '../../commands/call/call.ts';
import { onDisk, peekValue } from '../../commands/call/extent.ts';
import { shortElements } from '../../base/capacities.ts';
import type { Weigh } from '../family-code.ts';
import { findWord, textsOf } from './arguments.ts';
import { firstRuleOf } from './compaction.ts';
import { seriesType, storeOf } from './store.ts';

const [lateSamplesPerElement, samplesPerElement] = [2, 64];
/** The bytes of chunks that count as an element where a rule may have to read them, and what a write to its destination counts as. */
const [chunkBytesPerElement, elementsOfDestination] = [128, 16];
/** A new series may get labels and the rules of `ts-compaction-policy`. */
const elementsOfNewSeries = 1024;

/** What a sample counts as that is decoded, and aggregated or written into a reply. */
const elementsOfSample = 8;

const weighRange: Weigh = (call) => weighQuery(call, 1, 1, 2);
const weighJoinedRanges: Weigh = (call) => {
  const keyCount = call.int(1);
  return keyCount >= 1 && keyCount + 3 < call.argc ? keyCount * weighQuery(call, 2, keyCount, keyCount + 2) : 0;
};

/** An increment is never before the newest sample, and changes that in place. */
const weighIncrement: Weigh = (call) => weighSample(call, 1, Infinity);

export const weights: Record<string, Weigh> = {
  'ts.add': (call) => weighSample(call, 1, timeAt(call, 2)),
  'ts.create': () => elementsOfNewSeries,
  'ts.alter': (call) => elementsOfNewSeries + weighChunks(call, 1, 0, Infinity),
  'ts.range': weighRange,
  'ts.revrange': weighRange,
  'ts.nrange': weighJoinedRanges,
  'ts.nrevrange': weighJoinedRanges,
  'ts.read': (call) => weighChunks(call, 1, call.int(2) || 0, Infinity),
  'ts.info': (call) => weighChunks(call, 1, 0, Infinity),
  'ts.del': (call) => (hasRules(call) ? Infinity : weighChunks(call, 1, call.int(2) || 0, upperBoundAt(call, 3))),
  'ts.incrby': weighIncrement,
  'ts.decrby': weighIncrement,
  'ts.madd': (call) => {
    let elements = 0;
    for (let i = 1; i + 2 < call.argc; i += 3) elements += weighSample(call, i, timeAt(call, i + 1));
    return elements;
  },
};

/** `bounds` is the argument at which the range begins. Empty buckets have no bound, and twa reads beyond the range. */
function weighQuery(call: Call, firstKey: number, keyCount: number, bounds: number): number {
  if (findWord(call, bounds + 2, 'empty') !== 0) return Infinity;
  const aggregation = findWord(call, bounds + 2, 'aggregation');
  const listsEnd = Math.min(aggregation + 1 + keyCount, call.argc);
  const aggregators = aggregation === 0 ? '' : textsOf(call, aggregation + 1, listsEnd).join('');
  const readsAll = /twa/i.test(aggregators);
  const [from, to] = readsAll ? [0, Infinity] : [call.int(bounds) || 0, upperBoundAt(call, bounds + 1)];
  let elements = 0;
  for (let key = firstKey; key < firstKey + keyCount; key++) elements += weighChunks(call, key, from, to);
  return elements * (aggregators.includes(',') ? aggregators.split(',').length : 1);
}

function weighChunks(call: Call, key: number, from: number, to: number): number {
  const entry = peekValue(call, key, seriesType);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  const series = storeOf(call.keyspaceOf(key)).current(entry);
  if (series.chunkCount === 0) return 0;
  let elements = 0;
  for (let i = series.search(from); i < series.chunkCount && series.firstTimeOf(i) <= to; i++) {
    elements += series.countOf(i) * elementsOfSample;
    if (elements > shortElements) break;
  }
  return elements;
}

function hasRules(call: Call): boolean {
  const entry = peekValue(call, 1, seriesType);
  return entry !== 0 && (entry === onDisk || firstRuleOf(storeOf(call.keyspaceOf(1)).current(entry)).address !== 0);
}

function upperBoundAt(call: Call, i: number): number {
  return call.int(i) >= 0 ? call.int(i) : Infinity;
}

function timeAt(call: Call, i: number): number {
  const time = call.int(i);
  return Number.isNaN(time) ? call.nowMs : time;
}

function weighSample(call: Call, key: number, time: number): number {
  const entry = peekValue(call, key, seriesType);
  if (entry === 0 || entry === onDisk) return entry === 0 ? elementsOfNewSeries : Infinity;
  const series = storeOf(call.keyspaceOf(key)).current(entry);
  const { lastTime, chunkCount } = series;
  if (chunkCount === 0) return elementsOfNewSeries;
  const isLate = time < lastTime;
  const chunk = isLate ? series.search(time) : chunkCount - 1;
  let elements = series.countOf(chunk) / (isLate ? lateSamplesPerElement : samplesPerElement);
  if (series.retention !== 0) elements += series.search(Math.max(lastTime, time === Infinity ? call.nowMs : time) - series.retention);
  for (const rule = firstRuleOf(series); rule.address !== 0; rule.address = rule.next) {
    const start = rule.startOf(Math.min(time, lastTime));
    const chunks = 1 + (isLate ? series.search(rule.endOf(start)) : chunk) - series.search(start);
    elements += elementsOfDestination + (chunks * series.chunkBytes) / (isLate ? 1 : chunkBytesPerElement);
  }
  return elements;
}
