import { describe, expect, it } from 'vitest';
import { Formation } from '../../../../src/cluster/forming/formation.ts';
import { makePlan, nodeCountOf, type Shape } from '../../../../src/cluster/forming/plan.ts';
import type { Survey, View } from '../../../../src/cluster/forming/survey.ts';
import { isLong, sized } from '../../../support/long-run.ts';
import { Node, silenceMsMax, World } from './world.ts';

const firstSeed = Number(process.env['TEST_SEED'] ?? 1);
const runCount = Number(process.env['FORMING_RUNS'] ?? sized(10, 50));
const threeAndThree = { primaries: 3, replicas: 1 };
const shapes: Shape[] = [{ primaries: 1, replicas: 0 }, { primaries: 1, replicas: 2 }, { primaries: 3, replicas: 0 }, { primaries: 2, replicas: 1 }, threeAndThree];
const sixHosts = ['a', 'b', 'c', 'd', 'e', 'f'];
const stepsMax = 100_000;

/** Starts up to twice as many nodes as are needed in random order, and stops, moves and cuts them off at random. Then all are left in peace. */
function play(seed: number, Variant = Formation): { world: World; shape: Shape } {
  const shape = shapes[seed % shapes.length]!;
  const needed = nodeCountOf(shape);
  const count = needed + (Math.floor(seed / 5) % (needed + 1));
  const world = new World(seed, shape, Array.from({ length: count }, (_, i) => `host${i}`), 1 + (seed % 7) % count, Variant);
  for (let event = 0; event < count * 4; event++) {
    const node = world.pick(world.nodes);
    const choice = world.random.below(8);
    world.loss = choice === 0 ? 0.5 : 0;
    if (node.formation === undefined && choice === 1) node.ip += '+';
    if (node.formation === undefined) world.start(node);
    else if (choice < 4) world.stop(node);
    world.run(world.random.below(count * count * 10));
  }
  world.loss = 0;
  for (const node of world.nodes) if (node.formation === undefined) world.start(node);
  world.run(stepsMax, () => world.isFormed);
  return { world, shape };
}

/** Returns for each primary with slots its number of replicas. */
function replicaCounts({ nodes }: World): number[] {
  return nodes.filter(({ role }) => role.ranges.length > 0).map(({ id }) => nodes.filter(({ role }) => role.primaryId === id).length);
}

function started(hosts = sixHosts, shape = threeAndThree, seedCount = 3, prepare?: (world: World) => void): World {
  const world = new World(firstSeed, shape, hosts, seedCount);
  prepare?.(world);
  for (const node of world.nodes) world.start(node);
  return world;
}

function formed(): World {
  const world = started();
  expect(world.run(stepsMax, () => world.isFormed)).toBe(true);
  return world;
}

describe('nodes with the same seeds', () => {
  it('form one cluster of the wanted shape, whatever the order of starts, stops and new addresses', () => {
    for (let seed = firstSeed; seed < firstSeed + runCount; seed++) {
      const { world, shape } = play(seed);
      expect({ seed, isFormed: world.isFormed, taken: world.taken.length, replicas: replicaCounts(world) }).toEqual({
        seed, isFormed: true, taken: shape.primaries, replicas: Array.from({ length: shape.primaries }, () => shape.replicas),
      });
    }
  });

  it.runIf(isLong)('would not if a node acted without the agreement of the others', () => {
    class Hasty extends Formation {
      override decide(view: View, survey: Survey, nowMs: number) {
        return super.decide(view, { ...survey, reports: survey.reports.map((report) => ({ ...report, plan: report.plan === undefined ? undefined : this.plan })) }, nowMs);
      }
    }
    const seeds = Array.from({ length: 300 }, (_, i) => i + 1);
    expect(seeds.some((seed) => {
      const { world, shape } = play(seed, Hasty);
      return world.taken.length !== shape.primaries || replicaCounts(world).some((count) => count !== shape.replicas);
    })).toBe(true);
  });

  it('leave out a node that has lost its directory while they were waiting', () => {
    const world = started();
    world.stop(world.nodes[5]!);
    world.run(5000);
    expect(world.nodes[0]!.formation!.status).toBe('waiting for nodes: 5 of 6 are here');
    world.wipe(world.nodes[1]!);
    for (const i of [1, 5]) world.start(world.nodes[i]!);
    expect([world.run(stepsMax, () => world.isFormed), replicaCounts(world)]).toEqual([true, [1, 1, 1]]);
  });

  it('wait for a node that may have taken slots unseen, although others could replace it', () => {
    const world = started(sixHosts, { primaries: 1, replicas: 0 }, 1);
    world.seedsOf = () => world.running;
    for (const node of world.nodes) for (const other of world.nodes) if (other !== node) node.others.set(other.id, other.me);
    while (world.taken.length === 0) world.step();
    world.stop(world.nodes.find(({ role }) => role.ranges.length > 0)!);
    world.run(silenceMsMax * 20);
    expect(world.taken).toHaveLength(1);
  });

  it('do nothing while they differ in the shape', () => {
    const world = started(sixHosts, threeAndThree, 3, (made) => { made.shapeOf = ({ ip }) => (ip === 'f' ? { primaries: 2, replicas: 1 } : threeAndThree); });
    world.run(10_000);
    expect([world.taken, world.nodes[0]!.formation!.status]).toEqual([[], expect.stringContaining('need the same cluster-primaries')]);
  });

  it('form nothing beside a node with data, nor while a seed is silent', () => {
    const withData = started([...sixHosts, 'g'], threeAndThree, 3, ({ nodes }) => { nodes[0]!.hasKeys = true; });
    const silent = started([...sixHosts, 'g']);
    silent.stop(silent.nodes[0]!);
    for (const world of [withData, silent]) world.run(10_000);
    expect([...withData.taken, ...silent.taken]).toEqual([]);
  });
});

describe('a cluster that is formed', () => {
  it('takes in later nodes without roles, also if they would be enough for a second cluster', () => {
    const world = formed();
    const later = sixHosts.map((host, i) => new Node(host, 100 + i));
    world.nodes.push(...later);
    for (const node of later) world.wipe(node);
    for (const node of later) world.start(node);
    expect([world.run(stepsMax, () => world.isFormed), world.taken.length, replicaCounts(world)]).toEqual([true, 3, [1, 1, 1]]);
  });

  it('finds together when all nodes have new addresses', () => {
    const world = formed();
    for (const node of world.nodes) node.ip += '+';
    for (const node of world.nodes) world.start(node);
    expect([world.isFormed, world.run(stepsMax, () => world.isFormed), world.taken.length]).toEqual([false, true, 3]);
  });

  it('takes back its only seed when that comes back empty, and gives nobody the slots that it had', () => {
    const world = formed();
    const owner = world.nodes.find(({ role }) => role.ranges.length > 0)!;
    world.seedsOf = () => [owner];
    world.wipe(owner);
    world.start(owner);
    world.run(10_000);
    expect([owner.others.size >= 5, world.taken.length]).toEqual([true, 3]);
  });

  it('is never joined with another one through a node whose seeds are in both', () => {
    const world = new World(firstSeed, { primaries: 1, replicas: 0 }, ['a', 'b', 'c'], 2);
    const [one, other, between] = world.nodes as [Node, Node, Node];
    for (const node of [one, other]) node.role = { primaryId: '', ranges: [{ start: 0, end: 16383 }] };
    for (const node of world.nodes) world.start(node);
    world.run(2000);
    expect([world.nodes.map(({ others }) => others.size), between.formation!.status]).toEqual([[0, 0, 0], 'the seeds belong to different clusters']);
  });
});

describe('a plan', () => {
  it.each([['aabbcc', 3, 1], ['aaabbb', 3, 1], ['aaabbbccc', 3, 2], ['aaaabbbbcccc', 6, 1], ['aabbccdd', 4, 1]])(
    'for hosts %s spreads %d primaries, and keeps the nodes of a shard apart', (hosts, primaries, replicas) => {
      for (let seed = 0; seed < 20; seed++) {
        const shape = { primaries, replicas };
        const members = new World(seed, shape, hosts.split(''), 1).nodes.map(({ me }) => me);
        const shards = makePlan(shape, members)!.map((ids) => ids.map((id) => members.find((member) => member.id === id)!.ip));
        expect(shards.map((shard) => new Set(shard).size)).toEqual(shards.map(() => 1 + replicas));
        expect(new Set(shards.map(([host]) => host)).size).toBe(Math.min(primaries, new Set(hosts).size));
      }
    });
});
