/** Finds the series of the client's database whose labels match filters such as `l=v`, `l!=v`, `l=`, `l!=`, `l=(a,b)` and `l!=(a,b)`. */
import { SlotMark } from '../../channel/control.ts';
import type { Call } from '../../commands/call/call.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { invalidFilter, noMatcher, reject } from './errors.ts';
import { findPeer } from './links.ts';
import { Series } from './series.ts';
import { storeOf } from './store.ts';

export interface Filter {
  readonly name: string;
  /** Without values, the filter asks whether the label is there at all. */
  readonly values: ReadonlySet<string>;
  /** Whether the series has to have such a label, or must not. */
  readonly isWanted: boolean;
}

export interface Match {
  readonly key: string;
  readonly labels: readonly string[];
  readonly series: Series;
}

/** For more filters, the labels of a series are looked up by their names. */
const scannedFiltersMax = 16;

export function parseFilters(texts: readonly string[]): Filter[] {
  const filters = texts.map(parseFilter);
  return filters.some(namesValues) ? filters : reject(noMatcher);
}

/** Returns the matches in the order of their keys. The command holds all shards. */
export function findMatches(call: Call, filters: readonly Filter[]): Match[] {
  const matches = call.heldKeyspaces().flatMap((keyspace) => [...candidates(keyspace, filters)].flatMap((head) => {
    const series = new Series(keyspace.arena, head);
    const { labels } = series;
    if (!passes(labels, filters)) return [];
    const { key } = series;
    // The index also has the series of other databases, and those that wait to be freed.
    const found = findPeer(call, key);
    if (found?.series.head !== head || call.control.leftoverSlots[found.slot] === 1) return [];
    return (call.control.slotMarks[found.slot]! & SlotMark.hidden) === 0 ? [{ key, labels, series }] : [];
  }));
  return matches.toSorted((a, b) => (a.key < b.key ? -1 : 1));
}

export function labelValue(labels: readonly string[], name: string): string | undefined {
  return labels.find((_, i) => i % 2 === 1 && labels[i - 1] === name);
}

function parseFilter(text: string): Filter {
  const isNegated = text.includes('!=');
  const at = text.indexOf(isNegated ? '!=' : '=');
  if (at <= 0) reject(invalidFilter);
  const rest = text.slice(at + (isNegated ? 2 : 1));
  const isList = rest.startsWith('(');
  const values = rest === '' ? [] : isList ? rest.slice(1, -1).split(',') : [rest];
  if (isList && (!rest.endsWith(')') || (rest !== '()' && values.includes('')))) reject(invalidFilter);
  return { name: text.slice(0, at), values: new Set(values), isWanted: isNegated === (values.length === 0) };
}

function namesValues({ isWanted, values }: Filter): boolean {
  return isWanted && values.size > 0;
}

/** Returns the heads that the most selective filter leaves. */
function candidates(keyspace: Keyspace, filters: readonly Filter[]): Set<number> {
  const { index } = storeOf(keyspace);
  if (filters.length === 0) return index.all();
  const sized = filters.filter(namesValues).map((filter) => ({
    ...filter,
    size: filter.values.values().reduce((sum, value) => sum + index.count(filter.name, value), 0),
  }));
  const { name, values } = sized.reduce((best, filter) => (filter.size < best.size ? filter : best));
  const heads = new Set<number>();
  for (const value of values) index.collect(name, value, heads);
  return heads;
}

function passes(labels: readonly string[], filters: readonly Filter[]): boolean {
  if (filters.length <= scannedFiltersMax) {
    return filters.every((filter) => hasLabel(labels, filter) === filter.isWanted);
  }
  const byName = Map.groupBy(labels, (_, i) => labels[i - (i % 2)]);
  return filters.every((filter) => hasLabel(byName.get(filter.name) ?? [], filter) === filter.isWanted);
}

function hasLabel(labels: readonly string[], { name, values }: Filter): boolean {
  return labels.some((text, i) => i % 2 === 0 && text === name && (values.size === 0 || values.has(labels[i + 1]!)));
}
