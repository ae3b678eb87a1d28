/** Draws from many tables at once, so that their cache misses overlap (touch-records.ts). */
import type { Random } from '../base/random.ts';
import { AddressList } from './address-list.ts';
import { BUCKET_PLACES, BUCKET_WORDS, REFERENCES } from './bucket-array.ts';
import type { Table } from './table.ts';
import { touched } from './touch-records.ts';

/** Int32 indexes into an arena, which are unsigned. */
const places = new AddressList();
/** After so many draws in vain a single record is drawn, as in a table whose keys are all in a few segments. */
const drawsMax = 16;

/**
 * `runs` has pairs: the root of a table that is not empty, and a number. Appends so many random records of each table,
 * mostly from one bucket. A record may come twice.
 */
export function drawRecords(table: Table, i32: Int32Array, runs: AddressList, random: Random, out: AddressList): void {
  places.clear();
  for (let i = 0; i < runs.length; i += 2) places.push(table.drawPlace(runs.at(i) >>> 0, random));
  for (let i = 0; i < places.length; i++) touched.words ^= i32[places.at(i) >>> 0]!;
  for (let i = 0; i < places.length; i++) {
    const root = runs.at(2 * i) >>> 0;
    const end = out.length + runs.at(2 * i + 1);
    takeFromBucket(i32, places.at(i) >>> 0, end, out);
    for (let draws = 0; out.length < end; draws++) {
      if (draws < drawsMax) takeFromBucket(i32, table.drawPlace(root, random), end, out);
      else out.push(table.random(root, random));
    }
  }
}

/** Appends the records of a bucket, round from a place, until `out` has the length `end`. */
function takeFromBucket(i32: Int32Array, place: number, end: number, out: AddressList): void {
  if (place === 0) return;
  const first = place & (BUCKET_WORDS - 1);
  const references = place - first + REFERENCES;
  for (let i = 0, at = first; i < BUCKET_PLACES && out.length < end; i++, at = at + 1 === BUCKET_PLACES ? 0 : at + 1) {
    if (i32[references + at] !== 0) out.push(i32[references + at]!);
  }
}
