/** Counts the queries of a node on its main thread, for FT.INFO and for the section of INFO. */
import type { Control } from '../../channel/control.ts';
import { dialectMax } from './directive-rows.ts';
import { perNode } from './query/parked.ts';
import type { Work } from './query/work.ts';
import { type Field, indexesIn } from './schema.ts';
import { timeoutReached } from './search-error.ts';
import { settingsOf } from './settings.ts';
import { type MainNode, noteOnMain, type SearchNode } from './threads/link.ts';

export const usageOf = perNode<Control, Usage>(() => ({ queryCount: 0, queryMs: 0, dialects: new Map(), cursors: new Map() }));

interface Usage {
  queryCount: number;
  queryMs: number;
  /** A bit for each dialect that has been used, by the id of the index. */
  readonly dialects: Map<number, number>;
  /** The name of the index of each cursor that waits for its next read, by the cursor's number. */
  readonly cursors: Map<number, string>;
}

export const noteDialect = noteOnMain('dialect', ({ indexes: { control } }, id: number, dialect: number) => {
  const { dialects } = usageOf(control);
  if (!dialects.has(id)) for (const old of dialects.keys()) if (!control.definitions.all.some((each) => each.id === old)) dialects.delete(old);
  dialects.set(id, (dialects.get(id) ?? 0) | (1 << dialect));
});

/** Without an index the cursor waits no longer. */
export const noteCursor = noteOnMain('cursor', ({ indexes: { control } }, id: number, index: string | undefined) => {
  if (index === undefined) usageOf(control).cursors.delete(id);
  else usageOf(control).cursors.set(id, index);
});

const noteCut = noteOnMain('cut', (node) => (node as MainNode).indexes.cutResults.note());

/** Counts a reply that a timeout has cut, since RESP2 has no place for the warning. */
export function countIfCut(node: SearchNode, { warnings }: Work): void {
  if (warnings.values().some((warning) => warning.startsWith(timeoutReached))) noteCut(node);
}

export function dialectFigures(bits: number): [string, number][] {
  return Array.from({ length: dialectMax }, (_, i) => [`dialect_${i + 1}`, (bits >> (i + 1)) & 1]);
}

export function infoFields(control: Control): [string, string | number][] {
  const indexes = indexesIn(control.definitions.all);
  const { queryCount, queryMs, dialects, cursors } = usageOf(control);
  const settings = settingsOf(control);
  const fields = Map.groupBy(indexes.flatMap((index) => index.fields), ({ type }) => type);
  return Object.entries({
    number_of_indexes: indexes.length,
    ...Object.fromEntries([...fields].map(([type, some]) => [`fields_${type.toLowerCase()}`, fieldCounts(type, some)])),
    total_queries_processed: queryCount, total_query_execution_time_ms: Math.round(queryMs), global_idle_user: cursors.size, global_total_user: cursors.size,
    ...Object.fromEntries(dialectFigures(indexes.reduce((bits, { id }) => bits | (dialects.get(id) ?? 0), 0))),
    minimal_term_prefix: settings.affixBytesMin, maximal_prefix_expansions: settings.expansionsMax, query_timeout_ms: settings.timeoutMs,
    timeout_policy: settings.failsOnTimeout === 1 ? 'fail' : 'return', max_search_results: settings.searchResultsMax, max_aggregate_results: settings.aggregateResultsMax,
  }).map(([name, value]) => [`search_${name}`, value]);
}

function fieldCounts(type: string, fields: readonly Field[]): string {
  const flagged = (['Sortable', 'NoIndex'] as const).map((name) => [name, fields.filter(({ flags }) => flags.some((flag) => flag === name.toUpperCase())).length] as const);
  return [[type[0] + type.slice(1).toLowerCase(), fields.length] as const, ...flagged].filter(([, count]) => count > 0).map((pair) => pair.join('=')).join();
}
