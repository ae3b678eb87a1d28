/**
 * Chooses the points of an archive's lines that make one moment, and which slots are taken from each. A slot is taken from the line that last
 * said it owned it. While its keys move one by one, those that the owner no longer has are taken from the line that imports it.
 */
import { SLOT_COUNT } from '../base/crc16.ts';
import type { Found, Line } from './line.ts';
import { mainLine, type Slots, timeText } from './objects.ts';
import { ArchiveError } from './store.ts';

/** What a line gives of a slot. */
export const Part = { nothing: 0, whole: 1, leaving: 2, arriving: 3 } as const;

export interface Share extends Found {
  readonly line: Line;
  readonly slots: Slots;
  /** A `Part` for each slot. */
  readonly parts: Uint8Array;
}

export interface Moment {
  readonly atMs: number;
  /** The newest first. */
  readonly shares: readonly Share[];
  readonly missingSlots: readonly number[];
}

const allSlots: Slots = { owned: `0-${SLOT_COUNT - 1}`, importing: '', migrating: '' };
/** How far the latest moment is moved back to find one at which every slot has an owner. */
const stepBackMsMax = 600_000;

/** `atMs` is Infinity for the latest moment. Throws ArchiveError if the archive does not have it. */
export async function chooseMoment(lines: readonly Line[], atMs: number): Promise<Moment> {
  const moment = await momentAt(lines, atMs);
  if (atMs !== Infinity) return moment;
  // Each shard uploads by itself, so of a move the archive may have only one side's last steps.
  const moving = moment.shares.filter(({ slots }) => slots.importing !== '' || slots.migrating !== '');
  const wholeToMs = Math.min(...moving.map(({ point }) => point.atMs));
  if (wholeToMs === Infinity && moment.missingSlots.length === 0) return moment;
  const ends = (await Promise.all(lines.map((line) => line.tip()))).map((tip) => tip?.atMs ?? 0);
  for (const endMs of ends.filter((ms) => ms <= wholeToMs && ms > moment.atMs - stepBackMsMax).toSorted((a, b) => b - a)) {
    const earlier = await momentAt(lines, endMs).catch(() => undefined);
    if (earlier?.missingSlots.length === 0) return earlier;
  }
  return moment;
}

async function momentAt(lines: readonly Line[], atMs: number): Promise<Moment> {
  const all: Share[] = [];
  for (const line of lines) {
    const found = await line.find(atMs);
    if (found === undefined) await (line.grounded.length === 0 ? line.expectNothingLost() : undefined);
    else all.push({ ...found, line, slots: line.name === mainLine ? allSlots : (await line.slotsAt(found.point))!, parts: new Uint8Array(SLOT_COUNT) });
  }
  if (all.length === 0) {
    const firstMs = Math.min(...lines.flatMap((line) => line.grounded.slice(0, 1).map((term) => line.sinceMsOf(term))));
    throw new ArchiveError(firstMs === Infinity ? 'the archive has no snapshot yet' : `the archive begins at ${timeText(firstMs)}`);
  }
  all.sort((a, b) => b.point.atMs - a.point.atMs);
  const current = all.filter((share) => !isReplaced(share, all));
  const missingSlots = shareOut(current);
  const shares = current.filter(({ parts }) => parts.some((part) => part !== Part.nothing));
  const broken = shares.find(({ gapUntilMs }) => gapUntilMs !== undefined);
  if (broken !== undefined) {
    const where = broken.line.name === mainLine ? '' : ` of the replica set ${broken.line.name}`;
    throw new ArchiveError(`${timeText(atMs)} is in a gap${where}: the nearest moments are ${timeText(broken.point.atMs)} and ${timeText(broken.gapUntilMs!)}`);
  }
  return { atMs: atMs === Infinity ? all[0]!.point.atMs : atMs, shares, missingSlots };
}

/** Whether a line was released, and another has begun since. */
function isReplaced({ line, point }: Share, all: readonly Share[]): boolean {
  const release = line.terms.find(({ id, isRelease }) => isRelease === true && id > point.term.id);
  return release !== undefined && all.some((other) => other.line.terms[0]!.startMs >= release.startMs);
}

/** Fills in the parts. Returns the slots without an owner. */
function shareOut(shares: readonly Share[]): number[] {
  const views = shares.map(({ parts, slots }) => ({ parts, owned: flagsOf(slots.owned), importing: flagsOf(slots.importing), migrating: flagsOf(slots.migrating) }));
  const missing: number[] = [];
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    const owners = views.filter(({ owned }) => owned[slot] === 1);
    // A source may not have heard yet that its destination has taken the slot.
    const owner = owners.find(({ migrating }) => migrating[slot] === 0) ?? owners[0];
    if (owner === undefined) {
      missing.push(slot);
      continue;
    }
    // Replicas do not know of moves, so after a failover only one end may tell of it.
    const importers = views.filter(({ importing }) => importing[slot] === 1).filter((view) => view !== owner);
    const destinations = importers.length === 0 && owner.migrating[slot] === 1 ? views.filter(({ owned }) => owned[slot] === 0) : importers;
    owner.parts[slot] = destinations.length > 0 ? Part.leaving : Part.whole;
    for (const { parts } of destinations) parts[slot] = Part.arriving;
  }
  return missing;
}

/** Returns 1 for each slot of the ranges. */
export function flagsOf(ranges: string): Uint8Array {
  const flags = new Uint8Array(SLOT_COUNT);
  for (const [, start, end] of ranges.matchAll(/(\d+)-(\d+)/g)) flags.fill(1, Number(start), Number(end) + 1);
  return flags;
}
