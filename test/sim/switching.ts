/**
 * Makes one run in which `sync-replication` is turned on, off and on again in a shard, as `tessera cluster restart --primaries-first` does it. The
 * primary is back about when its replica is elected. No write may be lost, and all have to agree and serve after each round.
 *
 * In every third run nobody hears the replica for a while once it has got its votes. If that takes long, its own writes may be lost.
 * In another third the witness sleeps through the asynchronous time, in which the two change places, and comes back with the old roster.
 */
import { Random } from '../../src/base/random.ts';
import { isPrimary } from '../../src/cluster/node-info.ts';
import { disagreement } from './convergence.ts';
import { introduce, startFormed } from './formation.ts';
import { firstMoved } from './moving-node.ts';
import { calm, pick } from './network.ts';
import { hasWrite } from './sim-link.ts';
import type { Write } from './sim-link.ts';
import type { RunOptions, RunResult } from './simulation.ts';
import { SyncNode, keyedSlot } from './sync-node.ts';
import { pass, settle, until } from './sync-simulation.ts';
import { fail } from './violation.ts';
import { World } from './world.ts';

class SwitchingNode extends SyncNode {
  isSync = false;

  override get syncPort(): SyncNode['syncPort'] {
    return this.isSync ? super.syncPort : undefined;
  }

  /** Without the directive a node follows any primary, and takes writes alone. */
  override tick(): void {
    super.tick();
    if (!this.isUp || this.isSync) return;
    const { network, running } = this.world;
    const primary = running.find(({ ip }) => ip === this.link.place?.ip);
    this.link.isConnected = primary !== undefined && isPrimary(primary.node.myself) && !network.isCut(primary, this) && !network.isCut(this, primary);
    if (this.link.isConnected) this.link.last = primary!.link.last;
    else if (this.takesWrites) this.link.write();
  }

  /** Stops as SHUTDOWN does: its replicas get all writes, and its copy is another one afterwards. */
  shutDown(): void {
    const { last } = this.link;
    for (const { link } of this.world.running as SyncNode[]) if (link.isConnected && link.place?.ip === this.ip) link.last = last;
    this.crash();
    this.loseData();
    this.link.last = last;
  }
}

export async function simulateSwitching({ seed, trace }: RunOptions): Promise<RunResult> {
  const plan = new Random(seed ^ 0x5eed);
  const primaryCount = pick(plan, [1, 1, 3])!;
  const world = new World({ seed, nodeCount: primaryCount + 2, nodeClass: SwitchingNode, trace, settings: { replicaValidityFactor: 0 } });
  const [witness, ...formed] = world.nodes as readonly [SwitchingNode, ...SwitchingNode[]];
  startFormed({ nodes: formed }, { primaryCount, collides: false });
  const shard = formed.filter(({ node }) => node.myself.shardId === formed[0]!.node.myself.shardId);
  shard[0]!.link.write({ [firstMoved]: 1, [keyedSlot]: 1 });
  witness.start();
  introduce(witness, shard[0]!);
  let convergedMs = await agree(world);
  world.network.weather = { ...calm, delayMaxMs: pick(plan, [5, 50, 150])! };
  for (const [round, isSync] of [true, false, true].entries()) {
    const isCut = round === 2 && seed % 3 === 1;
    if (round === 1 && seed % 3 === 0) witness.crash();
    if (round === 2 && !witness.isUp) await changePlaces(world, shard);
    const kept = await restartShard(world, shard, isSync, isCut);
    convergedMs = Math.max(convergedMs, await (isSync ? settle(world, world.nodes as readonly SyncNode[]) : agree(world)));
    const { name, link } = shard.find(({ node }) => isPrimary(node.myself))!;
    if (!kept.every((write) => hasWrite(link.last, write))) fail('acknowledged', `${name} leads without a write that a primary has taken`);
  }
  return { nodeCount: world.nodes.length, electionCount: world.watcher.electionCount, convergedMs };
}

/** Returns the writes that have to be left. */
async function restartShard(world: World, shard: readonly SwitchingNode[], isSync: boolean, isCut: boolean): Promise<Write[]> {
  const { network, random, settings: { nodeTimeoutMs } } = world;
  const [primary, replica] = shard.toSorted((one) => (isPrimary(one.node.myself) ? -1 : 1)) as [SwitchingNode, SwitchingNode];
  const kept = [primary.link.last!];
  primary.shutDown();
  if (isCut) {
    const [witness] = world.nodes as readonly [SwitchingNode];
    const { lastVoteEpoch } = witness.state;
    witness.command('BUMPEPOCH', (node) => void node.bumpEpoch());
    while (witness.state.lastVoteEpoch === lastVoteEpoch) world.pass(1);
    for (const other of world.nodes) network.cut(replica, other);
  } else await pass(world, nodeTimeoutMs * 1.5 + random.below(1200));
  primary.isSync = isSync;
  primary.start();
  if (isSync) for (const node of world.nodes) if (!node.isUp) node.start();
  const cutMs = isCut ? pick(random, [0.3, 1.4, 3, 6])! * nodeTimeoutMs : 0;
  await pass(world, cutMs);
  if (cutMs < 1.5 * nodeTimeoutMs && isPrimary(replica.node.myself)) kept.push(replica.link.last!);
  network.heal();
  await pass(world, nodeTimeoutMs);
  await agree(world);
  if (isPrimary(replica.node.myself)) kept.push(replica.link.last!);
  replica.shutDown();
  await pass(world, random.below(nodeTimeoutMs));
  replica.isSync = isSync;
  replica.start();
  return kept;
}

async function changePlaces(world: World, shard: readonly SwitchingNode[]): Promise<void> {
  const replica = shard.find(({ node }) => !isPrimary(node.myself))!;
  await until(world, () => (isPrimary(replica.node.myself) ? undefined : replica.command('FAILOVER', (node) => node.failOver('agreed')) ?? 'no failover'));
  await agree(world);
}

function agree(world: World): Promise<number> {
  return until(world, () => disagreement(world, world.nodes));
}
