/**
 * Hash tables over keyed records of an arena. A table's root is 4 words at any Int32 index of the
 * arena; all zero is an empty table that owns no memory.
 *
 *     word 0        word 1    word 2                        word 3
 *     buckets       count     n                             the owner's
 *     or directory  count     1 | depth:5 | deepest:26      the owner's
 *
 * Up to 64 buckets a table is one bucket array that grows in small steps. Past that it is an
 * extendible hash: a directory of 2^depth segments, indexed by the first bits of the hash, each with
 * its own array, so that no insertion ever moves more than one segment. See segments.ts.
 *
 * Entries are in hash order over segments and buckets, which is what makes a scan position (a hash)
 * survive any growing and shrinking.
 *
 * The caller finds before it inserts: the table never compares keys on insertion. After an
 * ArenaFullError the table is as before.
 */
import { assert } from '../base/assert.ts';
import type { Random } from '../base/random.ts';
import { uint32Range } from '../base/uint32-range.ts';
import type { Arena } from '../memory/arena.ts';
import type { AddressList } from './address-list.ts';
import {
  BUCKET_PLACES, BUCKET_WORDS, firstOf, gather, homeOf, locate, PASSED_BY, placesWithTag, put, REFERENCES, tagAt, tagOf,
  vacate,
} from './bucket-array.ts';
import type { KeyHash } from './key-hash.ts';
import { hasKey } from './keyed-record.ts';
import {
  COUNT, depthOf, directoryDepthOf, N_MASK, ownSegmentOf, segmentOf, Segments, SHAPE, SPLIT_BUCKETS,
} from './segments.ts';
import { scanEnd } from './scan-end.ts';
import { checkTable } from './table-check.ts';
import { touchRecords } from './touch-records.ts';

/**
 * How many random draws may hit an empty place before records are counted instead. That happens in tables whose keys are all in a
 * few segments.
 */
const RANDOM_TRIES = 64;
/** The number of records that `walk` returns at once. They are few enough to stay in the processor's cache until they are read. */
const WALKED_RECORDS = 64;
/** A segment with fewer entries than this in each bucket gives memory back. */
const SPARSE_PLACES = 3;

export class Table {
  readonly #arena: Arena;
  readonly #keyHash: KeyHash;
  readonly #segments: Segments;

  constructor(arena: Arena, keyHash: KeyHash) {
    this.#arena = arena;
    this.#keyHash = keyHash;
    this.#segments = new Segments(arena, keyHash);
  }

  /** Returns the address of the record with this key, or 0. `hash` is the hash of the key. */
  find(root: number, hash: number, key: Uint8Array, keyOffset: number, keyLength: number): number {
    const { i32 } = this.#arena;
    const segment = segmentOf(i32, root, hash);
    const shape = i32[segment + SHAPE]!;
    const n = shape & N_MASK;
    const tag = tagOf(hash, depthOf(shape));
    const base = i32[segment]! * 2;
    let index = homeOf(tag, n);
    for (let left = n; left > 0; left--) {
      const bucket = base + index * BUCKET_WORDS;
      for (let places = placesWithTag(i32, bucket, tag); places !== 0; places &= places - 1) {
        const addr = i32[bucket + REFERENCES + firstOf(places)]!;
        if (hasKey(this.#arena, addr, key, keyOffset, keyLength)) return addr;
      }
      if (i32[bucket + PASSED_BY] === 0) return 0;
      index = index + 1 === n ? 0 : index + 1;
    }
    return 0;
  }

  /** Gives an empty table room for `count` entries, for which it would otherwise grow step by step. */
  reserve(root: number, count: number): void {
    this.#segments.reserve(root, count);
  }

  /** Adds a record whose key the table does not hold; throws ArenaFullError. */
  insert(root: number, hash: number, addr: number): void {
    const segment = this.#segments.withRoom(root, hash);
    const i32 = this.#arena.i32;
    const shape = i32[segment + SHAPE]!;
    put(i32, i32[segment]! * 2, shape & N_MASK, tagOf(hash, depthOf(shape)), addr);
    i32[segment + COUNT]! += 1;
    if (segment !== root) i32[root + COUNT]! += 1;
  }

  /** Removes the entry of a record. The record itself stays. */
  remove(root: number, hash: number, addr: number): void {
    const i32 = this.#arena.i32;
    const segment = ownSegmentOf(i32, root, hash);
    const shape = i32[segment + SHAPE]!;
    const base = i32[segment]! * 2;
    const n = shape & N_MASK;
    const tag = tagOf(hash, depthOf(shape));
    const found = locate(i32, base, n, tag, addr);
    assert(found >= 0, 'a record that is removed is in the table');
    vacate(i32, base, n, tag, found);
    i32[segment + COUNT]! -= 1;
    if (segment !== root) i32[root + COUNT]! -= 1;
    if (i32[segment + COUNT]! < n * SPARSE_PLACES) this.#segments.shrink(root, hash);
  }

  /** Changes the entry of `oldAddr` to refer to `newAddr`, a record with the same key. */
  replace(root: number, hash: number, oldAddr: number, newAddr: number): void {
    const i32 = this.#arena.i32;
    const segment = segmentOf(i32, root, hash);
    const shape = i32[segment + SHAPE]!;
    const base = i32[segment]! * 2;
    const found = locate(i32, base, shape & N_MASK, tagOf(hash, depthOf(shape)), oldAddr);
    assert(found >= 0, 'a record that is replaced is in the table');
    i32[base + (found >>> 4) * BUCKET_WORDS + REFERENCES + (found & 15)] = newAddr;
  }

  /** Whether the table has an entry for `addr` with this hash. The record itself need not exist any more. */
  has(root: number, hash: number, addr: number): boolean {
    const i32 = this.#arena.i32;
    const segment = segmentOf(i32, root, hash);
    const shape = i32[segment + SHAPE]!;
    return locate(i32, i32[segment]! * 2, shape & N_MASK, tagOf(hash, depthOf(shape)), addr) >= 0;
  }

  /** The number of entries. */
  count(root: number): number {
    return this.#arena.i32[root + COUNT]!;
  }

  /** Returns a random record, each with the same probability, or 0 if the table is empty. */
  random(root: number, random: Random): number {
    const i32 = this.#arena.i32;
    if (i32[root + COUNT] === 0) return 0;
    for (let left = RANDOM_TRIES; left > 0; left--) {
      const addr = this.recordIn(this.drawPlace(root, random));
      if (addr !== 0) return addr;
    }
    return this.#segments.recordAt(root, random.below(i32[root + COUNT]!));
  }

  /**
   * Returns a random place for `recordIn`, each with the same probability, or 0 for none. The bucket is not read yet. If several
   * places are drawn, their first words can be read together, which takes the time of one cache miss instead of many.
   */
  drawPlace(root: number, random: Random): number {
    const i32 = this.#arena.i32;
    const depth = directoryDepthOf(i32, root);
    const segment = depth === 0 ? root : segmentOf(i32, root, random.uint32() | 0);
    const shape = i32[segment + SHAPE]!;
    const n = shape & N_MASK;
    // A shallow segment is drawn more often than others, but a large one should be. So each segment gets as many places as the
    // largest one, multiplied by how often it is drawn. (A segment with more than SPLIT_BUCKETS, which has the greatest depth, is
    // drawn too rarely.)
    const buckets = depth === 0 ? n : Math.max(n, SPLIT_BUCKETS << (depth - depthOf(shape)));
    const drawn = Math.floor(random.uint32() * (buckets * BUCKET_PLACES / uint32Range));
    const index = Math.floor(drawn / BUCKET_PLACES);
    // Buckets are aligned to their size.
    return index >= n ? 0 : i32[segment]! * 2 + index * BUCKET_WORDS + drawn - index * BUCKET_PLACES;
  }

  /** Returns the record in a place, or 0 if it is empty. */
  recordIn(place: number): number {
    const i32 = this.#arena.i32;
    const at = place & (BUCKET_WORDS - 1);
    return place === 0 || tagAt(i32, place - at, at) === 0 ? 0 : i32[place - at + REFERENCES + at]!;
  }

  /** Returns the number of buckets from which `drawPlace` draws, including those that do not exist. */
  drawnBuckets(root: number): number {
    const i32 = this.#arena.i32;
    const depth = directoryDepthOf(i32, root);
    return depth === 0 ? i32[root + SHAPE]! & N_MASK : SPLIT_BUCKETS << depth;
  }

  /** Appends the records in the same bucket as a place. */
  recordsBeside(place: number, out: AddressList): void {
    if (place === 0) return;
    const i32 = this.#arena.i32;
    const first = ((place & -BUCKET_WORDS) >>> 0) + REFERENCES;
    for (let at = first; at < first + BUCKET_PLACES; at++) if (i32[at] !== 0) out.push(i32[at]!);
  }

  /**
   * Appends the records of the bucket to which the hash position `position` (a uint32) belongs. Returns the position with which
   * to continue, or 2^32 at the end. A record that is in the table from the first call (position 0) to the last is always
   * returned, whatever else is added or removed. Some are returned twice.
   */
  scan(root: number, position: number, out: AddressList): number {
    const i32 = this.#arena.i32;
    const segment = segmentOf(i32, root, position);
    const shape = i32[segment + SHAPE]!;
    const n = shape & N_MASK;
    // Most slots of a small database have one bucket.
    if (n <= 1 && segment === root) {
      if (n === 1) this.recordsBeside(i32[root]! * 2, out);
      return scanEnd;
    }
    const depth = depthOf(shape);
    const perTag = 1 << (16 - depth);
    const start = position - ((position << depth) >>> depth);
    if (n === 0) return start + 65536 * perTag;
    const home = homeOf((position << depth) >>> 16, n);
    gather(i32, i32[segment]! * 2, n, home, out);
    return start + Math.ceil(((home + 1) * 65536) / n) * perTag;
  }

  /** Like `scan`, for all records of a segment, which are some hundreds. It is several times quicker, since it need not find their homes. */
  scanSegment(root: number, position: number, out: AddressList): number {
    const i32 = this.#arena.i32;
    const segment = segmentOf(i32, root, position);
    const shape = i32[segment + SHAPE]!;
    const span = uint32Range / (1 << depthOf(shape));
    for (let index = 0; index < (shape & N_MASK); index++) this.recordsBeside(i32[segment]! * 2 + index * BUCKET_WORDS, out);
    return position - (position % span) + span;
  }

  /** Scans some dozens of records at once, which can then be read quickly. It is for callers that read all records. */
  walk(root: number, position: number, out: AddressList): number {
    const isSmall = position === 0 && this.count(root) <= WALKED_RECORDS;
    let next = isSmall ? this.scanSegment(root, 0, out) : position;
    while (next < uint32Range && out.length < WALKED_RECORDS) next = this.scan(root, next, out);
    touchRecords(this.#arena.i32, out);
    return next;
  }

  /** Empties the table and frees its memory; the records stay. */
  clear(root: number): void {
    this.#segments.clear(root);
  }

  /** The real size of the blocks that the table owns. */
  usedBytes(root: number): number {
    return this.#segments.usedBytes(root);
  }

  /** Asserts that the table is consistent and that every entry is where a look-up searches it. */
  check(root: number): void {
    checkTable(this.#arena, this.#keyHash, root);
  }
}
