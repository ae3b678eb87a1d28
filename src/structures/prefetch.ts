/**
 * The two steps of a look-up in a table, for callers that take each for many keys in turn, so that their cache misses
 * overlap (keyspace/keys-ahead.ts). The result is probable but not certain: no key is compared.
 */
import { BUCKET_WORDS, firstOf, homeOf, placesWithTag, REFERENCES, tagOf } from './bucket-array.ts';
import { BUCKETS, depthOf, N_MASK, SHAPE, segmentOf } from './segments.ts';

/** Returns the index of the bucket in which the search for a hash begins, in the table at `root`. */
export function homeBucketOf(i32: Int32Array, root: number, hash: number): number {
  const segment = segmentOf(i32, root, hash);
  const shape = i32[segment + SHAPE]!;
  return i32[segment + BUCKETS]! * 2 + homeOf(tagOf(hash, depthOf(shape)), shape & N_MASK) * BUCKET_WORDS;
}

/** Returns the first record of that bucket with the hash's tag, or 0. */
export function likelyRecordOf(i32: Int32Array, root: number, hash: number, bucket: number): number {
  const places = placesWithTag(i32, bucket, tagOf(hash, depthOf(i32[segmentOf(i32, root, hash) + SHAPE]!)));
  return places === 0 ? 0 : i32[bucket + REFERENCES + firstOf(places)]!;
}
