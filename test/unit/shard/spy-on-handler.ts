import { vi } from 'vitest';
import type { Call } from '../../../src/commands/call/call.ts';
import { handlerOf, rows } from '../../../src/commands/table/table.ts';

/** Spies on the handler of a command, in the table from which shards take it. */
export function spyOnHandler(name: string) {
  const id = rows.findIndex((row) => row.name === name);
  return vi.spyOn(handlerOf as unknown as Record<string, (call: Call) => void>, String(id));
}
