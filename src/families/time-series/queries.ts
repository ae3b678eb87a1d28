/** TS.QUERYINDEX, TS.QUERYLABELS, TS.MGET, TS.MRANGE and TS.MREVRANGE, which find series by their labels. */
import type { Call } from '../../commands/call/call.ts';
import { aggregatorNamed, findWord, isWord, rejectArity, textsOf } from './arguments.ts';
import * as errors from './errors.ts';
import { reject } from './errors.ts';
import { findMatches, labelValue, type Match, parseFilters } from './filters.ts';
import type { Findings, Found, Groups, LabelChoice } from './findings.ts';
import { openBucketOf } from './links.ts';
import { type RangeQuery, readRangeQuery } from './range-query.ts';
import { expectFewBuckets, readRange, type RowSink } from './range.ts';
import { newestSample } from './read.ts';

/** What each command finds on this node. */
export const finders: Readonly<Record<string, (call: Call) => Findings>> = {
  'ts.queryindex': queryIndex, 'ts.querylabels': queryLabels, 'ts.mget': mget,
  'ts.mrange': (call) => mrange(call, false), 'ts.mrevrange': (call) => mrange(call, true),
};

/** A group is reduced in memory, with about 100 bytes for each of its times. */
const groupTimesMax = 5_000_000;
/** The words that end the names behind SELECTED_LABELS. */
const optionWords = ['filter', 'latest', 'count', 'align', 'aggregation', 'filter_by_ts', 'filter_by_value', 'groupby', 'reduce', 'withlabels', 'excludeempty'];

function queryIndex(call: Call): Findings {
  const found = findMatches(call, parseFilters(textsOf(call, 1, call.argc))).map(withoutRows);
  return { form: { kind: 'keys' }, found };
}

function withoutRows({ key, labels }: Match): Found {
  return { key, labels, read: () => 0 };
}

function queryLabels(call: Call): Findings {
  const wantsValues = isWord(call, 1, 'values');
  if (!wantsValues && !isWord(call, 1, 'labels')) reject(errors.unknownLabelQuery);
  const filterAt = wantsValues ? 3 : 2;
  if (call.argc !== filterAt && !isWord(call, filterAt, 'filter')) rejectArity(call);
  if (call.argc === filterAt + 1) reject(errors.emptyFilter);
  const matches = findMatches(call, call.argc === filterAt ? [] : parseFilters(textsOf(call, filterAt + 1, call.argc)));
  return {
    form: { kind: 'labels', ...(wantsValues && { valuesOf: call.latin1(2) }) },
    found: matches.map(withoutRows),
  };
}

function mget(call: Call): Findings {
  const filterAt = findWord(call, 1, 'filter') || rejectArity(call);
  const shown = readLabelChoice(call, 1);
  const isLatest = findWord(call, 1, 'latest') !== 0;
  const matches = findMatches(call, parseFilters(textsOf(call, filterAt + 1, call.argc)));
  const found = matches.map(({ key, labels, series }): Found => ({
    key, labels,
    read(sink) {
      const sample = newestSample(call, series, isLatest);
      if (sample !== undefined) sink(sample.time, [sample.value]);
      return sample === undefined ? 0 : 1;
    },
  }));
  return { form: { kind: 'newest', shown }, found };
}

function mrange(call: Call, isReverse: boolean): Findings {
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
  const groups = groupAt === 0 ? undefined : readGroups(call, groupAt, query, shown);
  const read = ({ series }: Match, sink: RowSink, asked = query): number =>
    readRange(series, asked, query.isLatest ? openBucketOf(call, series) : undefined, sink);
  const matches = findMatches(call, filters).filter(
    (match) => !excludesEmpty || read(match, () => {}, { ...query, count: 1 }) > 0,
  );
  expectFewBuckets(call, matches.map(({ series }) => series), query);
  const listed = groups === undefined ? matches : membersOf(matches, groups.label, query);
  return {
    form: groups ?? { kind: 'ranges', shown, aggregators: query.aggregation?.aggregators ?? [] },
    found: listed.map((match) => ({ key: match.key, labels: match.labels, read: (sink) => read(match, sink) })),
  };
}

function readLabelChoice(call: Call, first: number): LabelChoice {
  const [wantsAll, at] = [findWord(call, first, 'withlabels') !== 0, findWord(call, first, 'selected_labels')];
  if (at === 0) return wantsAll;
  if (wantsAll) reject(errors.bothLabelOptions);
  const names = textsOf(call, at + 1, Math.min(...optionWords.map((word) => findWord(call, at + 1, word) || call.argc)));
  if (names.length === 0) reject(errors.noSelectedLabels);
  return names;
}

function readGroups(call: Call, at: number, { aggregation, isReverse, count }: RangeQuery, shown: LabelChoice): Groups {
  if (at + 4 !== call.argc || !isWord(call, at + 2, 'reduce')) rejectArity(call);
  const reducer = aggregatorNamed(call.latin1(at + 3));
  if (reducer === undefined || reducer === 'first' || reducer === 'last' || reducer === 'twa') reject(errors.invalidReducer);
  if (aggregation !== undefined && aggregation.aggregators.length > 1) reject(errors.groupOfSeveralAggregators);
  return {
    kind: 'groups', label: call.latin1(at + 1), reducer, shown, isReverse,
    count: Math.min(count, Number.MAX_SAFE_INTEGER),
  };
}

/** Returns the matches that have the label. Rejects a query with a group that may be too large. */
function membersOf(matches: readonly Match[], label: string, query: RangeQuery): Match[] {
  const members = matches.filter(({ labels }) => labelValue(labels, label) !== undefined);
  const groups = Map.groupBy(members, ({ labels }) => labelValue(labels, label));
  if (groups.values().some((group) => timesMax(group, query) > groupTimesMax)) reject(errors.tooManyGroupTimes);
  return members;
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
