/**
 * Makes one run of a cluster with synchronous replication, of one to three primaries, with or without a witness. Nodes crash with and without their
 * data, networks break, and operators move slots, replicas and roles, all at the same time. No node may ever answer without an acknowledged write
 * (sync-node.ts), and once everything works again all have to agree, serve, and be in sync.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import { isPrimary, isReplica } from '../../src/cluster/node-info.ts';
import { Chaos } from './chaos.ts';
import { disagreement } from './convergence.ts';
import { introduce, replicate, startFormed } from './formation.ts';
import { firstMoved } from './moving-node.ts';
import { calm, chance, pick } from './network.ts';
import type { RunOptions, RunResult } from './simulation.ts';
import { SyncNode, keyedSlot } from './sync-node.ts';
import { Violation } from './violation.ts';
import { World } from './world.ts';

const deedCount = 30;
const settleTimeouts = 25;
/** Promises are settled after each of these steps. */
const stepMs = 10;

export async function simulateSync({ seed, nodeClass = SyncNode, trace }: RunOptions): Promise<RunResult> {
  const plan = new Random(seed ^ 0x5eed);
  const primaryCount = 1 + plan.below(3);
  const [formedCount, spareCount] = [primaryCount * 2 + plan.below(2), 2 * plan.below(2)];
  const world = new World({ seed, nodeCount: 1 + formedCount + spareCount, nodeClass, trace, settings: { requireFullCoverage: chance(plan, 0.3) } });
  const nodes = world.nodes as readonly SyncNode[];
  const [witness, first] = nodes as readonly [SyncNode, SyncNode];
  const spares = nodes.slice(1 + formedCount);
  const members = primaryCount < 3 || chance(plan, 0.3) ? nodes : nodes.slice(1);
  startFormed({ nodes: nodes.slice(1, 1 + formedCount) }, { primaryCount, collides: false });
  first.link.write({ [firstMoved]: 1, [keyedSlot]: 1 });
  for (const node of [witness, ...spares]) node.start();
  for (const node of [witness, ...spares]) if (members.includes(node)) introduce(node, first);
  await settle(world, members);
  if (spares.length > 0) replicate(spares[1]!, spares[0]!);
  const chaos = new Chaos(world, true);
  const deeds = deedsOf(world, chaos);
  const firstEpoch = first.state.currentEpoch;
  for (let i = 0; i < deedCount; i++) {
    pick(world.random, deeds)!();
    await pass(world, world.random.below(pick(world.random, [50, 500, 2000])!));
  }
  // Crashes and partitions end by themselves.
  await pass(world, 5000);
  world.trace?.('everything works again');
  world.network.weather = calm;
  world.network.heal();
  for (const node of nodes) if (!node.isUp) node.start();
  const convergedMs = await settle(world, members);
  return { nodeCount: nodes.length, electionCount: Number(first.state.currentEpoch - firstEpoch), convergedMs };
}

function deedsOf(world: World, chaos: Chaos): (() => void)[] {
  const { random } = world;
  const running = (): SyncNode[] => world.running.filter(({ settings }) => !settings.isWitness) as SyncNode[];
  const primaries = (): SyncNode[] => running().filter(({ node }) => node.term!.isOpen);
  const moveWhole = (): void => {
    const source = primaries().find((node) => node.serves(firstMoved));
    const target = pick(random, primaries().filter((node) => node !== source));
    if (source === undefined || target === undefined) return;
    source.move(target);
    if (chance(random, 0.4)) cutOffAtHandover(world, source, target);
  };
  const moveKey = (): void => void moveByKey(world, primaries).catch(() => {});
  return [
    () => chaos.crash(), () => chaos.crash(), () => chaos.partition(), () => chaos.changeWeather(), () => chaos.jumpClock(),
    () => chaos.operator.failOver('agreed'), () => chaos.operator.failOver('force'), () => chaos.operator.bumpEpoch(),
    moveWhole, moveWhole, moveKey, moveKey,
    () => {
      // A replica is moved only from a primary that keeps a copy.
      const [from, to] = [pick(random, primaries()), pick(random, primaries())];
      const replica = running().find(({ node }) => isReplica(node.myself) && node.myself.primaryId === from?.lastId);
      if (replica !== undefined && chance(random, 0.3)) replicate(replica, to!);
    },
  ];
}

/** Cuts one end of a migration off from all other nodes when writes are paused, and a little later from the other end too. */
function cutOffAtHandover(world: World, source: SyncNode, target: SyncNode): void {
  const { queue, network, random, nodes } = world;
  const task = source.exporting;
  if (!source.isUp || task === undefined || task.isOver || task.isPastReturn) return;
  if (task.state !== 'settling') return queue.after(stepMs, () => cutOffAtHandover(world, source, target));
  const [victim, partner] = chance(random, 0.6) ? [source, target] : [target, source];
  const delayMs = 150 + random.below(300);
  for (const other of nodes.filter((node) => node !== victim)) {
    queue.after(delayMs + (other === partner ? random.below(200) : 0), () => {
      network.cut(victim, other);
      network.cut(other, victim);
    });
  }
  return queue.after(4000, () => network.heal());
}

/** Moves the key as redis-cli does, or goes on with a move that was left open, provided that all nodes run and one owns the slot. A step that fails ends it. */
async function moveByKey(world: World, primaries: () => SyncNode[]): Promise<void> {
  const owners = world.running.filter(({ state }) => state.owners.at(keyedSlot) === state.myId);
  const source = primaries().find((node) => node === owners[0]);
  if (source === undefined || owners.length > 1 || world.running.length < world.nodes.length || (world.nodes as readonly SyncNode[]).some((node) => node.isUp && (node.isLocked || node.state.moves.size > 0))) return;
  const others = primaries().filter((node) => node !== source);
  const markedId = source.state.migratingTo.get(keyedSlot);
  const target = markedId === undefined ? others.find(({ state }) => state.importingFrom.has(keyedSlot)) ?? pick(world.random, others) : others.find(({ lastId }) => lastId === markedId);
  if (target === undefined) return;
  const lives = new Map([source, target].map((node) => [node, node.life]));
  const at = async (node: SyncNode, what: string, act: () => string | undefined | void): Promise<void> => {
    if (!node.isUp || node.life !== lives.get(node) || !node.node.term!.isOpen || node.command(what, act) !== undefined || !await node.node.term!.commit()) throw new Error(`${what} has failed`);
    await new Promise<void>((resolve) => world.queue.after(world.random.below(100), resolve));
  };
  const setSlot = (node: SyncNode, action: string, other: SyncNode): Promise<void> =>
    at(node, `SETSLOT ${action} ${other.name}`, () => node.node.setSlot([String(keyedSlot), action, other.lastId]));
  source.isLocked = true;
  try {
    if (target.state.owners.at(keyedSlot) !== target.lastId) await setSlot(target, 'importing', source);
    await setSlot(source, 'migrating', target);
    let value = 0;
    await at(source, 'DUMP', () => void (value = source.link.valueIn(keyedSlot)));
    if (value > 0) {
      await at(target, 'RESTORE', () => (target.state.importingFrom.has(keyedSlot) ? target.link.write({ [keyedSlot]: value }) : 'MOVED'));
      await at(source, 'DEL', () => source.link.write({ [keyedSlot]: 0 }));
    }
    for (const node of [target, source]) await setSlot(node, 'node', target);
  } finally {
    source.isLocked = false;
  }
}

export async function pass(world: World, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += stepMs) {
    world.pass(stepMs);
    await nextTurn();
  }
}

/** Waits until all is well, and returns how long that took. */
export function settle(world: World, members: readonly SyncNode[]): Promise<number> {
  return until(world, () => faultOf(members) ?? disagreement(world, members));
}

/** Waits until `findWrong` finds nothing, and returns how long that took. */
export async function until(world: World, findWrong: () => string | undefined): Promise<number> {
  const { queue, settings: { nodeTimeoutMs } } = world;
  const startMs = queue.nowMs;
  for (;;) {
    await pass(world, nodeTimeoutMs);
    const wrong = findWrong();
    if (wrong === undefined) return queue.nowMs - startMs;
    if (queue.nowMs - startMs > settleTimeouts * nodeTimeoutMs) throw new Violation('convergence', wrong);
  }
}

function faultOf(members: readonly SyncNode[]): string | undefined {
  for (const { name, lastId, node: { term, myself, state } } of members) {
    if (term !== undefined && isPrimary(myself) && !term.isOpen) return `${name} does not lead`;
    if (term?.inSyncIds.includes(lastId) === false) return `${name} is not in sync`;
    if (state.moves.size > 0) return `${name} is still busy with a move`;
  }
  const counts = [firstMoved, keyedSlot].map((slot) => members.filter((node) => node.serves(slot)).length);
  return counts.every((count) => count === 1) ? undefined : `the keys that move are served by ${counts.join(' and ')} nodes`;
}
