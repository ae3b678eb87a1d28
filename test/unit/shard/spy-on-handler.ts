import { afterEach, beforeEach, vi } from 'vitest';
import type { Call } from '../../../src/commands/call/call.ts';
import { handlerOf, rows } from '../../../src/commands/table/table.ts';
import { weighOf } from '../../../src/shard/work-bound.ts';

/** Spies on the handler of a command, in the table from which shards take it. */
export function spyOnHandler(name: string) {
  const id = rows.findIndex((row) => row.name === name);
  return vi.spyOn(handlerOf as unknown as Record<string, (call: Call) => void>, String(id));
}

/** Has each SORT in this file's tests count as long, as that of a large list does. */
export function takeSortAsLong(): void {
  const id = rows.findIndex((row) => row.name === 'sort');
  const weights = weighOf as unknown[];
  const own = weights[id];
  beforeEach(() => void (weights[id] = () => Infinity));
  afterEach(() => void (weights[id] = own));
}
