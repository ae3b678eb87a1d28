/** Turns a distribution of slots into steps and carries them out, for `rebalance` and `remove`. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { formatAmount, formatKeys, plural } from '../amounts.ts';
import { rangesOf } from '../slot-ranges.ts';
import { CommandError } from '../usage.ts';
import type { Fleet } from './fleet.ts';
import { copyFunctions, missingLibraries } from './functions.ts';
import { answers, isPrimary, lacksReplicas, memberOf, refuseSilentOwner } from './members.ts';
import type { Member, Peer } from './members.ts';
import { findMigrating, moveAtomically, movesAtomically } from './move-atomically.ts';
import { findOpenSlot, moveByKey, planClosing } from './move-by-key.ts';
import { planSlots, weightOf } from './plan-slots.ts';
import type { Distribution } from './plan-slots.ts';
import type { Step } from './report.ts';
import type { SlotSizes } from './slot-weights.ts';

export interface Move {
  readonly from: Member;
  readonly to: Member;
  readonly slots: readonly number[];
}

/** One migration takes slots up to about this much, which bounds the work that a failure wastes, and the data that is on two nodes. */
const [batchKeysMax, batchBytesMax] = [250_000, 2 ** 30];

/** Brings moves to an end that are under way or were interrupted, and returns the members once they are settled. */
export async function finishEarlierMoves(fleet: Fleet, isDryRun: boolean, ignored: readonly Peer[] = []): Promise<Member[]> {
  await untilNoneMigrates(fleet);
  const members = await fleet.look();
  refuseSilentOwner(members);
  const closing = await planClosing(fleet, members);
  const open = findOpenSlot(members);
  if (open !== undefined && isDryRun) fleet.report.note(`${open}, which would be finished first`);
  if (open !== undefined && !isDryRun) {
    fleet.report.progress(`Finishing what was interrupted: ${open}`);
    for (const step of closing) await step();
  }
  return await fleet.settled(ignored);
}

export async function untilNoneMigrates(fleet: Fleet): Promise<void> {
  await fleet.wait(async (advance) => await findMigrating(fleet, await fleet.look(), advance));
}

/** Plans the moves that follow those in `first`. Throws CommandError if one would fail, or exceed a maxmemory. */
export function chooseMoves(
  members: readonly Member[], distribution: Omit<Distribution, 'owners'>, { keys, bytes }: SlotSizes,
  first: readonly Move[] = [],
): Move[] {
  const owners = Array.from({ length: SLOT_COUNT }, () => '');
  for (const { id, slots } of members) for (const { start, end } of slots) owners.fill(id, start, end + 1);
  for (const { to, slots } of first) for (const slot of slots) owners[slot] = to.id;
  const byId = new Map(members.map((member) => [member.id, member]));
  const moves = planSlots({ ...distribution, owners }).map(({ from, to, slots }) => ({ from: byId.get(from)!, to: byId.get(to)!, slots }));
  // Nodes that only receive come first, so that the others have made room before they receive.
  const ordered = moves.toSorted((a, b) => Number(moves.some(({ from }) => from === a.to)) - Number(moves.some(({ from }) => from === b.to)));
  const used = new Map(members.map((member) => [member, member.figures.usedBytes]));
  for (const { from, to, slots } of [...first, ...ordered]) {
    refuseLackOfReplicas(members, from, to, weightOf(keys, slots));
    used.set(from, used.get(from)! - weightOf(bytes, slots)).set(to, used.get(to)! + weightOf(bytes, slots));
    const { maxBytes } = to.figures;
    if (maxBytes > 0 && used.get(to)! > maxBytes) {
      throw new CommandError(`${to.name} would hold ${formatAmount(used.get(to)!)}, and its maxmemory is ${formatAmount(maxBytes)}: raise that, or add a node`);
    }
  }
  return ordered;
}

/** Throws CommandError if a node would refuse the functions that have to come with its slots. */
export async function refuseUnloadableFunctions(fleet: Fleet, moves: readonly Move[]): Promise<void> {
  for (const { from, to } of moves) {
    if (!lacksReplicas(to) || (await missingLibraries(fleet, from, to)).length === 0) continue;
    const refusal = `${to.name} refuses writes, and so the functions of ${from.name}, until it has more replicas`;
    throw new CommandError(`${refusal}: give it some with "tessera cluster add --replica"`);
  }
}

export function moveStep({ from, to, slots }: Move, sizes: SlotSizes): Step {
  const [keys, bytes, isAtomic] = [weightOf(sizes.keys, slots), Math.round(weightOf(sizes.bytes, slots)), movesAtomically(from, to)];
  return {
    step: 'move', from: from.name, to: to.name, slots: rangesOf(slots), keys, bytes, isAtomic,
    text: `move ${plural(slots.length, 'slot')} (${formatKeys(keys)}, ${formatAmount(bytes)}) from ${from.name} to ${to.name}, ${isAtomic ? 'atomically' : 'key by key'}`,
  };
}

/** Carries out the moves one after the other, and returns how many slots have moved. */
export async function moveSlots(fleet: Fleet, members: readonly Member[], moves: readonly Move[], sizes: SlotSizes): Promise<number> {
  const slotCount = moves.reduce((sum, { slots }) => sum + slots.length, 0);
  let movedCount = 0;
  for (const { from, to, slots } of moves) {
    await copyFunctions(fleet, from, to);
    for (const batch of batchesOf(slots, sizes)) {
      fleet.signal.throwIfAborted();
      if (movesAtomically(from, to)) await moveAtomically(fleet, from, to, batch);
      else await moveByKey(fleet, { from, to, members }, batch);
      movedCount += batch.length;
      fleet.report.progress(`Moved ${movedCount} of ${plural(slotCount, 'slot')} (${from.name} to ${to.name})`);
    }
  }
  return slotCount;
}

/** Says which move has not had its effect; undefined if all have. A failover of the target counts as the same place. */
export function findUnmoved(members: readonly Member[], moves: readonly Move[]): string | undefined {
  const failed = moves.find(({ to, slots }) => {
    const target = memberOf(members, to);
    const owned = (isPrimary(target) ? target : members.find(({ id }) => id === target.primaryId))?.slots ?? [];
    return !slots.every((slot) => owned.some(({ start, end }) => start <= slot && slot <= end));
  });
  return failed === undefined ? findOpenSlot(members) : `${failed.to.name} does not have all slots that were moved to it`;
}

function refuseLackOfReplicas(members: readonly Member[], from: Member, to: Member, keyCount: number): void {
  if (!movesAtomically(from, to)) {
    const lacking = keyCount > 0 ? [from, to].find(lacksReplicas) : undefined;
    if (lacking === undefined) return;
    throw new CommandError(`${lacking.name} refuses writes, and so to move keys, until it has more replicas`);
  }
  // A Tessera waits for every replica that could be elected. With sync-replication yes a dead one could not.
  const waitsForAll = to.inSyncIds === undefined && [from, to].some(({ info }) => info.has('tessera_version'));
  const dead = members.find((one) => one.primaryId === to.id && !answers(one) && !one.flags.includes('nofailover'));
  if (dead === undefined || !(waitsForAll || lacksReplicas(to))) return;
  const fault = `its replica ${dead.name} does not answer (${dead.failure})`;
  throw new CommandError(`${to.name} cannot take slots while ${fault}: start that, or remove it`);
}

function batchesOf(slots: readonly number[], { keys, bytes }: SlotSizes): number[][] {
  const batches: number[][] = [];
  let fullness = Infinity;
  for (const slot of slots) {
    if (fullness >= 1) {
      batches.push([]);
      fullness = 0;
    }
    batches.at(-1)!.push(slot);
    fullness += Math.max(keys[slot]! / batchKeysMax, bytes[slot]! / batchBytesMax);
  }
  return batches;
}
