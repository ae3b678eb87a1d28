/** Decides which members may stand for election, and in which order. */
import * as errors from '../protocol/group-errors.ts';
import { nameInCopyId } from '../replication/in-sync.ts';
import { compareRosters, type Roster, type Status } from './status.ts';

export interface Candidates {
  readonly names: readonly string[];
  /** Whether they may lack acknowledged writes, since every member that had them all has restarted without them. */
  readonly mayLackWrites: boolean;
  /** The error for clients if there are none. */
  readonly trouble: string;
}

/** `heard` has the statuses of the members that answer, this one's too. */
export function candidatesOf(roster: Roster, heard: readonly Status[]): Candidates {
  const inSync = heard.filter(({ copyId }) => roster.inSync.includes(copyId));
  if (inSync.length === 0) return afterLoss(roster, heard);
  const successor = heard.find(({ name }) => name === roster.primary)?.successor;
  return some(ranked(inSync, ({ name, isEligible, offset }) => [Number(name === successor), Number(isEligible), offset]), false);
}

/**
 * Chooses the best data that is left. That is done only once all members that were in sync have said that they have other data now, which is
 * also so before the first election.
 */
function afterLoss(roster: Roster, heard: readonly Status[]): Candidates {
  const current = heard.filter(({ kept }) => kept !== undefined && compareRosters(kept.roster, roster) === 0);
  const missing = (names: readonly string[]): string[] => names.filter((name) => !current.some((status) => status.name === name));
  const listed = roster.inSync.map(nameInCopyId);
  if (missing(listed).length > 0) return none(errors.nobodyInSync(missing(listed)));
  const holders = current.filter(({ copyId }) => copyId !== '');
  const withKeys = holders.filter(({ hasKeys }) => hasKeys).map(({ name }) => name);
  const silent = missing(roster.members.filter((name) => !roster.witnesses.includes(name)));
  const isFirst = roster.epoch === 0;
  if (isFirst && withKeys.length > 1) return none(errors.severalWithData(withKeys));
  const hasLog = ({ name, isFromLog }: Status): boolean => isFromLog && listed.includes(name);
  // A member that has come back empty must not replace the data of one that does not answer.
  if (silent.length > 0 && (isFirst || (withKeys.length === 0 && !holders.some(hasLog)))) return none(isFirst ? errors.notFormed(silent.join(', ')) : errors.nobodyInSync(silent));
  const best = ranked(holders, (status) => (isFirst
    ? [Number(status.hasKeys), Number(status.isEligible)]
    : [Number(hasLog(status)), status.offset, Number(status.hasKeys), Number(status.name === roster.primary)]));
  return some(best.slice(0, 1), !isFirst);
}

/** Returns the names by their merits, of which the first that differs decides, and then by the alphabet. */
function ranked(statuses: readonly Status[], meritsOf: (status: Status) => readonly number[]): string[] {
  return statuses.toSorted((one, other) => {
    const ones = meritsOf(one);
    return meritsOf(other).map((merit, i) => merit - ones[i]!).find((difference) => difference !== 0) ?? (one.name < other.name ? -1 : 1);
  }).map(({ name }) => name);
}

function some(names: readonly string[], mayLackWrites: boolean): Candidates {
  return { names, mayLackWrites, trouble: errors.electing };
}

function none(trouble: string): Candidates {
  return { names: [], mayLackWrites: false, trouble };
}
