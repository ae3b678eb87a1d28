/** A witness lets one or two primaries fail over, and no two majorities come of its joining, leaving, or meeting a server that does not know it. */
import { expect, test } from 'vitest';
import type { BusMessage } from '../../src/cluster/bus/message.ts';
import { NodeFlag } from '../../src/cluster/node-info.ts';
import { votersOf, votingWitness } from '../../src/cluster/voters.ts';
import * as clusterErrors from '../../src/protocol/cluster-errors.ts';
import { isLong } from '../support/long-run.ts';
import { introduce, replicate, startFormed } from './formation.ts';
import { chance } from './network.ts';
import { SimNode } from './sim-node.ts';
import type { NodeClass } from './world.ts';
import { World } from './world.ts';

const timeoutMs = 1000;

/** n1 and n2 are witnesses, and n3 reads only those message flags that Redis does. */
class Mixed extends SimNode {
  override get settings() {
    return { ...super.settings, isWitness: this.name === 'n1' || this.name === 'n2' };
  }

  override receive(link: number, message: BusMessage): void {
    super.receive(link, this.name === 'n3' ? withFlags(message, (flags) => flags & 0xff) : message);
  }
}

/** Replicas take their primary for one that counts a witness, before it has heard of any. */
class CountsAhead extends Mixed {
  override receive(link: number, message: BusMessage): void {
    const isOfWitness = ((message.header?.messageFlags ?? 0) & NodeFlag.witness) !== 0;
    if (this.name === 'n4' && isOfWitness) super.receive(link, withFlags(message, (flags) => flags & ~NodeFlag.countsWitness));
    else super.receive(link, message.header?.sender === this.node.myself.primaryId ? withFlags(message, (flags) => flags | NodeFlag.countsWitness) : message);
  }
}

function withFlags(message: BusMessage, change: (flags: number) => number): BusMessage {
  return message.header === undefined ? message : { ...message, header: { ...message.header, messageFlags: change(message.header.messageFlags) } };
}

/** Starts primaries with a replica each. The witnesses and the foreign node run, and are no members yet. */
function start(seed: number, primaryCount: number, nodeClass: NodeClass = Mixed) {
  const world = new World({ seed, nodeCount: 3 + 2 * primaryCount, nodeClass, settings: { requireFullCoverage: false } });
  const [witness, second, foreign, ...members] = world.nodes as [SimNode, SimNode, SimNode, ...SimNode[]];
  startFormed({ nodes: members }, { primaryCount, collides: false });
  for (const node of [witness, second, foreign]) node.start();
  world.pass(3 * timeoutMs);
  const join = (node: SimNode, waitMs = 4 * timeoutMs): void => {
    introduce(node, members[0]!);
    world.pass(waitMs);
  };
  const counted = (): string[] => [...new Set(members.map(({ state }) => world.nameOf(votingWitness(state)?.id ?? '')))];
  return { world, witness, second, foreign, members, primary: members[0]!, replica: members[primaryCount]!, join, counted };
}

/** Cuts the nodes into two sides for some timeouts. Returns whether a primary and its replica ever took writes at the same time. */
function splits({ world, members }: ReturnType<typeof start>, side: readonly SimNode[]): boolean {
  for (const one of side) {
    for (const other of world.nodes.filter((node) => !side.includes(node))) {
      world.network.cut(one, other);
      world.network.cut(other, one);
    }
  }
  for (let passedMs = 0; passedMs < 5 * timeoutMs; passedMs += 50) {
    world.pass(50);
    const shards = members.filter((node) => node.takesWrites).map(({ node }) => node.myself.shardId);
    if (new Set(shards).size < shards.length) return true;
  }
  return false;
}

test.each([1, 2])('%i primaries fail over with a witness, also one that has restarted since, and not without', (primaryCount) => {
  for (const hasWitness of [true, false]) {
    const { world, witness, primary, replica, join } = start(1, primaryCount);
    if (hasWitness) join(witness);
    expect(votersOf(replica.state)).toHaveLength(hasWitness ? 3 : primaryCount);
    witness.losesPower = true;
    for (const node of [witness, primary]) node.crash();
    witness.start();
    world.pass(6 * timeoutMs);
    expect(replica.takesWrites).toBe(hasWitness);
  }
});

test.each([1, 2])('%i primaries serve while their witness is down', (primaryCount) => {
  const { world, witness, primary, join } = start(2, primaryCount);
  join(witness);
  witness.crash();
  world.pass(4 * timeoutMs);
  expect(primary.takesWrites).toBe(true);
});

test('a witness does not vote while a server of another kind is a member', () => {
  const { world, witness, foreign, members, join, counted } = start(3, 2);
  join(witness);
  expect(counted()).toEqual(['n1']);
  join(foreign);
  expect(counted()).toEqual(['-']);
  foreign.crash();
  for (const node of [witness, ...members]) node.command('to forget', (it) => it.forget(foreign.lastId));
  world.pass(timeoutMs);
  expect(counted()).toEqual(['n1']);
});

test('a second witness votes only once the first is forgotten', () => {
  const { world, witness, second, members, join, counted } = start(4, 2);
  join(witness);
  join(second);
  witness.crash();
  world.pass(3 * timeoutMs);
  expect(counted()).toEqual(['n1']);
  members[0]!.command('to forget', (it) => it.forget(witness.lastId));
  world.pass(4 * timeoutMs);
  expect(counted()).toEqual(['n2']);
});

test('a witness gets no slots, no primary and no replica', () => {
  const { witness, primary, replica, join } = start(5, 2);
  expect(witness.node.changeSlots('add', ['1'])).toBe(clusterErrors.onWitness);
  join(witness);
  expect([replicate(witness, primary), witness.node.setSlot(['1', 'importing', primary.lastId])]).toEqual(Array(2).fill(clusterErrors.onWitness));
  expect([replicate(replica, witness), ...['migrating', 'node'].map((action) => primary.node.setSlot(['1', action, witness.lastId]))])
    .toEqual(Array(3).fill(clusterErrors.targetIsWitness));
});

test.runIf(isLong)('a partition at any moment of a change of voters leaves one primary to each shard', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const cluster = start(seed, 1 + (seed % 2));
    const { world: { random, nodes }, witness, second, foreign, join } = cluster;
    if (seed % 3 > 0) join(witness, seed % 3 === 1 ? undefined : 0);
    join([witness, foreign, second][seed % 3]!, random.below(1500));
    expect(splits(cluster, nodes.filter(() => chance(random, 0.5))), `seed ${seed}`).toBe(false);
  }
});

test('a replica that votes before its primary counts it makes a second majority', () => {
  const cluster = start(1, 1, CountsAhead);
  cluster.join(cluster.witness);
  expect(splits(cluster, [cluster.primary])).toBe(true);
});
