/** What a query by label has found, on this node or on all, and the reply that is made of it. */
import type { ReplyWriter } from '../../protocol/reply-writer.ts';
import { Aggregate, stateLength } from './aggregate.ts';
import { Sample } from './chunk.ts';
import type { Aggregator } from './family.ts';
import { labelValue } from './filters.ts';
import type { RowSink } from './range.ts';
import { rowWriter } from './read.ts';
import { replyLabels, replyRow, replyRows } from './replies.ts';

export interface Found {
  readonly key: string;
  readonly labels: readonly string[];
  /** Hands over the rows that the query asks for, and returns their number. */
  read(sink: RowSink): number;
}

/** The labels that a reply shows: all, none, or those with these names. */
export type LabelChoice = boolean | readonly string[];

export interface Groups {
  readonly kind: 'groups';
  readonly shown: LabelChoice;
  readonly label: string;
  readonly reducer: Aggregator;
  readonly isReverse: boolean;
  readonly count: number;
}

/** The form of the reply. It is plain data, which nodes send each other. */
export type Form =
  | { readonly kind: 'keys' }
  | { readonly kind: 'labels'; readonly valuesOf?: string }
  | { readonly kind: 'newest'; readonly shown: LabelChoice }
  | { readonly kind: 'ranges'; readonly shown: LabelChoice; readonly aggregators: readonly Aggregator[] }
  | Groups;

export interface Findings {
  readonly form: Form;
  /** In the order of their keys. */
  readonly found: readonly Found[];
}

/** Writes the reply. Yields the number of rows after each series, so that the caller can let others work. */
export function* replyFindings(reply: ReplyWriter, { form, found }: Findings): Generator<number> {
  if (form.kind === 'groups') return yield* replyGroups(reply, found, form);
  if (form.kind === 'keys' || form.kind === 'labels') {
    const texts = form.kind === 'keys' ? found.map(({ key }) => key) : labelTexts(found, form.valuesOf);
    reply.set(texts.length);
    for (const text of texts) reply.bulkLatin1(text);
    return undefined;
  }
  const write = rowWriter(reply);
  const namesAggregators = form.kind === 'ranges' && reply.resp === 3;
  replyRows(reply, found.length);
  for (const series of found) {
    replyRow(reply, series.key, namesAggregators ? 3 : 2);
    replyLabels(reply, chosen(series.labels, form.shown));
    if (namesAggregators) replyList(reply, 'aggregators', form.aggregators);
    const deferred = form.kind === 'ranges' ? reply.arrayDeferred() : undefined;
    const count = series.read(write);
    if (deferred !== undefined) reply.closeArray(deferred, count);
    else if (count === 0) reply.array(0);
    yield count;
  }
  return undefined;
}

function labelTexts(found: readonly Found[], name: string | undefined): string[] {
  const textsOf = ({ labels }: Found): string | string[] =>
    name === undefined ? labels.filter((_, i) => i % 2 === 0) : (labelValue(labels, name) ?? []);
  return [...new Set(found.flatMap(textsOf))].toSorted();
}

function chosen(labels: readonly string[], shown: LabelChoice): readonly (string | undefined)[] {
  if (typeof shown === 'boolean') return shown ? labels : [];
  const values = new Map<string, string>();
  for (let i = labels.length - 2; i >= 0; i -= 2) values.set(labels[i]!, labels[i + 1]!);
  return shown.flatMap((name) => [name, values.get(name)]);
}

function* replyGroups(reply: ReplyWriter, found: readonly Found[], form: Groups): Generator<number> {
  const { label, reducer, shown } = form;
  const groups = Map.groupBy(found, ({ labels }) => labelValue(labels, label));
  const values = [...groups.keys()].filter((value) => value !== undefined).toSorted();
  replyRows(reply, values.length);
  for (const value of values) {
    const members = groups.get(value)!;
    const keys = members.map(({ key }) => key);
    const added = reply.resp === 3 ? [] : ['__reducer__', reducer, '__source__', keys.join(',')];
    replyRow(reply, `${label}=${value}`, reply.resp === 3 ? 4 : 2);
    replyLabels(reply, chosen([label, value, ...added], shown));
    if (reply.resp === 3) {
      replyList(reply, 'reducers', [reducer]);
      replyList(reply, 'sources', keys);
    }
    yield* replyReduced(reply, members, form);
  }
}

/** Reduces the rows of the same time. The first COUNT rows of a group are among the first COUNT of each member. */
function* replyReduced(reply: ReplyWriter, members: readonly Found[], form: Groups): Generator<number> {
  const [aggregate, sample] = [new Aggregate(form.reducer), new Sample()];
  const places = new Map<number, number>();
  for (const series of members) {
    yield series.read((time, [value]) => {
      aggregate.at = places.get(time) ?? addPlace(aggregate, places, time);
      aggregate.add(sample.set(time, value!), time);
    });
  }
  const ascending = Float64Array.from(places.keys()).toSorted();
  const times = (form.isReverse ? ascending.toReversed() : ascending).subarray(0, form.count);
  const write = rowWriter(reply);
  reply.array(times.length);
  for (const time of times) {
    aggregate.at = places.get(time)!;
    write(time, [aggregate.isEmpty && form.reducer === 'sum' ? NaN : aggregate.result()]);
  }
  yield times.length;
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
