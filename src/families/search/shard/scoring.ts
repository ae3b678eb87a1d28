/** The scorers of Redis's search module. */
import type { Explanation, Scorer, SearchRequest, Statistics } from '../query-tree.ts';
import { type Documents, DocumentWord, Fact, TermEntry } from './document.ts';
import { type Matcher, positionsOfEach } from './matchers.ts';
import type { ShardIndex } from './shard-index.ts';

/** Redis has both as 32-bit floats. */
const k1 = Math.fround(1.2);
const k1Plus1 = Math.fround(k1 + 1);
const fixed = (value: number): string => value.toFixed(2);

export class Scoring {
  /** Whether a union has the score of its best child, and not the sum. */
  readonly takesBest: boolean;
  /** BM25STD.TANH counts as BM25STD with a `#tanhFactor`. */
  readonly #scorer: Scorer | undefined;
  readonly #tanhFactor: number | undefined;
  readonly #payload: string;
  readonly #index: ShardIndex;
  readonly #documentCount: number;
  readonly #meanLength: number;
  readonly #hasFrequencies: boolean;

  constructor(index: ShardIndex, { scorer, tanhFactor, payload = '' }: SearchRequest, { documentCount, totalLength }: Statistics) {
    this.takesBest = scorer === 'DISMAX';
    this.#scorer = scorer === 'BM25STD.TANH' ? 'BM25STD' : scorer;
    this.#tanhFactor = scorer === 'BM25STD.TANH' ? tanhFactor : undefined;
    this.#payload = payload;
    this.#index = index;
    this.#documentCount = documentCount;
    this.#meanLength = totalLength / documentCount || 0;
    this.#hasFrequencies = !index.definition.options.includes('NOFREQS');
  }

  /** Returns the inverse document frequency of a term that so many documents have. */
  rarityOf(count: number): number {
    const all = Math.max(this.#documentCount, count);
    return this.#scorer === 'BM25STD' ? Math.log(1 + (all - count + 0.5) / (count + 0.5)) : Math.floor(Math.log2(1 + (all + 1) / (count || 1)));
  }

  ofTerm(rarity: number, counted: number, length: number): number {
    const frequency = this.#hasFrequencies ? counted : 1;
    if (this.#scorer === 'BM25STD') return rarity * frequency * k1Plus1 / (frequency + k1 * (0.25 + (this.#meanLength === 0 ? 0 : 0.75 * length / this.#meanLength)));
    if (this.#scorer === 'BM25') return rarity * frequency / (frequency + k1 * (0.5 + 0.5 * this.#meanLength));
    return this.#scorer === 'DISMAX' ? frequency : rarity * frequency;
  }

  /** Returns the score of a document that `root` matches. */
  ofDocument(root: Matcher, document: number): number {
    const scorer = this.#scorer;
    if (scorer === undefined) return 0;
    if (scorer === 'DISMAX') return root.score(document);
    if (scorer === 'HAMMING') return 1 / (1 + this.#differingBits(document));
    const own = this.#index.documents.fact(document, Fact.score);
    if (scorer === 'DOCSCORE') return own;
    const score = own * root.score(document);
    if (this.#tanhFactor !== undefined) return Math.tanh(score / this.#tanhFactor);
    if (scorer === 'BM25STD' || score === 0) return score;
    const norm = this.#normOf(document);
    return norm === 0 ? 0 : score / norm / spreadOf(root, document);
  }

  explainTerm(text: string, weight: number, { rarity, counted, length }: { rarity: number; counted: number; length: number }): string {
    const frequency = this.#hasFrequencies ? counted : 1;
    const [head, idf, mean] = [`${fixed(weight * this.ofTerm(rarity, counted, length))} = Weight ${fixed(weight)}`, fixed(rarity), fixed(this.#meanLength)];
    if (this.#scorer === 'BM25') return `(${head} * IDF ${idf} * F ${frequency} / (F ${frequency} + k1 1.2 * (1 - b 0.5 + b 0.5 * Average Len ${mean})))`;
    if (this.#scorer === 'DISMAX') return `DISMAX ${head} * Frequency ${frequency}`;
    if (this.#scorer !== 'BM25STD') return `(TFIDF ${head} * TF ${frequency} * IDF ${idf})`;
    const f = fixed(frequency);
    return `${text}: (${head} * IDF ${idf} * (F ${f} * (k1 1.2 + 1)) / (F ${f} + k1 1.2 * (1 - b 0.75 + b 0.75 * Doc Len ${length} / Average Doc Len ${mean})))`;
  }

  explainGroup(group: Matcher, document: number, weight: number): Explanation {
    const score = group.score(document);
    const line = this.#scorer === 'DISMAX' ? `${fixed(weight * score)} = Weight ${fixed(weight)} * children DISMAX ${fixed(score)}`
      : `(Weight ${fixed(weight)} * ${this.#scorer!.startsWith('BM25') ? 'children BM25' : 'total children TFIDF'} ${fixed(score)})`;
    return [line, group.children!.filter((child) => child.has(document)).map((child) => explanationOf(child, document))];
  }

  explainDocument(root: Matcher, document: number): Explanation {
    const scorer = this.#scorer;
    const own = this.#index.documents.fact(document, Fact.score);
    if (scorer === 'DOCSCORE') return `Document's score is ${fixed(own)}`;
    if (scorer === 'DISMAX') return explanationOf(root, document);
    if (scorer === 'HAMMING') {
      const bits = this.#differingBits(document);
      return bits === Infinity ? 'Payloads provided to scorer vary in length'
        : `String length is ${this.#payload.length}. Bit count is ${bits}. Result is (1 / count + 1) = ${fixed(1 / (1 + bits))}`;
    }
    const name = scorer?.startsWith('TFIDF') === true ? 'TFIDF' : 'BM25';
    const divisors = `${name === 'TFIDF' ? ` / norm ${this.#normOf(document)}` : ''}${scorer === 'BM25STD' ? '' : ` / slop ${spreadOf(root, document)}`}`;
    const all: Explanation = [`Final ${name} : words ${name} ${fixed(root.score(document))} * document score ${fixed(own)}${divisors}`, [explanationOf(root, document)]];
    return this.#tanhFactor === undefined ? all : [`Final Normalized BM25 : tanh(stretch factor 1/${this.#tanhFactor} * Final BM25 ${fixed(own * root.score(document))})`, [all]];
  }

  #normOf(document: number): number {
    const { documents } = this.#index;
    return this.#scorer === 'BM25' ? 1 : this.#scorer === 'TFIDF' ? highestFrequency(documents, document) : documents.word(document, DocumentWord.length);
  }

  /** Returns Infinity unless the document has a payload as long as the query's. */
  #differingBits(document: number): number {
    const own = this.#payload === '' ? null : this.#index.payloadOf(document);
    if (own?.length !== this.#payload.length) return Infinity;
    let count = 0;
    for (let i = 0; i < own.length; i++) for (let bits = own.charCodeAt(i) ^ this.#payload.charCodeAt(i); bits !== 0; bits &= bits - 1) count++;
    return count;
  }
}

function explanationOf(matcher: Matcher, document: number): Explanation {
  return matcher.explain?.(document, 1) ?? 'Frequency 0 -> value 0';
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
