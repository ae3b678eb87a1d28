/** TS.QUERYINDEX, TS.QUERYLABELS, TS.MGET, TS.MRANGE and TS.MREVRANGE, which find series by their labels. */
import type { Call } from '../../commands/call/call.ts';
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Aggregate, stateLength } from './aggregate.ts';
import type { Aggregator } from './family.ts';
import { aggregatorNamed, findWord, isWord, rejectArity, textsOf } from './arguments.ts';
import { Sample } from './chunk.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import { findMatches, labelValue, type Match, parseFilters } from './filters.ts';
import { openBucketOf } from './links.ts';
import { type RangeQuery, readRangeQuery } from './range-query.ts';
import { expectFewBuckets, readRange } from './range.ts';
import { newestSample, replyRange, rowWriter } from './read.ts';
import { replyLabels, replyRow, replyRows, replySample } from './replies.ts';

/** Returns those of a series's labels that the reply shows. */
type LabelChoice = (labels: readonly string[]) => readonly (string | undefined)[];

interface Grouping {
  readonly label: string;
  readonly reducer: Aggregator;
}

/** A group is reduced in memory, with about 100 bytes for each of its times. */
const groupTimesMax = 5_000_000;
/** The words that end the names behind SELECTED_LABELS. */
const optionWords = ['filter', 'latest', 'count', 'align', 'aggregation', 'filter_by_ts', 'filter_by_value', 'groupby', 'reduce', 'withlabels', 'excludeempty'];

export function queryIndex(call: Call): void {
  const matches = findMatches(call, parseFilters(textsOf(call, 1, call.argc)));
  call.reply.set(matches.length);
  for (const { key } of matches) call.reply.bulkLatin1(key);
}

export function queryLabels(call: Call): void {
  const wantsValues = isWord(call, 1, 'values');
  if (!wantsValues && !isWord(call, 1, 'labels')) reject(errors.unknownLabelQuery);
  const filterAt = wantsValues ? 3 : 2;
  if (call.argc !== filterAt && !isWord(call, filterAt, 'filter')) rejectArity(call);
  if (call.argc === filterAt + 1) reject(errors.emptyFilter);
  const matches = findMatches(call, call.argc === filterAt ? [] : parseFilters(textsOf(call, filterAt + 1, call.argc)));
  const name = wantsValues ? call.latin1(2) : undefined;
  const texts = new Set(matches.flatMap(({ labels }) => (name === undefined ? labels.filter((_, i) => i % 2 === 0) : labelValue(labels, name) ?? [])));
  call.reply.set(texts.size);
  for (const text of [...texts].toSorted()) call.reply.bulkLatin1(text);
}

export function mget(call: Call): void {
  const { reply } = call;
  const filterAt = findWord(call, 1, 'filter') || rejectArity(call);
  const shown = readLabelChoice(call, 1);
  const isLatest = findWord(call, 1, 'latest') !== 0;
  const matches = findMatches(call, parseFilters(textsOf(call, filterAt + 1, call.argc)));
  replyRows(reply, matches.length);
  for (const { key, labels, series } of matches) {
    replyRow(reply, key, 2);
    replyLabels(reply, shown(labels));
    replySample(reply, newestSample(call, series, isLatest));
  }
}

export function mrange(call: Call, isReverse: boolean): void {
  const { reply } = call;
  const query = readRangeQuery(call, 1, isReverse);
  const filterAt = findWord(call, 3, 'filter') || reject(errors.missingFilter);
  const shown = readLabelChoice(call, 3);
  const groupAt = findWord(call, 3, 'groupby');
  if (groupAt !== 0 && groupAt < filterAt) reject(errors.groupBeforeFilter);
  const excludeAt = findWord(call, 3, 'excludeempty');
  const excludesEmpty = excludeAt !== 0 && excludeAt < filterAt;
  if (excludesEmpty && groupAt !== 0) reject(errors.excludeEmptyWithGroups);
  const texts = textsOf(call, filterAt + 1, groupAt || call.argc);
  const filters = texts.length > 0 ? parseFilters(texts) : reject(errors.missingFilters);
  const grouping = groupAt === 0 ? undefined : readGrouping(call, groupAt, query);
  const matches = findMatches(call, filters).filter(({ series }) =>
    !excludesEmpty || readRange(series, { ...query, count: 1 }, query.isLatest ? openBucketOf(call, series) : undefined, () => undefined) > 0);
  expectFewBuckets(call, matches.map(({ series }) => series), query);
  if (grouping !== undefined) return replyGroups(call, matches, query, grouping, shown);
  replyRows(reply, matches.length);
  for (const { key, labels, series } of matches) {
    replyRow(reply, key, reply.resp === 3 ? 3 : 2);
    replyLabels(reply, shown(labels));
    if (reply.resp === 3) replyList(reply, 'aggregators', query.aggregation?.aggregators ?? []);
    replyRange(call, series, query);
  }
  return undefined;
}

function readLabelChoice(call: Call, first: number): LabelChoice {
  const [wantsAll, at] = [findWord(call, first, 'withlabels') !== 0, findWord(call, first, 'selected_labels')];
  if (at === 0) return (labels) => (wantsAll ? labels : []);
  if (wantsAll) reject(errors.bothLabelOptions);
  const names = textsOf(call, at + 1, Math.min(...optionWords.map((word) => findWord(call, at + 1, word) || call.argc)));
  if (names.length === 0) reject(errors.noSelectedLabels);
  return (labels) => names.flatMap((name) => [name, labelValue(labels, name)]);
}

function readGrouping(call: Call, at: number, { aggregation }: RangeQuery): Grouping {
  if (at + 4 !== call.argc || !isWord(call, at + 2, 'reduce')) rejectArity(call);
  const reducer = aggregatorNamed(call.latin1(at + 3));
  if (reducer === undefined || reducer === 'first' || reducer === 'last' || reducer === 'twa') reject(errors.invalidReducer);
  if (aggregation !== undefined && aggregation.aggregators.length > 1) reject(errors.groupOfSeveralAggregators);
  return { label: call.latin1(at + 1), reducer };
}

function replyGroups(call: Call, matches: readonly Match[], query: RangeQuery, { label, reducer }: Grouping, shown: LabelChoice): void {
  const { reply } = call;
  const groups = Map.groupBy(matches, ({ labels }) => labelValue(labels, label));
  const values = [...groups.keys()].filter((value) => value !== undefined).toSorted();
  if (values.some((value) => timesMax(groups.get(value)!, query) > groupTimesMax)) reject(errors.tooManyGroupTimes);
  replyRows(reply, values.length);
  for (const value of values) {
    const members = groups.get(value)!;
    const keys = members.map(({ key }) => key);
    replyRow(reply, `${label}=${value}`, reply.resp === 3 ? 4 : 2);
    replyLabels(reply, shown(reply.resp === 3 ? [label, value] : [label, value, '__reducer__', reducer, '__source__', keys.join(',')]));
    if (reply.resp === 3) {
      replyList(reply, 'reducers', [reducer]);
      replyList(reply, 'sources', keys);
    }
    replyReduced(call, members, query, reducer);
  }
}

/** Returns a bound on the different times of a group's rows, without reading samples. */
function timesMax(members: readonly Match[], { from, to, count, aggregation }: RangeQuery): number {
  let [rows, first, last] = [0, Infinity, -Infinity];
  for (const { series } of members) {
    let samples = 0;
    for (let i = series.search(from); i < series.chunkCount && series.firstTimeOf(i) <= to; i++) {
      samples += series.countOf(i);
      first = Math.min(first, series.firstTimeOf(i));
      last = Math.max(last, series.lastTimeOf(i));
    }
    rows += Math.min(count, aggregation?.withEmpty === true ? Infinity : samples);
  }
  return Math.min(rows, (Math.min(to, last) - Math.max(from, first)) / (aggregation?.duration ?? 1));
}

/** Reduces the rows of the same time. The first COUNT rows of a group are among the first COUNT of each member. */
function replyReduced(call: Call, members: readonly Match[], query: RangeQuery, reducer: Aggregator): void {
  const [aggregate, sample] = [new Aggregate(reducer), new Sample()];
  const places = new Map<number, number>();
  for (const { series } of members) {
    readRange(series, query, query.isLatest ? openBucketOf(call, series) : undefined, (time, [value]) => {
      aggregate.at = places.get(time) ?? addPlace(aggregate, places, time);
      aggregate.add(sample.set(time, value!), time);
    });
  }
  const ascending = Float64Array.from(places.keys()).toSorted();
  const times = (query.isReverse ? ascending.toReversed() : ascending).subarray(0, query.count);
  const write = rowWriter(call.reply);
  call.reply.array(times.length);
  for (const time of times) {
    aggregate.at = places.get(time)!;
    write(time, [aggregate.isEmpty && reducer === 'sum' ? NaN : aggregate.result()]);
  }
}

/** Gives a time a state of its own in the aggregate's array, and returns its index. */
function addPlace(aggregate: Aggregate, places: Map<number, number>, time: number): number {
  aggregate.at = places.size * stateLength;
  if (aggregate.at === aggregate.state.length) {
    const grown = new Float64Array(aggregate.at * 2);
    grown.set(aggregate.state);
    aggregate.state = grown;
  }
  aggregate.reset();
  places.set(time, aggregate.at);
  return aggregate.at;
}

function replyList(reply: ReplyWriter, name: string, texts: readonly string[]): void {
  reply.map(1);
  reply.bulkLatin1(name);
  reply.array(texts.length);
  for (const text of texts) reply.bulkLatin1(text);
}
