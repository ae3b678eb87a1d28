/** Counts what the matchers of a search do, for FT.PROFILE. */
import type { Clock } from '../../../base/clock.ts';
import type { Profile, Query, SearchRequest } from '../query-tree.ts';
import type { TermQuery } from '../statistics.ts';
import type { Matcher } from './matchers.ts';

interface Counts {
  /** The documents that a matcher has listed or has been asked about. */
  reads: number;
  ms: number;
  readonly estimate: number;
}

const types: Readonly<Record<Query['kind'], string>> = {
  all: 'WILDCARD', none: 'EMPTY', and: 'INTERSECT', or: 'UNION', not: 'NOT', optional: 'OPTIONAL', text: 'TEXT', tag: 'TAG', range: 'NUMERIC', circle: 'GEO',
  shape: 'GEO-SHAPE', missing: 'MISSING', keys: 'ID-LIST', 'vector-range': 'METRIC - VECTOR DISTANCE',
};

export class Profiler {
  readonly #clock: Clock;
  readonly #request: SearchRequest;
  readonly #counts = new Map<Query, Counts>();
  readonly #terms = new Map<Query, readonly (readonly [string, number])[]>();
  /** When the search began, and when each of its phases ended. */
  readonly #timesMs: number[];

  constructor(clock: Clock, request: SearchRequest) {
    this.#clock = clock;
    this.#request = request;
    this.#timesMs = [clock.uptimeMs()];
  }

  /** Ends the expansion of terms, the planning, and the matching, in this order. */
  endPhase(): void {
    this.#timesMs.push(this.#clock.uptimeMs());
  }

  noteTerms(query: TermQuery, terms: readonly (readonly [string, number])[]): void {
    this.#terms.set(query, terms);
  }

  /** Returns a matcher that does the same as the one of a query's node. */
  watch(query: Query, inner: Matcher): Matcher {
    const counts = { reads: 0, ms: 0, estimate: inner.estimate };
    const timed = <Argument, Result>(action: (argument: Argument) => Result, isRead: (result: Result) => boolean) => (argument: Argument): Result => {
      const fromMs = this.#clock.uptimeMs();
      const result = action(argument);
      counts.ms += this.#clock.uptimeMs() - fromMs;
      if (isRead(result)) counts.reads++;
      return result;
    };
    this.#counts.set(query, counts);
    return {
      estimate: inner.estimate, fill: inner.fill?.bind(inner), score: inner.score.bind(inner),
      next: timed(inner.next.bind(inner), (document) => document > 0), has: timed(inner.has.bind(inner), () => true),
      ...(inner.positions && { positions: inner.positions.bind(inner) }), ...(inner.explain && { explain: inner.explain.bind(inner) }),
      ...(inner.children && { children: inner.children }),
    };
  }

  report(matchCount: number, warnings: readonly string[]): Profile {
    const [beganMs, expandedMs, plannedMs, matchedMs] = this.#timesMs as [number, number, number, number];
    const { query, nearest, limit = Infinity } = this.#request;
    const endedMs = this.#clock.uptimeMs();
    const root = this.#describe(query);
    return {
      'Total profile time': endedMs - beganMs, 'Parsing time': expandedMs - beganMs, 'Pipeline creation time': plannedMs - expandedMs,
      Warning: warnings.length === 0 ? ['None'] : warnings,
      'Iterators profile': nearest === undefined ? root : { Type: 'VECTOR', Time: matchedMs - plannedMs, 'Number of reading operations': matchCount, 'Child iterator': root },
      'Result processors profile': [
        { Type: 'Index', Time: matchedMs - plannedMs, 'Results processed': matchCount },
        { Type: 'Sorter', Time: endedMs - matchedMs, 'Results processed': Math.min(limit, matchCount) },
      ],
    };
  }

  #describe(query: Query): Profile {
    const counts = this.#counts.get(query);
    if (counts === undefined) return { Type: types.none, Time: 0, 'Number of reading operations': 0 };
    const figures = { Time: counts.ms, 'Number of reading operations': counts.reads, 'Estimated number of matches': counts.estimate };
    const Type = types[query.kind];
    if ('child' in query) return { Type, ...figures, 'Child iterator': this.#describe(query.child) };
    if ('children' in query) {
      const children = query.children.filter((child) => this.#counts.has(child)).map((child) => this.#describe(child));
      return children.length === 1 ? children[0]! : { Type, ...(query.kind === 'or' && { 'Query type': Type }), ...figures, 'Child iterators': children };
    }
    if (!('match' in query)) return { Type, ...('field' in query && { Field: query.field }), ...figures };
    if (query.match.how === 'exact') return { Type, Term: query.match.text, ...figures };
    const terms = this.#terms.get(query)!;
    return {
      Type: types.or, 'Query type': `${query.match.how.toUpperCase()} - ${query.match.text}`, ...figures,
      'Child iterators': this.#request.profile === 'limited' ? `The number of iterators in the union is ${terms.length}`
        : terms.map(([Term, count]) => ({ Type, Term, 'Estimated number of matches': count })),
    };
  }
}
