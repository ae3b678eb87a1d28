/** Reads the arguments of FT.AGGREGATE, and says what shards are asked and which steps their hits go through. */
import { compileExpression, type Expression } from '../expression/compile.ts';
import { jsonTexts } from '../expression/values.ts';
import type { Grouping, SearchRequest } from '../query-tree.ts';
import { aliasedNames, Arguments, badArguments } from '../query/arguments.ts';
import { cursorIdleMsMax, stepsMax } from '../query/limits.ts';
import { QueryOptions } from '../query/query-options.ts';
import type { CursorSettings, Plan } from '../query/search-plan.ts';
import type { IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { type Settings, usualSettings } from '../settings.ts';
import { Properties } from './properties.ts';
import { foldingReducers, type Reducer, reducerOf } from './reducers.ts';
import { defaultSortedCount, type Row, sortKeysOf } from './row.ts';
import { applying, type Arrangement, arranging, filtering, grouping, type Step } from './steps.ts';

export interface AggregatePlan extends Plan {
  readonly properties: Properties;
  readonly steps: readonly Step[];
  /** The most rows of a reply without a cursor. */
  readonly rowsMax: number;
}

const defaultCursorCount = 1000;

/** `words` are the query and its options. */
export function planAggregation(index: IndexDefinition, [text, ...rest]: readonly string[], settings: Settings = usualSettings): AggregatePlan {
  const words = new Arguments(rest);
  const options = new QueryOptions(index, settings);
  const pipeline = new Pipeline(index, options, settings.aggregateResultsMax);
  let cursor: CursorSettings | undefined;
  let addsScores = false;
  while (!words.isAtEnd) {
    if (pipeline.read(words)) continue;
    if (words.accept('WITHCURSOR')) cursor = readCursor(words);
    else if (words.accept('ADDSCORES')) addsScores = true;
    else options.read(words);
  }
  const { query, nearest, distances } = options.compile(text!);
  const { properties, steps } = pipeline;
  for (const name of distances) properties.fromHit(name, (hit) => hit.distances?.[name]);
  if (addsScores) properties.fromHit('__score', ({ score }) => score);
  pipeline.build();
  const { grouping: folding } = pipeline;
  const limit = nearest?.count ?? pipeline.hitsNeeded;
  return {
    properties, steps, cursor, rowsMax: settings.aggregateResultsMax, time: options.time, dialect: options.dialect,
    request: {
      ...options.requestOf(query, addsScores), ...pipeline.loading, ...(nearest ? { nearest } : folding && { grouping: folding }), ...(limit !== undefined && { limit }),
      order: nearest === undefined ? 'age' : { by: nearest.as, isDescending: false },
    },
  };
}

/** Steps are built after the query, whose distances they may use, and the query after its options, which may stand last. */
export class Pipeline {
  readonly steps: Step[] = [];
  /** Is there if the first step is a GROUPBY that shards can begin. */
  grouping: Grouping | undefined;
  hasLoad = false;
  readonly #index: IndexDefinition;
  readonly #options: QueryOptions;
  readonly #resultsMax: number;
  /** In FT.HYBRID a SORTBY keeps all rows, and a LIMIT at the end is implied. */
  readonly #isHybrid: boolean;
  readonly #builds: (() => void)[] = [];
  #properties: Properties | undefined;
  #hasLimit = false;
  #collectsAll = false;
  /** The last step, if it is a SORTBY or a LIMIT. */
  #open: Arrangement | undefined;
  /** The first step, if it is one of these. */
  #leading: Arrangement | undefined;

  constructor(index: IndexDefinition, options: QueryOptions, resultsMax: number, isHybrid = false) {
    this.#index = index;
    this.#options = options;
    this.#resultsMax = resultsMax;
    this.#isHybrid = isHybrid;
  }

  /** Is there once the options have been read. */
  get properties(): Properties {
    return this.#properties ??= new Properties(this.#index, this.#options.loadsAllMatches);
  }

  /** What shards have to read for the steps. */
  get loading(): Pick<SearchRequest, 'load' | 'loadsContent' | 'loadsAllMatches'> {
    const { load, loadsContent, isGrouped } = this.properties;
    return { load, loadsContent: loadsContent && (!isGrouped || this.#collectsAll), loadsAllMatches: this.#options.loadsAllMatches };
  }

  /** The number of hits that a leading LIMIT lets through. */
  get hitsNeeded(): number | undefined {
    const leading = this.#leading;
    return leading === undefined || leading.keys !== undefined ? undefined : leading.offset + leading.count!;
  }

  /** Reads a step. Returns false if there is none. */
  read(words: Arguments): boolean {
    const build = this.#read(words);
    if (build !== undefined && this.#builds.push(build) > stepsMax) throw new SearchError(`Aggregation has more than ${stepsMax} steps`);
    return build !== undefined;
  }

  build(): void {
    for (const build of this.#builds) build();
    if (this.#isHybrid && !this.#hasLimit) this.#arrangement().count = defaultSortedCount;
  }

  /** Returns a function that adds the step. */
  #read(words: Arguments): (() => void) | undefined {
    if (words.accept('LOAD')) return this.#load(words);
    if (words.accept('APPLY')) return this.#apply(words);
    if (words.accept('FILTER')) return this.#filter(words.text('FILTER'));
    if (words.accept('GROUPBY')) return this.#group(words);
    if (words.accept('SORTBY')) return this.#sort(words);
    if (!words.accept('LIMIT')) return undefined;
    const window = words.window(this.#resultsMax);
    this.#hasLimit = true;
    return () => Object.assign(this.#arrangement(), window);
  }

  #load(words: Arguments): () => void {
    this.hasLoad = true;
    const names = words.accept('*') ? undefined : aliasedNames(words.list('LOAD'), 'LOAD');
    return () => {
      const { properties } = this;
      if (properties.isGrouped) throw new SearchError('LOAD cannot be applied after projectors or reducers');
      properties.loadsContent ||= names === undefined;
      for (const { name, alias } of names ?? []) properties.loaded(bare(name), alias);
    };
  }

  #apply(words: Arguments): () => void {
    const text = words.text('APPLY');
    const name = words.accept('AS') ? words.text('AS') : text;
    return () => this.#add(applying(this.#compile(text), this.properties.define(name)));
  }

  #filter(text: string): () => void {
    return () => this.#add(filtering(this.#compile(text)));
  }

  #group(words: Arguments): () => void {
    const keys = words.list('GROUPBY');
    const unmarked = keys.find((key) => !key.startsWith('@'));
    if (unmarked !== undefined) badArguments('GROUPBY', `Unknown property \`${unmarked}\`. Did you mean \`@${unmarked}\`?`);
    const reductions: { name: string; list: string[]; alias: string }[] = [];
    while (words.accept('REDUCE')) {
      const [name, list] = [words.text('REDUCE'), words.list('REDUCE')];
      reductions.push({ name, list, alias: words.accept('AS') ? words.text('AS') : `__generated_alias${name}${list.map(bare).join(',')}`.toLowerCase() });
    }
    return () => {
      const { properties } = this;
      const positions = keys.map((name) => properties.ofSchema(bare(name)));
      const reduced: number[] = [];
      const positionOf = (name: string): number => reduced[reduced.push(properties.ofSchema(bare(name))) - 1]!;
      const names = (): string[] => {
        this.#collectsAll = true;
        return [...properties.positions.keys()];
      };
      const reducers: Reducer[] = reductions.map(({ name, list }) => reducerOf(name, list, { positionOf, names }));
      if (this.steps.length === 0 && reductions.every(({ name }) => foldingReducers.includes(name.toUpperCase()))) this.grouping = properties.groupingOf(positions, reduced);
      this.properties.regroup([...keys.map(bare), ...reductions.map(({ alias }) => alias)]);
      this.#add(grouping(positions, reducers));
    };
  }

  #sort(words: Arguments): () => void {
    const keys = sortKeysOf(words.list('SORTBY'), !this.#isHybrid);
    const max = words.accept('MAX') ? words.count('MAX') : 0;
    if (max > this.#resultsMax) throw new SearchError(`MAX exceeds maximum of ${this.#resultsMax}`);
    this.#hasLimit ||= max > 0;
    return () => {
      const arrangement = this.#arrangement();
      if (arrangement.keys !== undefined) throw new SearchError('Multiple SORTBY steps are not allowed. Sort multiple fields in a single step');
      if (keys.length > 0 || !this.#isHybrid) arrangement.keys = keys.map(({ name, isDescending }) => ({ position: this.properties.ofSchema(name), isDescending }));
      if (max > 0) arrangement.count = max;
      else if (this.#isHybrid) arrangement.count ??= Infinity;
    };
  }

  #arrangement(): Arrangement {
    if (this.#open !== undefined) return this.#open;
    const arrangement: Arrangement = { offset: 0 };
    if (this.steps.push(arranging(arrangement)) === 1) this.#leading = arrangement;
    return this.#open = arrangement;
  }

  #add(step: Step): void {
    this.steps.push(step);
    this.#open = undefined;
  }

  #compile(text: string): Expression<Row> {
    return compileExpression<Row>(text, (name) => {
      const position = this.properties.ofPipeline(name);
      // An expression takes the first of all matches of a JSON path.
      return ({ values: { [position]: value } }) => (Array.isArray(value) && jsonTexts.has(value) ? value[0] ?? null : value);
    });
  }
}

function readCursor(words: Arguments): CursorSettings {
  const cursor = { count: defaultCursorCount, idleMs: cursorIdleMsMax };
  for (;;) {
    if (words.accept('COUNT')) cursor.count = words.count('COUNT') || defaultCursorCount;
    else if (words.accept('MAXIDLE')) cursor.idleMs = Math.min(words.count('MAXIDLE') || Infinity, cursorIdleMsMax);
    else return cursor;
  }
}

function bare(name: string): string {
  return name.startsWith('@') ? name.slice(1) : name;
}
