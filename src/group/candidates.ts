/** Decides which members may stand for election, and in which order. */
import * as errors from '../protocol/group-errors.ts';
import { nameInCopyId } from '../replication/in-sync.ts';
import { byMerits, chooseSurvivor } from '../replication/survivors.ts';
import { compareRosters, type Roster, type Status } from './status.ts';

export interface Candidates {
  readonly names: readonly string[];
  /**
   * Whether they may lack acknowledged writes, since every member that had them all has restarted, and the last
   * primary has not saved them all.
   */
  readonly mayLackWrites: boolean;
  /** The error for clients if there are none. */
  readonly trouble: string;
}

/** `heard` has the statuses of the members that answer, this one's too. `mayBeUp` tells of another member whether it may answer soon. */
export function candidatesOf(roster: Roster, heard: readonly Status[], mayBeUp: (name: string) => boolean): Candidates {
  const inSync = heard.filter(({ copyId }) => roster.inSync.includes(copyId));
  if (inSync.length === 0) return withoutInSync(roster, heard, mayBeUp);
  const successor = heard.find(({ name }) => name === roster.primary)?.successor;
  return some(ranked(inSync, ({ name, isEligible, offset }) => [Number(name === successor), Number(isEligible), offset]), false);
}

/** Only members that know the roster count, since one that does not may have been in sync under another copy id. */
function withoutInSync(roster: Roster, heard: readonly Status[], mayBeUp: (name: string) => boolean): Candidates {
  const current = heard.filter(({ kept }) => kept !== undefined && compareRosters(kept.roster, roster) === 0);
  const survivors = current.filter(({ copyId }) => copyId !== '');
  const silent = roster.members.filter((name) => !roster.witnesses.includes(name) && !current.some((status) => status.name === name));
  if (roster.epoch === 0) return founder(survivors, silent);
  const { id: origin = '', inSync, primary } = roster;
  const floors = current.map(({ evidence }) => evidence?.floor);
  const choice = chooseSurvivor({ origin, inSync, primary, survivors, floors, silent, mayBeUp: silent.filter(mayBeUp) });
  const hasSavedAll = inSync.includes(survivors.find(({ name }) => name === primary)?.evidence?.savedCopyId ?? '');
  if (choice.kind === 'leads') return some([choice.name], !hasSavedAll);
  if (choice.kind === 'waits') return none(errors.nobodyInSync(choice.names));
  return none(choice.kind === 'lost' ? errors.needsForce(inSync.map(nameInCopyId), choice.name) : errors.foreignData(choice.name, choice.origin, origin));
}

/** Chooses the first primary. */
function founder(holders: readonly Status[], silent: readonly string[]): Candidates {
  const withKeys = holders.filter(({ hasKeys }) => hasKeys).map(({ name }) => name);
  if (withKeys.length > 1) return none(errors.severalWithData(withKeys));
  if (silent.length > 0) return none(errors.notFormed(silent.join(', ')));
  return holders.length === 0 ? none(errors.onlyWitnesses) : some(ranked(holders, ({ hasKeys, isEligible }) => [Number(hasKeys), Number(isEligible)]).slice(0, 1), false);
}

function ranked(statuses: readonly Status[], meritsOf: (status: Status) => readonly number[]): string[] {
  return byMerits(statuses, meritsOf).map(({ name }) => name);
}

function some(names: readonly string[], mayLackWrites: boolean): Candidates {
  return { names, mayLackWrites, trouble: errors.electing };
}

function none(trouble: string): Candidates {
  return { names: [], mayLackWrites: false, trouble };
}
