/** Which commands a door that has a thread of its own leaves to others. */
import { isForAnyDoor } from '../../commands/table/command.ts';
import { Place, placeOf, rows } from '../../commands/table/table.ts';

/** Holds 1 for each command of the door that a shard executes where there are several doors, as in a transaction: PUBLISH and SPUBLISH. */
export const goesToShard = Uint8Array.from(rows, (row) => ('isCarried' in row ? 1 : 0));

/** Holds 1 for each command that the main thread executes, since it needs more of the node than a door has. */
export const needsMainThread = Uint8Array.from(rows, (row, id) => {
  if (placeOf[id] === Place.door) return isForAnyDoor(row) ? 0 : 1;
  return placeOf[id] === Place.container || 'awaitsFreeing' in row ? 1 : 0;
});
