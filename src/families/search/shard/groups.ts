/** Folds the matches of an aggregation that begins with GROUPBY, so that the main thread gets one hit for each group. */
import { toNumber } from '../expression/values.ts';
import { compareAges } from '../query/merge.ts';
import type { Fold, Grouping, Hit, SearchRequest } from '../query-tree.ts';
import { Fact } from './document.ts';
import type { Found } from './found.ts';
import type { ShardIndex } from './shard-index.ts';
import { Place, type Source } from './source.ts';

interface Group extends Pick<Required<Hit>, 'values' | 'partial'> {
  /** Its oldest document, which gives the group its place. */
  first: number;
}

/** These bound the worker's heap. Further matches go to the main thread one by one. */
const [groupsMax, keyBytesMax] = [10_000, 256];

export class Groups {
  readonly #index: ShardIndex;
  readonly #source: Source;
  readonly #grouping: Grouping;
  readonly #places: readonly Place[];
  /** The column of each loaded NUMERIC field, and else -1. */
  readonly #columns: readonly number[];
  readonly #groups = new Map<string | null, Group>();
  readonly #values: (string | null)[];

  constructor(index: ShardIndex, source: Source, { load, grouping }: SearchRequest) {
    const { fields } = index.definition;
    const numbers = load.map((name) => fields.findIndex((field) => field.name === name));
    this.#index = index;
    this.#source = source;
    this.#grouping = grouping!;
    this.#places = numbers.map((number, at) => new Place(fields[number]?.path ?? load[at]!));
    this.#columns = numbers.map((number) => (fields[number]?.type === 'NUMERIC' ? index.columns.findIndex(({ field }) => field === number) : -1));
    this.#values = load.map(() => null);
  }

  /** Adds a document whose key has not changed. Returns false if it has to be a hit of its own. */
  add(document: number, nowMs: number): boolean {
    const { documents } = this.#index;
    const group = this.#index.openKey(document, nowMs) ? this.#groupOf(document) : undefined;
    if (group === undefined) return false;
    if ((documents.fact(document, Fact.age) - documents.fact(group.first, Fact.age) || documents.compareKeys(document, group.first)) < 0) group.first = document;
    group.partial.count++;
    for (const at of this.#grouping.folded) addTo(group.partial.folds[at]!, this.#numberOf(document, at));
    return true;
  }

  /** Returns the groups by age. */
  all(): Found[] {
    const { documents } = this.#index;
    const hits = [...this.#groups.values()].map(({ first, ...group }) => ({ key: documents.key(first), age: documents.fact(first, Fact.age), score: 0, ...group }));
    return hits.toSorted(compareAges).map((hit) => ({ hit, slot: 0, serial: 0 }));
  }

  #groupOf(document: number): Group | undefined {
    const { keys, folded } = this.#grouping;
    const values = this.#values;
    for (const at of keys) values[at] = this.#source.text(this.#places[at]!);
    const identity = keys.length === 1 ? values[keys[0]!]! as string | null : JSON.stringify(values);
    let group = this.#groups.get(identity);
    if (group === undefined && this.#groups.size < groupsMax && (identity?.length ?? 0) <= keyBytesMax) {
      const folds = values.map((_, at) => (folded.includes(at) ? { count: 0, sum: 0, min: Infinity, max: -Infinity } : null));
      this.#groups.set(identity, group = { first: document, values: [...values], partial: { count: 0, folds } });
    }
    return group;
  }

  #numberOf(document: number, at: number): number | undefined {
    const { documents } = this.#index;
    const column = this.#columns[at]!;
    const first = column < 0 ? 0 : documents.valuesAt(document, column);
    return first !== 0 && documents.valuesAt(document, column + 1) === first + 1 ? documents.arena.f64[first] : toNumber(this.#source.text(this.#places[at]!));
  }
}

function addTo(fold: Fold, value: number | undefined): void {
  if (value === undefined) return;
  fold.count++;
  fold.sum += value;
  fold.min = Math.min(fold.min, value);
  fold.max = Math.max(fold.max, value);
}
