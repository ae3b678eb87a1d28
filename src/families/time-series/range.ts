/** Turns the samples of a series into the rows that a range query asks for. */
import type { Call } from '../../commands/call/call.ts';
import { Aggregate, bucketStart, interpolate } from './aggregate.ts';
import { Sample } from './chunk.ts';
import { reject, tooManyBuckets } from './errors.ts';
import { openBucketOf } from './links.ts';
import type { Aggregation, RangeQuery } from './range-query.ts';
import type { Series } from './series.ts';

/** Takes a time with a value for each aggregator, or with the one of a sample. It must not keep the values. */
export type RowSink = (time: number, values: readonly number[]) => void;

/** Empty buckets take no memory, so nothing else bounds a reply that has them. Each has a value for each aggregator. */
const emptyValuesMax = 500_000;

/** Rejects a query whose empty buckets would be too many in all of these series together. Each sample may fill a bucket. */
export function expectFewBuckets(call: Call, all: readonly Series[], { from, to, count, isLatest, aggregation }: RangeQuery): void {
  if (aggregation?.withEmpty !== true) return;
  const lastOf = (series: Series): number => (isLatest ? openBucketOf(call, series)?.time : undefined) ?? series.lastTime;
  const spanOf = (series: Series): number =>
    (series.chunkCount === 0 ? 0 : Math.max(0, Math.min(to, lastOf(series)) - Math.max(from, series.firstTimeOf(0), series.keptFrom)));
  const emptyOf = (series: Series): number => {
    let buckets = Math.min(count, spanOf(series) / aggregation.duration);
    for (let i = series.search(from); buckets > 0 && i < series.chunkCount && series.firstTimeOf(i) <= to; i++) buckets -= series.countOf(i);
    return Math.max(0, buckets);
  };
  if (all.reduce((sum, series) => sum + emptyOf(series), 0) * aggregation.aggregators.length > emptyValuesMax) reject(tooManyBuckets);
}

/** `latest` is a sample behind all of the series. Returns the number of rows. */
export function readRange(series: Series, query: RangeQuery, latest: Sample | undefined, sink: RowSink): number {
  const { to, isReverse, times, values, aggregation } = query;
  const from = Math.max(query.from, series.keptFrom);
  const rows = new Rows(query.count, sink);
  const buckets = aggregation === undefined ? undefined : new Buckets(series, { ...query, from }, aggregation, rows);
  const visit = (sample: Sample): boolean => {
    if (times?.has(sample.time) === false || (values !== undefined && !(sample.value >= values[0] && sample.value <= values[1]))) return true;
    if (buckets === undefined) rows.add(sample.time, [sample.value]);
    else buckets.add(sample);
    return rows.wantsMore;
  };
  const extra = latest !== undefined && latest.time >= from && latest.time <= to ? latest : undefined;
  if (isReverse && extra !== undefined) visit(extra);
  if (rows.wantsMore && from <= to) series.scan(from, to, isReverse, visit);
  if (!isReverse && extra !== undefined) visit(extra);
  if (from <= to) buckets?.end();
  return rows.count;
}

class Rows {
  count = 0;
  readonly #countMax: number;
  readonly #sink: RowSink;

  constructor(countMax: number, sink: RowSink) {
    this.#countMax = countMax;
    this.#sink = sink;
  }

  get wantsMore(): boolean {
    return this.count < this.#countMax;
  }

  add(time: number, values: readonly number[]): void {
    if (!this.wantsMore) return;
    this.count++;
    this.#sink(time, values);
  }
}

/**
 * Aggregates samples in the order of reading. Empty buckets are those between two with samples. twa also looks at the nearest samples
 * outside the range, and has empty buckets up to the range's ends where there are such samples.
 */
class Buckets {
  readonly #series: Series;
  readonly #query: RangeQuery;
  readonly #aggregation: Aggregation;
  readonly #rows: Rows;
  readonly #aggregates: readonly Aggregate[];
  readonly #hasTwa: boolean;
  /** From one bucket's start to the next one's, in the order of reading. */
  readonly #step: number;
  /** The start of the bucket that takes samples; undefined before the first. */
  #start: number | undefined;
  /** The last sample that was a number; its value is NaN while there is none. */
  readonly #last = new Sample().set(0, NaN);

  constructor(series: Series, query: RangeQuery, aggregation: Aggregation, rows: Rows) {
    this.#series = series;
    this.#query = query;
    this.#aggregation = aggregation;
    this.#rows = rows;
    this.#aggregates = aggregation.aggregators.map((aggregator) => new Aggregate(aggregator));
    this.#hasTwa = aggregation.aggregators.includes('twa');
    this.#step = query.isReverse ? -aggregation.duration : aggregation.duration;
    const before = this.#outside(query.isReverse);
    if (before !== undefined) this.#last.set(before.time, before.value);
  }

  add(sample: Sample): void {
    const start = this.#startOf(sample.time);
    if (start !== this.#start) {
      this.#closeUpTo(start, sample);
      this.#start = start;
      for (const aggregate of this.#aggregates) aggregate.follow(this.#last);
    }
    const edge = this.#edge(start, this.#query.isReverse);
    for (const aggregate of this.#aggregates) aggregate.add(sample, edge);
    if (!Number.isNaN(sample.value)) this.#last.set(sample.time, sample.value);
  }

  end(): void {
    const { from, to, isReverse } = this.#query;
    const behind = this.#outside(!isReverse);
    this.#closeUpTo(behind === undefined ? undefined : this.#startOf(isReverse ? from : to) + this.#step, behind);
  }

  /** Reports the current bucket, and the empty ones before that which starts at `stop`. `next` is the sample behind them. */
  #closeUpTo(stop: number | undefined, next: Sample | undefined): void {
    const { from, to, isReverse } = this.#query;
    const current = this.#start;
    if (current !== undefined) {
      if (next !== undefined) for (const aggregate of this.#aggregates) aggregate.close(next, this.#edge(current, !isReverse));
      this.#report(current, next);
    }
    if (!this.#aggregation.withEmpty || stop === undefined || (current === undefined && Number.isNaN(this.#last.value))) return;
    const first = current === undefined ? this.#startOf(isReverse ? to : from) : current + this.#step;
    for (let start = first; (isReverse ? start > stop : start < stop) && this.#rows.wantsMore; start += this.#step) this.#report(start, next);
  }

  #report(start: number, next: Sample | undefined): void {
    const aggregates = this.#aggregates;
    if (this.#aggregation.withEmpty || aggregates.some(({ isEmpty }) => !isEmpty)) {
      this.#rows.add(Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, start) + this.#aggregation.reportedOffset),
        aggregates.map((aggregate) => (aggregate.isEmpty ? this.#emptyValue(aggregate, start, next) : aggregate.result())));
    }
    for (const aggregate of aggregates) aggregate.reset();
  }

  #emptyValue(aggregate: Aggregate, start: number, next: Sample | undefined): number {
    if (aggregate.aggregator === 'last') return this.#last.value;
    if (aggregate.aggregator !== 'twa' || next === undefined) return aggregate.result();
    const [earlier, later] = this.#query.isReverse ? [next, this.#last] : [this.#last, next];
    const valueAt = (isEnd: boolean): number => interpolate(earlier.time, earlier.value, later.time, later.value, this.#edge(start, isEnd));
    return (valueAt(false) + valueAt(true)) / 2;
  }

  #startOf(time: number): number {
    return bucketStart(time, this.#aggregation.duration, this.#aggregation.alignment);
  }

  /** Returns a bucket's start or end, within the range. */
  #edge(start: number, isEnd: boolean): number {
    return isEnd ? Math.min(start + this.#aggregation.duration, this.#query.to) : Math.max(start, this.#query.from);
  }

  /** Returns the nearest sample before or after the range, if twa needs it. */
  #outside(isAfter: boolean): Sample | undefined {
    if (!this.#hasTwa) return undefined;
    const series = this.#series;
    return isAfter ? series.firstNumber(this.#query.to + 1, Infinity, false) : series.firstNumber(series.keptFrom, this.#query.from - 1, true);
  }
}
