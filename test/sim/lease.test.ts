/** A primary's lease counts only what voters have sent themselves, while gossip tells of their pongs to other nodes. */
import { expect, test } from 'vitest';
import { sized } from '../support/long-run.ts';
import { startFormed } from './formation.ts';
import { World } from './world.ts';

test.each([
  { nodeCount: 6, nodeTimeoutMs: 2000, gossipPercent: 10, replicasAheadMs: 400 },
  { nodeCount: 18, nodeTimeoutMs: 15_000, gossipPercent: 100, replicasAheadMs: 0 },
])('the primaries of $nodeCount healthy nodes always serve', ({ nodeCount, replicasAheadMs, ...settings }) => {
  const world = new World({ seed: 1, nodeCount, settings });
  for (const replica of world.nodes.slice(3)) replica.clockOffsetMs = replicasAheadMs;
  startFormed(world, { primaryCount: 3, collides: false });
  world.pass(10_000);
  for (let ms = 0; ms < sized(100_000, 400_000); ms += 500) {
    world.pass(500);
    expect(world.nodes.filter((node) => node.takesWrites).map(({ name }) => name)).toEqual(['n1', 'n2', 'n3']);
  }
});
