/**
 * How far a copy of the data reaches under synchronous replication. Copies compare as Raft's logs do: by the term of the last primary that they
 * had caught up with, and then by the offset in its stream. All of it is JSON.
 */

export interface Reach {
  /** The id of the group, or of the cluster's shard. */
  readonly origin: string;
  /** The epoch in which the primary was elected. */
  readonly term: number;
  /** The term since which each primary has had all acknowledged writes of the one before it. */
  readonly since: number;
  readonly offset: number;
}

/** The election by which a node has become the primary. */
export interface Election {
  readonly origin: string;
  readonly term: number;
  /** Whether it was not in sync. */
  readonly mayLackWrites: boolean;
}

/** What a primary tells its replicas about its data. */
export interface Lineage {
  /** Where its term began. */
  readonly start: Reach;
  /** How far the copy reached with which the term `start.since` began; absent if that is not known. */
  readonly base?: Reach | undefined;
  /** The primary's floor (`Evidence`). */
  readonly floor?: Reach | undefined;
}

/** What a node can show about its copy in an election. */
export interface Evidence {
  /** Absent if its files do not say: they are new, a backup, or of an earlier release. */
  readonly reach?: Reach | undefined;
  /** The furthest point that it knows to be committed and synced on a primary's disk. No crash and no power loss takes that primary behind it. */
  readonly floor?: Reach | undefined;
  /** False if its data is from a snapshot, or from append-only files that are shorter than they once were. */
  readonly isIntact: boolean;
  /** The copy id under which it has synced all that it acknowledged before its restart; '' if there is none. */
  readonly syncedCopyId: string;
  /** The copy id under which it had saved all that it acknowledged as a primary. */
  readonly savedCopyId?: string;
  /** Whether it is empty because its files were damaged. */
  readonly isDamaged?: boolean;
}

/** The reach of a copy of which no part is known to be whole. */
export function nowhereIn(origin: string): Reach {
  return { origin, term: 0, since: 0, offset: 0 };
}

/** Compares two reaches of the same origin. Above 0 if `one` is further. */
export function compareReaches(one: Reach, other: Reach): number {
  return one.term - other.term || one.offset - other.offset;
}

/** Whether a primary is sure to have all committed writes of a copy. */
export function covers({ start, base }: Lineage, reach: Reach | undefined): boolean {
  if (reach?.origin !== start.origin) return false;
  if (reach.since === start.since) return reach.term <= start.term;
  return reach.term > 0 && reach.since === base?.since && compareReaches(reach, base) <= 0;
}

export function printReach({ origin, term, since, offset }: Reach): string {
  return `${origin}/${since}/${term}/${offset}`;
}

export function parseReach(text: string): Reach | undefined {
  const [, origin, since, term, offset] = /^([\da-f]{1,40})\/(\d{1,20})\/(\d{1,20})\/(\d{1,15})$/.exec(text) ?? [];
  return origin === undefined ? undefined : { origin, term: Number(term), since: Number(since), offset: Number(offset) };
}

export function printLineage({ start, base, floor }: Lineage): string {
  return [start, base, floor].map((reach) => (reach === undefined ? '-' : printReach(reach))).join(' ');
}

export function parseLineage(text: string): Lineage | undefined {
  const [start, base, floor] = text.split(' ').map(parseReach);
  return start && { start, base, floor };
}

export function isEvidence(value: unknown): value is Evidence {
  const { reach, floor, isIntact, syncedCopyId } = (value ?? {}) as Partial<Evidence>;
  return [reach, floor].every((each) => each === undefined || isReach(each)) && typeof isIntact === 'boolean' && typeof syncedCopyId === 'string';
}

function isReach(value: unknown): boolean {
  const { origin, term, since, offset } = (value ?? {}) as Partial<Reach>;
  return typeof origin === 'string' && [term, since, offset].every(Number.isInteger);
}
