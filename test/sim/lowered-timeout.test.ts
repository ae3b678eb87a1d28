/** CONFIG SET lowers `cluster-node-timeout`, while the last pings were sent at the pace of the former value. */
import { expect, test } from 'vitest';
import { startFormed } from './formation.ts';
import { World } from './world.ts';

function lowered(...timeouts: number[]): World {
  const world = new World({ seed: 1, nodeCount: 7, settings: { nodeTimeoutMs: 15_000 } });
  startFormed(world, { primaryCount: 7, collides: false });
  world.pass(20_000);
  for (const member of world.nodes) {
    const { port, busPort } = member.node.myself;
    const address = { ip: '', port, tlsPort: 0, busPort, hostname: '' };
    for (const nodeTimeoutMs of timeouts) {
      member.command('to hurry', (node) => node.configure({ ...member.settings, address, nodeTimeoutMs }));
    }
  }
  return world;
}

test.each([[[1000]], [[1100, 1000]]])('primaries go on serving after a change to %j', (timeouts) => {
  const world = lowered(...timeouts);
  for (let ms = 0; ms < 3000; ms += 50) {
    world.pass(50);
    expect(world.nodes.filter((node) => !node.takesWrites).map(({ name }) => name)).toEqual([]);
  }
});

test('a primary that is cut off at that moment stops after the new timeout', () => {
  const world = lowered(1000);
  const primary = world.node('n1');
  for (const other of world.nodes) world.network.cut(other, primary);
  world.pass(1200);
  expect(primary.takesWrites).toBe(false);
});
