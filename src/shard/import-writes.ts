/** Applies the guards of imports (channel/import-guards.ts) to commands. */
import type { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf, rows } from '../commands/table/table.ts';
import { importRefused, importSuspended } from '../protocol/import-errors.ts';

/** Holds 1 for each command that writes to a database. Functions belong to the whole server. */
const writesDatabase = Uint8Array.from(rows, ({ text }, id) =>
  Number((flagsOf[id]! & CommandFlag.write) !== 0 && text.group !== 'scripting'),
);

/** Answers an import's command with an error if its database's guard forbids it. Returns whether it has. */
export function refuseImportWrite(call: Call): boolean {
  const guards = call.control.importGuards;
  if (writesDatabase[call.id] === 0 || guards.isArmed(call.db)) return false;
  call.fail(guards.isSuspended(call.db) ? importSuspended : importRefused(call.db, guards.isTripped(call.db)));
  return true;
}

/** Trips the guards of the databases that a client's command has just changed. */
export function tripImportGuards(call: Call): void {
  // A read changes data too when it finds a key expired. A primary's stream does not tell who has written.
  if (writesDatabase[call.id] === 0 || call.nowMs === 0) return;
  const guards = call.control.importGuards;
  const { databases } = rows[call.id]!;
  guards.trip(call.db);
  if (databases === undefined) return;
  if (databases === 'all') return guards.tripAll();
  for (let i = 1; i < call.argc; i++) {
    const isNamed =
      'option' in databases ? call.latin1(i - 1).toLowerCase() === databases.option : databases.includes(i);
    if (isNamed) guards.trip(call.int(i));
  }
}
