/**
 * A query as a tree of matchers over one index. Each can both list its documents and test a given one, so an intersection lists only
 * its smallest part and tests the others. The cost of a search then follows that part, and not the size of the index.
 */
import type { Explanation } from '../query-tree.ts';
import { DocumentWord, fieldBits, TermEntry } from './document.ts';
import type { Interval } from './number-lists.ts';
import type { Scoring } from './scoring.ts';
import type { Column } from './column.ts';
import type { ShardIndex } from './shard-index.ts';
import { Sieve } from './sieve.ts';
import { Cursor } from './sorted-lists.ts';
import type { Steps } from './steps.ts';
import { Stretch } from './stretch.ts';

/** What `next` returns at the end, and after a candidate that does not match. */
export const end = 0;
export const passed = -1;

export interface Matcher {
  /** About how many candidates `next` goes through. */
  readonly estimate: number;
  /** Looks at a few candidates. Each document that matches is returned once, but one that is not in the sieve may be left out. */
  next(sieve?: Sieve): number;
  /** Adds at least all documents that match to a sieve, before `next` is called. Only what can do so from lists alone has this. */
  readonly fill?: ((sieve: Sieve) => Steps) | undefined;
  has(document: number): boolean;
  /** The score of a document that matches. */
  score(document: number): number;
  /** Tells how the score comes about. Only what scores has this. */
  explain?(document: number, weight: number): Explanation;
  /** The positions of the words by which a document matches, in order. Only what is made of words has this. */
  positions?(document: number): number[];
  readonly children?: readonly Matcher[];
}

export const nothing: Matcher = { estimate: 0, next: () => end, has: () => false, score: () => 0 };

/** Up to so many terms are looked up in a document one by one. With more, the document's terms are looked up among them. */
const fewTerms = 8;

export interface TermChoice {
  /** The terms that this shard has, and the inverse document frequency of each. */
  readonly terms: readonly number[];
  readonly rarities: readonly number[];
  /** The numbers of the fields in which a term counts; undefined for all. */
  readonly fields: ReadonlySet<number> | undefined;
}

/** Documents with one of some terms. As in Redis, only the first that a document has is scored. */
export class TermMatcher implements Matcher {
  readonly estimate: number = 0;
  readonly #index: ShardIndex;
  readonly #choice: TermChoice;
  readonly #scoring: Scoring;
  readonly #places: ReadonlyMap<number, number> | undefined;
  #listed = 0;
  #stretch: Stretch;
  /** The entry in the document of the term that `#find` has found. */
  #entry = 0;

  constructor(index: ShardIndex, choice: TermChoice, scoring: Scoring) {
    const { terms } = choice;
    this.estimate = terms.reduce((sum, term) => sum + index.terms.documentCount(term), 0);
    this.#index = index;
    this.#choice = choice;
    this.#scoring = scoring;
    this.#places = terms.length > fewTerms ? new Map(terms.map((term, place) => [term, place])) : undefined;
    this.#stretch = new Stretch(index.terms.documentsOf(terms[0]!));
  }

  next(sieve?: Sieve): number {
    const { terms, fields } = this.#choice;
    if (this.#stretch.isOver) {
      if (this.#listed + 1 === terms.length) return end;
      this.#stretch = new Stretch(this.#index.terms.documentsOf(terms[++this.#listed]!));
    }
    const entry = this.#stretch.next(sieve);
    if (entry === 0) return passed;
    const document = this.#index.documents.arena.i32[entry]!;
    return (this.#listed === 0 && fields === undefined) || this.#find(document) === this.#listed ? document : passed;
  }

  *fill(sieve: Sieve): Steps {
    for (const term of this.#choice.terms) yield* new Stretch(this.#index.terms.documentsOf(term)).fill(sieve);
  }

  has(document: number): boolean {
    return this.#find(document) >= 0;
  }

  score(document: number): number {
    const rarity = this.#choice.rarities[this.#find(document)]!;
    const { documents } = this.#index;
    return this.#scoring.ofTerm(rarity, documents.arena.i32[this.#entry + TermEntry.frequency]! || 1, documents.word(document, DocumentWord.length));
  }

  explain(document: number, weight: number): Explanation {
    const place = this.#find(document);
    const { documents, terms } = this.#index;
    return this.#scoring.explainTerm(terms.textOf(this.#choice.terms[place]!), weight, {
      rarity: this.#choice.rarities[place]!, counted: documents.arena.i32[this.#entry + TermEntry.frequency]! || 1, length: documents.word(document, DocumentWord.length),
    });
  }

  positions(document: number): number[] {
    const { documents } = this.#index;
    const found: number[] = [];
    for (const term of this.#choice.terms) {
      const entry = documents.entryOf(document, term);
      if (entry === 0) continue;
      for (let at = documents.positionsAt(document, entry); at < documents.positionsEnd(document, entry); at++) found.push(documents.arena.i32[at]! >> fieldBits);
    }
    return this.#choice.terms.length > 1 ? inOrder(found) : found;
  }

  /** Returns the place of the first term that a document has, or -1. */
  #find(document: number): number {
    const { documents } = this.#index;
    const { terms } = this.#choice;
    if (this.#places === undefined) {
      for (let place = 0; place < terms.length; place++) {
        this.#entry = documents.entryOf(document, terms[place]!);
        if (this.#entry !== 0 && this.#isInFields(document, this.#entry)) return place;
      }
      return -1;
    }
    let first = terms.length;
    for (let entry = documents.termsAt(document), last = documents.termsEnd(document); entry < last; entry += TermEntry.words) {
      const place = this.#places.get(documents.arena.i32[entry]!) ?? first;
      if (place < first && this.#isInFields(document, entry)) [first, this.#entry] = [place, entry];
    }
    return first === terms.length ? -1 : first;
  }

  #isInFields(document: number, entry: number): boolean {
    const { documents } = this.#index;
    const { fields } = this.#choice;
    if (fields === undefined) return true;
    for (let at = documents.positionsAt(document, entry), last = documents.positionsEnd(document, entry); at < last; at++) {
      if (fields.has(documents.arena.i32[at]! & ((1 << fieldBits) - 1))) return true;
    }
    return false;
  }
}

export interface ValueTest {
  /** Disjoint and in order, they hold the listed values of all that `accepts`. */
  readonly intervals: readonly Interval[];
  /** `at` is the Float64 index of a number, or of a point's longitude. */
  accepts(f64: Float64Array, at: number): boolean;
  listedValue(f64: Float64Array, at: number): number;
}

/** Documents with a number in a range, or a point in a circle. */
export class ValueMatcher implements Matcher {
  readonly estimate: number = 0;
  readonly #index: ShardIndex;
  readonly #column: Column;
  readonly #test: ValueTest;
  readonly #stretches: Stretch[] = [];

  constructor(index: ShardIndex, column: Column, test: ValueTest) {
    const { numbers } = index;
    const behind = new Cursor(numbers, column.list);
    this.#index = index;
    this.#column = column;
    this.#test = test;
    for (const [min, max] of test.intervals) {
      const cursor = new Cursor(numbers, column.list);
      numbers.at(min, 0);
      cursor.seek();
      numbers.at(max, 2 ** 31 - 1);
      behind.seek();
      if (cursor.at === behind.at) {
        cursor.close();
        continue;
      }
      this.#stretches.push(new Stretch(cursor, behind.copy()));
      this.estimate += Math.ceil(behind.rank - cursor.rank);
    }
  }

  next(sieve?: Sieve): number {
    const stretch = this.#stretches[this.#stretches.length - 1];
    if (stretch === undefined) return end;
    const { numbers } = this.#index;
    const entry = stretch.isOver ? 0 : stretch.next(sieve);
    if (stretch.isOver) this.#stretches.pop();
    if (entry === 0) return passed;
    const document = numbers.arena.i32[entry + 2]!;
    // A document with several values is listed under the first that matches.
    const at = this.#find(document);
    return at !== 0 && numbers.at(this.#test.listedValue(numbers.arena.f64, at), document).compare(entry) === 0 ? document : passed;
  }

  *fill(sieve: Sieve): Steps {
    for (const stretch of this.#stretches) yield* stretch.fill(sieve);
  }

  has(document: number): boolean {
    return this.#find(document) !== 0;
  }

  score(): number {
    return 0;
  }

  #find(document: number): number {
    const { documents } = this.#index;
    const { number, isGeo } = this.#column;
    for (let at = documents.valuesAt(document, number), last = documents.valuesAt(document, number + 1); at < last; at += isGeo ? 2 : 1) {
      if (this.#test.accepts(documents.arena.f64, at)) return at;
    }
    return 0;
  }
}

/** Documents that pass a test which no list helps with. */
export function scanning(index: ShardIndex, has: Matcher['has'], score: Matcher['score'] = () => 0): Matcher {
  const cursor = index.all();
  const next = (): number => {
    const document = cursor.take();
    return document === end || has(document) ? document : passed;
  };
  return { estimate: index.documentCount, next, has, score };
}

/** Documents that are known beforehand. */
export function among(documents: ReadonlySet<number> | ReadonlyMap<number, unknown>): Matcher {
  const listed = documents.keys();
  return { estimate: documents.size, next: () => listed.next().value ?? end, has: (document) => documents.has(document), score: () => 0 };
}

export function weighted(inner: Matcher, weight: number): Matcher {
  return {
    estimate: inner.estimate,
    next: (sieve) => inner.next(sieve),
    fill: inner.fill?.bind(inner),
    has: (document) => inner.has(document),
    score: (document) => weight * inner.score(document),
    ...(inner.positions && { positions: (document) => inner.positions!(document) }),
    ...(inner.children && { children: inner.children }),
    ...(inner.explain && { explain: (document, outer) => inner.explain!(document, outer * weight) }),
  };
}

export interface Nearness {
  /** The most other words between those of the children. */
  readonly slop: number;
  readonly isInOrder: boolean;
}

/** A sieve is filled from a list of at most so many times the candidates that it is for, and takes 2 bytes for each entry. */
const [sievedMin, sievedRatioMax, sievedMax] = [64, 24, 2 ** 22];
const gatedRatioMin = 3;

export class Intersection implements Matcher {
  readonly estimate: number = 0;
  readonly children: readonly Matcher[];
  readonly #bySize: readonly Matcher[];
  readonly #nearness: Nearness | undefined;
  readonly #scoring: Scoring;
  #sieve: Sieve | undefined;

  constructor(children: readonly Matcher[], nearness: Nearness | undefined, scoring: Scoring) {
    this.#scoring = scoring;
    this.children = children;
    this.#bySize = children.toSorted((a, b) => a.estimate - b.estimate);
    this.estimate = this.#bySize[0]!.estimate;
    this.#nearness = nearness;
  }

  /** Fills a sieve for the candidates from the next larger child, where that is cheaper than a look at each of them. */
  *prepare(): Steps {
    const other = this.#bySize.find(({ fill }, i) => i > 0 && fill !== undefined);
    if (other === undefined || this.estimate < sievedMin || other.estimate > Math.min(sievedMax, this.estimate * sievedRatioMax)) return;
    // A sieve for all of a much longer list would not stay in the processor's cache, so it takes only what may be a candidate.
    const listed = this.#bySize[0]!;
    const gate = listed.fill !== undefined && other.estimate > gatedRatioMin * this.estimate ? new Sieve(this.estimate) : undefined;
    if (gate !== undefined) yield* listed.fill!(gate);
    this.#sieve = new Sieve(gate === undefined ? other.estimate : this.estimate, gate);
    yield* other.fill!(this.#sieve);
  }

  next(sieve?: Sieve): number {
    const document = this.#bySize[0]!.next(this.#sieve ?? sieve);
    return document <= 0 || this.#hasFrom(1, document) ? document : passed;
  }

  has(document: number): boolean {
    return this.#hasFrom(0, document);
  }

  score(document: number): number {
    let sum = 0;
    for (let i = 0; i < this.children.length; i++) sum += this.children[i]!.score(document);
    return sum;
  }

  explain(document: number, weight: number): Explanation {
    return this.#scoring.explainGroup(this, document, weight);
  }

  positions(document: number): number[] {
    return inOrder(positionsOfEach(this.children, document).flat());
  }

  #hasFrom(first: number, document: number): boolean {
    const children = this.#bySize;
    for (let i = first; i < children.length; i++) if (!children[i]!.has(document)) return false;
    if (this.#nearness === undefined) return true;
    const lists = positionsOfEach(this.children, document);
    return lists.length < 2 || (this.#nearness.isInOrder ? areNearInOrder : areNear)(lists, this.#nearness.slop);
  }
}

export class Union implements Matcher {
  readonly estimate: number = 0;
  readonly children: readonly Matcher[];
  readonly fill: Matcher['fill'];
  readonly #scoring: Scoring;
  #listed = 0;

  constructor(children: readonly Matcher[], scoring: Scoring) {
    this.estimate = children.reduce((sum, { estimate }) => sum + estimate, 0);
    this.children = children;
    this.#scoring = scoring;
    this.fill = children.some(({ fill }) => fill === undefined) ? undefined : function* (sieve) {
      for (const child of children) yield* child.fill!(sieve);
    };
  }

  next(sieve?: Sieve): number {
    const { children } = this;
    const document = children[this.#listed]?.next(sieve) ?? end;
    if (document === end) return ++this.#listed < children.length ? passed : end;
    if (document === passed) return passed;
    for (let i = 0; i < this.#listed; i++) if (children[i]!.has(document)) return passed;
    return document;
  }

  has(document: number): boolean {
    for (let i = 0; i < this.children.length; i++) if (this.children[i]!.has(document)) return true;
    return false;
  }

  score(document: number): number {
    let all = 0;
    for (let i = 0; i < this.children.length; i++) {
      const score = this.children[i]!.has(document) ? this.children[i]!.score(document) : 0;
      all = this.#scoring.takesBest ? Math.max(all, score) : all + score;
    }
    return all;
  }

  explain(document: number, weight: number): Explanation {
    return this.#scoring.explainGroup(this, document, weight);
  }

  positions(document: number): number[] {
    return inOrder(positionsOfEach(this.children.filter((child) => child.has(document)), document).flat());
  }
}

/** Leaves out the matchers that have no positions. */
export function positionsOfEach(matchers: readonly Matcher[], document: number): number[][] {
  return matchers.map((matcher) => matcher.positions?.(document) ?? []).filter(({ length }) => length > 0);
}

function inOrder(positions: number[]): number[] {
  return positions.toSorted((a, b) => a - b);
}

/** As in Redis, a word that is asked for twice may be matched by one occurrence. */
function areNearInOrder(lists: readonly (readonly number[])[], slop: number): boolean {
  const places = lists.map(() => 0);
  for (const first of lists[0]!) {
    let [last, span] = [first, 0];
    for (let i = 1; i < lists.length && span <= slop; i++) {
      const list = lists[i]!;
      while (places[i]! < list.length && list[places[i]!]! < last) places[i]!++;
      if (places[i] === list.length) return false;
      span += list[places[i]!]! - last - 1;
      last = list[places[i]!]!;
    }
    if (span <= slop) return true;
  }
  return false;
}

function areNear(lists: readonly (readonly number[])[], slop: number): boolean {
  const places = lists.map(() => 0);
  for (;;) {
    const current = lists.map((list, i) => list[places[i]!]!);
    const [min, max] = [Math.min(...current), Math.max(...current)];
    if (min !== max && max - min - (lists.length - 1) <= slop) return true;
    const least = current.indexOf(min);
    if (++places[least]! === lists[least]!.length) return false;
  }
}
