/**
 * Bounds the work of adding samples (`weigh` of rows). A late sample has its chunk written again, and the buckets of all rules computed again.
 * Any sample may be late by the time it is executed, so one that is not yet counts too, but less.
 */
import type { Call } from '../../commands/call/call.ts';
import { onDisk, peekValue } from '../../commands/call/extent.ts';
import type { Weigh } from '../family-code.ts';
import { firstRuleOf } from './compaction.ts';
import { seriesType, storeOf } from './store.ts';

const [lateSamplesPerElement, samplesPerElement] = [2, 64];
/** The bytes of chunks that count as an element where a rule may have to read them, and what a write to its destination counts as. */
const [chunkBytesPerElement, elementsOfDestination] = [128, 16];
/** A new series may get labels and the rules of `ts-compaction-policy`. */
const elementsOfNewSeries = 1024;

/** An increment is never before the newest sample, and changes that in place. */
const weighIncrement: Weigh = (call) => weighSample(call, 1, Infinity);

export const weights: Record<string, Weigh> = {
  'ts.add': (call) => weighSample(call, 1, timeAt(call, 2)),
  'ts.incrby': weighIncrement,
  'ts.decrby': weighIncrement,
  'ts.madd': (call) => {
    let elements = 0;
    for (let i = 1; i + 2 < call.argc; i += 3) elements += weighSample(call, i, timeAt(call, i + 1));
    return elements;
  },
};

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
