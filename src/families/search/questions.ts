/** What a shard's worker is asked, and what it answers. Both travel as bytes, which the main thread passes on unread. */
import { v8 } from '../../base/lazy-modules.ts';
import type { HitPage, SearchRequest, Statistics, TimeLimit } from './query-tree.ts';

export interface IndexFigures {
  readonly documentCount: number;
  /** The number of documents that have ever been added. */
  readonly addedCount: number;
  readonly termCount: number;
  readonly recordCount: number;
  readonly usedBytes: number;
  readonly vectorBytes: number;
  /** The number of vectors that are not in their graph yet. Searches compare each of them. */
  readonly unlinkedCount: number;
  /** The number of vectors whose links came from a file, and of changes to graphs that no file has. */
  readonly restoredCount: number;
  readonly unsavedCount: number;
  readonly shardCount: number;
  /** The sum over the shards of the part of their keys that the first scan has passed. */
  readonly scannedShares: number;
  /** When a document was last added, by the node's clock. It is now while keys wait to be indexed. */
  readonly addedAtMs: number;
  readonly indexingMs: number;
  /** The documents that could not be indexed, by the name of the field that was the reason. */
  readonly failures: readonly Failures[];
}

export interface Failures {
  readonly field: string;
  readonly count: number;
  readonly reason: string;
  readonly key: string;
}

/** `timeoutMs` limits a worker's work on the question, and `waitMs` its wait for the index. Infinity stands for no limit. */
export interface Time extends Pick<TimeLimit, 'timeoutMs' | 'isLenient'> {
  readonly waitMs: number;
}

interface Search extends Time {
  /** A number under which the further pages are asked for. */
  readonly search: number;
  readonly request: SearchRequest;
  readonly statistics: Statistics | undefined;
  /** Those of all shards are needed. A worker that has only some shards answers as to `survey`. */
  readonly lacksStatistics?: boolean;
}

export interface Questions {
  survey: [question: { readonly request: SearchRequest } & Time, answer: Statistics];
  search: [question: Search, answer: HitPage];
  page: [question: { readonly search: number }, answer: HitPage];
  close: [question: { readonly search: number }, answer: undefined];
  /** Has the question of the same id refused, unless it has been answered. */
  cancel: [question: object, answer: undefined];
  /** Ends the questions and searches of a search thread that has failed. Theirs are the negative numbers. */
  forget: [question: object, answer: undefined];
  figures: [question: { readonly index: string; readonly waitMs?: number }, answer: IndexFigures];
  tags: [question: { readonly index: string; readonly field: string; readonly reader: string | undefined }, answer: string[]];
}

export type Question = { [Kind in keyof Questions]: { readonly kind: Kind; readonly id: number } & Questions[Kind][0] }[keyof Questions];

/** `refusal` is the message of a SearchError, and `defect` any other error. */
export type Answer = { readonly value: unknown } | { readonly refusal: string } | { readonly defect: unknown };

/** What one worker answers. A shard without documents may be missing from a survey or a search. */
export type ShardAnswers = readonly (readonly [shard: number, answer: Answer])[];

export function toBytes(value: unknown): Uint8Array {
  return v8().serialize(value);
}

export function fromBytes(bytes: unknown): unknown {
  return v8().deserialize(bytes as Uint8Array);
}
