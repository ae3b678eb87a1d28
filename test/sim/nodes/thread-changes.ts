/** Has doors and workers start and end, and clients move between doors, whatever those are doing. Only surges.ts has load do that. */
import type { Node } from './node.ts';
import type { Task, World } from './world.ts';

/** Makes a few changes, up to about `apartMs` from each other, mostly to one node. */
export function* changeThreads(world: World, usual: Node, apartMs: number): Task {
  const { scheduler, plan } = world;
  for (let left = scheduler.random.below(plan.doorChance > 0 ? 8 : 3); left > 0; left--) {
    const node = scheduler.chance(0.7) ? usual : scheduler.pick(world.nodes);
    const { shards, 'io-threads': doors, 'io-threads-always-active': isAlwaysActive } = node.directives;
    const doorCount = isAlwaysActive === 'yes' || scheduler.chance(0.7) ? Number(doors) : 1 + scheduler.random.below(Number(doors));
    const workerCount = scheduler.chance(0.7) ? 2 : 1 + scheduler.random.below(Math.min(4, Number(shards)));
    world.rush(15);
    const moved = yield* node.ask(['DEBUG', 'THREADS', doorCount, workerCount]);
    for (let count = typeof moved === 'number' ? moved : 0; count > 0; count--) scheduler.count('client that has moved to another door');
    yield* world.sleep(scheduler.spread(1, apartMs));
  }
}
