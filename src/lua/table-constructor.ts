/** Tables as a script writes them: `{1, 2, x = 3}`. */
import { setRaw } from './operators.ts';
import { LuaTable } from './table.ts';
import type { LuaValue } from './value.ts';

export function listOf(values: LuaValue[]): LuaTable {
  if (!values.includes(undefined)) return LuaTable.ofArray(values);
  const table = LuaTable.ofSize(values.length, 0);
  values.forEach((value, i) => table.set(i + 1, value));
  return table;
}

/** Lua puts so many items of a list into the table at once, and fields with keys as they come. */
const itemsAtOnce = 50;

/**
 * Makes a table. `kinds` has a letter for each field: 'k' for a key with its value, 'i' for an item, 'm' for a last call that gives
 * any number of them.
 */
export function tableOf(kinds: string, parts: readonly LuaValue[]): LuaTable {
  const named = countOf(kinds, 'k');
  const table = LuaTable.ofSize(countOf(kinds, 'i'), named);
  const items: LuaValue[] = [];
  let at = 0;
  let stored = 0;
  for (const kind of kinds) {
    if (items.length - stored === itemsAtOnce) stored = store(table, items, stored);
    if (kind === 'k') setRaw(table, parts[at++], parts[at++]);
    else if (kind === 'i') items.push(parts[at++]);
  }
  if (kinds.endsWith('m')) {
    for (; at < parts.length; at++) items.push(parts[at]);
    table.widenArray(items.length);
  }
  store(table, items, stored);
  return table;
}

function countOf(kinds: string, kind: string): number {
  let count = 0;
  for (let i = 0; i < kinds.length; i++) if (kinds[i] === kind) count++;
  return count;
}

/** Puts the items from index `first` on into the table. Returns the index behind them. */
function store(table: LuaTable, items: readonly LuaValue[], first: number): number {
  for (let i = first; i < items.length; i++) table.set(i + 1, items[i]);
  return items.length;
}

/** Makes the table `arg` of functions that take any number of values. */
export function oldArguments(values: readonly LuaValue[]): LuaTable {
  const table = listOf([...values]);
  table.set('n', values.length);
  return table;
}
