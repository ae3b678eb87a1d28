/**
 * What shards are asked, and what they answer. All of it is plain data that survives JSON, so a bound that is absent stands for
 * infinity. Fields are named as queries name them, exist in the index, and are of the type that their node needs.
 */
import type { scorers } from './directive-rows.ts';

export type Query = (
  | { readonly kind: 'all' | 'none' }
  /** With `slop` or `isInOrder` the positions of the children's words count. A phrase has slop 0 and is in order. */
  | { readonly kind: 'and'; readonly children: readonly Query[]; readonly slop?: number; readonly isInOrder?: boolean }
  | { readonly kind: 'or'; readonly children: readonly Query[] }
  /** `optional` matches every document, and adds its child's score. */
  | { readonly kind: 'not' | 'optional'; readonly child: Query }
  /** Searches the TEXT fields in `fields`, or all of them. Stems and phonetic codes are terms of their own (text/words.ts). */
  | { readonly kind: 'text'; readonly match: TermMatch; readonly fields?: readonly string[] }
  /** The shard lower-cases the text unless the field is CASESENSITIVE. */
  | { readonly kind: 'tag'; readonly field: string; readonly match: TermMatch }
  | { readonly kind: 'range'; readonly field: string; readonly min?: number; readonly max?: number; readonly excludesMin?: boolean; readonly excludesMax?: boolean }
  | { readonly kind: 'circle'; readonly field: string; readonly longitude: number; readonly latitude: number; readonly radiusMeters: number }
  | ShapeQuery
  | { readonly kind: 'missing'; readonly field: string }
  | { readonly kind: 'keys'; readonly keys: readonly string[] }
  | VectorRange
) & { readonly weight?: number };

/** `wildcard` has `*`, `?` and backslash escapes. The text of the others is literal. */
export type TermMatch =
  | { readonly how: 'exact' | 'prefix' | 'suffix' | 'infix' | 'wildcard'; readonly text: string }
  | { readonly how: 'fuzzy'; readonly text: string; readonly distance: number };

export interface ShapeQuery {
  readonly kind: 'shape';
  readonly field: string;
  /** What the document's shape is to the query's. */
  readonly relation: 'WITHIN' | 'CONTAINS' | 'INTERSECTS' | 'DISJOINT';
  /** As shapes.ts has it. */
  readonly shape: readonly number[];
}

export interface VectorRange {
  readonly kind: 'vector-range';
  readonly field: string;
  /** The blob, whose length fits the field. */
  readonly vector: string;
  readonly radius: number;
  /** The name of the distance in `Hit.distances`. */
  readonly as?: string;
}

export interface Nearest {
  readonly field: string;
  readonly vector: string;
  readonly count: number;
  readonly efRuntime?: number;
  /** Whether every match is compared, as HYBRID_POLICY ADHOC_BF asks. */
  readonly isExact?: boolean;
  readonly as: string;
}

export type Scorer = (typeof scorers)[number];

export interface Highlight {
  /** Absent for all TEXT fields. */
  readonly fields?: readonly string[];
  readonly tags: readonly [open: string, close: string];
}

export interface Summary {
  /** Absent for all TEXT fields. */
  readonly fields?: readonly string[];
  readonly fragmentCount: number;
  readonly contextWords: number;
  readonly separator: string;
}

/** Has a shard fold the matches whose keys are equal into one hit with a `partial`. Both lists have positions in `load`. */
export interface Grouping {
  readonly keys: readonly number[];
  readonly folded: readonly number[];
}

export interface Fold {
  count: number;
  sum: number;
  min: number;
  max: number;
}

export interface PartialGroup {
  count: number;
  /** By the positions in `load`. */
  readonly folds: readonly (Fold | null | undefined)[];
}

/** A line, or a line with those that it sums up. */
export type Explanation = string | readonly [string, readonly Explanation[]];

/** What a shard tells FT.PROFILE. A name that ends with `time` has milliseconds. */
export interface Profile {
  readonly [name: string]: string | number | Profile | readonly (Profile | string)[];
}

/** How long a query may take. */
export interface TimeLimit {
  /** 0 stands for no limit. */
  readonly timeoutMs: number;
  /** Whether the query has a TIMEOUT of its own, which also ends the wait for an index. */
  readonly countsWaits: boolean;
  /** Whether a query whose time is over returns what it has found, and does not fail. */
  readonly isLenient: boolean;
}

export interface SearchRequest {
  /** The index's own name, not an alias. */
  readonly index: string;
  readonly query: Query;
  /** Each shard's matches are only its nearest `count` among those of `query`. */
  readonly nearest?: Nearest;
  /** Without a scorer all scores are 0, which is cheaper. */
  readonly scorer?: Scorer;
  readonly tanhFactor?: number;
  /** What HAMMING compares the payloads of documents with. */
  readonly payload?: string;
  readonly explainsScores?: boolean;
  /** A pattern or a fuzzy word stands for the first so many terms that match it. */
  readonly expansionsMax: number;
  /** Only these keys are looked at. */
  readonly keys?: readonly string[];
  readonly grouping?: Grouping;
  /** `limited` leaves out the terms of patterns. */
  readonly profile?: 'full' | 'limited';
  /**
   * `score`: the highest first. `age`: the oldest document first. `by`: a field of the index or the name of a distance; documents
   * without a value come last. Ties go to the older document, and then to the lesser key.
   */
  readonly order: 'score' | 'age' | { readonly by: string; readonly isDescending: boolean };
  /** The most hits that one shard gives. Absent for all of them. */
  readonly limit?: number;
  /** What `Hit.values` holds: names of the index's fields, else fields of the hash or JSON paths. */
  readonly load: readonly string[];
  /** Whether hits have `content`. */
  readonly loadsContent?: boolean;
  readonly loadsPayload?: boolean;
  /** Whether a JSON path gives an array of all its matches, as in dialect 3. */
  readonly loadsAllMatches?: boolean;
  readonly highlight?: Highlight | undefined;
  readonly summary?: Summary | undefined;
  /** The ACL rules of a user who may not read all keys. Other keys neither match nor count. */
  readonly reader?: string;
}

export interface Hit {
  readonly key: string;
  /** Orders the writes of a node. It is 0 for a key that was there before the index. */
  readonly age: number;
  readonly score: number;
  /** The value that `order.by` names: a number, or text that is lower-cased unless the field is UNF. */
  readonly sortKey?: number | string;
  readonly distances?: Readonly<Record<string, number>>;
  /** One for each name in `load`, null if there is none. Of a JSON path it is the first match: a string bare, all else as JSON text. */
  readonly values: readonly (string | null)[];
  /** Names and values by turns: all fields of a hash, or `$` and the JSON text. */
  readonly content?: readonly string[];
  readonly payload?: string;
  readonly explanation?: Explanation;
  readonly partial?: PartialGroup;
}

export interface HitPage {
  /** The number of the shard's matches, whatever the limit. */
  readonly total: number;
  readonly hits: readonly Hit[];
  readonly isLast: boolean;
  readonly warnings?: readonly string[];
  readonly profiles?: readonly Profile[];
}

/** The hits of one shard or node in the order asked for. */
export interface HitSource {
  /** Returns the next page, which has at most some thousand hits or about a megabyte. Rejects with SearchError. */
  next(): Promise<HitPage>;
  /** Has to be called unless the last page has been read. */
  close(): void;
}

/** What scores and expansions depend on. Those of shards and of nodes add up (statistics.ts). */
export interface Statistics {
  readonly documentCount: number;
  readonly totalLength: number;
  /** For each `text` and `tag` node of the query, depth first: its terms in order, each with the number of documents that have it. */
  readonly terms: readonly (readonly (readonly [string, number])[])[];
  readonly warnings?: readonly string[];
}
