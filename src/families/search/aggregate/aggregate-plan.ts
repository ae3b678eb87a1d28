/** Reads the arguments of FT.AGGREGATE, and says what shards are asked and which steps their hits go through. */
import { compileExpression, type Expression } from '../expression/compile.ts';
import { aliasedNames, Arguments, badArguments } from '../query/arguments.ts';
import { cursorIdleMsMax, resultsMax, stepsMax } from '../query/limits.ts';
import { QueryOptions } from '../query/query-options.ts';
import type { CursorSettings, Plan } from '../query/search-plan.ts';
import type { IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import { Properties } from './properties.ts';
import { type Reducer, reducerOf } from './reducers.ts';
import type { Row } from './row.ts';
import { applying, type Arrangement, arranging, filtering, grouping, type Step } from './steps.ts';

export interface AggregatePlan extends Plan {
  readonly properties: Properties;
  readonly steps: readonly Step[];
}

const defaultCursorCount = 1000;

/** `words` are the query and its options. */
export function planAggregation(index: IndexDefinition, [text, ...rest]: readonly string[]): AggregatePlan {
  const words = new Arguments(rest);
  const options = new QueryOptions(index);
  const pipeline = new Pipeline(index);
  // Steps are built after the query, whose distances they may use, and the query after its options, which may stand last.
  const builds: (() => void)[] = [];
  let cursor: CursorSettings | undefined;
  let addsScores = false;
  while (!words.isAtEnd) {
    const build = pipeline.read(words);
    if (build !== undefined) builds.push(build);
    else if (words.accept('WITHCURSOR')) cursor = readCursor(words);
    else if (words.accept('ADDSCORES')) addsScores = true;
    else options.read(words);
  }
  if (builds.length > stepsMax) throw new SearchError(`Aggregation has more than ${stepsMax} steps`);
  const { query, nearest, distances } = options.compile(text!);
  const { properties, steps } = pipeline;
  for (const name of distances) properties.fromHit(name, (hit) => hit.distances?.[name]);
  if (addsScores) properties.fromHit('__score', ({ score }) => score);
  for (const build of builds) build();
  const { load, loadsContent } = properties;
  if (load.length > 0 || loadsContent) options.requireDialectForValues();
  const limit = nearest?.count ?? pipeline.hitsNeeded;
  return {
    properties, steps, cursor, timeoutMs: options.timeoutMs,
    request: {
      index: index.name, query, ...(nearest && { nearest }), ...(addsScores && { scorer: options.scorer }), ...(limit !== undefined && { limit }),
      order: nearest === undefined ? 'age' : { by: nearest.as, isDescending: false }, load, loadsContent: loadsContent && !properties.isGrouped,
    },
  };
}

class Pipeline {
  readonly properties: Properties;
  readonly steps: Step[] = [];
  /** The last step, if it is a SORTBY or a LIMIT. */
  #open: Arrangement | undefined;
  /** The first step, if it is one of these. */
  #leading: Arrangement | undefined;

  constructor(index: IndexDefinition) {
    this.properties = new Properties(index);
  }

  /** The number of hits that a leading LIMIT lets through. */
  get hitsNeeded(): number | undefined {
    const leading = this.#leading;
    return leading === undefined || leading.keys !== undefined ? undefined : leading.offset + leading.count!;
  }

  /** Reads a step if there is one, and returns a function that adds it. */
  read(words: Arguments): (() => void) | undefined {
    if (words.accept('LOAD')) return this.#load(words);
    if (words.accept('APPLY')) return this.#apply(words);
    if (words.accept('FILTER')) return this.#filter(words.text('FILTER'));
    if (words.accept('GROUPBY')) return this.#group(words);
    if (words.accept('SORTBY')) return this.#sort(words);
    if (!words.accept('LIMIT')) return undefined;
    const window = words.window();
    return () => Object.assign(this.#arrangement(), window);
  }

  #load(words: Arguments): () => void {
    const { properties } = this;
    const names = words.accept('*') ? undefined : aliasedNames(words.list('LOAD'), 'LOAD');
    return () => {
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
      const positionOf = (name: string): number => this.properties.ofSchema(bare(name));
      const positions = keys.map(positionOf);
      const reducers: Reducer[] = reductions.map(({ name, list }) => reducerOf(name, list, positionOf));
      this.properties.regroup([...keys.map(bare), ...reductions.map(({ alias }) => alias)]);
      this.#add(grouping(positions, reducers));
    };
  }

  #sort(words: Arguments): () => void {
    const list = new Arguments(words.list('SORTBY'));
    const keys: { name: string; isDescending: boolean }[] = [];
    while (!list.isAtEnd) {
      const name = list.text('SORTBY');
      if (!name.startsWith('@')) throw new SearchError(`MISSING ASC or DESC after sort field (${name.slice(0, 128)})`);
      keys.push({ name: bare(name), isDescending: !list.accept('ASC') && list.accept('DESC') });
    }
    const max = words.accept('MAX') ? words.count('MAX') : 0;
    if (max > resultsMax) throw new SearchError(`MAX exceeds maximum of ${resultsMax}`);
    return () => {
      const arrangement = this.#arrangement();
      if (arrangement.keys !== undefined) throw new SearchError('Multiple SORTBY steps are not allowed. Sort multiple fields in a single step');
      arrangement.keys = keys.map(({ name, isDescending }) => ({ position: this.properties.ofSchema(name), isDescending }));
      if (max > 0) arrangement.count = max;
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
      return ({ values }) => values[position];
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
