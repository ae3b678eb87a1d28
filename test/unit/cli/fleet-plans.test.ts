import { describe, expect, it } from 'vitest';
import { planReplicas } from '../../../src/cli/cluster/plan-replicas.ts';
import { planSlots } from '../../../src/cli/cluster/plan-slots.ts';
import type { Distribution } from '../../../src/cli/cluster/plan-slots.ts';
import { evenRanges, rangesOf, slotsIn } from '../../../src/cli/slot-ranges.ts';
import { requestOf } from '../../support/command-line.ts';

const threeOwners = evenRanges(3).flatMap((range, at) => slotsIn([range]).map(() => 'abc'[at]!));
const weigh = (weight: (slot: number) => number): number[] => threeOwners.map((_, slot) => weight(slot));
/** A number from 0 to 1 that looks random. */
const scatter = (slot: number): number => ((slot * 2_654_435_761) % 1009) / 1009;

function carryOut(weights: number[], receivers: string, rest: Partial<Distribution> = {}) {
  const distribution = { owners: threeOwners, weights, receivers: [...receivers], tolerance: 0.02, ...rest };
  const moves = planSlots(distribution);
  const owners = [...distribution.owners];
  for (const { to, slots } of moves) for (const slot of slots) owners[slot] = to;
  const sum = (id: string, of: (slot: number) => number): number => owners.reduce((total, owner, slot) => total + (owner === id ? of(slot) : 0), 0);
  return {
    moves, owners, again: planSlots({ ...distribution, owners }),
    loads: [...receivers].map((id) => sum(id, (slot) => weights[slot]!)), counts: [...receivers].map((id) => sum(id, () => 1)),
  };
}

const spread = (loads: number[]): number => Math.max(...loads) / Math.min(...loads);

describe('the plan for slots', () => {
  it.each([['empty', 0], ['even', 100]])('gives a new node of an %s cluster one range of each other node', (_, weight) => {
    const { moves, counts, again } = carryOut(weigh(() => weight), 'abcd');
    expect(counts).toEqual([4096, 4096, 4096, 4096]);
    expect(moves.map(({ to, slots }) => [to, rangesOf(slots).length])).toEqual([['d', 1], ['d', 1], ['d', 1]]);
    expect(again).toEqual([]);
  });

  it.each([
    ['one node has heavier slots', weigh((slot) => (slot < 5461 ? 1000 : 100))],
    ['a few slots of one node are large', weigh((slot) => (slot < 6 ? 1_000_000 : 300))],
    ['most slots are empty', weigh((slot) => (slot < 400 ? 1000 : 0))],
  ])('evens out when %s, and then moves nothing more', (_, weights) => {
    const { loads, again } = carryOut(weights, 'abcd');
    expect(spread(loads)).toBeLessThan(1.05);
    expect(again).toEqual([]);
  });

  it('keeps each node within a tenth of its share when weights have a long tail', () => {
    const { loads, again } = carryOut(weigh((slot) => Math.round(1 / (scatter(slot) + 0.001) ** 1.5)), 'abcd');
    expect(Math.max(...loads) * 4 / loads.reduce((sum, load) => sum + load)).toBeLessThan(1.1);
    expect(again).toEqual([]);
  });

  it('leaves a slot that outweighs the rest where it is, and evens out the other nodes', () => {
    const { owners, loads, again } = carryOut(weigh((slot) => (slot === 7 ? 1e7 : 1000)), 'abc');
    expect([owners[7], loads[0], again]).toEqual(['a', 1e7, []]);
    expect(spread(loads.slice(1))).toBeLessThan(1.01);
  });

  it('deals empty slots by number, whatever the few keys weigh', () => {
    expect(spread(carryOut(weigh((slot) => (slot === 7 ? 50 : 0)), 'abcd').counts)).toBeLessThan(1.01);
  });

  it('deals by number where three large values leave little to gain', () => {
    const { moves, counts } = carryOut(weigh((slot) => (slot % 5500 === 0 ? 2e7 : scatter(slot) < 0.35 ? 500 : 0)), 'abcd');
    expect([counts, moves.flatMap(({ slots }) => rangesOf(slots)).length]).toEqual([[4096, 4096, 4096, 4096], 3]);
  });

  it('takes empty slots along with their neighbours', () => {
    const { moves, loads, again } = carryOut(weigh((slot) => (scatter(slot) < 0.35 ? (slot < 5461 ? 900 : 300) : 0)), 'abcd');
    expect(moves.flatMap(({ slots }) => rangesOf(slots)).length).toBeLessThan(8);
    expect(spread(loads)).toBeLessThan(1.02);
    expect(again).toEqual([]);
  });

  it('deals by number while the differences are noise', () => {
    expect(carryOut(weigh((slot) => (slot < 100 ? 50 : 0)), 'abc', { noise: 10_000 }).moves).toEqual([]);
  });

  it('moves nothing within the tolerance', () => {
    expect(carryOut(weigh((slot) => (slot < 5461 ? 102 : 100)), 'abc').moves).toEqual([]);
  });

  it('drains a node into those that have least, and moves nothing else', () => {
    const { moves, owners, loads } = carryOut(weigh((slot) => (slot < 5461 ? 150 : slot === 16_000 ? 90_000 : 100)), 'ab', { isDraining: true });
    expect([new Set(moves.map(({ from }) => from)), owners.includes('c')]).toEqual([new Set('c'), false]);
    expect(spread(loads)).toBeLessThan(1.01);
  });
});

/** Nodes are written as id and host, replicas with their primary behind: `x1a`. */
const nodes = (text: string) => text.split(' ').map(([id, host, primaryId]) => ({ id: id!, host: host!, primaryId }));

function place(primaries: string, replicas: string): Record<string, string> {
  return Object.fromEntries(planReplicas(nodes(primaries), nodes(replicas)));
}

describe('the plan for replicas', () => {
  it('takes replicas out of the zones of their primaries', () => {
    const primaries = ['a', 'b'].map((zone) => ({ id: zone, host: `${zone}1`, zone }));
    const replicas = ['a', 'b'].map((zone) => ({ id: `in ${zone}`, host: `${zone}2`, zone, primaryId: zone }));
    expect(Object.fromEntries(planReplicas(primaries, replicas))).toEqual({ 'in a': 'b', 'in b': 'a' });
  });

  it('leaves alone what is well placed, or cannot be placed better', () => {
    expect(place('a1 b2 c3', 'x2a y3b z1c')).toEqual({});
    expect(place('a1 b1 c1', 'x1a y1b z1c')).toEqual({});
  });

  it('takes every replica away from the host of its primary', () => {
    const { x, y, z } = place('a1 b2 c3', 'x1a y2b z3c');
    expect(['bca', 'cab']).toContain(`${x}${y}${z}`);
  });

  it('gives a primary without replicas one of a primary with two, from another host', () => {
    expect(place('a1 b2', 'x2a y3a')).toEqual({ y: 'b' });
  });

  it('places a replica without a primary', () => {
    expect(place('a1 b2 c3', 'x2a y2 z1q')).toEqual({ y: 'c', z: 'b' });
  });
});

function parse(line: string) {
  return requestOf(['cluster', ...line.split(' ')], { REDISCLI_AUTH: 'secret' });
}

describe('the arguments', () => {
  it('name members, new nodes and the login', () => {
    expect(parse('add a:1,[::1]:2 c:3 --replica d:4 --user joe')).toMatchObject({
      from: { addresses: [{ host: 'a', port: 1 }, { host: '::1', port: 2 }] }, access: { login: { user: 'joe', password: 'secret' } },
      task: { primaries: [{ host: 'c', port: 3 }], replicas: [{ host: 'd', port: 4 }] },
    });
    expect(parse('restore --dir /c /b --keep')).toMatchObject({ from: { dir: '/c' }, access: {}, task: { path: '/b', existingKeys: 'keep' } });
  });

  it.each([
    ['rebalance', 'SERVER is missing'], ['add a:1', 'add needs the new nodes'], ['remove a:1', 'NODE is missing'],
    ['backup a:1', 'BACKUP is missing'], ['backup a:1 b c', "'c' is one word too many"], ['restart a:1 b:2', "'b:2' is one word too many"],
    ['backup a:1 b --keep', "unknown option '--keep'"], ['restore a:1 b --keep --replace', 'exclude each other'], ['add a:1 b:2 --of c', '--of is for --replica'],
    ['rebalance a:1 --by size', '--by is memory, load'], ['rebalance a:1 --seconds 3', '--seconds is for --by load'], ['restart a:1 --timeout 0', 'from 1 to 86400'],
  ])('refuse: %s', (line, message) => {
    expect(() => parse(line)).toThrow(expect.objectContaining({ name: 'UsageError', message: expect.stringContaining(message) }) as Error);
  });
});
