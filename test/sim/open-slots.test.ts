/** The marks of a slot that moves key by key follow a failover of either side. The test plays the primary's stream. */
import { expect, test } from 'vitest';
import { startFormed } from './formation.ts';
import type { SimNode } from './sim-node.ts';
import { World } from './world.ts';

const nodeTimeoutMs = 1000;

function withOpenSlot() {
  const world = new World({ seed: 1, nodeCount: 6, settings: { nodeTimeoutMs } });
  startFormed(world, { primaryCount: 3, collides: false });
  world.pass(5 * nodeTimeoutMs);
  const [source, destination, sourceReplica, destinationReplica] = ['n1', 'n2', 'n4', 'n5'].map((name) =>
    world.node(name),
  ) as [SimNode, SimNode, SimNode, SimNode];
  for (const [primary, replica, args] of [
    [destination, destinationReplica, ['0', 'IMPORTING', source.lastId]],
    [source, sourceReplica, ['0', 'MIGRATING', destination.lastId]],
  ] as const) {
    expect(primary.command('to open a slot', (node) => node.setSlot(args))).toBeUndefined();
    replica.node.primaryMarks.hearSetSlot(args);
  }
  const fail = (primary: SimNode): void => {
    primary.crash();
    world.pass(5 * nodeTimeoutMs);
  };
  return { source, destination, sourceReplica, destinationReplica, fail };
}

function marksOf({ state }: SimNode): string[] {
  return [...state.migratingTo.values(), ...state.importingFrom.values()];
}

test('both sides name each other after both have failed over', () => {
  const { source, destination, sourceReplica, destinationReplica, fail } = withOpenSlot();
  expect(marksOf(destinationReplica)).toEqual([]);
  fail(destination);
  expect([marksOf(source), marksOf(destinationReplica)]).toEqual([[destinationReplica.lastId], [source.lastId]]);
  fail(source);
  expect(marksOf(sourceReplica)).toEqual([destinationReplica.lastId]);
  expect(marksOf(destinationReplica)).toEqual([sourceReplica.lastId]);
});

test('a full sync ends the marks that a replica has heard of before', () => {
  const { destination, destinationReplica, fail } = withOpenSlot();
  destinationReplica.node.primaryMarks.resetPrimaryMarks('');
  fail(destination);
  expect(destinationReplica.takesWrites).toBe(true);
  expect(marksOf(destinationReplica)).toEqual([]);
});

test('the successor takes a slot that its primary was about to take', () => {
  const { source, destination, destinationReplica, fail } = withOpenSlot();
  destinationReplica.node.primaryMarks.hearSetSlot(['0', 'NODE', destination.lastId]);
  fail(destination);
  expect(source.state.owners.at(0)).toBe(destinationReplica.lastId);
  expect(marksOf(destinationReplica)).toEqual([]);
});
