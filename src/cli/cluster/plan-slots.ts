/**
 * Decides which slots move where, so that primaries end up even, in few ranges, and little moves. It is pure. Slots fall into three classes:
 *
 *   heavy   more than a hundredth of a node's share: one by one, the heaviest first, to the node with the least of them
 *   unused  long runs of empty slots: evenly by number, since their keys are still to come
 *   light   all others: in ranges from the ends of the nodes that have too much, which fill up what the heavy ones leave
 *
 * Equal numbers of slots make the fewest ranges, and share the keys to come. So slots are dealt by number where that is nearly as even.
 */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { rangesOf, slotsIn } from '../slot-ranges.ts';

export interface Distribution {
  /** The id of the owner of each slot. */
  readonly owners: readonly string[];
  /** What each slot weighs: bytes, CPU time or keys. */
  readonly weights: ArrayLike<number>;
  /** The nodes that have slots afterwards. */
  readonly receivers: readonly string[];
  /** The part of its share by which a node may be off without anything being moved. */
  readonly tolerance: number;
  /** A difference in weight that is too small to matter, however small the shares are. */
  readonly noise?: number;
  /** Whether only slots move whose owners are no receivers. */
  readonly isDraining?: boolean;
}

export interface SlotMove {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly number[];
}

const heavyPart = 0.01;
const unusedRunMin = 64;
const roundsMax = 5;
/** The part of a share that a plan has to gain if it takes nearly all slots from a node; less in proportion for fewer. */
const gainForAllSlots = 0.1;
const allSlots = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
const ones = allSlots.map(() => 1);

export function planSlots(distribution: Distribution): SlotMove[] {
  const { owners } = distribution;
  const next = [...owners];
  // The plan is improved until it stays as it is, so that a second run of the command finds nothing to move.
  for (let round = 0; round < roundsMax; round++) {
    const chosen = chooseOwners({ ...distribution, owners: next });
    if (chosen.every((id, slot) => id === next[slot])) break;
    Object.assign(next, chosen);
  }
  // A primary that gives away its last slot becomes a replica, even if others are on their way to it.
  for (const id of distribution.receivers) {
    const own = allSlots.filter((slot) => owners[slot] === id);
    if (own.length > 0 && !own.some((slot) => next[slot] === id)) next[own[0]!] = id;
  }
  const pairs = Map.groupBy(allSlots.filter((slot) => next[slot] !== owners[slot]), (slot) => `${owners[slot]} ${next[slot]}`);
  return [...pairs.values()].map((slots) => ({ from: owners[slots[0]!]!, to: next[slots[0]!]!, slots }));
}

export function weightOf(weights: ArrayLike<number>, slots: readonly number[]): number {
  return slots.reduce((sum, slot) => sum + weights[slot]!, 0);
}

/** Returns the plainest of three plans that is about as even as the one by weight. */
function chooseOwners(distribution: Distribution): string[] {
  const { owners, weights, receivers, tolerance, noise = 0 } = distribution;
  const counting = { ...distribution, weights: ones };
  const share = shareOf(distribution);
  const unused = new Set(slotsIn(rangesOf(allSlots.filter((slot) => weights[slot] === 0)).filter(({ start, end }) => end - start + 1 >= unusedRunMin)));
  const { heavy = [], light = [] } = Object.groupBy(allSlots, (slot) => (weights[slot]! > share * heavyPart ? 'heavy' : unused.has(slot) ? 'unused' : 'light'));

  const byNumber = [...owners];
  dealEvenly(counting, byNumber, allSlots, []);
  const heavyApart = [...owners];
  dealHeavy(distribution, heavyApart, heavy);
  const byWeight = [...heavyApart];
  dealEvenly(counting, heavyApart, [...light, ...unused].toSorted((a, b) => a - b), heavy);
  dealEvenly(distribution, byWeight, light, heavy);
  dealEvenly(counting, byWeight, [...unused], []);

  const sortedLoads = (of: Distribution, plan: readonly string[]): number[] => [...loadsOf(of, plan, allSlots).values()].toSorted((a, b) => a - b);
  const lostPart = 1 - sortedLoads(counting, byWeight)[0]! / (SLOT_COUNT / receivers.length);
  const slack = Math.max(noise, share * tolerance, share * gainForAllSlots * lostPart);
  const best = sortedLoads(distribution, byWeight);
  return [byNumber, heavyApart].find((plan) => sortedLoads(distribution, plan).every((load, at) => load <= best[at]! + slack)) ?? byWeight;
}

/** Gives heavy slots of nodes that have more than their share to the least loaded node, as long as that makes the two more even. */
function dealHeavy(distribution: Distribution, owners: string[], slots: readonly number[]): void {
  const { weights, receivers, tolerance, isDraining = false } = distribution;
  const loads = loadsOf(distribution, owners, isDraining ? allSlots : slots);
  const loadMax = shareOf(distribution) * (1 + tolerance / 2);
  const heaviestFirst = slots.toSorted((a, b) => weights[b]! - weights[a]!);
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    for (const slot of heaviestFirst) {
      const [from, weight] = [owners[slot]!, weights[slot]!];
      const to = receivers.reduce((least, id) => (loads.get(id)! < loads.get(least)! ? id : least));
      const load = loads.get(from);
      if (load !== undefined && (isDraining || load <= loadMax || load - loads.get(to)! <= weight * (1 + tolerance))) continue;
      if (load !== undefined) loads.set(from, load - weight);
      loads.set(to, loads.get(to)! + weight);
      owners[slot] = to;
      hasMoved = true;
    }
  }
}

/** Moves some of `slots` so that the receivers are as even as their `fixed` slots allow. */
function dealEvenly(distribution: Distribution, owners: string[], slots: readonly number[], fixed: readonly number[]): void {
  const { weights, receivers, tolerance, isDraining = false } = distribution;
  const dealt = [...slots, ...fixed];
  const loads = loadsOf(distribution, owners, dealt);
  const floors = isDraining ? loads : loadsOf(distribution, owners, fixed);
  const level = waterLevel([...floors.values()], weightOf(weights, dealt));
  const lacks = new Map(receivers.map((id) => [id, Math.max(level, floors.get(id)!) - loads.get(id)!]));
  const isCloseEnough = [...lacks.values()].every((lack) => Math.abs(lack) <= level * tolerance);
  const neediest = (): string => receivers.reduce((most, id) => (lacks.get(id)! > lacks.get(most)! ? id : most));
  // A node that keeps one slot keeps all below it, so that its range has no gaps.
  const satisfied = new Set(isCloseEnough ? receivers : []);
  let to = neediest();
  for (const slot of slots.toReversed()) {
    const [from, weight] = [owners[slot]!, weights[slot]!];
    if (lacks.get(to)! <= weight / 2) to = neediest();
    const lack = lacks.get(from);
    if (lack !== undefined && (-lack <= weight / 2 || lacks.get(to)! - lack <= weight)) satisfied.add(from);
    if (satisfied.has(from)) continue;
    if (lack !== undefined) lacks.set(from, lack + weight);
    lacks.set(to, lacks.get(to)! - weight);
    owners[slot] = to;
  }
}

/** Returns the level to which `total` fills vessels that already hold `floors` of it. Those above the level get nothing. */
function waterLevel(floors: readonly number[], total: number): number {
  let [rest, count] = [total, floors.length];
  for (const floor of floors.toSorted((a, b) => b - a)) {
    if (count === 1 || floor <= rest / count) break;
    rest -= floor;
    count--;
  }
  return rest / count;
}

function shareOf({ weights, receivers }: Distribution): number {
  return weightOf(weights, allSlots) / receivers.length;
}

/** Returns the weight that each receiver has of these slots. */
function loadsOf({ weights, receivers }: Distribution, owners: readonly string[], slots: readonly number[]): Map<string, number> {
  const byOwner = Map.groupBy(slots, (slot) => owners[slot]!);
  return new Map(receivers.map((id) => [id, weightOf(weights, byOwner.get(id) ?? [])]));
}
