/** The steps of an aggregation. Each pulls batches of rows from the one before it, so a cursor computes no more than is read. */
import type { Expression } from '../expression/compile.ts';
import { identityOf, isTrue, type Value } from '../expression/values.ts';
import { compareAges } from '../query/merge.ts';
import { bytesOf, type Work } from '../query/work.ts';
import type { Accumulator, Reducer } from './reducers.ts';
import { type Batches, batchRowsMax, defaultSortedCount, type Row, rowBytes, rowComparison, type SortKey } from './row.ts';

export interface Run {
  readonly work: Work;
  /** The number of matches, or of the groups of the last GROUPBY. */
  total: number;
  /** The number of those that a FILTER has dropped so far. */
  filteredCount: number;
}

export type Step = (input: Batches, run: Run) => Batches;

/** A SORTBY, a LIMIT, or both if one follows the other. */
export interface Arrangement {
  keys?: readonly SortKey[];
  offset: number;
  count?: number;
}

const accumulatorBytes = 300;

export function applying(expression: Expression<Row>, position: number): Step {
  return async function* apply(input, { work }) {
    for await (const rows of input) {
      let bytes = 0;
      for (const row of rows) {
        const added = bytesOf(row.values[position] = expression(row));
        work.hold(added);
        bytes += added;
        if (work.isDue) await work.pause();
      }
      yield rows;
      work.release(bytes);
    }
  };
}

export function filtering(expression: Expression<Row>): Step {
  return async function* filter(input, run) {
    const { work } = run;
    for await (const rows of input) {
      const passed: Row[] = [];
      for (const row of rows) {
        if (isTrue(expression(row))) passed.push(row);
        if (work.isDue) await work.pause();
      }
      run.filteredCount += rows.length - passed.length;
      yield passed;
    }
  };
}

/** The arrangement is read when the step runs, since a later argument may complete it. */
export function arranging(arrangement: Arrangement): Step {
  return (input, { work }) => {
    const { keys, offset, count = defaultSortedCount } = arrangement;
    return windowOf(keys === undefined ? input : sorted(input, keys, offset + count, work), offset, count);
  };
}

/** A row whose key has arrays is in the group of each combination of their elements. */
export function grouping(positions: readonly number[], reducers: readonly Reducer[]): Step {
  return async function* group(input, run) {
    const { work } = run;
    const groups = new Map<string, { readonly key: Value[]; readonly accumulators: Accumulator[]; origin: Row['origin'] }>();
    for await (const rows of input) {
      for (const row of rows) {
        for (const key of combinations(positions.map((position) => row.values[position] ?? null))) {
          const identity = identityOf(key);
          if (!groups.has(identity)) {
            work.hold(2 * bytesOf(key) + accumulatorBytes * reducers.length);
            groups.set(identity, { key, accumulators: reducers.map((reducer) => reducer(work)), origin: row.origin });
          }
          const found = groups.get(identity)!;
          if (row.origin !== undefined && compareAges(row.origin, found.origin!) < 0) found.origin = row.origin;
          for (const accumulator of found.accumulators) accumulator.add(row);
          if (work.isDue) await work.pause();
        }
      }
    }
    [run.total, run.filteredCount] = [groups.size, 0];
    let rows: Row[] = [];
    for (const { key, accumulators, origin } of groups.values()) {
      for (const accumulator of accumulators) key.push(await accumulator.result());
      if (work.isDue) await work.pause();
      if (rows.push({ values: key, origin }) < batchRowsMax) continue;
      yield rows;
      rows = [];
    }
    yield rows;
  };
}

async function* windowOf(input: Batches, offset: number, count: number): Batches {
  let seen = 0;
  for await (const rows of input) {
    yield rows.slice(Math.max(0, offset - seen), offset + count - seen);
    if ((seen += rows.length) >= offset + count) return;
  }
}

/** Keeps the first `count` rows. It sorts and cuts whenever it has twice as many. */
async function* sorted(input: Batches, keys: NonNullable<Arrangement['keys']>, count: number, work: Work): Batches {
  const compare = rowComparison(keys);
  let kept: Row[] = [];
  const cut = async (): Promise<void> => {
    kept = await work.sort(kept, compare);
    while (kept.length > count) {
      work.release(rowBytes(kept.pop()!));
      if (kept.length % batchRowsMax === 0 && work.isDue) await work.pause();
    }
  };
  for await (const rows of input) {
    for (const row of rows) work.hold(rowBytes(row));
    if (kept.push(...rows) > 2 * count) await cut();
  }
  await cut();
  for (let at = 0; at < kept.length; at += batchRowsMax) {
    const rows = kept.slice(at, at + batchRowsMax);
    for (const row of rows) work.release(rowBytes(row));
    yield rows;
  }
}

function* combinations(values: Value[], from = 0): Generator<Value[], void> {
  const at = values.findIndex((value, i) => i >= from && Array.isArray(value));
  if (at < 0) return yield values;
  const elements = values[at] as readonly Value[];
  for (const element of elements.length === 0 ? [null] : elements) yield* combinations(values.with(at, element), at + 1);
  return undefined;
}
