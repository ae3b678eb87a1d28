/**
 * Whether a script may begin to write. Other threads change the reasons against that at any moment, as when a snapshot
 * fails. A transaction that was allowed to write when it began goes on to its end, and so do the scripts in it.
 */
import { Setting } from '../../channel/control.ts';
import { unsavedSnapshot } from '../../protocol/persistence-errors.ts';
import { readOnlyReplica, writeRefusals } from '../../protocol/replication-errors.ts';
import type { Call } from '../call/call.ts';
import { CommandFlag } from '../table/command.ts';

/** The values of `Setting.transactionGoesOn`, for a transaction in steps. */
export const GoesOn = { no: 0, yes: 1, mayWrite: 2 } as const;

/** What the transaction that this thread executes has been allowed: `write` and `denyoom`, of CommandFlag. */
export const allowed = { flags: 0 };

const growingWrite = CommandFlag.write | CommandFlag.denyoom;

/** Returns the error for a script's first write, which has these CommandFlag bits; '' if it may be executed. */
export function refusalOfScriptWrite(call: Call, flags: number): string {
  if ((flags & growingWrite & ~allowed.flags) === 0) return '';
  const refusal = call.host.refusalOfWrite(flags);
  if (refusal !== '' || allowed.flags !== 0) return refusal;
  return unwantedWrite(call) || (stopsForSnapshot(call) ? unsavedSnapshot : '');
}

/** Returns the value of `allowed` for a transaction that has just been admitted with these CommandFlag bits. */
export function allowedFlagsOf(call: Call, flags: number): number {
  // All commands that run scripts have this flag.
  if ((flags & CommandFlag.no_mandatory_keys) === 0) return 0;
  // In a cluster the door leaves it to the shards to refuse a replica's scripts.
  const isLeftToShards = call.control.settings[Setting.clusterEnabled] === 1 && unwantedWrite(call) === readOnlyReplica;
  const isAdmitted = (flags & CommandFlag.write) !== 0 && !isLeftToShards;
  if (!isAdmitted && refusalOfScriptWrite(call, CommandFlag.write) !== '') return 0;
  const hasRoom = (flags & CommandFlag.denyoom) !== 0 || call.host.refusalOfWrite(growingWrite) === '';
  return hasRoom ? growingWrite : CommandFlag.write;
}

function unwantedWrite({ control }: Call): string {
  return writeRefusals[control.settings[Setting.clientWriteRefusal]!]!;
}

/**
 * A script that is replayed has no time, and is not refused. A transaction in steps may change the other reasons
 * itself, with CONFIG SET or REPLICAOF, so it is only excused from this one.
 */
function stopsForSnapshot({ control: { settings }, nowMs }: Call): boolean {
  if (settings[Setting.snapshotStopsWrites] === 0 || nowMs === 0) return false;
  return settings[Setting.loneTransaction] === 0 || settings[Setting.transactionGoesOn] !== GoesOn.mayWrite;
}
