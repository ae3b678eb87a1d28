/** The statistics that make scores and expansions the same however documents are spread over shards and nodes. */
import type { Query, SearchRequest, Statistics } from './query-tree.ts';
import { expansionsCut } from './search-error.ts';

export type TermQuery = Extract<Query, { kind: 'text' | 'tag' }>;

/** Returns the nodes of a query, depth first. */
export function nodesOf(query: Query): Query[] {
  const children = 'children' in query ? query.children : 'child' in query ? [query.child] : [];
  return [query, ...children.flatMap(nodesOf)];
}

export function isTermQuery(query: Query): query is TermQuery {
  return query.kind === 'text' || query.kind === 'tag';
}

/** Whether a shard's answer depends on the documents of others. */
export function needsStatistics({ query, scorer }: SearchRequest): boolean {
  const isScored = scorer !== undefined && scorer !== 'DISMAX' && scorer !== 'DOCSCORE' && scorer !== 'HAMMING';
  return nodesOf(query).some((node) => (isTermQuery(node) ? isScored || node.match.how !== 'exact' : isScored && node.kind === 'all'));
}

/** Adds up the statistics of one request, of which there is at least one. */
export function mergeStatistics(parts: readonly Statistics[], { expansionsMax }: SearchRequest): Statistics {
  const warnings = new Set(parts.flatMap((part) => part.warnings ?? []));
  const terms = parts[0]!.terms.map((_, node) => {
    const counts = new Map<string, number>();
    for (const part of parts) for (const [term, count] of part.terms[node]!) counts.set(term, (counts.get(term) ?? 0) + count);
    if (counts.size > expansionsMax) warnings.add(expansionsCut);
    return firstTerms([...counts], expansionsMax);
  });
  return {
    documentCount: parts.reduce((sum, { documentCount }) => sum + documentCount, 0),
    totalLength: parts.reduce((sum, { totalLength }) => sum + totalLength, 0),
    terms, warnings: [...warnings],
  };
}

export function firstTerms(terms: readonly (readonly [string, number])[], count: number): (readonly [string, number])[] {
  return terms.toSorted(([a], [b]) => (a < b ? -1 : 1)).slice(0, count);
}
