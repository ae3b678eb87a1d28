/** `tessera cluster rebalance`: evens out the primaries, and then the replicas. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import { formatAmount, formatCount, plural } from '../amounts.ts';
import { slotsIn } from '../slot-ranges.ts';
import { assignmentStep, assignReplicas, chooseAssignments, noteSharedHosts } from './assign-replicas.ts';
import type { Measure, RebalanceTask } from './requests.ts';
import type { Fleet } from './fleet.ts';
import { answers, isPrimary, isReplica } from './members.ts';
import type { Member } from './members.ts';
import {
  chooseMoves, findUnmoved, finishEarlierMoves, moveSlots, moveStep, refuseUnloadableFunctions,
} from './move-slots.ts';
import type { Move } from './move-slots.ts';
import { weightOf } from './plan-slots.ts';
import type { Plan } from './report.ts';
import { afterReunions, chooseReunions, reunionStep, untilReunited } from './reunite.ts';
import { measureLoad, measureSizes, noiseBytes } from './slot-weights.ts';
import type { Weights } from './slot-weights.ts';

const formats: Readonly<Record<Measure, (weight: number) => string>> = {
  memory: formatAmount, keys: formatCount, slots: String, load: (usPerSecond) => `${(usPerSecond / 1000).toFixed(1)} ms/s`,
};

export async function planRebalance(fleet: Fleet, { measure, tolerance, sampleMs }: RebalanceTask, isDryRun: boolean): Promise<Plan> {
  const members = await finishEarlierMoves(fleet, isDryRun);
  const reunions = chooseReunions(members);
  const reunited = afterReunions(members, reunions).filter(answers);
  const primaries = reunited.filter(isPrimary);
  fleet.report.progress(measure === 'load' ? `Measuring the load of each slot for ${sampleMs / 1000} s` : 'Measuring the slots');
  const sizes = await measureSizes(fleet, members, measure === 'memory');
  const weights = measure === 'load'
    ? await measureLoad(fleet, members, sampleMs)
    : { memory: sizes.bytes, keys: sizes.keys, slots: new Float64Array(SLOT_COUNT).fill(1) }[measure];
  const noise = measure === 'memory' ? noiseBytes : 0;
  const distribution = { weights, receivers: primaries.map(({ id }) => id), tolerance, noise };
  const moves = chooseMoves(members, distribution, sizes, reunions);
  await refuseUnloadableFunctions(fleet, [...reunions, ...moves]);
  const shares = primaries.map((primary) => shareOf(primary, [...reunions, ...moves], weights));
  for (const { node, before, after } of shares) fleet.report.progress(`  ${node}  ${measure} ${formats[measure](before)} -> ${formats[measure](after)}`);
  noteHeavySlot(fleet, weights, primaries.length, measure);
  const assignments = chooseAssignments(primaries, reunited.filter(isReplica));
  return {
    steps: [
      ...reunions.flatMap((move) => [moveStep(move, sizes), reunionStep(move)]),
      ...moves.map((move) => moveStep(move, sizes)), ...assignments.map(assignmentStep),
    ],
    async run() {
      let slotCount = await moveSlots(fleet, members, reunions, sizes);
      await untilReunited(fleet, reunions);
      slotCount += await moveSlots(fleet, members, moves, sizes);
      await assignReplicas(fleet, assignments);
      const checked = await fleet.check((seen) => findUnmoved(seen, moves));
      noteSharedHosts(fleet, await fleet.look());
      return { text: `Moved ${plural(slotCount, 'slot')} and ${plural(assignments.length, 'replica')}. ${checked}`, slots: slotCount, measure, shares };
    },
  };
}

function shareOf(primary: Member, moves: readonly Move[], weights: Weights): { node: string; before: number; after: number } {
  const before = weightOf(weights, slotsIn(primary.slots));
  const gain = moves.reduce((sum, { from, to, slots }) => sum + (Number(to === primary) - Number(from === primary)) * weightOf(weights, slots), 0);
  return { node: primary.name, before: Math.round(before), after: Math.round(before + gain) };
}

/** Tells of a slot that is more than a node's share by itself, since no plan can even that out. */
function noteHeavySlot(fleet: Fleet, weights: Weights, nodeCount: number, measure: Measure): void {
  const [most, total] = [Math.max(...weights), weights.reduce((sum, weight) => sum + weight, 0)];
  if (most <= total / nodeCount) return;
  fleet.report.note(`slot ${weights.indexOf(most)} has ${Math.round((100 * most) / total)}% of the ${measure}, and a slot cannot be split`);
}
