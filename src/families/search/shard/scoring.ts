/** The scorers of Redis's search module. */
import type { Scorer, Statistics } from '../query-tree.ts';
import { type Documents, DocumentWord, Fact, TermEntry } from './document.ts';
import { type Matcher, positionsOfEach } from './matchers.ts';

const k1 = 1.2;

export class Scoring {
  readonly scorer: Scorer | undefined;
  readonly #documentCount: number;
  readonly #meanLength: number;
  readonly #hasFrequencies: boolean;

  constructor(scorer: Scorer | undefined, { documentCount, totalLength }: Statistics, hasFrequencies: boolean) {
    this.scorer = scorer;
    this.#documentCount = documentCount;
    this.#meanLength = totalLength / documentCount || 0;
    this.#hasFrequencies = hasFrequencies;
  }

  /** Returns the inverse document frequency of a term that so many documents have. */
  rarityOf(count: number): number {
    const all = Math.max(this.#documentCount, count);
    return this.scorer === 'BM25STD' ? Math.log(1 + (all - count + 0.5) / (count + 0.5)) : Math.floor(Math.log2(1 + (all + 1) / (count || 1)));
  }

  ofTerm(rarity: number, counted: number, length: number): number {
    const frequency = this.#hasFrequencies ? counted : 1;
    if (this.scorer === 'BM25STD') return rarity * frequency * (k1 + 1) / (frequency + k1 * (0.25 + (this.#meanLength === 0 ? 0 : 0.75 * length / this.#meanLength)));
    if (this.scorer === 'BM25') return rarity * frequency / (frequency + k1 * (0.5 + 0.5 * this.#meanLength));
    return this.scorer === 'DISMAX' ? frequency : rarity * frequency;
  }

  /** Returns the score of a document that `root` matches. */
  ofDocument(documents: Documents, root: Matcher, document: number): number {
    const { scorer } = this;
    if (scorer === undefined) return 0;
    if (scorer === 'DISMAX') return root.score(document);
    const own = documents.fact(document, Fact.score);
    if (scorer === 'DOCSCORE') return own;
    const score = own * root.score(document);
    if (scorer === 'BM25STD' || score === 0) return score;
    const norm = scorer === 'BM25' ? 1 : scorer === 'TFIDF' ? highestFrequency(documents, document) : documents.word(document, DocumentWord.length);
    return norm === 0 ? 0 : score / norm / spreadOf(root, document);
  }
}

function highestFrequency(documents: Documents, document: number): number {
  let highest = 1;
  for (let entry = documents.termsAt(document); entry < documents.termsEnd(document); entry += TermEntry.words) {
    highest = Math.max(highest, documents.arena.i32[entry + TermEntry.frequency]!);
  }
  return highest;
}

/** The older scorers divide by how far apart the words of the query stand. */
function spreadOf({ children = [] }: Matcher, document: number): number {
  const matching = children.filter((child) => child.has(document));
  const lists = positionsOfEach(matching, document);
  let sum = 0;
  for (let i = 1; i < lists.length; i++) sum += leastDistance(lists[i - 1]!, lists[i]!) ** 2;
  return Math.max(1, sum === 0 ? matching.length - 1 : Math.floor(Math.sqrt(sum)));
}

function leastDistance(a: readonly number[], b: readonly number[]): number {
  let least = Infinity;
  for (let i = 0, j = 0; i < a.length && j < b.length;) {
    least = Math.min(least, Math.abs(a[i]! - b[j]!));
    if (a[i]! < b[j]!) i++;
    else j++;
  }
  return least;
}
