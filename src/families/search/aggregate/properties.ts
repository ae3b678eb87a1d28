/** The properties that the rows of an aggregation have at one point of it, and where those come from that hits bring. */
import { jsonTexts, toNumber, type Value } from '../expression/values.ts';
import { propertiesMax } from '../query/limits.ts';
import { notLoaded } from '../query/search-plan.ts';
import type { Grouping, Hit } from '../query-tree.ts';
import { fieldNamed, type IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import type { Row } from './row.ts';

export class Properties {
  /** What shards are asked to load. */
  readonly load: string[] = [];
  loadsContent = false;
  /** The positions in a row by name, in the order of the reply. */
  positions = new Map<string, number>();
  isGrouped = false;
  /** Properties that a hit has, and that a row gets only if a step uses them. */
  readonly implied = new Map<string, (hit: Hit) => Value | undefined>();
  readonly #index: IndexDefinition;
  readonly #loadsAllMatches: boolean;
  /** The place in `load` by the position in a row. */
  readonly #loadedAt: number[] = [];
  readonly #fromHits: [position: number, read: (hit: Hit) => Value | undefined][] = [];

  constructor(index: IndexDefinition, loadsAllMatches: boolean) {
    this.#loadsAllMatches = loadsAllMatches;
    this.#index = index;
  }

  /** Returns the position of a property that a step writes. */
  define(name: string): number {
    if (!this.positions.has(name) && this.positions.set(name, this.positions.size).size > propertiesMax) {
      throw new SearchError(`Aggregation has more than ${propertiesMax} properties`);
    }
    return this.positions.get(name)!;
  }

  /** Adds a property that each hit brings, unless there is one of that name. */
  fromHit(name: string, read: (hit: Hit) => Value | undefined): number {
    if (!this.positions.has(name)) this.#fromHits.push([this.define(name), read]);
    return this.positions.get(name)!;
  }

  /** Adds the key, a field of the index or of the hash, or a JSON path. */
  loaded(source: string, name = source): number {
    if (this.implied.has(source)) return this.fromHit(name, this.implied.get(source)!);
    if (source === '__key' || this.positions.has(name)) return this.fromHit(name, ({ key }) => key);
    const at = this.load.push(source) - 1;
    if (this.#loadsAllMatches) return this.fromHit(name, ({ values }) => matchesOf(values[at]));
    this.#loadedAt[this.positions.size] = at;
    const isNumeric = fieldNamed(this.#index, source)?.type === 'NUMERIC';
    return this.fromHit(name, ({ values }) => (isNumeric ? toNumber(values[at]) : undefined) ?? values[at] ?? undefined);
  }

  /** Returns the position of a property for SORTBY, GROUPBY or REDUCE, which load any field of the index. */
  ofSchema(name: string): number {
    return this.#find(name, name === '__key' || fieldNamed(this.#index, name) !== undefined) ?? fail(notLoaded(name));
  }

  /** Returns the position of a property for an expression, which loads only SORTABLE fields. */
  ofPipeline(name: string): number {
    const isSortable = fieldNamed(this.#index, name)?.flags.includes('SORTABLE') === true;
    return this.#find(name, isSortable) ?? fail(new SearchError(`Property \`${name}\` not loaded nor in pipeline`));
  }

  /** Returns how shards can fold their matches, if all of these positions hold loaded values. */
  groupingOf(keys: readonly number[], folded: readonly number[]): Grouping | undefined {
    const placesOf = (positions: readonly number[]): number[] => [...new Set(positions)].map((position) => this.#loadedAt[position]!);
    const isPossible = [...keys, ...folded].every((position) => position in this.#loadedAt) && this.load.length > 0;
    return isPossible ? { keys: placesOf(keys), folded: placesOf(folded) } : undefined;
  }

  /** Forgets all properties, as GROUPBY does. */
  regroup(names: readonly string[]): void {
    this.isGrouped = true;
    this.positions = new Map();
    for (const [i, name] of names.entries()) if (this.define(name) !== i) throw new SearchError(`Property \`${name}\` specified more than once`);
  }

  rowOf(hit: Hit): Row {
    const values: Row['values'] = [];
    for (const [position, read] of this.#fromHits) values[position] = read(hit);
    const { key, age, content, partial } = hit;
    return { values, content, origin: { key, age }, partial: partial && { count: partial.count, folds: this.#loadedAt.map((at) => partial.folds[at]) } };
  }

  #find(name: string, isLoadable: boolean): number | undefined {
    const isInContent = this.loadsContent && this.#index.keyType === 'HASH';
    return this.positions.get(name) ?? (!this.isGrouped && (isLoadable || isInContent || this.implied.has(name)) ? this.loaded(name) : undefined);
  }
}

/** Returns the elements of all matches of a JSON path. */
function matchesOf(text: string | null | undefined): Value | undefined {
  if (typeof text !== 'string') return undefined;
  const elements = (JSON.parse(text) as unknown[]).flat().map((each): Value =>
    (typeof each === 'boolean' ? Number(each) : typeof each === 'object' && each !== null ? JSON.stringify(each) : each as Value));
  jsonTexts.set(elements, text);
  return elements;
}

function fail(error: SearchError): never {
  throw error;
}
