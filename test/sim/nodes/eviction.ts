/**
 * Has the nodes evict keys while an episode's other faults happen. The policy is one for keys with a TTL. So it may
 * take the keys of the kind `cached`, which the history allows to vanish, and all its other keys have to stay.
 */
import { fail } from '../violation.ts';
import { Client } from './client.ts';
import type { Scene } from './faults.ts';
import { viewOf } from './group.ts';
import { describe, type Operation } from './history.ts';
import type { Node } from './node.ts';
import { padded, unchecked } from './requests.ts';
import type { Task, Time, World } from './world.ts';

/** Longer than that of the cached keys, so that `volatile-ttl` takes these first. */
const fillerTtlSeconds = 2e6;

export function* limitMemory({ world, pairs }: Scene): Task {
  const { scheduler, plan } = world;
  const policy = plan.episodePolicy ?? 'volatile-random';
  const usedBytes = Number((yield* scheduler.pick(pairs).primary.info('memory'))['used_memory']);
  if (Number.isNaN(usedBytes)) return;
  const nodes = world.nodes.filter(({ isWitness }) => !isWitness);
  const limitBytes = usedBytes + Math.floor(scheduler.spread(5000, 50_000));
  const time = { fromMs: world.nowMs, toMs: Infinity };
  world.limitedTimes.push(time);
  yield* world.all(nodes.map((node) => configure(world, node, limitBytes, policy)));
  yield* fill(world, scheduler.spread(100, plan.nodeCount > 2 ? 4000 : 2000));
  yield* world.all(nodes.map((node) => configure(world, node, plan.directives['maxmemory'] ?? 0, 'noeviction')));
  time.toMs = world.nowMs;
}

/** A cached key vanishes only if there has been a limit, or a loss was allowed, since it was last written. */
export function checkEvictions(world: World, operations: readonly Operation[]): void {
  const uses = operations
    .filter(({ outcome, mayBeStale }) => outcome === 'done' && mayBeStale !== true)
    .flatMap((operation) => operation.steps.filter(({ mayVanish }) => mayVanish).map((step) => ({ operation, step })));
  for (const ofKey of Map.groupBy(uses, ({ step }) => step.key).values()) {
    for (const { operation: miss } of ofKey.filter(({ step }) => step.seen === null)) {
      const write = ofKey.findLast(({ operation, step }) => step.kind === 'swap' && operation.answeredMs < miss.sentMs);
      if (write === undefined) continue;
      const isBetween = ({ fromMs, toMs }: Time): boolean =>
        fromMs <= miss.answeredMs && toMs >= write.operation.sentMs;
      if (world.losses.some(isBetween)) continue;
      if (!world.limitedTimes.some(isBetween)) fail('acknowledged', `nothing has evicted the key of ${describe(miss)}`);
      world.reach('a key of the history is evicted in an episode of faults');
    }
  }
}

/** The limit also holds after a restart. The members of a group keep it themselves. */
function* configure(world: World, node: Node, maxmemory: string | number, policy: string): Task {
  node.isSimple = false;
  if (world.plan.topology !== 'group') Object.assign(node.directives, { maxmemory, 'maxmemory-policy': policy });
  yield* world.until('answered', function* () {
    if (node.isRemoved) return undefined;
    const reply = yield* node.ask(['CONFIG', 'SET', 'maxmemory', maxmemory, 'maxmemory-policy', policy]);
    // The group may be waiting for its operator.
    if (reply !== 'OK' && world.plan.topology === 'group') yield* viewOf(world, node);
    return reply === 'OK' ? undefined : `${node.name} answers CONFIG SET maxmemory with ${JSON.stringify(reply)}`;
  });
}

/** Writes new keys whenever clients are busy. */
function* fill(world: World, forMs: number): Task {
  const { scheduler, plan } = world;
  const client = new Client(world, { drawPipeline: () => [] }, `f${Math.floor(world.nowMs)}`);
  const endMs = world.nowMs + forMs;
  // A write may wait for the end of another fault, which may in turn wait for the limit to be lifted.
  world.spawn(
    (function* () {
      for (let count = 0; world.nowMs < endMs; count++) {
        const group = scheduler.pick(plan.groups);
        const key = `${group}filler-${client.name}-${count}`;
        yield* client.send(group, [unchecked([['SET', key, padded('filler', 3000), 'EX', fillerTtlSeconds]])]);
        yield* world.sleep(scheduler.spread(0.2, 3));
        yield* world.rest(scheduler.spread(20, 200));
      }
      client.close();
    })(),
  );
  yield* world.sleep(forMs);
}
