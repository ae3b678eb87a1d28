/** Reads the arguments of FT.HYBRID: a search by words, one by a vector, how their rankings are combined, and the steps of an aggregation. */
import { type Value, withDoubles } from '../expression/values.ts';
import { Arguments, badArguments } from '../query/arguments.ts';
import { resultsMax } from '../query/limits.ts';
import { readCount, readNumber } from '../query/numbers.ts';
import { QueryOptions, scorerOf } from '../query/query-options.ts';
import { checkedVector, nearestOption } from '../query/vector-clauses.ts';
import type { Hit, Nearest, Query, SearchRequest } from '../query-tree.ts';
import { fieldNamed, type IndexDefinition, type VectorField } from '../schema.ts';
import { SearchError } from '../search-error.ts';
import type { Settings } from '../settings.ts';
import { type AggregatePlan, Pipeline } from './aggregate-plan.ts';

export interface HybridPlan extends AggregatePlan {
  readonly combination: Combination;
  readonly metric: VectorField['metric'];
}

export interface Combination {
  method: 'RRF' | 'LINEAR';
  /** The number of hits that are taken from each search. */
  window: number;
  constant: number;
  alpha: number;
  beta: number;
  as?: string;
}

interface VectorClause {
  readonly field: VectorField;
  readonly vector: string;
  nearest: Pick<Nearest, 'count' | 'efRuntime' | 'isExact'>;
  radius?: number;
  filter?: string;
  as?: string;
}

/** The names in `Hit.distances`. A combined hit has the two scores. */
export const HybridName = { distance: 'distance', textScore: 'text', vectorScore: 'vector' } as const;
const yieldWord = 'YIELD_SCORE_AS';

/** Returns the plan with the request for one of the two searches. */
export function planHybrid(index: IndexDefinition, args: readonly string[], settings: Settings, side: 'text' | 'vector'): HybridPlan {
  const words = new Arguments(args);
  const options = new QueryOptions(index, { ...settings, dialect: Math.max(2, settings.dialect) });
  const pipeline = new Pipeline(index, options, settings.aggregateResultsMax, true);
  const { text, as: textAs } = readText(words, options);
  const clause = readVector(words, index);
  const combination: Combination = { method: 'RRF', window: 20, constant: 60, alpha: 0.3, beta: 0.7 };
  while (!words.isAtEnd) {
    if (words.accept('COMBINE')) readCombination(words, combination);
    else if (words.accept('EXPLAINSCORE')) options.explainsScores = true;
    else if (words.peek() === 'WITHCURSOR') throw new SearchError('WITHCURSOR is not supported in FT.HYBRID');
    else if (['PARAMS', 'TIMEOUT', 'DIALECT', 'FORMAT'].includes(words.peek())) options.read(words);
    else if (!words.accept('NOSORT') && !pipeline.read(words)) words.failUnknown();
  }
  const [textQuery, filter] = [compile(options, text, 'SEARCH'), clause.filter === undefined ? undefined : compile(options, clause.filter, 'FILTER')];
  addScores(index, pipeline, [textAs, clause.as, combination.as], options.explainsScores);
  pipeline.build();
  const { properties, steps, loading } = pipeline;
  const byVector = vectorRequest(clause, filter, options, combination.window);
  const request: SearchRequest = { ...loading, ...(side === 'text' ? { ...options.requestOf(textQuery, true), order: 'score', limit: combination.window } : byVector) };
  return { request, properties, steps, rowsMax: settings.aggregateResultsMax, combination, metric: clause.field.metric, time: options.time, dialect: options.dialect };
}

function readText(words: Arguments, options: QueryOptions): { text: string; as?: string } {
  if (!words.accept('SEARCH')) throw new SearchError('SEARCH argument is required');
  const clause: ReturnType<typeof readText> = { text: words.text('SEARCH') };
  for (;;) {
    if (words.accept('SCORER')) options.scorer = scorerOf(words.text('SCORER'));
    else if (words.accept(yieldWord)) clause.as = words.text(yieldWord);
    else if (words.accept('VSIM')) return clause;
    else throw new SearchError(words.isAtEnd ? 'VSIM argument is required' : `Unknown argument \`${words.text('').slice(0, 128)}\` in SEARCH`);
  }
}

function readVector(words: Arguments, index: IndexDefinition): VectorClause {
  const name = words.text('VSIM');
  if (!name.startsWith('@')) throw new SearchError('Missing @ prefix for vector field name');
  const field = fieldNamed(index, name.slice(1));
  if (field?.type !== 'VECTOR') throw new SearchError(field === undefined ? `Unknown field \`${name.slice(1, 128)}\`` : `Expected a VECTOR field \`${field.name}\``);
  const clause: VectorClause = { field, vector: words.text('VSIM'), nearest: { count: 10 } };
  const method = ['KNN', 'RANGE'].find((each) => words.accept(each));
  if (method !== undefined) readMethod(method, pairsOf(words.list(method), method), clause);
  for (;;) {
    if (words.accept(yieldWord)) clause.as = words.text(yieldWord);
    // A second FILTER is a step.
    else if (clause.filter === undefined && words.accept('FILTER')) readFilter(words, clause);
    else return clause;
  }
}

function readMethod(method: string, pairs: Map<string, string>, clause: VectorClause): void {
  const required = method === 'KNN' ? 'K' : 'RADIUS';
  if (!pairs.has(required)) throw new SearchError(`Missing required argument ${required}`);
  for (const [name, value] of pairs) {
    if (name === yieldWord) clause.as = value;
    else if (method === 'KNN' && name === 'K') clause.nearest = { ...clause.nearest, count: countOf(name, value) };
    else if (method === 'KNN' && name !== 'AS') clause.nearest = { ...clause.nearest, ...nearestOption([name.toLowerCase(), value]) };
    else if (name === 'RADIUS') clause.radius = numberOf(name, value);
    else if (name === 'EPSILON') numberOf(name, value);
    else throw new SearchError(`Unknown argument \`${name}\` in ${method}`);
  }
}

/** Reads `query`, or `count query [POLICY policy] [BATCH_SIZE size]`. */
function readFilter(words: Arguments, clause: VectorClause): void {
  const isCounted = /^[135]$/.test(words.peek());
  const own = isCounted ? new Arguments(words.list('FILTER')) : words;
  clause.filter = own.text('FILTER');
  for (;;) {
    if (own.accept('POLICY')) clause.nearest = { ...clause.nearest, ...nearestOption(['hybrid_policy', own.text('POLICY').replace(/^adhoc$/i, 'adhoc_bf')]) };
    else if (own.accept('BATCH_SIZE')) countOf('BATCH_SIZE', own.text('BATCH_SIZE'));
    else if (isCounted && !own.isAtEnd) own.failUnknown();
    else return;
  }
}

function readCombination(words: Arguments, combination: Combination): void {
  const method = (['RRF', 'LINEAR'] as const).find((each) => words.accept(each)) ?? badArguments('COMBINE', 'Expected RRF or LINEAR');
  const pairs = pairsOf(/^\d+$/.test(words.peek()) ? words.list(method) : [], method);
  combination.method = method;
  if (method === 'LINEAR' && pairs.has('ALPHA') !== pairs.has('BETA')) throw new SearchError(`Missing value for ${pairs.has('ALPHA') ? 'BETA' : 'ALPHA'}`);
  for (const [name, value] of pairs) {
    if (name === yieldWord) combination.as = value;
    else if (name === 'WINDOW') combination.window = countOf(name, value);
    else if (method === 'RRF' && name === 'CONSTANT') combination.constant = numberOf(name, value);
    else if (method === 'LINEAR' && (name === 'ALPHA' || name === 'BETA')) combination[name === 'ALPHA' ? 'alpha' : 'beta'] = numberOf(name, value);
    else throw new SearchError(`Unknown argument \`${name}\` in ${method}`);
  }
  if (words.accept(yieldWord)) combination.as = words.text(yieldWord);
}

function compile(options: QueryOptions, text: string, clause: string): Query {
  const { query, distances, nearest } = options.compile(text);
  if (nearest !== undefined || distances.length > 0) throw new SearchError(`Vector expressions are not allowed in FT.HYBRID ${clause}`);
  return withoutTagScores(query);
}

/** In FT.HYBRID a tag only filters. */
function withoutTagScores(query: Query): Query {
  if ('children' in query) return { ...query, children: query.children.map(withoutTagScores) };
  if ('child' in query) return { ...query, child: withoutTagScores(query.child) };
  return query.kind === 'tag' ? { ...query, weight: 0 } : query;
}

/** Without LOAD a row has its key and its combined score. */
function addScores(index: IndexDefinition, pipeline: Pipeline, names: readonly (string | undefined)[], explains: boolean): void {
  const { properties, hasLoad } = pipeline;
  const readers = [(hit: Hit) => hit.distances?.[HybridName.textScore], (hit: Hit) => hit.distances?.[HybridName.vectorScore], (hit: Hit) => hit.score];
  properties.implied.set('__key', ({ key }) => key).set('__score', readers[2]!).set('__combined_score', readers[2]!);
  if (!hasLoad) properties.loaded('__key');
  if (!hasLoad && names[2] === undefined) properties.loaded('__score');
  for (const [i, name] of names.entries()) {
    if (name === undefined) continue;
    if (fieldNamed(index, name) !== undefined) throw new SearchError(`Property \`${name}\` already exists in schema`);
    if (properties.positions.has(name)) throw new SearchError(`Property \`${name}\` specified more than once`);
    properties.fromHit(name, readers[i]!);
  }
  if (!explains) return;
  properties.fromHit('score', ({ score, explanation }): Value => {
    const pair = [score, explanation!];
    withDoubles.add(pair);
    return pair;
  });
}

function vectorRequest({ field, vector: given, nearest, radius }: VectorClause, filter: Query | undefined, options: QueryOptions, window: number): Omit<SearchRequest, 'load'> {
  const isParameter = /^\$\w+$/.test(given);
  const blob = isParameter ? options.parameters.get(given.slice(1)) : given;
  if (blob === undefined) throw new SearchError(`No such parameter \`${given.slice(1, 128)}\``);
  const target = { field: field.name, vector: checkedVector(blob, field), as: HybridName.distance };
  const order = { by: target.as, isDescending: false };
  if (radius === undefined) {
    const count = Math.min(nearest.count, window);
    return { ...options.requestOf(filter ?? { kind: 'all' }, false), nearest: { ...nearest, ...target, count }, order, limit: count };
  }
  const range: Query = { kind: 'vector-range', ...target, radius };
  return { ...options.requestOf(filter === undefined ? range : { kind: 'and', children: [filter, range] }, false), order, limit: window };
}

function pairsOf(words: readonly string[], clause: string): Map<string, string> {
  if (words.length % 2 === 1) badArguments(clause, 'Expected names and values in pairs');
  const pairs = new Map<string, string>();
  for (let i = 0; i < words.length; i += 2) {
    const name = words[i]!.slice(0, 128).toUpperCase();
    if (pairs.has(name)) throw new SearchError(`Duplicate ${name} argument`);
    pairs.set(name, words[i + 1]!);
  }
  return pairs;
}

function countOf(name: string, text: string): number {
  const count = readCount(text);
  if (!(count >= 1 && count <= resultsMax)) throw new SearchError(`Invalid ${name} value`);
  return count;
}

function numberOf(name: string, text: string): number {
  const number = readNumber(text);
  if (!(number >= 0 && number < Infinity)) throw new SearchError(`Invalid ${name} value`);
  return number;
}
