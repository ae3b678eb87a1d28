/**
 * Has the shards empty slots that went to another node, as background work (shard/slot-drop.ts). A slot is marked
 * until it is empty. While clients are paused or the logs cannot be written, that waits.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { type Control, Setting } from '../../channel/control.ts';
import { type Range, slotsOfRanges } from '../../cluster/migration/ranges.ts';
import { isPrimary } from '../../cluster/node-info.ts';
import { NO_OWNER, SlotOwners } from '../../cluster/slot-owners.ts';
import { type ClusterState, myself } from '../../cluster/state.ts';
import type { Host } from '../host.ts';

type Surroundings = Pick<Host, 'cluster' | 'pool' | 'order'>;

const lookAgainMs = 50;

/** Resolves when the slots are empty or are to stay (`keepOwnSlots`), and their deletions are in the logs. */
export async function dropSlots(host: Surroundings, ranges: readonly Range[]): Promise<void> {
  const { control } = host.pool;
  const { droppedSlots } = control;
  // Background work could overtake writes that are still queued.
  await host.order(() => ({ order: 'hello' }));
  const { state } = host.cluster!;
  const lost = SlotOwners.none.withRanges(ranges, 'lost').withRanges(servedRanges(state), NO_OWNER).ranges;
  if (!isPrimary(myself(state)) || !hasKeys(host.pool, lost)) return;
  for (const { start, end } of lost) droppedSlots.fill(1, start, end + 1);
  control.settings[Setting.slotDrops]! += 1;
  try {
    for (const { start, end } of lost) {
      const marks = droppedSlots.subarray(start, end + 1);
      while (marks.includes(1) && !control.stopping) {
        // A worker that has had to wait, as for the end of a pause, may sleep for long.
        for (let shard = 0; shard < control.shardCount; shard++) control.wakeShard(shard);
        await delay(lookAgainMs, undefined, { ref: false });
      }
    }
  } finally {
    control.settings[Setting.slotDrops]! -= 1;
  }
  if (!control.stopping) await host.order(() => ({ order: 'hello' }));
}

/**
 * Ends the deletion of slots that have come back, and of all on a replica, whose keys go when its primary deletes
 * them. It has to be called before clients are served by a new state.
 */
export function keepOwnSlots({ droppedSlots }: Pick<Control, 'droppedSlots'>, state: ClusterState): void {
  if (!isPrimary(myself(state))) droppedSlots.fill(0);
  else for (const { start, end } of servedRanges(state)) droppedSlots.fill(0, start, end + 1);
}

/** Returns the slots that clients may write to: the node's own, and those that it imports key by key. */
function servedRanges({ owners, myId, importingFrom }: ClusterState): Range[] {
  return [...owners.rangesOf(myId), ...Array.from(importingFrom.keys(), (slot) => ({ start: slot, end: slot }))];
}

function hasKeys(pool: Host['pool'], ranges: readonly Range[]): boolean {
  return pool.keyCount(0) > 0 && slotsOfRanges(ranges).some((slot) => pool.slotKeyCount(slot) > 0);
}
