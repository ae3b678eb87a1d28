/** Who has a part in each command: its door, the main thread, or only shards. */
import { assert } from '../../base/assert.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import { CommandFlag, isForAnyDoor } from '../../commands/table/command.ts';
import { extentOf, flagsOf, fullNames, multiId, Place, placeOf, rows } from '../../commands/table/table.ts';

/** Holds 1 for each command of the door that a shard executes unless data is being loaded: PUBLISH and SPUBLISH. */
export const goesToShard = Uint8Array.from(rows, (row) => ('isCarried' in row ? 1 : 0));

/** Holds 1 for each command that the main thread executes, since it needs more of the node than a door has. */
export const needsMainThread = Uint8Array.from(rows, (row, id) => {
  if (placeOf[id] === Place.door) return isForAnyDoor(row) ? 0 : 1;
  return placeOf[id] === Place.container || 'awaitsFreeing' in row || 'acrossNodes' in row ? 1 : 0;
});

export const spansNodes = Uint8Array.from(rows, (row) => Number('acrossNodes' in row));

for (const name of ['ping', 'info', 'config|get', 'config|set', 'cluster|slots', 'hello', 'auth', 'select']) {
  const id = fullNames.indexOf(name);
  assert(placeOf[id] === Place.door && goesToShard[id] === 0, 'what opens a connection or watches a node needs no shard');
}

const doorsFacts = ['sessionArgument', 'mayWait', 'mayTakeLong', 'leavesWatches', 'awaitsFreeing'];

/** What each command is to a run (door/pipelines.ts). The door adds nothing to a step, and keys tell its shards. */
export const StepKind = { none: 0, usual: 1, message: 2, blocking: 3, script: 4, watch: 5, multi: 6 } as const;

export const stepKindOf = Uint8Array.from(rows, (row, id) => {
  if (id === multiId) return StepKind.multi;
  if (goesToShard[id] === 1) return StepKind.message;
  if (placeOf[id] !== Place.shard || row.keys.length === 0 || 'route' in row) return StepKind.none;
  const facts = doorsFacts.filter((fact) => fact in row).join();
  if (facts === '') return extentOf[id]! < Extent.script ? StepKind.usual : StepKind.script;
  return facts === 'mayWait' ? StepKind.blocking : facts === 'leavesWatches' ? StepKind.watch : StepKind.none;
});

for (const [id, row] of rows.entries()) {
  const hasOwnRule = 'inTransaction' in row || 'refusal' in row || 'flagsOfCall' in row;
  const isQueued = !hasOwnRule && (flagsOf[id]! & CommandFlag.no_multi) === 0;
  assert(stepKindOf[id] !== StepKind.usual || isQueued, 'a transaction takes up any usual step');
}
