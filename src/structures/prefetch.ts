/**
 * The two steps of a look-up in a table, for callers that take each for many keys in turn, so that their cache misses
 * overlap (keyspace/keys-ahead.ts). The result is probable but not certain: no key is compared.
 */
import { BUCKET_WORDS, firstOf, homeOf, placesWithTag, REFERENCES, tagOf } from './bucket-array.ts';
import { BUCKETS, depthOf, N_MASK, SHAPE, segmentOf } from './segments.ts';

export interface LookUp {
  readonly memory: Int32Array;
  readonly hash: number;
  /** The first step sets the hash's tag, and the index of the bucket in which the search begins. */
  tag: number;
  word: number;
}

export function findHomeBucket(lookUp: LookUp, root: number): void {
  const { memory, hash } = lookUp;
  const segment = segmentOf(memory, root, hash);
  const shape = memory[segment + SHAPE]!;
  lookUp.tag = tagOf(hash, depthOf(shape));
  lookUp.word = memory[segment + BUCKETS]! * 2 + homeOf(lookUp.tag, shape & N_MASK) * BUCKET_WORDS;
}

/** Returns the first record of that bucket with the hash's tag, or 0. */
export function likelyRecordOf({ memory, word, tag }: LookUp): number {
  const places = placesWithTag(memory, word, tag);
  return places === 0 ? 0 : memory[word + REFERENCES + firstOf(places)]!;
}
