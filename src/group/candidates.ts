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
 * Chooses among members that have restarted, once all that were in sync have said so; before the first election none was. Only one of those is
 * elected, and only if nobody has more data: it may have been started on the wrong directory, and an operator has to decide then.
 */
function afterLoss(roster: Roster, heard: readonly Status[]): Candidates {
  const current = heard.filter(({ kept }) => kept !== undefined && compareRosters(kept.roster, roster) === 0);
  const missing = (names: readonly string[]): string[] => names.filter((name) => !current.some((status) => status.name === name));
  const listed = roster.inSync.map(nameInCopyId);
  if (missing(listed).length > 0) return none(errors.nobodyInSync(missing(listed)));
  const holders = current.filter(({ copyId }) => copyId !== '');
  const withKeys = holders.filter(({ hasKeys }) => hasKeys).map(({ name }) => name);
  const silent = missing(roster.members.filter((name) => !roster.witnesses.includes(name)));
  if (roster.epoch === 0) {
    if (withKeys.length > 1) return none(errors.severalWithData(withKeys));
    if (silent.length > 0) return none(errors.notFormed(silent.join(', ')));
    return holders.length === 0 ? none(errors.onlyWitnesses) : some(ranked(holders, ({ hasKeys, isEligible }) => [Number(hasKeys), Number(isEligible)]).slice(0, 1), false);
  }
  // Empty files may be new ones, so they count only once all members have said that they have no keys.
  const isEmptyRight = withKeys.length === 0;
  const hasLog = ({ name, isFromLog, hasKeys }: Status): boolean => isFromLog && listed.includes(name) && (hasKeys || isEmptyRight);
  if (silent.length > 0 && isEmptyRight) return none(errors.nobodyInSync(silent));
  const [best = ''] = ranked(holders, (status) =>
    [Number(hasLog(status)), status.offset, Number(status.hasKeys), Number(listed.includes(status.name)), Number(status.name === roster.primary)]);
  return listed.includes(best) ? some([best], true) : none(errors.needsForce(listed));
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
