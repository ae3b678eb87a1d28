/** A primary that is cut from the others, but not from its clients, stops before its replica takes writes. */
import { expect, test } from 'vitest';
import { NodeFlag } from '../../src/cluster/node-info.ts';
import { sized } from '../support/long-run.ts';
import { startFormed } from './formation.ts';
import { World } from './world.ts';

const seedCount = sized(3, 40);
const nodeTimeoutMs = 5000;
const stepMs = 10;
const tickMs = 100;

test(`${seedCount} seeds: never do two take writes for the same slots, and the old one stops after the node timeout`, () => {
  for (let seed = 1; seed <= seedCount; seed++) {
    const { stoppedMs, replacedMs } = cutPrimary(seed);
    expect(stoppedMs, `seed ${seed}`).toBeLessThanOrEqual(nodeTimeoutMs + tickMs);
    expect(replacedMs, `seed ${seed}`).toBeGreaterThan(stoppedMs);
  }
});

/** Cuts a primary off, and returns how long after the cut it stopped taking writes, and when its replica began to. */
function cutPrimary(seed: number): { readonly stoppedMs: number; readonly replacedMs: number } {
  const world = new World({ seed, nodeCount: 6, settings: { nodeTimeoutMs } });
  startFormed(world, { primaryCount: 3, collides: false });
  world.pass(2 * nodeTimeoutMs + world.random.below(nodeTimeoutMs));
  const [primary, , , replica] = world.nodes;
  expect(primary!.takesWrites).toBe(true);
  for (const other of world.nodes) {
    if (other === primary) continue;
    world.network.cut(primary!, other);
    world.network.cut(other, primary!);
  }
  const cutMs = world.queue.nowMs;
  let stoppedMs = Infinity;
  while (!replica!.takesWrites) {
    world.pass(stepMs);
    const passedMs = world.queue.nowMs - cutMs;
    if (!primary!.takesWrites) stoppedMs = Math.min(stoppedMs, passedMs);
    if (passedMs > 10 * nodeTimeoutMs) throw new Error(`seed ${seed}: nobody takes the place of the primary`);
  }
  const flags = [...primary!.state.nodes.values()].filter(({ id }) => id !== primary!.lastId && primary!.state.owners.owns(id)).map((node) => node.flags & NodeFlag.maybeFailed);
  expect(flags).toEqual([NodeFlag.maybeFailed, NodeFlag.maybeFailed]);
  return { stoppedMs, replacedMs: world.queue.nowMs - cutMs };
}
