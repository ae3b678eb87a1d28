/** Which commands only the main thread executes, since they need more of the node than shards and their own session. */
import { Place, placeOf, rows } from '../../commands/table/table.ts';

/** Holds 1 for each command of the door that a door with a thread has a shard execute, as in a transaction. That is PUBLISH. */
export const goesToShard = Uint8Array.from(rows, (row) => ('isCarried' in row && !('refusal' in row) ? 1 : 0));

/** Holds 1 for each command that needs the main thread. */
export const needsMainThread = Uint8Array.from(rows, (row, id) => {
  if (placeOf[id] === Place.door) return 'needsOnlySession' in row || goesToShard[id] === 1 ? 0 : 1;
  return placeOf[id] === Place.container || 'sessionArgument' in row || 'awaitsFreeing' in row ? 1 : 0;
});

/** A larger command of the door goes to the main thread, which logs large requests and replies. */
export const doorCommandBytesMax = 1024;

/** What a front door that is not the main thread's knows beside the state that both judge by (door/threads/node-view.ts). */
export class ThreadRules {
  /** Whether a transaction has the node to itself. */
  isExclusive = false;
  /** Whether the main thread has to see every command. */
  wantsAll = false;
  /** The same while its tick is overdue: after a stop of the process, another node may own the slots. */
  isOverdue = false;
  /** Whether commands of the door are to be logged although they are quick and small. */
  logsDoorCommands = false;
}
