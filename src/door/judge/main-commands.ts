/** Who has a part in each command: its door, the main thread, or only shards. */
import { assert } from '../../base/assert.ts';
import { Extent } from '../../commands/call/extent-kinds.ts';
import { CommandFlag, isForAnyDoor } from '../../commands/table/command.ts';
import { execId, extentOf, flagsOf, fullNames, Place, placeOf, rows } from '../../commands/table/table.ts';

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

/** Holds 1 for each command to which the door adds nothing, and of which it keeps nothing. */
export const needsOnlyShards = Uint8Array.from(rows, (row) => Number(!doorsFacts.some((fact) => fact in row)));

/** Holds 1 for those of them whose keys tell their shards, and that carry no other commands. */
export const mayJoinRun = needsOnlyShards.map((isPlain, id) => (isSimpleOnKeys(id) ? isPlain : 0));

/** Holds 1 for each command that may join a run if the call in hand will not wait: for keys, or for a roll call. */
export const joinsRunUnlessWaiting = Uint8Array.from(rows, (row, id) => {
  const mayOnlyWait = doorsFacts.filter((fact) => fact in row).join() === 'mayWait';
  return Number(goesToShard[id] === 1 || (mayOnlyWait && isSimpleOnKeys(id)));
});

function isSimpleOnKeys(id: number): boolean {
  const hasKeys = placeOf[id] === Place.shard && rows[id]!.keys.length > 0 && !('route' in rows[id]!);
  return hasKeys && id !== execId && extentOf[id]! < Extent.script;
}

for (const [id, row] of rows.entries()) {
  const hasOwnRule = 'inTransaction' in row || 'refusal' in row || 'flagsOfCall' in row;
  const isQueued = !hasOwnRule && (flagsOf[id]! & CommandFlag.no_multi) === 0;
  assert(mayJoinRun[id] === 0 || isQueued, 'a transaction takes up whatever may join a run');
}
