/** TS.GET, TS.RANGE, TS.REVRANGE and TS.INFO. */
import type { Call } from '../../commands/call/call.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { isWord, rejectArity, seriesAt } from './arguments.ts';
import { Sample } from './chunk.ts';
import { reject, wrongThirdArgument } from './errors.ts';
import { duplicatePolicies } from './family.ts';
import { liveRules, liveSource, openBucketOf } from './links.ts';
import { type RangeQuery, readRangeQuery } from './range-query.ts';
import { expectFewBuckets, readRange, type RowSink } from './range.ts';
import { replyLabels, replyRow, replyRows, replySample, replyValue } from './replies.ts';
import type { Series } from './series.ts';

/** Each is the name of a field with its value, or with what writes that. */
type Fields = Record<string, number | (() => void)>;

export function get(call: Call): void {
  if (call.argc > 3) rejectArity(call);
  const series = seriesAt(call, 1, call.findForRead(1));
  if (call.argc === 3 && !isWord(call, 2, 'latest')) reject(wrongThirdArgument);
  replySample(call.reply, newestSample(call, series, call.argc === 3));
}

export function range(call: Call, isReverse: boolean): void {
  const series = seriesAt(call, 1, call.findForRead(1));
  const query = readRangeQuery(call, 2, isReverse);
  expectFewBuckets(call, [series], query);
  replyRange(call, series, query);
}

export function info(call: Call): void {
  if (call.argc > 3) rejectArity(call);
  const { reply } = call;
  const entry = call.findForRead(1);
  const series = seriesAt(call, 1, entry);
  const [source, policy] = [liveSource(call, series), duplicatePolicies[series.policy - 1]];
  const { count, firstTime } = retained(series);
  replyFields(reply, {
    totalSamples: count,
    memoryUsage: call.keyspaceOf(1).entryBytes(entry),
    firstTimestamp: firstTime,
    lastTimestamp: Math.max(0, series.lastTime),
    retentionTime: series.retention,
    chunkCount: Math.max(1, series.chunkCount),
    chunkSize: series.chunkBytes,
    chunkType: () => reply.simple(series.isPlain ? 'uncompressed' : 'compressed'),
    duplicatePolicy: () => (policy === undefined ? reply.nil() : reply.simple(policy)),
    labels: () => replyLabels(reply, series.labels),
    sourceKey: () => (source === undefined ? reply.nil() : reply.bulkLatin1(source)),
    rules: () => replyRules(call, series),
    ignoreMaxTimeDiff: series.ignoredTime,
    ignoreMaxValDiff: () => reply.double(series.ignoredValue),
    ...(isWord(call, 2, 'debug') ? { keySelfName: () => reply.bulkLatin1(series.key), Chunks: () => replyChunks(reply, series) } : {}),
  });
}

export function newestSample(call: Call, series: Series, isLatest: boolean): Sample | undefined {
  return (isLatest ? openBucketOf(call, series) : undefined) ?? (series.chunkCount === 0 ? undefined : new Sample().set(series.lastTime, series.lastValue));
}

export function replyRange(call: Call, series: Series, query: RangeQuery): void {
  const latest = query.isLatest ? openBucketOf(call, series) : undefined;
  const deferred = call.reply.arrayDeferred();
  call.reply.closeArray(deferred, readRange(series, query, latest, rowWriter(call.reply)));
}

export function rowWriter(reply: ReplyWriter): RowSink {
  return (time, values) => {
    reply.array(values.length + 1);
    reply.integer(time);
    for (const value of values) replyValue(reply, value);
  };
}

/** Counts the samples within the retention, and finds the first. */
function retained(series: Series): { count: number; firstTime: number } {
  const { keptFrom, chunkCount } = series;
  if (chunkCount === 0) return { count: 0, firstTime: 0 };
  const first = series.search(keptFrom);
  const times = series.samplesOf(first).times.filter((time) => time >= keptFrom);
  let count = times.length;
  for (let i = first + 1; i < chunkCount; i++) count += series.countOf(i);
  return { count, firstTime: times[0]! };
}

function replyRules(call: Call, series: Series): void {
  const { reply } = call;
  const rules = liveRules(call, series);
  replyRows(reply, rules.length);
  for (const { destination, duration, aggregator, alignment } of rules) {
    replyRow(reply, destination, 3);
    reply.integer(duration);
    reply.simple(aggregator.toUpperCase());
    reply.integer(alignment);
  }
}

function replyChunks(reply: ReplyWriter, series: Series): void {
  const { chunkCount, chunkBytes: size } = series;
  reply.array(Math.max(1, chunkCount));
  if (chunkCount === 0) replyFields(reply, { startTimestamp: -1, endTimestamp: -1, samples: 0, size, bytesPerSample: () => reply.double(0) });
  for (let i = 0; i < chunkCount; i++) {
    const samples = series.countOf(i);
    replyFields(reply, {
      startTimestamp: series.firstTimeOf(i), endTimestamp: series.lastTimeOf(i), samples, size, bytesPerSample: () => reply.double(Math.fround(size / samples)),
    });
  }
}

function replyFields(reply: ReplyWriter, fields: Fields): void {
  reply.map(Object.keys(fields).length);
  for (const [name, value] of Object.entries(fields)) {
    reply.simple(name);
    if (typeof value === 'number') reply.integer(value);
    else value();
  }
}
