/** Decides which of the nodes of a new cluster get slots, and which replicate whom. All functions are pure, so all nodes come to the same plan. */
import { SLOT_COUNT } from '../../base/crc16.ts';
import type { Range } from '../migration/ranges.ts';
import type { Member } from './survey.ts';

export interface Shape {
  readonly primaries: number;
  /** The number of replicas of each primary. */
  readonly replicas: number;
}

/** For each range of slots the ids of its primary and then of its replicas. */
export type Plan = readonly (readonly string[])[];

/** A shared zone weighs more than any number of shared hosts, and nearness to other primaries more than any to nodes without a role. */
const weights = { zone: 1e3, primary: 1e7 };

export function nodeCountOf({ primaries, replicas }: Shape): number {
  return primaries * (1 + replicas);
}

/** Returns the slots of the primary with this number. */
export function rangeOf({ primaries }: Shape, index: number): Range {
  const startOf = (i: number): number => Math.round((i * SLOT_COUNT) / primaries);
  return { start: startOf(index), end: startOf(index + 1) - 1 };
}

/**
 * Returns a plan that keeps the roles which nodes have taken already; undefined if there is none. Primaries are spread over zones and hosts, and the
 * nodes of a shard are in different zones and on different hosts as far as possible. Nodes with the same ip count as one host.
 */
export function makePlan(shape: Shape, given: readonly Member[]): Plan | undefined {
  const members = given.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  const free = members.filter(({ ranges, primaryId }) => ranges.length === 0 && primaryId === '');
  const followersOf = ({ id }: Member): Member[] => members.filter(({ primaryId }) => primaryId === id);
  const owners = Array.from({ length: shape.primaries }, (_, index) => members.find((member) => owns(member, rangeOf(shape, index))));
  const chosen = owners.filter((owner) => owner !== undefined);
  const shards: Member[][] = [];
  for (const owner of owners) {
    // A node that has replicas has to be a primary.
    const primary = owner ?? takeLeast(free, (node) => (followersOf(node).length > 0 ? -Infinity : nearness(chosen, node) * weights.primary - nearness(free, node)));
    if (primary === undefined) return undefined;
    if (owner === undefined) chosen.push(primary);
    shards.push([primary, ...followersOf(primary)]);
  }
  const movable = new Set(free);
  for (const shard of shards) {
    if (shard.length + free.length <= shape.replicas) return undefined;
    while (shard.length <= shape.replicas) shard.push(takeLeast(free, (node) => nearness(shard, node))!);
  }
  spreadReplicas(shards, movable);
  const plan = shards.map((shard) => shard.map(({ id }) => id));
  return fits(plan, shape, members) ? plan : undefined;
}

/** Whether every role that a node has taken is the one that the plan gives it. */
export function fits(plan: Plan, shape: Shape, members: readonly Member[]): boolean {
  return members.every((member) => {
    const index = plan.findIndex((shard) => shard.includes(member.id));
    const primaryId = plan[index]?.[0];
    if (member.ranges.length > 0) return primaryId === member.id && owns(member, rangeOf(shape, index));
    return member.primaryId === '' || member.primaryId === primaryId;
  });
}

function owns({ ranges }: Member, { start, end }: Range): boolean {
  return ranges.length === 1 && ranges[0]!.start === start && ranges[0]!.end === end;
}

/** Weighs the nodes, apart from `node` itself, that are in its zone or on its host. */
function nearness(nodes: readonly Member[], node: Member): number {
  const others = nodes.filter((other) => other !== node);
  return weights.zone * others.filter(({ zone }) => Boolean(zone) && zone === node.zone).length + others.filter(({ ip }) => ip === node.ip).length;
}

/** Removes and returns the first node with the least cost. */
function takeLeast(nodes: Member[], costOf: (node: Member) => number): Member | undefined {
  const costs = nodes.map(costOf);
  return nodes.splice(costs.indexOf(Math.min(...costs)), 1)[0];
}

/** Has replicas change places for as long as that leaves fewer nodes of a shard in the same zone or on the same host. */
function spreadReplicas(shards: readonly Member[][], movable: ReadonlySet<Member>): void {
  const places = shards.flatMap((shard) => shard.flatMap((node, i) => (movable.has(node) ? [{ shard, i }] : [])));
  const cost = ({ shard, i }: (typeof places)[number]): number => nearness(shard, shard[i]!);
  for (let isBetter = true; isBetter;) {
    isBetter = false;
    for (const one of places.filter((place) => cost(place) > 0)) {
      for (const other of places.filter(({ shard }) => shard !== one.shard)) {
        const before = cost(one) + cost(other);
        const swap = (): void => { [one.shard[one.i], other.shard[other.i]] = [other.shard[other.i]!, one.shard[one.i]!]; };
        swap();
        if (cost(one) + cost(other) < before) isBetter = true;
        else swap();
      }
    }
  }
}
