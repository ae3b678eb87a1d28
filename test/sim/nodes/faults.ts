/** What can go wrong, and what an operator does. Each fault is a task that ends when it is over. To add one, add a row to `faults`. */
import { ReplyError } from '../../support/resp-reply.ts';
import type { Disk } from '../platform/disk.ts';
import { fail } from '../violation.ts';
import { outageName } from './archive.ts';
import { clockOffsetMsMax } from './clock-steps.ts';
import type { Feature } from './configuration.ts';
import { clientIp, Connection, type Words } from './connection.ts';
import { deploy } from './definitions.ts';
import { limitMemory } from './eviction.ts';
import { killDuringSync } from './full-sync.ts';
import { hangDisks } from './hung-disks.ts';
import { handOver, replaceMember } from './group.ts';
import { extendExpiry } from './lagging-replica.ts';
import type { Node } from './node.ts';
import { ownerOf, type Pair, slotOf } from './operator.ts';
import { drawThreads, type Topology } from './plan.ts';
import { cacheThrough } from './quiet-cache.ts';
import { reshard } from './reshard.ts';
import { sharedFaults } from './shared-trouble.ts';
import { slowFaults } from './slowness.ts';
import type { Task, World } from './world.ts';
import { restartEmpty, swapAddresses } from './wrong-addresses.ts';
import { cutFiles, flipBits, losePages, useForeignFiles, useOlderFiles } from './wrong-files.ts';

export interface Scene {
  readonly world: World;
  /** The node that it happens to. */
  readonly node: Node;
  /** The roles before this episode. */
  readonly pairs: readonly Pair[];
  /** Whether nothing else happens in this episode. */
  readonly isAlone: boolean;
}

export interface Fault {
  readonly name: string;
  /** How often it is drawn. */
  readonly weight: number;
  readonly topologies?: readonly Topology[];
  /** All seeds with this feature have it among their faults. */
  readonly feature?: Feature;
  /** Whether it loses writes by design if a node fails meanwhile, as it does with Redis. */
  readonly needsQuiet?: boolean;
  readonly play: (scene: Scene) => Task<unknown>;
}

const healthy = { roomBytes: Infinity, fileBytesMax: Infinity, errorChance: 0, lostSyncChance: 0, syncMsMax: 1, delayMsMax: 0.5, lossChance: 0 };
const replicated = ['pair', 'cluster', 'sync-cluster', 'group'] as const;
const clusters = ['cluster', 'sync-cluster'] as const;
const synchronous = ['sync-cluster', 'group'] as const;

export const faults: readonly Fault[] = [
  { name: 'kill -9', weight: 6, play: (scene) => crash(scene, () => scene.node.process?.end('kill -9')) },
  { name: 'power loss', weight: 6, play: (scene) => crash(scene, () => scene.node.losePower()) },
  { name: 'power loss of all', weight: 3, topologies: synchronous, play: blackOut },
  { name: 'lost disk', weight: 3, topologies: ['group'], play: loseDisk },
  { name: 'older files', weight: 3, topologies: synchronous, needsQuiet: true, play: useOlderFiles },
  { name: 'cut files', weight: 3, topologies: synchronous, needsQuiet: true, play: cutFiles },
  { name: 'flipped bits', weight: 3, topologies: synchronous, needsQuiet: true, play: flipBits },
  { name: 'lost pages', weight: 2, topologies: synchronous, needsQuiet: true, play: losePages },
  { name: 'files of another group', weight: 2, topologies: ['group'], needsQuiet: true, play: useForeignFiles },
  { name: 'empty restart', weight: 3, topologies: ['pair', ...clusters], needsQuiet: true, play: restartEmpty },
  { name: 'swapped addresses', weight: 3, topologies: clusters, needsQuiet: true, play: swapAddresses },
  { name: 'SIGTERM', weight: 4, play: terminate },
  { name: 'SHUTDOWN FORCE on a full disk', weight: 2, play: forceStop },
  { name: 'start on a full disk', weight: 1, topologies: ['single'], needsQuiet: true, play: startFull },
  { name: 'stalled thread', weight: 3, play: (scene) => stall(scene, false) },
  { name: 'stalled process', weight: 2, play: (scene) => stall(scene, true) },
  { name: 'full disk', weight: 3, play: (scene) => harmDisk(scene, { roomBytes: Math.floor(scene.world.scheduler.spread(1, 100_000)) - 1 }) },
  { name: 'failing disk', weight: 2, play: (scene) => harmDisk(scene, { errorChance: scene.world.scheduler.pick([0.05, 0.3, 1]) }) },
  { name: 'failed syncs', weight: 2, play: failSyncs },
  { name: 'hung disk of a primary', weight: 2, topologies: synchronous, play: hangPrimary },
  { name: 'hung disk', weight: 2, play: ({ world, node }) => hangDisks(world, [node]) },
  { name: 'all disks hung', weight: 1, topologies: synchronous, play: ({ world }) => hangDisks(world, world.nodes) },
  { name: 'slow disk', weight: 1, play: ({ world, node }) => change(world, node.machine.disk, { syncMsMax: 300 }) },
  { name: 'clock that jumps', weight: 1, feature: 'clock-steps', play: jumpClock },
  { name: 'slow and lossy network', weight: 2, play: ({ world }) => change(world, world.network, { delayMsMax: 50, lossChance: 0.05 }) },
  { name: 'broken connections', weight: 3, play: breakConnections },
  { name: 'partition', weight: 4, topologies: replicated, play: (scene) => partition(scene, false) },
  { name: 'one-way partition', weight: 2, topologies: replicated, play: (scene) => partition(scene, true) },
  { name: 'one link cut', weight: 3, topologies: synchronous, play: cutLink },
  { name: 'stalled and cut off', weight: 4, topologies: synchronous, play: isolate },
  { name: 'primary killed while a replica is cut off', weight: 4, topologies: synchronous, play: killAhead },
  { name: 'primary killed during a full sync', weight: 4, topologies: replicated, play: killDuringSync },
  { name: 'successor cut off once it is elected', weight: 3, topologies: synchronous, play: cutSuccessor },
  { name: 'primary and one replica cut off', weight: 3, topologies: ['group'], play: splitOff },
  { name: 'replicas cut off under a quiet cache', weight: 1, topologies: ['group'], play: cutReplicas },
  { name: 'expiry extended late', weight: 2, topologies: replicated, play: extendExpiry },
  { name: 'memory limit', weight: 0, play: limitMemory },
  { name: outageName, weight: 0, play: ({ world }) => world.archive!.outage(world.scheduler.spread(100, 8000)) },
  { name: 'BGSAVE', weight: 3, feature: 'snapshots', play: (scene) => inBackground(scene, 'BGSAVE') },
  { name: 'SAVE', weight: 1, play: save },
  { name: 'BGREWRITEAOF', weight: 5, play: (scene) => inBackground(scene, 'BGREWRITEAOF') },
  { name: 'rolling deploy', weight: 1, feature: 'functions', play: ({ world, node }) => deploy(world, node, 10) },
  { name: 'password rotated', weight: 0, feature: 'users', play: ({ world, node }) => world.passwords.rotate(node) },
  { name: 'DEBUG RELOAD', weight: 1, topologies: ['single'], play: reload },
  { name: 'CONFIG SET appendfsync', weight: 2, play: changePolicy },
  { name: 'power loss after appendfsync always is set', weight: 2, topologies: ['single'], needsQuiet: true, play: tightenPolicy },
  { name: 'CONFIG SET appendonly', weight: 2, play: switchLog },
  { name: 'CONFIG SET min-replicas-to-write', weight: 1, play: refuseWrites },
  { name: 'CLIENT PAUSE', weight: 2, play: pause },
  { name: 'CLIENT KILL', weight: 1, play: ({ world, node }) => node.ask(['CLIENT', 'KILL', 'TYPE', world.scheduler.pick(['normal', 'replica', 'master'])]) },
  { name: 'FAILOVER', weight: 6, topologies: ['pair'], play: changePlaces },
  { name: 'GROUP FAILOVER', weight: 5, topologies: ['group'], play: handOver },
  { name: 'member replaced', weight: 5, topologies: ['group'], play: replaceMember },
  { name: 'CLUSTER FAILOVER', weight: 8, topologies: clusters, play: failOver },
  { name: 'SHUTDOWN FAILOVER', weight: 2, topologies: clusters, play: ({ node }) => node.ask(['SHUTDOWN', 'FAILOVER']) },
  { name: 'slot moved whole', weight: 14, topologies: clusters, feature: 'migration', play: moveWhole },
  { name: 'slot moved key by key', weight: 3, topologies: clusters, needsQuiet: true, play: moveKeys },
  ...slowFaults,
  ...sharedFaults,
];

/** Returns how long a fault lasts. Where nodes elect, that is often longer than their timeout. */
function drawMs({ scheduler, plan }: World): number {
  if (plan.topology === 'group') return plan.timeoutMs * scheduler.spread(0.2, 4);
  return plan.isCluster ? scheduler.spread(100, 6000) : scheduler.spread(5, 2000);
}

/** Ends the process at once, or in the midst of its calls to the disk. Sometimes that happens again while it starts. */
function* crash({ world, node }: Scene, end: () => void): Task {
  const { scheduler } = world;
  const { disk } = node.machine;
  do {
    yield* world.until('convergence', () => (node.process === undefined ? `${node.name} does not start` : undefined));
    const { endCount } = node;
    node.downMs = drawMs(world);
    if (scheduler.chance(0.3)) Object.assign(node.directives, drawThreads(world));
    let callsLeft = Math.floor(scheduler.spread(1, 60));
    disk.beforeChange = () => { if (--callsLeft === 0) end(); };
    const endMs = world.nowMs + (scheduler.chance(0.15) ? 0 : 150);
    while (node.endCount === endCount && world.nowMs < endMs) yield* world.sleep(1);
    disk.beforeChange = () => undefined;
    if (node.endCount === endCount) end();
  } while (scheduler.chance(0.25));
}

function* blackOut({ world }: Scene): Task {
  for (const node of world.nodes) {
    node.downMs = drawMs(world);
    node.losePower();
  }
  yield* world.sleep(0);
}

/** The node comes back with an empty disk. */
function* loseDisk({ world, node }: Scene): Task {
  if (!world.beginRepair()) return;
  node.downMs = drawMs(world);
  node.losePower();
  node.machine.disk.erase();
  world.risk('crash', 0);
  yield* world.sleep(0);
}

function* terminate({ world, node }: Scene): Task {
  const { process, isReady } = node;
  if (!isReady) return;
  node.downMs = drawMs(world);
  if (world.scheduler.chance(0.5)) Object.assign(node.directives, drawThreads(world));
  yield* world.until('answered', () => {
    // A node goes on if it cannot save its data, and has to be asked again.
    process!.signal('SIGTERM');
    return process!.ending === undefined ? `${node.name} does not stop` : undefined;
  });
}

function* forceStop(scene: Scene): Task {
  const { world, node } = scene;
  const end = world.spawn(harmDisk(scene, world.scheduler.pick([{ roomBytes: 0 }, { fileBytesMax: 300 }]), 3000));
  yield* world.sleep(world.scheduler.spread(1, 30));
  if (node.unloggedSinceMs < Infinity) world.risk('crash', node.unloggedSinceMs);
  yield* node.ask(['SHUTDOWN', 'NOSAVE', 'FORCE']);
  yield* end;
}

/** With another number of shards the node has to write its files anew. It has to take writes once there is room, though nothing else wakes it. */
function* startFull({ world, node }: Scene): Task {
  const { disk } = node.machine;
  [world.isHalted, node.hasBadDisk, node.isSimple, disk.roomBytes] = [true, true, false, 0];
  node.directives['shards'] = 1 + (node.shardCount % 4);
  node.process?.end('kill -9');
  yield* world.until('convergence', () => (node.isReady ? undefined : `${node.name} does not start on a full disk`));
  const connection = (yield* Connection.open(world, node.machine.ip))!;
  yield* world.sleep(100);
  disk.roomBytes = healthy.roomBytes;
  // The node tries again each second. A refused write would wake its door, so the first one has to be taken.
  yield* world.sleep(5000);
  const [reply] = yield* connection.call([['SET', 'room', 'yes']]);
  if (reply instanceof ReplyError) fail('answered', `${node.name} has room, and answers ${reply.text}`);
  connection.close();
  world.isHalted = false;
}

function* stall({ world, node }: Scene, isWhole: boolean, ms = drawMs(world)): Task {
  const threads = [...node.process?.threads ?? []];
  for (const thread of isWhole || threads.length === 0 ? threads : [world.scheduler.pick(threads)]) {
    world.note(node.name, `stalls its ${thread.role} thread for ${ms.toFixed(0)} ms`);
    thread.stall(ms);
  }
  yield* world.sleep(ms);
}

/** Gives some fields of a disk or the network other values for a while. */
function* change<Target extends object>(world: World, target: Target, values: Partial<Target>, forMs = drawMs(world)): Task {
  Object.assign(target, values);
  yield* world.sleep(forMs);
  Object.assign(target, Object.fromEntries(Object.keys(values).map((name) => [name, Reflect.get(healthy, name)])));
}

function* harmDisk({ world, node }: Scene, values: Partial<Disk>, forMs?: number): Task {
  [node.hasBadDisk, node.isSimple] = [true, false];
  yield* change(world, node.machine.disk, values, forMs);
}

/** What the syncs have given up shows only after a power loss. The process may be killed before, so that the next one knows of no failure. */
function* failSyncs(scene: Scene): Task {
  const { world, node } = scene;
  const { scheduler } = world;
  yield* harmDisk(scene, { lostSyncChance: scheduler.pick([0.3, 1]) }, scheduler.spread(200, 2000));
  if (scheduler.chance(0.3)) node.process?.end('kill -9');
  yield* world.sleep(scheduler.spread(500, 4000));
  node.losePower();
}

function hangPrimary({ world, pairs }: Scene): Task {
  return hangDisks(world, [world.scheduler.pick(pairs).primary]);
}

function* jumpClock({ world, node }: Scene): Task {
  node.machine.clockOffsetMs = world.scheduler.random.below(2 * clockOffsetMsMax) - clockOffsetMsMax;
  yield* world.sleep(0);
}

function* breakConnections({ world, node }: Scene): Task {
  const { scheduler, network } = world;
  const [share, withClients] = [scheduler.pick([0.3, 1]), world.nodes.length === 1 || scheduler.chance(0.3)];
  for (let rounds = 1 + scheduler.random.below(3); rounds > 0; rounds--) {
    for (const endpoint of network.endpoints) {
      if (endpoint.local.ip !== node.machine.ip || (endpoint.remote.ip === clientIp && !withClients) || !scheduler.chance(share)) continue;
      scheduler.pick([endpoint, endpoint.peer])?.reset();
    }
    yield* world.sleep(scheduler.spread(1, 1200));
  }
}

function* partition({ world, node }: Scene, isOneWay: boolean): Task {
  const { scheduler, network, nodes } = world;
  const side = nodes.filter((each) => each === node || (nodes.length > 2 && scheduler.chance(0.15)));
  const isOutward = scheduler.chance(0.5);
  world.note('!!', `${side.map(({ name }) => name).join(' ')} ${isOneWay ? isOutward ? 'cannot send' : 'cannot receive' : 'apart'}`);
  for (const { machine: inner } of side) {
    for (const { machine: outer } of nodes.filter((each) => !side.includes(each))) {
      if (!isOneWay || isOutward) network.cut(inner.ip, outer.ip);
      if (!isOneWay || !isOutward) network.cut(outer.ip, inner.ip);
    }
  }
  yield* world.sleep(drawMs(world));
  network.heal();
}

/** Two nodes do not reach each other, while all others reach both. */
function* cutLink({ world, node }: Scene): Task {
  yield* cutFrom(world, node, [world.scheduler.pick(world.nodes.filter((other) => other !== node))], drawMs(world));
}

/** The node wakes up after it has been replaced, and hears of that later than its clients are served. */
function* isolate(scene: Scene): Task {
  const { world, node } = scene;
  const group = world.plan.groups.find((each) => ownerOf(scene.pairs, each).primary === node);
  // A primary with writes under way answers no read, lease or not.
  const probes = group !== undefined && scene.isAlone && world.scheduler.chance(0.6);
  if (probes) {
    world.isHalted = true;
    yield* world.sleep(50);
  }
  const ms = world.plan.timeoutMs * world.scheduler.spread(probes ? 2.5 : 1, 4);
  const end = world.spawn(cutFrom(world, node, world.nodes, ms + drawMs(world)));
  yield* world.all([stall(scene, true, ms), ...(probes ? [readAfterWrite(scene, `${group}probe`, ms - 30)] : [])]);
  world.isHalted = false;
  world.rush(20);
  yield* end;
}

/** Writes a key at any other node, and then reads it at this one. */
function* readAfterWrite({ world, node }: Scene, key: string, afterMs: number): Task {
  yield* world.sleep(afterMs);
  const value = String(world.nowMs);
  for (const other of world.nodes.filter((each) => each !== node)) {
    if ((yield* other.ask(['SET', key, value])) !== 'OK') continue;
    const reply = yield* node.ask(['GET', key]);
    if (reply !== undefined && !(reply instanceof ReplyError) && reply !== value) fail('serial order', `${node.name} answers from old data after ${other.name} has taken a write`);
    return;
  }
}

/** The replica may or may not have been given up by then, and has not heard of that. */
function* killAhead({ world, pairs }: Scene): Task {
  const { scheduler, plan } = world;
  const { primary, replica } = scheduler.pick(pairs);
  const aheadMs = plan.timeoutMs * scheduler.spread(0.3, 3);
  const end = world.spawn(cutFrom(world, replica!, world.nodes, aheadMs + drawMs(world)));
  yield* world.sleep(aheadMs - 20);
  world.rush(20);
  yield* world.sleep(20);
  primary.downMs = drawMs(world);
  primary.process?.end('kill -9');
  yield* end;
}

/** The former primary is back by then, so the others can elect once more, without what the successor has executed. */
function* cutSuccessor({ world, pairs }: Scene): Task {
  const { scheduler, plan } = world;
  const { primary } = scheduler.pick(pairs);
  const electionCount = (): number => ['election in a group', 'election after a failure'].reduce((sum, kind) => sum + (scheduler.faults.get(kind) ?? 0), 0);
  const [formerCount, endMs] = [electionCount(), world.nowMs + 4 * plan.timeoutMs];
  primary.downMs = drawMs(world);
  primary.process?.end('kill -9');
  let successor: Node | undefined;
  while (electionCount() === formerCount && world.nowMs < endMs) successor = yield* world.nextChange(endMs - world.nowMs + 1);
  if (successor === undefined) return;
  world.rush(50);
  yield* world.sleep(scheduler.spread(0.01, 10));
  yield* cutFrom(world, successor, world.nodes, plan.timeoutMs * scheduler.spread(2, 5));
}

/** In a group of five the others elect without the write that these two have, so the replica must not show it. */
function* splitOff({ world, pairs, isAlone }: Scene): Task {
  const { primary, replica } = world.scheduler.pick(pairs);
  const side = [primary, replica!];
  const [{ endCount }, value, ms] = [world, String(world.nowMs), world.plan.timeoutMs * world.scheduler.spread(1.5, 4)];
  let seen: unknown;
  function* read(): Task {
    yield* world.sleep(20);
    seen = yield* replica!.ask(['READONLY'], ['GET', 'probe']);
  }
  const cuts = side.map((node) => cutFrom(world, node, world.nodes.filter((other) => !side.includes(other)), ms));
  yield* world.all([...cuts, primary.ask(['SET', 'probe', value]), read()]);
  if (seen !== value || !isAlone) return;
  const kept = yield* primary.insist(['GET', 'probe']);
  if (kept !== value && world.endCount === endCount) fail('acknowledged', `${replica!.name} has shown a write that is lost`);
}

function cutReplicas({ world, pairs }: Scene): Task {
  const ms = world.plan.timeoutMs * world.scheduler.spread(1.5, 4);
  return cacheThrough(world, pairs[0]!.primary, world.all(pairs.map(({ replica }) => cutFrom(world, replica!, world.nodes, ms))));
}

function* cutFrom(world: World, { name, machine }: Node, others: readonly Node[], forMs: number): Task {
  world.note('!!', `${name} apart from ${others.map((other) => other.name).join(' ')}`);
  for (const other of others) {
    world.network.cut(machine.ip, other.machine.ip);
    world.network.cut(other.machine.ip, machine.ip);
  }
  yield* world.sleep(forMs);
  world.network.heal();
}

/** Keeps clients busy until the thread that writes snapshots has started. */
function* inBackground({ world, node }: Scene, command: string): Task {
  world.rush(60);
  yield* node.ask([command]);
}

function* save({ world, node }: Scene): Task {
  const askedMs = world.nowMs;
  if ((yield* node.ask(['SAVE'])) === 'OK' && node.directives['appendonly'] === 'no') node.unloggedSinceMs = Math.max(node.unloggedSinceMs, askedMs);
}

function* reload({ node }: Scene): Task {
  node.isSimple = false;
  yield* node.ask(['DEBUG', 'RELOAD']);
}

/** Pauses and unpauses all nodes a few times, as a tool might that knows nothing of what else goes on. */
function* pause({ world }: Scene): Task {
  const { scheduler, nodes } = world;
  for (let count = 0; count < 4; count++) {
    const command = scheduler.chance(0.4) ? ['CLIENT', 'PAUSE', scheduler.pick([5, 100]), scheduler.pick(['WRITE', 'ALL'])] : ['CLIENT', 'UNPAUSE'];
    yield* world.all(nodes.map((node) => node.ask(command)));
    yield* world.sleep(scheduler.spread(5, 100));
  }
}

function* changePolicy({ world, node }: Scene): Task {
  if (node.weakestPolicy === 'always') node.weakestPolicy = 'everysec';
  for (let count = 0; count < 3; count++) {
    yield* node.ask(['CONFIG', 'SET', 'appendfsync', world.scheduler.pick(['always', 'everysec'])]);
    yield* world.sleep(world.scheduler.spread(1, 50));
  }
}

/** The policy is set during a rewrite, which changes it too while it waits for a sync. Writes that are answered afterwards have to be on disk. */
function* tightenPolicy(scene: Scene): Task {
  const { world, node } = scene;
  if (node.unloggedSinceMs < Infinity) return;
  if (node.weakestPolicy === 'always') node.weakestPolicy = 'everysec';
  yield* node.insist(['CONFIG', 'SET', 'appendfsync', 'everysec']);
  const end = world.spawn(change(world, node.machine.disk, { syncMsMax: 20 }, 100));
  yield* inBackground(scene, 'BGREWRITEAOF');
  yield* world.sleep(world.scheduler.random.float() * 50);
  const { process } = node;
  yield* node.insist(['CONFIG', 'SET', 'appendfsync', 'always']);
  yield* world.sleep(world.scheduler.random.float() * 100);
  const value = String(world.nowMs);
  yield* node.insist(['SET', 'probe', value]);
  // A process that the scheduler has killed comes back with the policy of its configuration.
  const isPromised = node.process === process;
  node.losePower();
  yield* end;
  if ((yield* node.insist(['GET', 'probe'])) !== value && isPromised) fail('acknowledged', `${node.name} has lost a write that it answered under appendfsync always`);
}

function* refuseWrites({ world, node }: Scene): Task {
  node.isSimple = false;
  yield* node.ask(['CONFIG', 'SET', 'min-replicas-to-write', 9]);
  // Several connections reach all doors. They have to be answered while the refusal lasts, also if the value is on disk.
  yield* world.all([1, 2, 3].map((i) => node.ask(['APPEND', `${world.plan.groups[0]}ballast${i}`, ''])));
  yield* world.sleep(world.scheduler.spread(5, 50));
  yield* node.insist(['CONFIG', 'SET', 'min-replicas-to-write', 0]);
}

/** Turns the AOF off and on again. */
function* switchLog({ world, node }: Scene): Task {
  if (node.unloggedSinceMs < Infinity || node.isWitness) return;
  // The AOF is not synced when it is turned off.
  [node.unloggedSinceMs, node.isSimple] = [world.nowMs, false];
  yield* node.insist(['CONFIG', 'SET', 'appendonly', 'no']);
  yield* world.sleep(world.scheduler.spread(1, 100));
  yield* node.insist(['CONFIG', 'SET', 'appendonly', 'yes']);
  node.unloggedSinceMs = Infinity;
}

function* changePlaces({ world, pairs: [pair], isAlone }: Scene): Task {
  const [{ primary, replica }, endCount] = [pair!, world.endCount];
  world.areRolesUnsaved = true;
  if (!primary.isReady || !replica!.isReady) world.allowLoss('crash', world.settledMs);
  const reply = yield* primary.ask(['FAILOVER', 'TIMEOUT', 3000]);
  if (!isAlone) return;
  yield* world.until('convergence', function* () {
    const isOver = world.endCount !== endCount || (yield* replica!.info('replication'))['role'] === 'master';
    return isOver ? undefined : `FAILOVER is answered with ${JSON.stringify(reply)}, and nothing happens`;
  });
}

function* failOver({ world, node, pairs, isAlone }: Scene): Task {
  const replica = pairs.find((pair) => pair.primary === node || pair.replica === node)?.replica ?? pairs[0]!.replica!;
  const { endCount } = world;
  // Primaries do not vote for two replicas of one primary within twice the node timeout.
  if (isAlone) yield* world.sleep(2 * Number(node.directives['cluster-node-timeout']));
  world.rush(50);
  const reply = yield* replica.ask(['CLUSTER', 'FAILOVER']);
  if (world.scheduler.chance(0.5)) for (const thread of replica.process?.threads ?? []) thread.stall(400);
  if (!isAlone) return yield* world.sleep(500);
  return yield* world.until('convergence', function* () {
    const info = yield* replica.info('replication');
    if (world.endCount !== endCount) return undefined;
    if (info['role'] !== 'master') return `CLUSTER FAILOVER is answered with ${JSON.stringify(reply)}, and nothing happens`;
    // A redis-server in the replica's place would wait for exactly that offset.
    const extraBytes = Number(info['second_repl_offset']) - 1 - replica.toldOffset;
    return extraBytes === 0 ? undefined : fail('convergence', `the stream has gone on for ${extraBytes} bytes after the end that ${replica.name} was told`);
  });
}

/** Draws a slot with keys, and where it is to go. One end is the scene's node or its partner, if that has such a slot. */
function drawMove({ world: { scheduler, plan }, node, pairs }: Scene): { group: string; slot: number; source: Pair; target: Pair } {
  const own = pairs.find(({ primary, replica }) => primary === node || replica === node) ?? pairs[0]!;
  const group = scheduler.pick(plan.groups);
  const source = ownerOf(pairs, group);
  return { group, slot: slotOf(group), source, target: source === own ? scheduler.pick(pairs.filter((pair) => pair !== own)) : own };
}

function* moveWhole(scene: Scene): Task {
  const { world, isAlone } = scene;
  if (scene.pairs.length === 1) return;
  const { group, slot, source, target } = drawMove(scene);
  const { endCount } = world;
  const [asked, command]: [Pair, Words] = world.scheduler.chance(0.5)
    ? [target, ['CLUSTER', 'MIGRATION', 'IMPORT', slot, slot]]
    : [source, ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', target.id]];
  world.note('!!', `slot ${slot} from ${source.primary.name} to ${target.primary.name}: ${JSON.stringify(yield* asked.primary.ask(command))}`);
  if (!isAlone) return;
  yield* world.until('convergence', function* () {
    const isOver = world.endCount !== endCount || typeof (yield* target.primary.ask(['EXISTS', group])) === 'number';
    return isOver ? undefined : `slot ${slot} does not move`;
  });
}

function* moveKeys(scene: Scene): Task {
  if (scene.pairs.length === 1) return;
  const { slot, source, target } = drawMove(scene);
  yield* reshard(scene.world, slot, source, target);
}
