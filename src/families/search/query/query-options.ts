/** The options that FT.SEARCH, FT.AGGREGATE and FT.EXPLAIN share, and the query that follows from them. */
import { dialectMax, scorers } from '../directive-rows.ts';
import type { Query, Scorer, SearchRequest, TimeLimit } from '../query-tree.ts';
import { fieldNamed, type IndexDefinition } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import type { Settings } from '../settings.ts';
import { languages } from '../text/words.ts';
import { type Arguments, badArguments } from './arguments.ts';
import { type Bound, circleOf, rangeOf } from './filters.ts';
import { lower, type Scope } from './lower.ts';
import { readCount, readNumber } from './numbers.ts';
import { parseQuery } from './parser.ts';
import type { ParsedQuery, Syntax } from './syntax.ts';

export interface CompiledQuery extends ParsedQuery {
  readonly query: Query;
  readonly scope: Scope;
}

const expanders = ['SBSTEM', 'PHONETIC', 'SYNONYM'];

export class QueryOptions {
  dialect: number;
  readonly parameters = new Map<string, string>();
  keepsStopWords = false;
  scorer: Scorer;
  explainsScores = false;
  time: TimeLimit;
  readonly #settings: Settings;
  #payload: string | undefined;
  readonly #index: IndexDefinition;
  readonly #filters: Syntax[] = [];
  #scope: Scope;
  #keys: readonly string[] | undefined;

  constructor(index: IndexDefinition, settings: Settings) {
    this.dialect = settings.dialect;
    this.scorer = scorers[settings.scorer]!;
    this.time = { timeoutMs: settings.timeoutMs, countsWaits: false, isLenient: settings.failsOnTimeout === 0 };
    this.#settings = settings;
    this.#index = index;
    this.#scope = { index, language: index.language, isVerbatim: false, affixBytesMin: settings.affixBytesMin };
  }

  get language(): string {
    return this.#scope.language;
  }

  /** Returns what every request of the query has. */
  requestOf(query: Query, isScored: boolean): Pick<SearchRequest, 'index' | 'query' | 'expansionsMax' | 'scorer' | 'tanhFactor' | 'payload' | 'explainsScores'> {
    const { expansionsMax, tanhFactor } = this.#settings;
    const scoring = { scorer: this.scorer, tanhFactor, explainsScores: this.explainsScores, ...(this.#payload !== undefined && { payload: this.#payload }) };
    return { index: this.#index.name, query, expansionsMax, ...(isScored && scoring) };
  }

  /** Reads one option, or throws if there is none that it knows. */
  read(words: Arguments): void {
    if (words.accept('DIALECT')) this.dialect = dialectOf(words);
    else if (words.accept('PARAMS')) this.#readParameters(words.list('PARAMS'));
    else if (words.accept('TIMEOUT')) this.time = { ...this.time, timeoutMs: words.count('TIMEOUT'), countsWaits: true };
    else if (words.accept('PAYLOAD')) this.#payload = words.text('PAYLOAD');
    else if (words.accept('SCORER')) this.scorer = scorerOf(words.text('SCORER'));
    else if (words.accept('NOSTOPWORDS')) this.keepsStopWords = true;
    else if (words.accept('INKEYS')) this.#keys = words.list('INKEYS');
    else if (words.accept('FILTER')) this.#readRange(words);
    else if (words.accept('GEOFILTER')) this.#readCircle(words);
    else if (words.accept('FORMAT')) requireStringFormat(words.text('FORMAT'));
    // Counts are always exact.
    else if (!words.accept('WITHCOUNT') && !words.accept('WITHOUTCOUNT')) this.#scope = { ...this.#scope, ...this.#readScope(words) };
  }

  compile(text: string): CompiledQuery {
    const parsed = parseQuery(text, this.#index, this);
    const scope = this.#scope;
    const parts = [parsed.root ?? { kind: 'none' } as const, ...this.#filters].map((part) => lower(part, scope));
    if (this.#keys !== undefined) parts.push({ kind: 'keys', keys: this.#keys });
    return { ...parsed, scope, query: parts.length === 1 ? parts[0]! : { kind: 'and', children: parts } };
  }

  /** Whether a JSON path gives all of its matches. */
  get loadsAllMatches(): boolean {
    return this.dialect > 2 && this.#index.keyType === 'JSON';
  }

  #readScope(words: Arguments): Partial<Scope> {
    if (words.accept('VERBATIM')) return { isVerbatim: true };
    if (words.accept('INORDER')) return { isInOrder: true };
    if (words.accept('SLOP')) return { slop: words.accept('-1') ? -1 : words.count('SLOP') };
    if (words.accept('EXPANDER')) {
      // Redis takes the usual expansions for a name that it does not know.
      const expander = words.text('EXPANDER').toUpperCase();
      return expanders.includes(expander) ? { expander } : {};
    }
    if (words.accept('INFIELDS')) {
      const names = new Set(words.list('INFIELDS'));
      return names.size === 0 ? {} : { fields: this.#index.fields.filter(({ name, type }) => type === 'TEXT' && names.has(name)).map(({ name }) => name) };
    }
    if (!words.accept('LANGUAGE')) return words.failUnknown();
    const language = words.text('LANGUAGE').toLowerCase();
    if (!languages.includes(language)) throw new SearchError('No such language');
    return { language };
  }

  #readParameters(pairs: readonly string[]): void {
    if (this.parameters.size > 0) throw new SearchError('Multiple PARAMS are not allowed. Parameters can be defined only once');
    if (pairs.length === 0 || pairs.length % 2 === 1) throw new SearchError('Parameters must be specified in PARAM VALUE pairs');
    for (let i = 0; i < pairs.length; i += 2) {
      if (this.parameters.has(pairs[i]!)) throw new SearchError(`Duplicate parameter \`${pairs[i]}\``);
      this.parameters.set(pairs[i]!, pairs[i + 1]!);
    }
  }

  #readRange(words: Arguments): void {
    this.#addFilter('NUMERIC', rangeOf(words.text('FILTER'), boundOf(words.text('FILTER'), 'lower'), boundOf(words.text('FILTER'), 'upper')));
  }

  #readCircle(words: Arguments): void {
    const number = (): number => readNumber(words.text('GEOFILTER'));
    this.#addFilter('GEO', circleOf(words.text('GEOFILTER'), [number(), number(), number()], words.text('GEOFILTER')));
  }

  #addFilter(type: 'NUMERIC' | 'GEO', filter: Syntax & { readonly field: string }): void {
    this.#filters.push(fieldNamed(this.#index, filter.field)?.type === type ? filter : { kind: 'none' });
  }
}

function dialectOf(words: Arguments): number {
  const dialect = words.isAtEnd ? NaN : readCount(words.text('DIALECT'));
  if (!(dialect >= 1 && dialect <= dialectMax)) throw new SearchError(`DIALECT requires a non negative integer >=1 and <= ${dialectMax}`);
  return dialect;
}

export function scorerOf(name: string): Scorer {
  if (!scorers.includes(name as Scorer)) throw new SearchError(`No such scorer ${name.slice(0, 128)}`);
  return name as Scorer;
}

function requireStringFormat(format: string): void {
  if (format.toUpperCase() !== 'STRING') badArguments('FORMAT', 'only STRING is supported');
}

function boundOf(text: string, side: string): Bound {
  const value = readNumber(text.replace(/^\(/, ''));
  if (Number.isNaN(value)) throw new SearchError(`Bad ${side} range: ${text.slice(0, 128)}`);
  return { value, isExcluded: text.startsWith('(') };
}
