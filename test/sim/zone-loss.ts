/**
 * Plays many failovers at once, and measures how long they take. The cluster has as many replicas as primaries, in three
 * zones, and each replica is in the zone after its primary's.
 */
import { type BusMessage, MessageFlag } from '../../src/cluster/bus/message.ts';
import type { ClusterSettings } from '../../src/cluster/settings.ts';
import { startFormed } from './formation.ts';
import { firstMoved } from './moving-node.ts';
import { SimNode } from './sim-node.ts';
import { SyncNode, keyedSlot } from './sync-node.ts';
import { pass } from './sync-simulation.ts';
import { World } from './world.ts';
import type { NodeClass } from './world.ts';

export interface FleetOptions {
  readonly seed: number;
  readonly nodeCount: number;
  readonly nodeTimeoutMs: number;
  readonly nodeClass?: NodeClass;
  readonly replicaCount?: number;
  readonly settings?: Partial<ClusterSettings>;
}

/** Processes that are `killed` close their connections. From `silent` hosts nothing comes any more. */
export type Loss = 'killed' | 'silent';

const zoneCount = 3;
const stepMs = 20;
const patienceTimeouts = 10;

/** Votes as a Redis does: once in two node timeouts about a primary. */
export class RedisVoter extends SimNode {
  readonly #votedMs = new Map<string, number>();

  override receive(link: number, message: BusMessage): void {
    if (message.kind !== 'auth-req') return super.receive(link, message);
    const { primaryId } = message.header;
    const { lastVoteEpoch } = this.state;
    const isPausing = this.now() - (this.#votedMs.get(primaryId) ?? 0) < 2 * this.settings.nodeTimeoutMs;
    const epochOnly = {
      kind: 'module',
      header: message.header,
      moduleId: 0n,
      moduleType: 0,
      payload: Buffer.of(),
    } as const;
    super.receive(link, isPausing ? epochOnly : message);
    if (this.state.lastVoteEpoch !== lastVoteEpoch) this.#votedMs.set(primaryId, this.now());
  }

  override send(link: number, message: BusMessage): void {
    if (message.kind !== 'pong' || message.header.primaryId !== '') return super.send(link, message);
    const messageFlags = message.header.messageFlags & ~MessageFlag.takesTurns;
    return super.send(link, { ...message, header: { ...message.header, messageFlags } });
  }
}

/** Has synchronous replication, and is no witness. */
export class SyncMember extends SyncNode {
  override get settings() {
    return { ...super.settings, isWitness: false };
  }
}

/** Returns a cluster at rest. Its primaries come first. */
export async function startFleet(options: FleetOptions): Promise<World> {
  const { seed, nodeCount, nodeTimeoutMs, nodeClass = SimNode, replicaCount = 1 } = options;
  const settings = { nodeTimeoutMs, requireFullCoverage: true, ...options.settings };
  const world = new World({ seed, nodeCount, nodeClass, settings });
  startFormed(world, { primaryCount: nodeCount / (1 + replicaCount), collides: false });
  if (nodeClass === SyncMember) world.nodes[0]!.link.write({ [firstMoved]: 1, [keyedSlot]: 1 });
  await pass(world, Math.max(3000, nodeTimeoutMs) + world.random.below(nodeTimeoutMs / 2));
  return world;
}

/** Returns the milliseconds from the loss of a zone until all other nodes serve, and name a live owner for each slot. */
export async function zoneLossMs(options: FleetOptions, loss: Loss): Promise<number> {
  const world = await startFleet(options);
  const primaryCount = options.nodeCount / (1 + (options.replicaCount ?? 1));
  const zoneOf = (index: number): number => ((index % primaryCount) + Math.floor(index / primaryCount)) % zoneCount;
  return await outageMs(
    world,
    world.nodes.filter((_, index) => zoneOf(index) === 0),
    loss,
  );
}

export async function outageMs(world: World, lost: readonly SimNode[], loss: Loss): Promise<number> {
  for (const node of lost) {
    for (const other of loss === 'silent' ? world.nodes : []) {
      world.network.cut(node, other);
      world.network.cut(other, node);
    }
    node.crash();
  }
  world.noteTrouble();
  const isWell = ({ state, node }: SimNode): boolean =>
    node.table.health.up &&
    !lost.some(({ lastId }) => state.owners.owns(lastId)) &&
    (!node.isVoter || node.term?.isOpen !== false);
  return await msUntil(world, () => world.running.every(isWell));
}

/** Returns Infinity if it does not happen. */
export async function msUntil(world: World, isSo: () => boolean): Promise<number> {
  const startMs = world.queue.nowMs;
  while (!isSo()) {
    if (world.queue.nowMs - startMs > patienceTimeouts * world.settings.nodeTimeoutMs) return Infinity;
    await pass(world, stepMs);
  }
  return world.queue.nowMs - startMs;
}

/** Returns a line with the distribution over some seeds. */
export async function zoneLossLine(options: FleetOptions, loss: Loss, runCount: number): Promise<string> {
  const times: number[] = [];
  for (let run = 0; run < runCount; run++) times.push(await zoneLossMs({ ...options, seed: options.seed + run }, loss));
  times.sort((one, other) => one - other);
  const at = (share: number): string => `${(times[Math.ceil(share * runCount) - 1]! / 1000).toFixed(1)} s`;
  const figures = `fastest ${at(Number.MIN_VALUE)}, median ${at(0.5)}, p90 ${at(0.9)}, slowest ${at(1)}`;
  return `${options.nodeCount} nodes, node timeout ${options.nodeTimeoutMs} ms, ${loss}, ${runCount} runs: ${figures}`;
}
