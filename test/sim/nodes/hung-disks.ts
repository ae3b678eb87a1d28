/** Disks that answer no sync, and perhaps no write, mostly for long enough that a primary gives its role up. */
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

export function* hangDisks(world: World, nodes: readonly Node[]): Task {
  const { scheduler } = world;
  const forMs = scheduler.spread(2000, 6000);
  for (const { machine: { disk } } of nodes) {
    disk.hangsUntilMs = Math.max(disk.hangsUntilMs, world.nowMs + forMs);
    disk.hangsWrites = scheduler.chance(0.3);
  }
  yield* world.sleep(forMs);
}
