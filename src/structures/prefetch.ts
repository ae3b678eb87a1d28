/**
 * Looks up a batch of keys in tables in such a way that their cache misses overlap. First all roots are touched, then all home
 * buckets, then all records. A processor only starts loads ahead that come within the next few hundred instructions. So touching
 * is a loop of its own that does nothing else, and finding out what to touch next is another one, whose loads then hit the cache.
 * In a single loop, only about five misses would overlap.
 *
 * The result is probable but not certain: it is the first record of the home bucket with the hash's tag. Whoever uses it has to
 * compare the key, and look it up as usual if the record has another one.
 */
import { BUCKET_WORDS, homeOf, REFERENCES, tagOf } from './bucket-array.ts';
import { BUCKETS, depthOf, N_MASK, SHAPE, segmentOf } from './segments.ts';

/** The number of words in a cache line of 64 bytes. */
const CACHE_LINE = 16;

/** Indexes of words are kept unsigned, since a memory has up to 2^32 of them. */
export class Prefetch {
  readonly #roots: Uint32Array;
  readonly #hashes: Int32Array;
  readonly #buckets: Uint32Array;
  readonly #records: Int32Array;
  /** The indexes of the records' first words. */
  readonly #words: Uint32Array;
  #count = 0;
  /** The number of keys in the last batch. */
  #lookedUp = 0;
  /** The sum of what was read, which keeps V8 from optimising the reads away. */
  read = 0;

  constructor(capacity: number) {
    this.#roots = new Uint32Array(capacity);
    this.#hashes = new Int32Array(capacity);
    this.#buckets = new Uint32Array(capacity);
    this.#records = new Int32Array(capacity);
    this.#words = new Uint32Array(capacity);
  }

  /**
   * Adds a key with this hash in the table at `root` to the batch, and returns its place. There may be at most `capacity` before
   * `run`.
   */
  add(root: number, hash: number): number {
    const place = this.#count;
    // If the same key is added several times in a row, it is looked up once.
    if (place > 0 && this.#hashes[place - 1] === hash && this.#roots[place - 1] === root) return place - 1;
    this.#roots[place] = root;
    this.#hashes[place] = hash;
    this.#count = place + 1;
    return place;
  }

  /** Looks up all keys of the batch. Keys that are added later belong to a new batch. */
  run(i32: Int32Array): void {
    const count = this.#count;
    this.#count = 0;
    this.#lookedUp = count;
    this.#touch(i32, this.#roots, SHAPE, count);
    this.#findBuckets(i32, count);
    this.#touch(i32, this.#buckets, 0, count);
    this.#findRecords(i32, count);
    this.#touch(i32, this.#words, 0, count);
    // The second cache line of a record is touched too, since most values begin or end there.
    this.#touch(i32, this.#words, CACHE_LINE, count);
  }

  hashAt(place: number): number {
    return this.#hashes[place]!;
  }

  /** Returns the address of the record that probably has the key, or 0. */
  recordAt(place: number): number {
    return this.#records[place]!;
  }

  /** Forgets a record. This has to be called when a record leaves its table or its address. */
  forget(record: number): void {
    const records = this.#records;
    for (let place = 0; place < this.#lookedUp; place++) if (records[place] === record) records[place] = 0;
  }

  forgetAll(): void {
    this.#records.fill(0);
  }

  /** Reads the word `offset` words behind each of `words`. Behind the end of the memory, the last word is read instead. */
  #touch(i32: Int32Array, words: Uint32Array, offset: number, count: number): void {
    const last = i32.length - 1;
    let read = 0;
    for (let at = 0; at < count; at++) read ^= i32[Math.min(words[at]! + offset, last)]!;
    this.read ^= read;
  }

  #findBuckets(i32: Int32Array, count: number): void {
    for (let at = 0; at < count; at++) this.#buckets[at] = homeBucketOf(i32, this.#roots[at]!, this.#hashes[at]!);
  }

  #findRecords(i32: Int32Array, count: number): void {
    for (let at = 0; at < count; at++) this.#words[at] = (this.#records[at] = likelyRecordOf(i32, this.#roots[at]!, this.#hashes[at]!, this.#buckets[at]!)) * 2;
  }
}

/** Returns the index of the bucket in which the search for a hash begins, in the table at `root`. */
export function homeBucketOf(i32: Int32Array, root: number, hash: number): number {
  const segment = segmentOf(i32, root, hash);
  const shape = i32[segment + SHAPE]!;
  return i32[segment + BUCKETS]! * 2 + homeOf(tagOf(hash, depthOf(shape)), shape & N_MASK) * BUCKET_WORDS;
}

/** Returns the first record of that bucket with the hash's tag, or 0. */
export function likelyRecordOf(i32: Int32Array, root: number, hash: number, bucket: number): number {
  const tag = tagOf(hash, depthOf(i32[segmentOf(i32, root, hash) + SHAPE]!));
  for (let word = 0; word < REFERENCES; word++) {
    const difference = i32[bucket + word]! ^ (tag | (tag << 16));
    if ((difference & 0xffff) === 0) return i32[bucket + REFERENCES + word * 2]!;
    if (difference >>> 16 === 0) return i32[bucket + REFERENCES + 1 + word * 2]!;
  }
  return 0;
}
