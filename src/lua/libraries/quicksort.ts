/**
 * Sorts a table in place with the comparisons and exchanges that Lua 5.1 makes, in their order. Its quicksort is not stable, and scripts
 * see where it puts elements that compare as equal, and what it does with an order function that contradicts itself.
 */
import { countSteps } from '../countdown.ts';
import { fault } from '../lua-error.ts';
import { setRaw } from '../operators.ts';
import type { LuaTable } from '../table.ts';
import type { LuaValue } from '../value.ts';

export type Order = (a: LuaValue, b: LuaValue) => boolean;

/** Sorts the items from `first` to `last`. Only the smaller part is sorted by recursion, so the depth is logarithmic. */
export function quicksort(table: LuaTable, first: number, last: number, isLess: Order): void {
  let low = first;
  let high = last;
  while (low < high) {
    countSteps(high - low);
    putInOrder(table, low, high, isLess);
    if (high - low === 1) return;
    const middle = Math.floor((low + high) / 2);
    if (!putInOrder(table, low, middle, isLess)) putInOrder(table, middle, high, isLess);
    if (high - low === 2) return;
    const place = partition(table, low, high, isLess);
    if (place - low < high - place) {
      quicksort(table, low, place - 1, isLess);
      low = place + 1;
    } else {
      quicksort(table, place + 1, high, isLess);
      high = place - 1;
    }
  }
}

/** Exchanges two items if the later one is less. Returns whether it was. */
function putInOrder(table: LuaTable, earlier: number, later: number, isLess: Order): boolean {
  const a = table.get(earlier);
  const b = table.get(later);
  if (!isLess(b, a)) return false;
  setRaw(table, earlier, b);
  setRaw(table, later, a);
  return true;
}

/** Divides a range around its middle item, which is the median of that and both ends. Returns where that item is then. */
function partition(table: LuaTable, low: number, high: number, isLess: Order): number {
  const middle = Math.floor((low + high) / 2);
  const pivot = table.get(middle);
  exchange(table, middle, high - 1);
  let up = low;
  let down = high - 1;
  for (;;) {
    while (isLess(table.get(++up), pivot)) if (up > high) throw fault('invalid order function for sorting');
    while (isLess(pivot, table.get(--down))) if (down < low) throw fault('invalid order function for sorting');
    if (down < up) break;
    exchange(table, up, down);
  }
  exchange(table, high - 1, up);
  return up;
}

function exchange(table: LuaTable, i: number, j: number): void {
  const item = table.get(i);
  setRaw(table, i, table.get(j));
  setRaw(table, j, item);
}
