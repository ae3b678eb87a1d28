/** The directives of search. settings.ts reads them. */
import type { Directive } from '../family.ts';

export const scorers = ['BM25STD', 'BM25STD.TANH', 'BM25', 'TFIDF', 'TFIDF.DOCNORM', 'DISMAX', 'DOCSCORE', 'HAMMING'] as const;
export const dialectMax = 4;
const countMax = 2 ** 31;

export const directives: readonly Directive[] = [
  { name: 'search-timeout', kind: 'integer', usual: 500, min: 0, max: Number.MAX_SAFE_INTEGER, onlyTunes: true },
  { name: 'search-on-timeout', kind: 'choice', usual: 'fail', choices: ['return', 'fail'], onlyTunes: true },
  { name: 'search-default-dialect', kind: 'integer', usual: 1, min: 1, max: dialectMax, onlyTunes: true },
  { name: 'search-default-scorer', kind: 'choice', usual: 'bm25std', choices: scorers.map((name) => name.toLowerCase()), onlyTunes: true },
  { name: 'search-bm25std-tanh-factor', kind: 'integer', usual: 4, min: 1, max: 10_000, onlyTunes: true },
  {
    name: 'search-max-prefix-expansions', kind: 'integer', usual: countMax, min: 1, max: Number.MAX_SAFE_INTEGER,
    onlyTunes: true,
  },
  { name: 'search-min-prefix', kind: 'integer', usual: 1, min: 1, max: countMax, onlyTunes: true },
  { name: 'search-min-stem-len', kind: 'integer', usual: 4, min: 2, max: countMax, onlyTunes: true },
  { name: 'search-max-search-results', kind: 'integer', usual: 1_000_000, min: 0, max: countMax, onlyTunes: true },
  { name: 'search-max-aggregate-results', kind: 'integer', usual: countMax, min: 0, max: countMax, onlyTunes: true },
];
