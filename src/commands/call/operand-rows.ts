/** Indexes for the listpacks among the inputs of SINTER, ZUNION and their likes, in which many members are looked up. */
import { valueAddress } from '../../keyspace/entry.ts';
import type { Arena } from '../../memory/arena.ts';
import { ListpackRows } from '../../structures/listpack-rows.ts';

/** Further inputs are searched for each member. */
const indexedMax = 32;
const kept: ListpackRows[] = [];

/** Opens the listpack of input `i` for reading, until the next command does so. Returns undefined for too many. */
export function operandRows(i: number, arena: Arena, entry: number, width: number): ListpackRows | undefined {
  if (i >= indexedMax) return undefined;
  const rows = (kept[i] ??= new ListpackRows());
  rows.open(arena, valueAddress(arena, entry), width, 0);
  return rows;
}
