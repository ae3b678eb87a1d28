/** Measures what each slot of a cluster holds and costs. */
import { setTimeout as delay } from 'node:timers/promises';
import { SLOT_COUNT } from '../../base/crc16.ts';
import type { Reply } from '../connect.ts';
import { parsePairs } from '../replies.ts';
import { slotsIn } from '../slot-ranges.ts';
import { TemporarySettings } from '../temporary-settings.ts';
import { CommandError } from '../usage.ts';
import { ignoring } from './fleet.ts';
import type { Fleet } from './fleet.ts';
import { hasSlots } from './members.ts';
import type { Member } from './members.ts';
import { weightOf } from './plan-slots.ts';

/** A figure for each slot. */
export type Weights = Float64Array;

export interface SlotSizes {
  readonly keys: Weights;
  readonly bytes: Weights;
}

type Figures = ReadonlyMap<number, ReadonlyMap<string, Reply>>;

/** Differences in memory below this are not worth uneven numbers of slots. */
export const noiseBytes = 2 ** 20;

const directive = 'cluster-slot-stats-enabled';

/** Counts keys and bytes. Bytes are measured if `isExact` and the node can do so; else each of a node's keys counts as its average. */
export async function measureSizes(fleet: Fleet, members: readonly Member[], isExact: boolean): Promise<SlotSizes> {
  const sizes = { keys: new Float64Array(SLOT_COUNT), bytes: new Float64Array(SLOT_COUNT) };
  await onEachOwner(fleet, members, async (node, settings) => {
    const slots = slotsIn(node.slots);
    const isTessera = node.info.has('tessera_version');
    // Other servers count memory by slot from their start on, or not at all.
    if (isExact && isTessera && node.figures.keys > 0) await startCounting(fleet, settings, node, 'mem');
    const figures = await slotStats(fleet, node);
    const counts = figures.size > 0
      ? slots.map((slot) => figures.get(slot)?.get('key-count') ?? 0)
      : await fleet.pipeline(node, slots.map((slot) => ['CLUSTER', 'COUNTKEYSINSLOT', String(slot)]));
    for (const [at, slot] of slots.entries()) sizes.keys[slot] = Number(counts[at]);
    const keyCount = weightOf(sizes.keys, slots);
    const averageBytes = Number(node.info.get('used_memory_dataset') ?? node.figures.usedBytes) / Math.max(1, keyCount);
    for (const slot of slots) sizes.bytes[slot] = Number(figures.get(slot)?.get('memory-bytes') ?? sizes.keys[slot]! * averageBytes);
    if (isExact && keyCount > 0 && figures.get(slots[0]!)?.has('memory-bytes') !== true) {
      fleet.report.note(`${node.name} does not tell the memory of each slot, so all its keys count as equally large`);
    }
  });
  return sizes;
}

/** Returns the microseconds of CPU time a second that commands take in each slot, measured over `sampleMs`. */
export async function measureLoad(fleet: Fleet, members: readonly Member[], sampleMs: number): Promise<Weights> {
  const weights = new Float64Array(SLOT_COUNT);
  await onEachOwner(fleet, members, async (node, settings) => {
    await startCounting(fleet, settings, node, 'cpu');
    const before = await slotStats(fleet, node);
    if (before.get(node.slots[0]!.start)?.has('cpu-usec') !== true) {
      throw new CommandError(`${node.name} does not tell the load of each slot (${directive}): rebalance --by memory instead`);
    }
    await delay(sampleMs, undefined, { signal: fleet.signal });
    for (const [slot, after] of await slotStats(fleet, node)) {
      weights[slot] = Math.max(0, Number(after.get('cpu-usec')) - Number(before.get(slot)?.get('cpu-usec') ?? 0)) * 1000 / sampleMs;
    }
  });
  if (weights.every((weight) => weight === 0)) throw new CommandError(`there was no load in ${sampleMs / 1000} s: rebalance --by memory instead`);
  return weights;
}

/** Measures all nodes with slots at once. A failure is thrown only when all have their settings back. */
async function onEachOwner(
  fleet: Fleet,
  members: readonly Member[],
  measure: (node: Member, settings: TemporarySettings) => Promise<void>,
): Promise<void> {
  const settings = new TemporarySettings();
  const outcomes = await Promise.allSettled(members.filter(hasSlots).map((node) => measure(node, settings)));
  for (const failure of await settings.undo()) fleet.report.note(failure);
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}

/** Has the node count a metric by slot, if it can be made to. */
async function startCounting(fleet: Fleet, settings: TemporarySettings, node: Member, metric: string): Promise<void> {
  const before = await fleet.setting(node, directive);
  if (before === undefined || before === 'yes' || before.includes(metric)) return;
  const { from: address, access } = await fleet.routeTo(node);
  // Valkey and early versions of Redis know only yes and no.
  for (const value of [before === 'no' ? metric : `${before} ${metric}`, 'yes']) {
    if ((await settings.change({ server: node.name, address, access, directive, value })) === undefined) return;
  }
}

/** Returns the figures of the node's slots; none if it does not know the command. */
async function slotStats(fleet: Fleet, node: Member): Promise<Figures> {
  const reply = await fleet.call(node, 'CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', '0', String(SLOT_COUNT - 1)).catch(ignoring(/unknown subcommand/i));
  return new Map(((reply ?? []) as readonly (readonly [number, Reply])[]).map(([slot, figures]) => [slot, parsePairs(figures)]));
}
