/** Turns a query into matchers for one index. */
import { distanceMeters } from '../../../structures/geo/geo-distance.ts';
import type { Query, SearchRequest, Statistics, VectorRange } from '../query-tree.ts';
import type { Field } from '../schema.ts';
import { shapeTest } from '../shapes.ts';
import { isTermQuery, nodesOf, type TermQuery } from '../statistics.ts';
import { DocumentWord } from './document.ts';
import { fieldNumber, groupOf } from './expansion.ts';
import { among, Intersection, type Matcher, nothing, scanning, TermMatcher, Union, ValueMatcher, type ValueTest, weighted } from './matchers.ts';
import { intervalsAround, valueOfPoint } from './number-lists.ts';
import type { Profiler } from './profiler.ts';
import type { Reader } from './readers.ts';
import { Scoring } from './scoring.ts';
import type { Column } from './column.ts';
import type { ShardIndex } from './shard-index.ts';
import type { Steps } from './steps.ts';
import { missingGroup } from './terms.ts';
import { VectorSearch } from './vector-search.ts';

export class Plan {
  readonly scoring: Scoring;
  /** The distances that hits have, by their names. Each is undefined for a document that is not in its range. */
  readonly distances = new Map<string, (document: number) => number | undefined>();
  readonly request: SearchRequest;
  /** The matcher of the whole query, once it is built. */
  root: Matcher = nothing;
  readonly #index: ShardIndex;
  readonly #terms: ReadonlyMap<Query, Statistics['terms'][number]>;
  readonly #reader: Reader | undefined;
  readonly #profiler: Profiler | undefined;

  /** An index that does not change needs no reader. */
  constructor(index: ShardIndex, request: SearchRequest, statistics: Statistics, { reader, profiler }: { reader?: Reader; profiler?: Profiler | undefined } = {}) {
    this.scoring = new Scoring(index, request, statistics);
    this.request = request;
    this.#index = index;
    this.#terms = new Map(nodesOf(request.query).filter(isTermQuery).map((node, i) => [node, statistics.terms[i]!]));
    this.#reader = reader;
    this.#profiler = profiler;
  }

  *build(): Steps<Matcher> {
    return this.root = yield* this.#matcherOf(this.request.query);
  }

  documentsOf(keys: readonly string[]): Set<number> {
    const index = this.#index;
    const wanted = new Set(keys);
    const removed = this.#reader?.removedDocuments().filter((document) => wanted.has(index.documents.key(document))) ?? [];
    return new Set([...removed, ...keys.map((key) => index.find(Buffer.from(key, 'latin1'), 0, key.length)).filter((document) => document !== 0 && (this.#reader?.sees(document) ?? true))]);
  }

  vectorSearch(field: string, blob: string): VectorSearch {
    const { vectors, number } = this.#column(field, 'VECTOR');
    return new VectorSearch(vectors!, this.#index.documents, number, blob);
  }

  *#matcherOf(query: Query): Steps<Matcher> {
    const bare = yield* this.#unweighted(query);
    yield;
    if (bare === nothing) return bare;
    const matcher = query.weight === undefined ? bare : weighted(bare, query.weight);
    return this.#profiler?.watch(query, matcher) ?? matcher;
  }

  *#unweighted(query: Query): Steps<Matcher> {
    const index = this.#index;
    const children: Matcher[] = [];
    for (const child of 'children' in query ? query.children : 'child' in query ? [query.child] : []) children.push(yield* this.#matcherOf(child));
    const [only = nothing] = children;
    switch (query.kind) {
      case 'none':
        return nothing;
      case 'all':
        return {
          ...scanning(index, () => true, (document) => this.scoring.ofTerm(1, 1, index.documents.word(document, DocumentWord.length))),
          explain: (document, weight) => this.scoring.explainTerm('*', weight, { rarity: 1, counted: 1, length: index.documents.word(document, DocumentWord.length) }),
        };
      case 'and': {
        const { slop, isInOrder = false } = query;
        const isNear = (slop !== undefined || isInOrder) && !index.definition.options.includes('NOOFFSETS');
        if (children.length < 2) return only;
        if (children.includes(nothing)) return nothing;
        const intersection = new Intersection(children, isNear ? { slop: slop ?? Infinity, isInOrder } : undefined, this.scoring);
        yield* intersection.prepare();
        return intersection;
      }
      case 'or': {
        const some = children.filter((child) => child !== nothing);
        return some.length < 2 ? some[0] ?? nothing : new Union(some, this.scoring);
      }
      case 'not':
        return scanning(index, (document) => !only.has(document));
      case 'optional':
        return {
          ...scanning(index, () => true, (document) => (only.has(document) ? only.score(document) : 0)),
          positions: (document) => (only.has(document) ? only.positions?.(document) ?? [] : []),
          explain: (document, weight) => (only.has(document) ? only.explain?.(document, weight) : undefined) ?? 'Frequency 0 -> value 0',
        };
      case 'text':
      case 'tag':
        return this.#ofTerms(query);
      case 'missing': {
        const term = index.terms.find(missingGroup(fieldNumber(index.definition, query.field)), '');
        return !this.#isInUse(term) ? nothing : weighted(new TermMatcher(index, { terms: [term], rarities: [0], fields: undefined }, this.scoring), 0);
      }
      case 'range':
        return this.#ofValues(this.#column(query.field, 'NUMERIC'), rangeTest(query));
      case 'circle':
        return this.#ofValues(this.#column(query.field, 'GEO'), circleTest(query));
      case 'shape': {
        const { number } = this.#column(query.field, 'GEOSHAPE');
        const { documents } = index;
        const test = shapeTest(query.relation, query.shape);
        return scanning(index, (document) => test(documents.arena.f64, documents.valuesAt(document, number), documents.valuesAt(document, number + 1)));
      }
      case 'keys':
        return among(this.documentsOf(query.keys));
      case 'vector-range':
        return yield* this.#ofVectorRange(query);
    }
  }

  #ofTerms(query: TermQuery): Matcher {
    const index = this.#index;
    const group = groupOf(index, query);
    const found = this.#terms.get(query)!.map(([text, count]) => ({ term: index.terms.find(group, text), count })).filter(({ term }) => this.#isInUse(term));
    this.#profiler?.noteTerms(query, this.#terms.get(query)!);
    if (found.length === 0) return nothing;
    const names = query.kind === 'text' && !index.definition.options.includes('NOFIELDS') ? query.fields : undefined;
    const fields = names && new Set(names.map((name) => fieldNumber(index.definition, name)));
    const isEverywhere = index.definition.fields.every(({ type }, number) => type !== 'TEXT' || fields?.has(number));
    return new TermMatcher(index, {
      terms: found.map(({ term }) => term), rarities: found.map(({ count }) => this.scoring.rarityOf(count)), fields: isEverywhere ? undefined : fields,
    }, this.scoring);
  }

  /** A term without documents may be dropped at any time. */
  #isInUse(term: number): boolean {
    return term !== 0 && this.#index.terms.documentCount(term) > 0;
  }

  #ofValues(column: Column, test: ValueTest): Matcher {
    return column.list === 0 ? nothing : new ValueMatcher(this.#index, column, test);
  }

  *#ofVectorRange({ field, vector, radius, as }: VectorRange): Steps<Matcher> {
    const search = this.vectorSearch(field, vector);
    const found = yield* search.withinByGraph(radius, (document) => this.#reader?.sees(document) ?? true);
    const distanceOf = (document: number): number | undefined => {
      const distance = found === undefined ? search.distanceOf(document) : found.get(document);
      return distance !== undefined && distance <= radius ? distance : undefined;
    };
    if (as !== undefined) this.distances.set(as, distanceOf);
    return found === undefined ? scanning(this.#index, (document) => distanceOf(document) !== undefined) : among(found);
  }

  #column(name: string, type: Field['type']): Column {
    const number = fieldNumber(this.#index.definition, name, type);
    return this.#index.columns.find(({ field }) => field === number)!;
  }
}

function rangeTest({ min = -Infinity, max = Infinity, excludesMin = false, excludesMax = false }: Extract<Query, { kind: 'range' }>): ValueTest {
  return {
    intervals: min <= max ? [[min, max]] : [],
    accepts: (f64, at) => (excludesMin ? f64[at]! > min : f64[at]! >= min) && (excludesMax ? f64[at]! < max : f64[at]! <= max),
    listedValue: (f64, at) => f64[at]!,
  };
}

function circleTest({ longitude, latitude, radiusMeters }: Extract<Query, { kind: 'circle' }>): ValueTest {
  return {
    intervals: intervalsAround(longitude, latitude, radiusMeters),
    accepts: (f64, at) => distanceMeters(longitude, latitude, f64[at]!, f64[at + 1]!) <= radiusMeters,
    listedValue: (f64, at) => valueOfPoint(f64[at]!, f64[at + 1]!),
  };
}
