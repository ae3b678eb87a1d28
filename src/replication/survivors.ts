/**
 * Decides who leads a group, or a cluster's shard, when no copy that is in sync answers. A process cannot tell whether it was started on the files
 * that it had, so a restart always ends a copy's being in sync, and the copies are compared instead:
 *
 * 1. All that were in sync have to be back. Two suffice if they synced every write, since the one vouches for the other.
 * 2. Every other copy that may be up has to be heard.
 * 3. Of those that were in sync, the one that reaches furthest is chosen, and never one whose files were damaged.
 * 4. If anybody shows that there was more than it has, an operator has to decide.
 */
import { nameInCopyId } from './in-sync.ts';
import { compareReaches, type Evidence, nowhereIn, type Reach } from './reach.ts';

/** A node that holds data, and has answered. */
export interface Survivor {
  readonly name: string;
  readonly hasKeys: boolean;
  /** Its offset in whatever history it has; 0 or less if that is not known. It counts only where a reach is not known. */
  readonly offset: number;
  /** Whether its data is what its append-only files had at its start. */
  readonly isFromLog: boolean;
  readonly evidence?: Evidence | undefined;
}

export interface Survey {
  /** The id of the group or shard. */
  readonly origin: string;
  /** The copy ids in the newest roster, and the name of its primary. */
  readonly inSync: readonly string[];
  readonly primary: string;
  readonly survivors: readonly Survivor[];
  /** The floors that witnesses know. */
  readonly floors: readonly (Reach | undefined)[];
  /** The nodes that hold data and have not answered, and those of them that may be up. */
  readonly silent: readonly string[];
  readonly mayBeUp: readonly string[];
}

export type Choice =
  | { readonly kind: 'leads'; readonly name: string }
  | { readonly kind: 'waits'; readonly names: readonly string[] }
  /** The best of those that were in sync has lost data. `name` has the most that is left. */
  | { readonly kind: 'lost'; readonly name: string }
  /** It has the data of another group or shard. */
  | { readonly kind: 'foreign'; readonly name: string; readonly origin: string };

export function chooseSurvivor(survey: Survey): Choice {
  const { origin, inSync, survivors, silent, mayBeUp } = survey;
  const listed = inSync.map(nameInCopyId);
  const missing = listed.filter((name) => silent.includes(name));
  const candidates = ranked(survey, survivors.filter((survivor) => listed.includes(survivor.name) && !isDamaged(survivor)));
  if (missing.length > 0 && candidates.filter((candidate) => hasSyncedAll(survey, candidate)).length < 2) return { kind: 'waits', names: missing };
  if (mayBeUp.length > 0) return { kind: 'waits', names: mayBeUp };
  const [best] = candidates;
  const hasData = survivors.some((survivor) => survivor.hasKeys || isDamaged(survivor));
  // Empty files may be new ones, so they count only once all have said that they have no keys.
  if (!hasData && silent.length > 0 && (best === undefined || !hasSyncedAll(survey, best))) return { kind: 'waits', names: silent };
  const bestOrigin = best?.evidence?.reach?.origin ?? origin;
  if (bestOrigin !== origin && best!.hasKeys) return { kind: 'foreign', name: best!.name, origin: bestOrigin };
  if (best !== undefined && !(hasData && isBehind(survey, best))) return { kind: 'leads', name: best.name };
  if (missing.length > 0) return { kind: 'waits', names: missing };
  return { kind: 'lost', name: ranked(survey, survivors.filter(({ hasKeys }) => hasKeys))[0]?.name ?? '' };
}

/** Returns the items by their merits, of which the first that differs decides, and then by the alphabet. */
export function byMerits<Item extends { readonly name: string }>(items: readonly Item[], meritsOf: (item: Item) => readonly number[]): Item[] {
  return items.toSorted((one, other) => {
    const ones = meritsOf(one);
    return meritsOf(other).map((merit, i) => merit - ones[i]!).find((difference) => difference !== 0) ?? (one.name < other.name ? -1 : 1);
  });
}

/** Where some keys are in files that do not say how far they reach, no reach counts in the ranking. */
function ranked(survey: Survey, survivors: readonly Survivor[]): Survivor[] {
  const areComparable = survivors.every(({ hasKeys, evidence }) => !hasKeys || evidence?.reach !== undefined);
  return byMerits(survivors, (survivor) => {
    const { term, offset } = reachOf(survey, areComparable ? survivor : undefined);
    const { name, hasKeys } = survivor;
    return [term, offset, Number(hasSyncedAll(survey, survivor)), Number(hasLog(survey, survivor)), survivor.offset, Number(hasKeys), Number(name === survey.primary)];
  });
}

/** Whether somebody knows of writes that `best` lacks. */
function isBehind(survey: Survey, best: Survivor): boolean {
  const { origin, survivors } = survey;
  const reach = reachOf(survey, best);
  const isKnown = best.evidence?.reach !== undefined;
  if (!isKnown && !best.hasKeys && survivors.some(isDamaged)) return true;
  const floors = [...survey.floors, ...survivors.map(({ evidence }) => evidence?.floor)];
  if (isKnown && floors.some((floor) => floor?.origin === origin && compareReaches(floor, reach) > 0)) return true;
  return survivors.some((other) => {
    if (!other.hasKeys || survey.inSync.some((copyId) => nameInCopyId(copyId) === other.name)) return false;
    // A copy that was not in sync may be ahead of intact files by writes that were never committed, so only its floor counts against those.
    if (isKnown && other.evidence?.reach !== undefined) return !best.evidence!.isIntact && compareReaches(reachOf(survey, other), reach) > 0;
    return !hasSyncedAll(survey, best) && !hasLog(survey, best) && (other.offset > best.offset || !best.hasKeys);
  });
}

function reachOf({ origin }: Survey, survivor: Survivor | undefined): Reach {
  const reach = survivor?.evidence?.reach;
  return reach?.origin === origin ? reach : nowhereIn(origin);
}

function isDamaged({ evidence }: Survivor): boolean {
  return evidence?.isDamaged === true;
}

function hasSyncedAll({ inSync }: Survey, { evidence }: Survivor): boolean {
  return evidence !== undefined && inSync.includes(evidence.syncedCopyId);
}

function hasLog({ survivors }: Survey, { isFromLog, hasKeys }: Survivor): boolean {
  return isFromLog && (hasKeys || !survivors.some((other) => other.hasKeys));
}
