/** Tests how long a primary is missed whose process has ended: the node timeout, and what a replica waits before it asks for votes. */
import { expect, test } from 'vitest';
import { longOnly } from '../support/long-run.ts';
import { startFormed } from './formation.ts';
import { World } from './world.ts';

const seedCount = 20;
const stepMs = 10;
const electionMs = 1500;

test.each([1000, ...longOnly(15_000)])('with a node timeout of %i ms', (nodeTimeoutMs) => {
  for (let seed = 1; seed <= seedCount; seed++) expect({ seed, isInTime: missedMs(seed, nodeTimeoutMs) <= nodeTimeoutMs + electionMs }).toEqual({ seed, isInTime: true });
});

function missedMs(seed: number, nodeTimeoutMs: number): number {
  const world = new World({ seed, nodeCount: 6, settings: { nodeTimeoutMs } });
  startFormed(world, { primaryCount: 3, collides: false });
  world.pass(3 * nodeTimeoutMs + world.random.below(nodeTimeoutMs));
  const [primary, , , replica] = world.nodes;
  primary!.crash();
  const crashedMs = world.queue.nowMs;
  while (!replica!.takesWrites) world.pass(stepMs);
  return world.queue.nowMs - crashedMs;
}
