/** Draws from many tables at once, so that their cache misses overlap (touch-records.ts). */
import type { Random } from '../base/random.ts';
import { AddressList } from './address-list.ts';
import type { Table } from './table.ts';
import { touched } from './touch-records.ts';

/** Int32 indexes into an arena, which are unsigned. */
const places = new AddressList();

/** Appends a random record of the table at each of `roots`. No table may be empty. */
export function drawRecords(table: Table, i32: Int32Array, roots: AddressList, random: Random, out: AddressList): void {
  places.clear();
  for (let i = 0; i < roots.length; i++) places.push(table.drawPlace(roots.at(i) >>> 0, random));
  for (let i = 0; i < places.length; i++) touched.words ^= i32[places.at(i) >>> 0]!;
  for (let i = 0; i < roots.length; i++) {
    out.push(table.recordIn(places.at(i) >>> 0) || table.random(roots.at(i) >>> 0, random));
  }
}
