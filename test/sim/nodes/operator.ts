/** Brings the nodes together, finds out who leads whom, and waits until all are well. */
import { keySlot } from '../../../src/base/crc16.ts';
import { fail } from '../violation.ts';
import { port } from './connection.ts';
import { formGroup, surveyGroup } from './group.ts';
import { fieldsOf, type Node } from './node.ts';
import { patienceMs, type Task, type World } from './world.ts';

/** A primary and its replica. A single node has none, and the primary of a group is in a pair with each of its replicas. */
export interface Pair {
  readonly primary: Node;
  readonly replica: Node | undefined;
  /** In a cluster, the primary's id and its ranges of slots. */
  readonly id: string;
  readonly slots: readonly (readonly [number, number])[];
}

export function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

export function ownerOf(pairs: readonly Pair[], group: string): Pair {
  const slot = slotOf(group);
  return pairs.find(({ slots }) => slots.some(([first, last]) => first <= slot && slot <= last)) ?? pairs[0]!;
}

export function primariesOf(pairs: readonly Pair[]): Node[] {
  return [...new Set(pairs.map(({ primary }) => primary))];
}

export function* form(world: World): Task {
  const { nodes, plan: { topology } } = world;
  if (topology === 'group') return yield* formGroup(world);
  if (topology === 'pair') nodes[1]!.directives['replicaof'] = `${nodes[0]!.machine.ip} ${port}`;
  for (const node of nodes) node.start();
  return world.plan.isCluster ? yield* formCluster(world) : undefined;
}

function* formCluster({ nodes }: World): Task {
  const count = nodes.filter(({ isWitness }) => !isWitness).length / 2;
  for (const [i, node] of nodes.slice(0, count).entries()) {
    yield* node.insist(['CLUSTER', 'SET-CONFIG-EPOCH', i + 1], ['CLUSTER', 'ADDSLOTSRANGE', Math.ceil((16384 * i) / count), Math.ceil((16384 * (i + 1)) / count) - 1]);
  }
  for (const [i, node] of nodes.entries()) for (const other of nodes.slice(0, i)) yield* node.insist(['CLUSTER', 'MEET', other.machine.ip, port]);
  for (const [i, node] of nodes.slice(count, 2 * count).entries()) yield* node.insist(['CLUSTER', 'REPLICATE', String(yield* nodes[i]!.insist(['CLUSTER', 'MYID']))]);
}

/** Waits until every node serves, all agree on roles and slots, and replicas have caught up. That ends the time in which writes may be lost. */
export function* settle(world: World): Task<Pair[]> {
  let pairs: Pair[] = [];
  const overdueMs = world.nowMs + patienceMs / 2;
  yield* world.until('convergence', function* () {
    const [fromMs, lossCount, endCount] = [world.nowMs, world.losses.length, world.endCount];
    const found = yield* survey(world, fromMs > overdueMs);
    if (typeof found === 'string') return found;
    if (world.losses.length > lossCount || world.endCount !== endCount || !world.nodes.every(({ isReady }) => isReady)) return 'nodes keep failing';
    pairs = found;
    world.settledMs = fromMs;
    world.settledEndCount = endCount;
    return undefined;
  });
  for (const loss of world.losses) loss.toMs = Math.min(loss.toMs, world.nowMs);
  for (const node of world.nodes) [node.hasBadDisk, node.hasHungDisk, node.stuckSinceMs] = [false, false, Infinity];
  world.areRolesUnsaved = false;
  world.risks.length = 0;
  world.primaries = primariesOf(pairs);
  world.causes.settle(world.nowMs);
  world.note('--', `settled: ${pairs.map(({ primary, replica }) => `${primary.name}${replica === undefined ? '' : ` leads ${replica.name}`}`).join(', ')}`);
  return pairs;
}

/** Returns the pairs, or what is not well yet. */
function* survey(world: World, isOverdue: boolean): Task<Pair[] | string> {
  const primaries: Node[] = [];
  const replicas = new Map<Node, Node>();
  for (const node of world.nodes) {
    const info = yield* node.info('persistence', 'replication');
    if (!node.isReady || info['loading'] !== '0') return `${node.name} does not serve`;
    if (info['aof_last_write_status'] !== 'ok') return `${node.name} cannot write its AOF`;
    if (info['rdb_last_bgsave_status'] !== 'ok') return `${node.name} cannot save: ${JSON.stringify(yield* node.ask(['SAVE']))}`;
    if ((info['master_failover_state'] ?? 'no-failover') !== 'no-failover' || world.nowMs < node.failsOverUntilMs) return `${node.name} is in a failover`;
    if (node.isWitness) continue;
    if (info['role'] === 'master') primaries.push(node);
    else if (info['master_host'] !== undefined) replicas.set(world.nodeAt(info['master_host']), node);
  }
  if (world.plan.topology === 'group') return yield* surveyGroup(world);
  if (world.plan.topology === 'pair') yield* keepRoles(world, primaries);
  if (isOverdue && world.plan.topology === 'cluster') yield* reuniteShards(world, primaries);
  if (primaries.length !== Math.ceil((world.nodes.length - world.plan.witnessCount) / 2)) return `the primaries are ${primaries.map(({ name }) => name).join(', ')}`;
  const pairs = primaries.map((primary): Pair => ({ primary, replica: replicas.get(primary), id: '', slots: [] }));
  for (const { primary, replica } of world.plan.topology === 'single' ? [] : pairs) {
    if (replica === undefined) return `${primary.name} has no replica`;
    if (world.nowMs > primary.stuckSinceMs + patienceMs / 2) yield* replaceLesserPrimary(world, replica);
    const ahead = yield* primary.info('replication');
    yield* world.sleep(10);
    const behind = yield* replica.info('replication');
    const hasAll = behind['master_replid'] === ahead['master_replid'] && Number(behind['slave_repl_offset']) >= Number(ahead['master_repl_offset']);
    if (behind['master_link_status'] !== 'up' || !ahead['slave0']?.includes('online') || !hasAll) return `${replica.name} is behind ${primary.name}`;
  }
  return world.plan.isCluster ? yield* surveyCluster(world, pairs) : pairs;
}

/**
 * A power loss may leave the only copy that was in sync with less data than a replica has. It then looks like a primary on the wrong
 * directory, which docs/high-availability.md leaves to the operator.
 */
function* replaceLesserPrimary(world: World, replica: Node): Task {
  const hasLostPower = world.risks.some(({ kind }) => kind === 'power');
  if (!hasLostPower || (yield* replica.info('keyspace'))['db0'] === undefined) return;
  world.record('CLUSTER FAILOVER TAKEOVER', replica.name);
  world.allowLoss('crash', 0);
  yield* replica.ask(['CLUSTER', 'FAILOVER', 'TAKEOVER']);
}

/**
 * A primary that has taken a slot, and is replaced before its replica hears of that, keeps this slot alone.
 * docs/cluster.md has the operator move it to the successor.
 */
function* reuniteShards(world: World, primaries: readonly Node[]): Task {
  const { faults } = world.scheduler;
  if (!faults.has('slot moved whole') || !faults.has('election after a failure')) return;
  for (const node of primaries) {
    const [, slot] = /myself.* connected (\d+)$/m.exec(String(yield* node.ask(['CLUSTER', 'NODES']))) ?? [];
    if (slot === undefined) continue;
    const shardId = yield* node.ask(['CLUSTER', 'MYSHARDID']);
    for (const other of primaries) {
      if (other === node || (yield* other.ask(['CLUSTER', 'MYSHARDID'])) !== shardId) continue;
      const id = String(yield* other.ask(['CLUSTER', 'MYID']));
      yield* node.ask(['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', id]);
    }
  }
}

/** Outside a cluster the roles of the next start are the operator's affair, and so is a FAILOVER that a crash has cut short. */
function* keepRoles(world: World, primaries: readonly Node[]): Task {
  const primary = primaries[0] ?? world.nodes[0]!;
  const replica = world.nodes.find((node) => node !== primary)!;
  delete primary.directives['replicaof'];
  replica.directives['replicaof'] = `${primary.machine.ip} ${port}`;
  if (primaries.length === 1) return;
  if (!world.losses.some(({ kind, toMs }) => kind === 'crash' && toMs === Infinity)) fail('one owner', `a pair has ${primaries.length} primaries`);
  yield* primary.ask(['REPLICAOF', 'NO', 'ONE']);
  yield* replica.ask(['REPLICAOF', primary.machine.ip, port]);
}

function* surveyCluster(world: World, pairs: readonly Pair[]): Task<Pair[] | string> {
  // This comes first, since a migration that ended during the survey would leave it with the former owners.
  for (const { primary } of pairs) {
    const migrations = JSON.stringify(yield* primary.ask(['CLUSTER', 'GETSLOTMIGRATIONS'])) ?? '';
    if (/"state","(?!success|failed|cancelled)/.test(migrations)) return `slots are on the move at ${primary.name}: ${migrations}`;
  }
  const views = new Set<string>();
  let lines: string[][] = [];
  for (const node of world.nodes) {
    const info = fieldsOf(yield* node.ask(['CLUSTER', 'INFO']));
    if (info['cluster_state'] !== 'ok') return `the cluster is down for ${node.name}`;
    if (world.plan.isSynchronous && !node.isWitness && info['cluster_in_sync']?.includes(',') !== true) return `a copy is not in sync for ${node.name}`;
    const text = String(yield* node.ask(['CLUSTER', 'NODES']));
    if (/fail|handshake|disconnected/.test(text)) return `${node.name} misses a member`;
    if (yield* closeLeftSlot(world, node, text)) return `${node.name} has had an open slot`;
    lines = text.trim().split('\n').map((line) => line.split(' '));
    views.add(lines.map(([, address, , primaryId, , , , , ...slots]) => `${address} ${primaryId} ${slots.join(' ')}`).toSorted().join('\n'));
  }
  if (views.size > 1) return `the nodes disagree:\n${[...views].join('\n\n')}`;
  return pairs.map((pair) => {
    const [id = '', , , , , , , , ...ranges] = lines.find(([, address]) => address?.startsWith(`${pair.primary.machine.ip}:`)) ?? [];
    return { ...pair, id, slots: ranges.map((range) => [Number.parseInt(range), Number(range.split('-').at(-1))] as const) };
  });
}

/**
 * Closes a slot in the two cases that docs/cluster.md leaves to the operator: a power loss has taken SETSLOT back, or a
 * replica that has been elected with copies of an atomic migration has restarted before it could delete them. Returns
 * whether there was one.
 */
function* closeLeftSlot({ scheduler: { faults }, plan }: World, node: Node, nodesText: string): Task<boolean> {
  const [, slot] = /\[(\d+)-[<>]-/.exec(nodesText) ?? [];
  const isUndone = faults.has('slot moved key by key') && (faults.has('power loss') || faults.has('power loss of all'));
  const isInherited = !plan.isSynchronous && faults.has('slot moved whole') && (faults.has('election by hand') || faults.has('election after a failure'));
  if (slot === undefined || !(isUndone || isInherited)) return false;
  yield* node.ask(['CLUSTER', 'SETSLOT', slot, 'STABLE'], ['TRIMSLOTS', 'RANGES', 1, slot, slot]);
  return true;
}
