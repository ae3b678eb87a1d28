/** Finds out whether the files with which a server has started are an earlier state of its archive's latest moment. In doubt they are not. */
import type { Line, Point, Term } from './line.ts';
import { type LogSize, termOfObject } from './objects.ts';
import type { Vault } from './vault.ts';

/** What files say of themselves, the most exact first. */
export interface FileFacts {
  /** The terms that their directory has begun or followed last. */
  readonly ownTerms: readonly string[];
  /** Their place in the replication stream, which a dump has, and an AOF after a graceful shutdown. */
  readonly place?: { readonly id: string; readonly offset: number } | undefined;
  /** The size of an AOF that was written during the own terms. */
  readonly log?: LogSize | undefined;
  /** How far a member of a group reaches. `isSynced`: it has all that it has acknowledged, though the offset may say less. */
  readonly reach?: { readonly origin: string; readonly term: number; readonly offset: number; readonly isSynced: boolean } | undefined;
  /** A time by which a dump had been begun. */
  readonly savedByMs?: number | undefined;
}

/** `contained`: the latest moment has come from exactly this data. `older`: the files may have something that it lacks. */
export type Age = 'contained' | 'older' | 'current';

export async function ageOf(files: FileFacts, vault: Vault, line: Line, tip: Point): Promise<Age> {
  const { ownTerms, place, log, reach, savedByMs } = files;
  const isOfGroup = ({ owner }: Term): boolean => owner === reach?.origin;
  // Files from elsewhere, such as a backup, are there on purpose.
  if (ownTerms.length === 0 && !line.terms.some(isOfGroup)) return 'current';
  const releaseId = line.terms.findLast(({ isRelease }) => isRelease === true)?.id ?? '';
  const terms = line.grounded.filter(({ id }) => id > releaseId);
  const chain = line.chainOf(tip.term);
  /** Takes how the files compare to the end of a term: below 0 if they are behind it. */
  const judge = (end: Point, order: number): Age => {
    const isTip = chain.includes(end.term) && end.offset === tip.offset;
    return order < 0 || (order === 0 && !isTip) ? 'older' : 'current';
  };
  const endOfLast = async (isMeant: (term: Term) => boolean): Promise<Point | undefined> => {
    const term = terms.findLast(isMeant);
    return term && await line.endOf(term);
  };

  const placed = place && await endOfLast(({ historyIds }) => historyIds[0] === place.id);
  if (place !== undefined && placed !== undefined) {
    const age = judge(placed, place.offset - placed.offset);
    const sharedTo = chain.includes(placed.term) ? chain[chain.indexOf(placed.term) + 1]?.base!.offset ?? tip.offset : -1;
    return age === 'older' && place.offset <= sharedTo ? 'contained' : age;
  }
  const own = await endOfLast(({ id }) => ownTerms.includes(id));
  if (log !== undefined && own !== undefined && termOfObject(own.source) === own.term.id) {
    const archived = (await vault.get<{ readonly log?: LogSize }>(own.source)).header.log;
    const age = archived && judge(own, compareLogs(log, archived));
    if (age === 'older' || (age !== undefined && own.term === tip.term)) return age;
  }
  // The tip may be another group's, since one that restores itself gets a new id.
  const ofGroup = await endOfLast(isOfGroup);
  if (reach !== undefined && ofGroup !== undefined) {
    return judge(ofGroup, reach.term - ofGroup.term.epoch || (reach.isSynced ? 0 : reach.offset - ofGroup.offset));
  }
  return savedByMs !== undefined && own !== undefined ? judge(own, savedByMs - own.atMs) : 'current';
}

/** An AOF is behind if the log of any shard is, however far the others go. */
function compareLogs(log: LogSize, archived: LogSize): number {
  if (log.generation !== archived.generation) return log.generation - archived.generation;
  const leads = archived.lengths.map((length, shard) => (log.lengths[shard] ?? 0) - length);
  return leads.find((lead) => lead < 0) ?? Math.max(...leads);
}
