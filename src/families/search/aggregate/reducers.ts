/** The functions behind REDUCE. Those that count distinct values or find quantiles are exact. */
import { Random } from '../../../base/random.ts';
import { compareForSorting, identityOf, maps, toNumber, type Value } from '../expression/values.ts';
import type { Fold } from '../query-tree.ts';
import { Arguments, badArguments } from '../query/arguments.ts';
import { resultsMax } from '../query/limits.ts';
import { readNumber } from '../query/numbers.ts';
import { addContent } from '../query/results-reply.ts';
import { bytesOf, type Work } from '../query/work.ts';
import { SearchError } from '../search-error.ts';
import { defaultSortedCount, type Row, rowBytes, rowComparison, type SortKey, sortKeysOf } from './row.ts';

/** The state of one reducer for one group. */
export interface Accumulator {
  add(row: Row): void;
  result(): Value | Promise<Value>;
}

export type Reducer = (work: Work) => Accumulator;

export interface Lookup {
  positionOf(name: string): number;
  /** Returns the names of all properties that rows have. */
  names(): string[];
}

interface ReducerArguments {
  readonly name: string;
  readonly words: Arguments;
  /** Reads the name of a property, and returns its position in rows. */
  readonly property: () => number;
  readonly properties: Lookup;
}

/** The reducers for which shards can fold their matches. */
export const foldingReducers: readonly string[] = ['COUNT', 'SUM', 'AVG', 'MIN', 'MAX'];
const sampleSizeMax = 1000;

const reducers = new Map<string, (args: ReducerArguments) => Reducer>(Object.entries({
  COUNT: () => () => {
    let count = 0;
    return { add: ({ partial }) => { count += partial?.count ?? 1; }, result: () => count };
  },
  SUM: folding('sum', 0, (sum, value) => sum + value, (sum, count) => (count === 0 ? NaN : sum)),
  AVG: folding('sum', 0, (sum, value) => sum + value, (sum, count) => sum / count),
  MIN: folding('min', Infinity, Math.min, (least) => least),
  MAX: folding('max', -Infinity, Math.max, (greatest) => greatest),
  STDDEV: standardDeviation,
  QUANTILE: quantile,
  COUNT_DISTINCT: distinct((values) => values.size),
  COUNT_DISTINCTISH: distinct((values) => values.size),
  TOLIST: distinct((values) => [...values.values()]),
  FIRST_VALUE: firstValue,
  RANDOM_SAMPLE: randomSample,
  COLLECT: collect,
}));

export function reducerOf(name: string, list: readonly string[], properties: Lookup): Reducer {
  const make = reducers.get(name.toUpperCase());
  if (make === undefined) throw new SearchError(`No such reducer: ${name.slice(0, 128)}`);
  const words = new Arguments(list);
  const reducer = make({ name, words, properties, property: () => properties.positionOf(words.text(name)) });
  return words.isAtEnd ? reducer : badArguments(name, 'Too many arguments');
}

function folding(part: keyof Fold, initial: number, fold: (folded: number, value: number) => number, finish: (folded: number, count: number) => number) {
  return ({ property }: ReducerArguments): Reducer => {
    const position = property();
    return () => {
      let [folded, count] = [initial, 0];
      const addEach = eachNumber(position, (value) => { [folded, count] = [fold(folded, value), count + 1]; });
      const add = (row: Row): void => {
        const partial = row.partial?.folds[position];
        if (partial) [folded, count] = [fold(folded, partial[part]), count + partial.count];
        else addEach(row);
      };
      return { add, result: () => finish(folded, count) };
    };
  };
}

/** The deviation of a sample, by Welford's method. */
function standardDeviation({ property }: ReducerArguments): Reducer {
  const position = property();
  return () => {
    let [count, mean, squares] = [0, 0, 0];
    const add = eachNumber(position, (value) => {
      const step = value - mean;
      mean += step / ++count;
      squares += step * (value - mean);
    });
    return { add, result: () => (count > 1 ? Math.sqrt(squares / (count - 1)) : 0) };
  };
}

function quantile({ name, words, property }: ReducerArguments): Reducer {
  const [position, share] = [property(), readNumber(words.text(name))];
  if (!(share >= 0 && share <= 1)) throw new SearchError('Percentage must be between 0.0 and 1.0');
  // The resolution only tunes Redis's estimate.
  if (!words.isAtEnd) words.count(name);
  return (work) => {
    const values: number[] = [];
    const add = eachNumber(position, (value) => {
      work.hold(bytesOf(value));
      values.push(value);
    });
    return { add, result: async () => (await work.sort(values, (a, b) => a - b))[Math.max(0, Math.ceil(share * values.length) - 1)] ?? NaN };
  };
}

function distinct(finish: (values: ReadonlyMap<string, Value>) => Value) {
  return ({ property }: ReducerArguments): Reducer => {
    const position = property();
    return (work) => {
      const values = new Map<string, Value>();
      const add = (row: Row): void => {
        for (const value of elementsOf(row.values[position])) {
          const identity = identityOf(value);
          if (values.has(identity)) continue;
          work.hold(2 * bytesOf(identity));
          values.set(identity, value);
        }
      };
      return { add, result: () => finish(values) };
    };
  };
}

function firstValue({ words, property }: ReducerArguments): Reducer {
  const position = property();
  const by = words.accept('BY') ? property() : undefined;
  const isDescending = by !== undefined && !words.accept('ASC') && words.accept('DESC');
  return (work) => {
    let first: readonly [value: Value, key: Value | undefined] | undefined;
    const add = ({ values }: Row): void => {
      const key = by === undefined ? undefined : values[by];
      if (first !== undefined && compareForSorting(key, first[1], isDescending) >= 0) return;
      work.release(bytesOf(first));
      work.hold(bytesOf(first = [values[position] ?? null, key]));
    };
    return { add, result: () => first?.[0] ?? null };
  };
}

/** Samples with a reservoir. */
function randomSample({ name, words, property }: ReducerArguments): Reducer {
  const [position, size] = [property(), words.count(name)];
  if (size > sampleSizeMax) throw new SearchError('Sample size too large');
  let random: Random | undefined;
  return (work) => {
    const sample: Value[] = [];
    let count = 0;
    const add = ({ values }: Row): void => {
      const value = values[position];
      if (value === undefined) return;
      const at = count < size ? count : (random ??= new Random(work.seed)).below(count + 1);
      count++;
      if (at >= size) return;
      work.hold(bytesOf(value) - (at < sample.length ? bytesOf(sample[at]) : 0));
      sample[at] = value;
    };
    return { add, result: () => sample };
  };
}

/** Keeps some properties of each row as a map: `FIELDS <* | count name ...> [DISTINCT] [SORTBY count name [ASC | DESC] ...] [LIMIT offset count]`. */
function collect({ name, words, properties }: ReducerArguments): Reducer {
  let [names, keys, isDistinct]: [string[] | undefined, SortKey[], boolean] = [undefined, [], false];
  let [hasContent, window]: [boolean, { offset: number; count: number } | undefined] = [false, undefined];
  while (!words.isAtEnd) {
    if (words.accept('FIELDS')) [hasContent, names] = words.accept('*') ? [true, properties.names()] : [false, words.list('FIELDS')];
    else if (words.accept('DISTINCT')) isDistinct = true;
    else if (words.accept('SORTBY')) keys = sortKeysOf(words.list('SORTBY')).map((key) => ({ ...key, position: properties.positionOf(key.name) }));
    else if (words.accept('LIMIT')) window = words.window(resultsMax);
    else badArguments(name, `Unknown argument \`${words.text(name).slice(0, 128)}\``);
  }
  if (names === undefined || (names.length === 0 && !hasContent)) badArguments(name, 'FIELDS is required');
  const columns = names.map((each) => [each.replace(/^@/, ''), properties.positionOf(each)] as const);
  const { offset, count } = window ?? { offset: 0, count: keys.length > 0 ? defaultSortedCount : Infinity };
  const entryOf = ({ values, content }: Row): Value[] => {
    const entry = new Map(columns.flatMap(([column, position]) => (values[position] === undefined ? [] : [[column, values[position]]])));
    addContent(entry, hasContent ? content : []);
    return [...entry].flat();
  };
  return (work) => {
    const rows: Row[] = [];
    const add = (row: Row): void => {
      if (keys.length === 0 && !isDistinct && rows.length === offset + count) return;
      work.hold(rowBytes(row));
      rows.push(row);
    };
    const result = async (): Promise<Value> => {
      const entries = new Map<string | number, Value[]>();
      for (const row of keys.length === 0 ? rows : await work.sort(rows, rowComparison(keys))) {
        if (entries.size === offset + count) break;
        const entry = entryOf(row);
        maps.add(entry);
        entries.set(isDistinct ? identityOf(entry) : entries.size, entry);
        if (work.isDue) await work.pause();
      }
      return [...entries.values()].slice(offset);
    };
    return { add, result };
  };
}

function eachNumber(position: number, use: (value: number) => void): Accumulator['add'] {
  return ({ values }) => {
    for (const value of elementsOf(values[position])) {
      const number = toNumber(value);
      if (number !== undefined) use(number);
    }
  };
}

function elementsOf(value: Value | undefined): readonly Value[] {
  if (value === undefined || value === null) return [];
  return typeof value === 'object' ? value : [value];
}
