/** What TS.RANGE, TS.MRANGE and their reverse forms ask of one series. */
import type { Call } from '../../commands/call/call.ts';
import { doubleAt, findWord, integerAt, isWord, readAggregation, readBounds, rejectArity } from './arguments.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import type { Aggregator } from './family.ts';

export interface RangeQuery {
  readonly from: number;
  readonly to: number;
  readonly isReverse: boolean;
  /** Whether a destination shows the open bucket of its source. */
  readonly isLatest: boolean;
  readonly count: number;
  readonly times: ReadonlySet<number> | undefined;
  readonly values: readonly [min: number, max: number] | undefined;
  readonly aggregation: Aggregation | undefined;
}

export interface Aggregation {
  readonly aggregators: readonly Aggregator[];
  readonly duration: number;
  readonly alignment: number;
  /** What is added to a bucket's start in the reply. */
  readonly reportedOffset: number;
  readonly withEmpty: boolean;
}

/**
 * Reads the bounds at argument `first`, and the options behind them, for the first of `listCount` series that each have
 * aggregators of their own.
 */
export function readRangeQuery(call: Call, first: number, isReverse: boolean, listCount = 1): RangeQuery {
  const [from, to] = readBounds(call, first);
  const find = (word: string): number => findWord(call, first + 2, word);
  return {
    from, to, isReverse, isLatest: find('latest') !== 0, count: readCount(call, first + 2, listCount),
    aggregation: readBuckets(call, first, find, listCount),
    values: readValues(call, find('filter_by_value')), times: readTimes(call, find('filter_by_ts')),
  };
}

function readCount(call: Call, first: number, listCount: number): number {
  const listsAt = findWord(call, first, 'aggregation') || Infinity;
  const isAggregator = (i: number): boolean => i > listsAt && i <= listsAt + listCount;
  let at = findWord(call, first, 'count');
  // The word also names an aggregator and a reducer.
  while (at !== 0 && (isAggregator(at) || isWord(call, at - 1, 'reduce'))) at = findWord(call, at + 1, 'count');
  if (at === 0) return Infinity;
  if (at + 1 === call.argc) reject(errors.missingCount);
  const count = integerAt(call, at + 1);
  return count > 0 ? count : reject(Number.isNaN(count) ? errors.unparsable('COUNT') : errors.invalidCount);
}

function readBuckets(
  call: Call, first: number, find: (word: string) => number, listCount: number,
): Aggregation | undefined {
  const [at, alignAt, emptyAt, positionAt] = [find('aggregation'), find('align'), find('empty'), find('buckettimestamp')];
  if (at === 0) return alignAt === 0 ? undefined : reject(errors.alignWithoutAggregation);
  const { aggregators, duration } = readAggregation(call, at, 0, listCount);
  const behind = at + listCount + 2;
  if (emptyAt !== 0 && emptyAt !== behind && emptyAt !== behind + 2) reject(errors.misplacedEmpty);
  if (positionAt !== 0 && positionAt !== behind && positionAt !== behind + 1) reject(errors.misplacedBucketTimestamp);
  const reportedOffset = positionAt === 0 ? 0 : Math.floor(duration * readPosition(call, positionAt + 1));
  return { aggregators, duration, reportedOffset, withEmpty: emptyAt !== 0, alignment: alignAt === 0 ? 0 : readAlignment(call, alignAt + 1, first) };
}

/** Returns the share of a bucket that lies before its timestamp. */
function readPosition(call: Call, i: number): number {
  if (i === call.argc) rejectArity(call);
  const found = [['-', 'start', 'low'], ['~', 'mid'], ['+', 'end', 'high']].findIndex((names) => names.some((name) => isWord(call, i, name)));
  return found >= 0 ? found / 2 : reject(errors.unknownBucketTimestamp);
}

function readAlignment(call: Call, i: number, first: number): number {
  if (i === call.argc) rejectArity(call);
  for (const [bound, name, sign] of [[first, 'start', '-'], [first + 1, 'end', '+']] as const) {
    if (isWord(call, i, name) || isWord(call, i, sign)) return isWord(call, bound, sign) ? reject(errors.alignWithoutBound(name)) : integerAt(call, bound);
  }
  const alignment = integerAt(call, i);
  return alignment >= 0 ? alignment : reject(errors.unknownAlign);
}

function readValues(call: Call, at: number): RangeQuery['values'] {
  if (at === 0) return undefined;
  if (at + 2 >= call.argc) reject(errors.missingArguments('FILTER_BY_VALUE'));
  const [min, max] = [doubleAt(call, at + 1), doubleAt(call, at + 2)];
  return [Number.isNaN(min) ? reject(errors.unparsable('MIN')) : min, Number.isNaN(max) ? reject(errors.unparsable('MAX')) : max];
}

function readTimes(call: Call, at: number): RangeQuery['times'] {
  if (at === 0) return undefined;
  const times = new Set<number>();
  for (let i = at + 1; integerAt(call, i) >= 0; i++) times.add(integerAt(call, i));
  return times.size > 0 ? times : reject(errors.missingArguments('FILTER_BY_TS'));
}
