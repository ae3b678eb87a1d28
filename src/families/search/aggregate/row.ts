/** The rows that flow through the steps of an aggregation. */
import { compareForSorting, type Value } from '../expression/values.ts';
import type { Hit, PartialGroup } from '../query-tree.ts';
import { Arguments } from '../query/arguments.ts';
import { compareAges } from '../query/merge.ts';
import { bytesOf } from '../query/work.ts';
import { SearchError } from '../search-error.ts';

export interface Row {
  /** By the positions that the plan has given to the properties. */
  readonly values: (Value | undefined)[];
  /** What LOAD * has loaded: names and values by turns. */
  readonly content?: readonly string[] | undefined;
  /** The document that the row has come from, which decides ties. */
  readonly origin?: Pick<Hit, 'key' | 'age'> | undefined;
  /** Is there if the row stands for many that a shard has folded. Its folds are by the positions of properties. */
  readonly partial?: PartialGroup | undefined;
}

export interface SortKey {
  readonly position: number;
  readonly isDescending: boolean;
}

export type Batches = AsyncGenerator<Row[], void>;

/** The most rows that a step passes on at once. */
export const batchRowsMax = 1000;
/** The number of rows that SORTBY keeps without MAX or LIMIT. */
export const defaultSortedCount = 10;

export function rowBytes({ values, content }: Row): number {
  return bytesOf(values) + bytesOf(content);
}

/** Reads `@name [ASC | DESC] ...`. */
export function sortKeysOf(words: readonly string[], needsMarks = true): { name: string; isDescending: boolean }[] {
  const list = new Arguments(words);
  const keys = [];
  while (!list.isAtEnd) {
    const name = list.text('SORTBY');
    if (needsMarks && !name.startsWith('@')) throw new SearchError(`MISSING ASC or DESC after sort field (${name.slice(0, 128)})`);
    keys.push({ name: name.replace(/^@/, ''), isDescending: !list.accept('ASC') && list.accept('DESC') });
  }
  return keys;
}

export function rowComparison(keys: readonly SortKey[]): (a: Row, b: Row) => number {
  return (a, b) => {
    for (const { position, isDescending } of keys) {
      const order = compareForSorting(a.values[position], b.values[position], isDescending);
      if (order !== 0) return order;
    }
    return a.origin === undefined || b.origin === undefined ? 0 : compareAges(a.origin, b.origin);
  };
}
