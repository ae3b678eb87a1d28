/** Tests that failovers do not stand in each other's way. `npm run sim:core -- --zones` prints the distribution. */
import { describe, expect, test } from 'vitest';
import type { FailoverKind } from '../../src/cluster/core/manual-failover.ts';
import { isPrimary } from '../../src/cluster/node-info.ts';
import { longOnly, sized } from '../support/long-run.ts';
import { SimNode } from './sim-node.ts';
import { pass } from './sync-simulation.ts';
import type { World } from './world.ts';
import { RedisVoter, SyncMember, msUntil, outageMs, startFleet, zoneLossMs } from './zone-loss.ts';

const nodeTimeoutMs = 5000;
const boundMs = 1.5 * nodeTimeoutMs;
const both = ['killed', 'silent'] as const;
const seeds = Array.from({ length: sized(1, 5) }, (_, index) => index + 1);
const small = { nodeCount: 18, nodeTimeoutMs };

describe.each(seeds)('with seed %i', (seed) => {
  describe.each(sized(both.slice(1), both.slice()))(
    'all slots are served 1.5 node timeouts after nodes are %s',
    (loss) => {
      test.each([30, ...(seed === 1 ? longOnly(100) : [])])('in a zone of %i', async (nodeCount) => {
        const outage = await zoneLossMs({ seed, nodeCount, nodeTimeoutMs }, loss);
        expect(outage).toBeGreaterThan(nodeTimeoutMs);
        expect(outage).toBeLessThanOrEqual(boundMs);
      });

      test('where a bare majority is left, which votes as Redis does, and each primary has two replicas', async () => {
        const world = await startFleet({ seed, nodeCount: 21, nodeTimeoutMs, nodeClass: RedisVoter, replicaCount: 2 });
        // Without writes the replicas have the same data.
        for (const node of world.nodes) node.pausedUntilMs = Infinity;
        await pass(world, 1000);
        expect(await outageMs(world, world.nodes.slice(0, 3), loss)).toBeLessThanOrEqual(boundMs);
        expect(world.watcher.electionCount).toBe(3);
      });

      test('with synchronous replication', async () => {
        const options = { seed, nodeCount: 12, nodeTimeoutMs, nodeClass: SyncMember };
        expect(await zoneLossMs(options, loss)).toBeLessThanOrEqual(boundMs);
      });
    },
  );

  test('primaries whose replicas never ask keep the others waiting only briefly', async () => {
    const world = await startFleet({ seed, ...small });
    const [last, ...others] = world.nodes.slice(0, 4).toSorted((one, other) => (one.lastId < other.lastId ? 1 : -1));
    const heirOf = (primary: SimNode): SimNode => world.nodes[world.nodes.indexOf(primary) + 9]!;
    for (const { link } of others.map(heirOf)) {
      link.progress = () => ({ offset: 0, isConnected: false, heardMs: 0, lacksData: true });
    }
    for (const node of [last!, ...others]) node.crash();
    expect(await msUntil(world, () => leads(heirOf(last!)))).toBeLessThanOrEqual(boundMs);
  });

  describe.each([
    ['asynchronous', SimNode],
    ['synchronous', SyncMember],
  ])('%s manual failovers', (_, nodeClass) => {
    test.each(['agreed', 'force'] as const)('happen in all replica sets at once, and back again: %s', async (kind) => {
      const world = await startFleet({
        seed,
        nodeCount: nodeClass === SimNode ? sized(10, 18) : sized(6, 10),
        nodeTimeoutMs,
        nodeClass,
      });
      for (let round = 0; round < 3; round++) {
        const replicas = world.nodes.filter((node) => !leads(node));
        expect(await failOver(world, replicas, kind)).toBeLessThan(world.settings.manualFailoverMs);
        await msUntil(
          world,
          () => world.nodes.every(isSettled) && world.nodes.filter(leads).length === replicas.length,
        );
      }
    });
  });

  test.each([...longOnly('agreed' as const), 'force' as const])(
    'manual failovers share no epoch among Redis voters: %s',
    async (kind) => {
      const world = await startFleet({ seed, ...small, nodeClass: RedisVoter });
      expect(await failOver(world, world.nodes.slice(small.nodeCount / 2), kind)).toBeLessThan(1000);
    },
  );

  test('manual failovers happen even if all of them together take longer than each may', async () => {
    const world = await startFleet({ seed, ...small, settings: { manualFailoverMs: 1000 } });
    world.network.weather = { ...world.network.weather, delayMaxMs: 120 };
    const tookMs = await failOver(world, world.nodes.slice(small.nodeCount / 2), 'agreed');
    expect(tookMs).toBeGreaterThan(1000);
    expect(tookMs).toBeLessThan(10_000);
  });

  test('two replicas of one primary that are told at once both get its place, one after the other', async () => {
    const world = await startFleet({ seed, nodeCount: 9, nodeTimeoutMs, replicaCount: 2 });
    const replicas = [world.nodes[3]!, world.nodes[6]!];
    for (const node of replicas) node.command('to fail over', (it) => it.failOver('agreed'));
    expect(await msUntil(world, () => replicas.every((node) => world.watcher.hasWon(node)))).toBeLessThan(5000);
  });
});

function leads({ node }: SimNode): boolean {
  return isPrimary(node.myself);
}

function isSettled(node: SimNode): boolean {
  return leads(node) || (node.link.progress().isConnected && node.node.term?.inSyncIds.includes(node.lastId) !== false);
}

function failOver(world: World, replicas: readonly SimNode[], kind: FailoverKind): Promise<number> {
  for (const node of replicas) expect(node.command('to fail over', (it) => it.failOver(kind))).toBeUndefined();
  return msUntil(world, () => replicas.every(leads));
}
