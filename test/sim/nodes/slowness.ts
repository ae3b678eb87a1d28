/**
 * Links and disks that are merely slow. Each fault draws a steady delay and a bandwidth for each link, and a time of
 * syncs for each disk. All but the first two then do some work, which has to end within a bound that
 * follows from these figures.
 */
import type { GroupView } from '../../../src/commands/call/group.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { fail } from '../violation.ts';
import { Connection } from './connection.ts';
import { measureDistances } from './distances.ts';
import type { Fault, Scene } from './faults.ts';
import type { Node } from './node.ts';
import { ownerOf, slotOf } from './operator.ts';
import type { Plan } from './plan.ts';
import { resynchronize } from './progress.ts';
import type { Task, World } from './world.ts';

/** The worst figures. The links and disks of a fault have these or better ones. */
interface Figures {
  readonly tripMs: number;
  readonly bytesPerMs?: number;
  readonly syncMs?: number;
}

const clusters = ['cluster', 'sync-cluster'] as const;
const synchronous = ['sync-cluster', 'group'] as const;
const alone = { weight: 1, needsQuiet: true } as const;
/** For what takes no time in the figures: the nodes' own pauses, and the simulator's late threads. */
const slackMs = 500;
/** As Linux allows, so that TCP fills a long link. */
const windowBytes = 4 * 2 ** 20;
const burstBytes = 200_000;

export const slowFaults: readonly Fault[] = [
  { name: 'slow links and disks', weight: 3, topologies: ['pair', ...clusters, 'group'], play: slowDown },
  { name: 'disk with slow writes', weight: 2, play: slowWrites },
  { name: 'election on slow disks', ...alone, topologies: [...clusters, 'group'], play: quietly(elect) },
  { name: 'burst over slow links', ...alone, topologies: synchronous, play: quietly(burst) },
  { name: 'one distant replica', ...alone, topologies: ['group'], play: quietly(outpace) },
  { name: 'distant handover', ...alone, topologies: ['group'], play: quietly(handOver) },
  { name: 'distant migration', ...alone, topologies: clusters, play: quietly(migrate) },
  { name: 'full sync over a slow link', ...alone, topologies: ['pair'], play: quietly(synchronize) },
  { name: 'distances measured', ...alone, weight: 0, topologies: ['group'], play: quietly(measureDistances) },
];

/** This one meets other faults, and clients go on. */
function* slowDown({ world }: Scene): Task {
  const { scheduler, plan } = world;
  const bytesPerMs = scheduler.pick([1, 10, 100]) * Math.max(100, plan.valueBytesMax / 100);
  draw(world, { tripMs: plan.timeoutMs * scheduler.spread(0.02, 0.8), bytesPerMs, syncMs: scheduler.spread(5, 600) });
  yield* world.sleep(plan.timeoutMs * scheduler.spread(1, 8));
  restore(world);
}

function* slowWrites({ world, node }: Scene): Task {
  const forMs = world.scheduler.spread(50, 3000);
  node.machine.disk.writeMs = world.scheduler.pick([1, 3, 10]);
  world.rush(Math.min(forMs, 300));
  yield* world.sleep(forMs);
  node.machine.disk.writeMs = 0;
}

function* elect({ world, pairs }: Scene): Task {
  const { scheduler, plan } = world;
  const { primary } = ownerOf(pairs, plan.groups[0]!);
  // A cluster's node sends nothing while it saves its state.
  const figures = { tripMs: plan.timeoutMs / 6, syncMs: plan.isCluster ? plan.timeoutMs / 8 : 600 };
  draw(world, figures);
  yield* keepingLastCopy(world, primary, writeFor(world, primary, 2 * plan.timeoutMs * scheduler.spread(0.5, 2)));
  if (world.isDisturbed) return;
  primary.downMs = 1e9;
  primary.process!.end('kill -9');
  world.settledEndCount++;
  const detectionMs = plan.isCluster ? 3 * plan.timeoutMs + 1000 : 2 * plan.timeoutMs;
  yield* within(world, detectionMs + 16 * figures.syncMs + 12 * figures.tripMs, 'the election', function* () {
    for (const { replica } of pairs.filter((pair) => pair.primary === primary)) {
      const info = yield* replica!.info('replication', 'group');
      if (plan.isCluster ? info['role'] === 'master' : info['group_state'] === 'leading') return true;
    }
    return false;
  });
  world.settledEndCount--;
  primary.start();
}

function* burst({ world, pairs }: Scene): Task {
  const { scheduler, plan } = world;
  const { primary } = ownerOf(pairs, plan.groups[0]!);
  const timeoutMs = Number(plan.directives['group-timeout']);
  const burstMs = timeoutMs * scheduler.spread(4, 8);
  const figures = { tripMs: timeoutMs / 10, bytesPerMs: burstBytes / burstMs };
  const keys = Array.from({ length: scheduler.pick([1, 20]) }, (_, i) => `${plan.groups[0]}burst${i}`);
  draw(world, figures);
  const beganMs = world.nowMs;
  const writes = keys.map((key) => primary.ask(['SET', key, 'x'.repeat(burstBytes / keys.length)]));
  yield* keepingLastCopy(world, primary, world.all(writes));
  expectWithin(world, beganMs, 1.2 * burstMs + 4 * figures.tripMs, 'the burst');
  yield* primary.insist(['DEL', ...keys]);
}

function* outpace({ world, pairs }: Scene): Task {
  if (pairs.length < 2) return;
  const { scheduler, plan, network } = world;
  const { primary, replica } = scheduler.pick(pairs);
  const tripMs = plan.timeoutMs * scheduler.spread(0.4, 0.6);
  for (const { machine } of world.nodes) network.slowDown(machine.ip, replica!.machine.ip, { delayMs: tripMs / 2 });
  yield* keepingLastCopy(world, primary, writeFor(world, primary, 4 * plan.timeoutMs));
  const beganMs = world.nowMs;
  for (let count = 0; count < 10; count++) yield* primary.ask(['SET', 'probe', count]);
  expectWithin(world, beganMs, 5 * tripMs, 'the writes beside a distant replica');
  const { members } = JSON.parse(String(yield* primary.insist(['GROUP', 'STATUS']))) as GroupView;
  const named = members
    .filter(({ slowLinkMs }) => slowLinkMs !== undefined)
    .map(({ host }) => host)
    .join(' ');
  if (named !== replica!.machine.ip && !world.isDisturbed) fail('progress', `the slow links are said to be '${named}'`);
}

function* handOver({ world, pairs }: Scene): Task {
  const { primary, replica } = world.scheduler.pick(pairs);
  const tripMs = world.plan.timeoutMs / 6;
  draw(world, { tripMs });
  replica!.onLine = (message) => {
    if (message.endsWith('no longer in sync')) failSoon(world, `after a handover, ${replica!.name} logs: ${message}`);
  };
  const beganMs = world.nowMs;
  const reply = yield* primary.ask(['GROUP', 'FAILOVER', `${replica!.machine.ip}:${primary.directives['port']}`]);
  if (reply !== 'OK' && !world.isDisturbed) fail('progress', `GROUP FAILOVER gets ${JSON.stringify(reply)}`);
  yield* replica!.ask(['SET', 'probe', 1]);
  // Writes go on during the first three, and scripts are loaded in three more.
  expectWithin(world, beganMs, 14 * tripMs, 'the handover');
  yield* world.sleep(2 * world.plan.timeoutMs);
  replica!.onLine = undefined;
}

/** Whether a distant migration has megabytes to move. It has if no small buffer or memory limit is in their way. */
export function movesMuch({ capacities, features, episodePolicy }: Plan): boolean {
  const { migrationWindowBytes, tapBytes, importWaitingBytesMax, importBatchCommands } = capacities;
  if (episodePolicy !== undefined || features.includes('database-limits') || importBatchCommands < 100) return false;
  return Math.min(migrationWindowBytes, tapBytes, importWaitingBytesMax, capacities.feedWaitingBytesMax) > 1e6;
}

/** Clients write more in a round trip than the source may lag by at the pause, and less than its window. */
function* migrate({ world, pairs }: Scene): Task {
  if (pairs.length === 1) return;
  const { scheduler, plan, network } = world;
  const group = scheduler.pick(plan.groups);
  const source = ownerOf(pairs, group);
  const target = scheduler.pick(pairs.filter((pair) => pair !== source));
  const [slot, key, tripMs] = [slotOf(group), `${group}moving`, scheduler.pick([40, 160])];
  const { migrationWindowBytes, migrationPieceBytes } = plan.capacities;
  const value = 'x'.repeat(Math.min(48 * 1024, migrationWindowBytes / 16, 16 * migrationPieceBytes));
  const walkMs =
    (Number((yield* source.primary.info('memory'))['used_memory']) / plan.capacities.migrationWindowBytes) * 2 * tripMs;
  // A destination that has room for less than one write waits some 60 ms for its disk and its replica after each. It is
  // then slower than the writer, whose lead of a sixteenth of the window shrinks at half that speed.
  const leadCount = 10 + migrationWindowBytes / 16 / value.length;
  const intakeMs = plan.capacities.importWaitingBytesMax < value.length ? 2 * 60 * leadCount : 0;
  yield* source.primary.insist(['CONFIG', 'SET', 'cluster-slot-migration-handoff-max-lag-bytes', 65_536]);
  // Only a window that suits the distance moves a hundred such keys in time. Disks and replicas take 15 ms for each.
  const keys = Array.from({ length: movesMuch(plan) && tripMs > 100 ? 100 : 10 }, (_, i) => key + i);
  for (const each of keys) yield* source.primary.insist(['SET', each, value]);
  network.slowDown(source.primary.machine.ip, target.primary.machine.ip, { delayMs: tripMs / 2 });
  target.primary.machine.disk.syncMsMin = scheduler.pick([0, 20]);
  yield* source.primary.insist(['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', target.id]);
  yield* within(world, 1500 + 20 * tripMs + walkMs + intakeMs + 15 * (keys.length - 10), 'the migration', function* () {
    world.spawn(source.primary.ask(['SET', key + 0, value]));
    yield* world.sleep(tripMs / 5);
    return typeof (yield* target.primary.ask(['EXISTS', key])) === 'number';
  });
  yield* target.primary.ask(['DEL', ...keys]);
}

/** The data set fits into the link's buffers, and takes longer than repl-timeout from there. */
function* synchronize({ world, pairs: [pair] }: Scene): Task {
  const { primary, replica } = pair!;
  const copyAgain = function* (): Task {
    yield* replica!.insist(['REPLICAOF', 'NO', 'ONE'], ['SET', 'probe', 'its own']);
    yield* resynchronize(world, primary, replica!);
  };
  const sentBytes = function* (): Task<number> {
    return Number((yield* primary.info('stats'))['total_net_repl_output_bytes']);
  };
  yield* primary.insist(['SET', 'probe', Array.from({ length: 5000 }, () => world.scheduler.random.uint32()).join('')]);
  const before = yield* sentBytes();
  yield* copyAgain();
  const syncMs = 1500 * Number(world.plan.directives['repl-timeout']);
  const bytesPerMs = ((yield* sentBytes()) - before) / syncMs;
  if (world.isDisturbed) return;
  world.network.slowDown(primary.machine.ip, replica!.machine.ip, { delayMs: 20, bytesPerMs });
  const beganMs = world.nowMs;
  yield* copyAgain();
  expectWithin(world, beganMs, 1.1 * syncMs + 1500, 'the full sync');
}

/** Plays a fault while clients rest, so that only its own load counts. */
function quietly(play: (scene: Scene) => Task): Fault['play'] {
  return function* (scene) {
    const { world } = scene;
    const usualWindowBytes = world.network.windowBytes;
    world.isHalted = true;
    yield* world.sleep(slackMs);
    world.network.windowBytes = windowBytes;
    if (scene.isAlone && !world.isDisturbed) yield* play(scene);
    restore(world);
    world.network.windowBytes = usualWindowBytes;
    world.isHalted = false;
  };
}

function draw({ scheduler, network, nodes }: World, { tripMs, bytesPerMs = Infinity, syncMs = 0 }: Figures): void {
  for (const [i, { machine }] of nodes.entries()) {
    machine.disk.syncMsMin = syncMs * scheduler.pick([0, 0.2, 1, 1]);
    for (const other of nodes.slice(0, i)) {
      const delayMs = (tripMs / 2) * scheduler.pick([0.1, 0.5, 1, 1]);
      network.slowDown(machine.ip, other.machine.ip, { delayMs, bytesPerMs: bytesPerMs * scheduler.pick([1, 1, 1.5]) });
    }
  }
}

function restore({ network, nodes }: World): void {
  network.speedUp();
  for (const { machine } of nodes) machine.disk.syncMsMin = 0;
}

function* writeFor(world: World, primary: Node, forMs: number): Task {
  const connection = yield* Connection.open(world, primary.machine.ip);
  if (connection === undefined) return;
  for (const endMs = world.nowMs + forMs; world.nowMs < endMs; yield* world.sleep(forMs / 20)) {
    const [reply] = yield* connection.call([['SET', `${world.plan.groups[0]}probe`, world.nowMs]]);
    if (reply instanceof ReplyError && !world.isDisturbed) fail('refusals', `${primary.name} answers ${reply.text}`);
  }
  connection.close();
}

/** All replicas make progress during `task`, so one of them has to stay in sync. */
function* keepingLastCopy(world: World, primary: Node, task: Task): Task {
  let count = world.plan.isCluster ? 1 : world.nodes.filter(({ isWitness }) => !isWitness).length - 1;
  primary.onLine = (message) => {
    if (message.endsWith(' is in sync')) count++;
    if (message.endsWith('no longer in sync') && --count === 0)
      failSoon(world, `${primary.name} drops its last replica`);
  };
  yield* task;
  primary.onLine = undefined;
}

function* within(world: World, boundMs: number, what: string, isOver: () => Task<boolean>): Task {
  const beganMs = world.nowMs;
  while (!world.isDisturbed && !(yield* isOver())) {
    expectWithin(world, beganMs, boundMs, what);
    yield* world.sleep(boundMs / 1000);
  }
  world.note('--', `${what} has taken ${Math.round(world.nowMs - beganMs)} of ${Math.round(boundMs)} ms`);
}

function expectWithin(world: World, beganMs: number, boundMs: number, what: string): void {
  if (world.nowMs - beganMs <= boundMs + slackMs || world.isDisturbed) return;
  fail('progress', `${what} takes over ${Math.round(boundMs + slackMs)} ms`);
}

/** For hooks of the log, where the node's own code would catch an error. */
function failSoon(world: World, text: string): void {
  if (!world.isDisturbed) world.scheduler.after(0, () => fail('progress', text));
}
