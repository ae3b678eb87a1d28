/** TS.NRANGE and TS.NREVRANGE, which join the ranges of several series by time. */
import type { Call } from '../../commands/call/call.ts';
import { findWord, integerAt, readAggregation, rejectArity, seriesAt } from './arguments.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import { openBucketOf } from './links.ts';
import { readRangeQuery } from './range-query.ts';
import { expectFewBuckets, readRange } from './range.ts';
import { replyValue } from './replies.ts';

/** The rows are joined in memory. */
const valuesMax = 5_000_000;

export function joinedRanges(call: Call, isReverse: boolean): void {
  const { reply } = call;
  const keyCount = readKeyCount(call);
  const common = readRangeQuery(call, 2 + keyCount, isReverse, keyCount);
  const listsAt = findWord(call, keyCount + 4, 'aggregation');
  const queries = Array.from({ length: keyCount }, (_, i) => ({
    ...common,
    aggregation: common.aggregation && { ...common.aggregation, ...readAggregation(call, listsAt, i, keyCount) },
  }));
  const widths = queries.map(({ aggregation }) => aggregation?.aggregators.length ?? 1);
  const width = widths.reduce((sum, each) => sum + each);
  const rows = new Map<number, number[]>();
  let column = 0;
  // The first COUNT rows of the join are among the first COUNT of each series.
  for (const [i, query] of queries.entries()) {
    const series = seriesAt(call, 2 + i, call.findForRead(2 + i));
    expectFewBuckets(call, [series], query);
    readRange(series, query, query.isLatest ? openBucketOf(call, series) : undefined, (time, values) => {
      if (!rows.has(time) && rows.set(time, Array.from({ length: width }, () => NaN)).size * width > valuesMax) reject(errors.tooManyJoinedValues);
      rows.get(time)!.splice(column, values.length, ...values);
    });
    column += widths[i]!;
  }
  const ascending = Float64Array.from(rows.keys()).toSorted();
  const times = (isReverse ? ascending.toReversed() : ascending).subarray(0, queries[0]!.count);
  reply.array(times.length);
  for (const time of times) {
    reply.array(2);
    reply.integer(time);
    reply.array(width);
    for (const value of rows.get(time)!) replyValue(reply, value);
  }
}

function readKeyCount(call: Call): number {
  const count = integerAt(call, 1);
  if (!(count > 0)) reject(errors.invalidKeyCount);
  if (call.argc < count + 4) rejectArity(call);
  const at = findWord(call, count + 4, 'aggregation');
  if (at === 0) return count;
  let end = at + 1;
  while (end < call.argc && Number.isNaN(integerAt(call, end))) end++;
  return end === call.argc || end - at - 1 === count ? count : reject(errors.aggregatorsPerKey);
}
