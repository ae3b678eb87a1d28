/**
 * The story of a steady seed: one node with 4 doors and 16 shards stays up, so that nearly all CPU time goes into commands. Each round draws its
 * own keys, clients and timing, and is checked and forgotten before the next. A node with an AOF is killed in its last round.
 */
import { Violation } from '../violation.ts';
import { Applications, checkAborts } from './applications.ts';
import { Client } from './client.ts';
import { type Consumer, consumersOf } from './consumer.ts';
import { checkLeftovers, checkOperations, readEnds, usedBytesOf } from './end-checks.ts';
import { faults } from './faults.ts';
import { checkJobs } from './jobs.ts';
import { Monitor } from './monitor.ts';
import type { Node } from './node.ts';
import { Observations } from './observations.ts';
import { form, type Pair, settle } from './operator.ts';
import { drawRound } from './plan.ts';
import { Requests } from './requests.ts';
import { renameAndCount, scan } from './scanner.ts';
import { StreamWatcher } from './stream-watcher.ts';
import { Subscriber } from './subscriber.ts';
import { changeThreads } from './thread-changes.ts';
import type { Task, World } from './world.ts';

/** The faults that a node stays up through. */
export const steadyFaults = ['stalled thread', 'CLIENT PAUSE', 'BGSAVE', 'BGREWRITEAOF'];

/** A round ends after so many operations, or tasks of threads, or that time. */
const roundOperations = 4000;
const roundTasks = 2500;
const roundMsMax = 3000;
/** How far `maxmemory` is above what the node has before a round. */
const roomBytes = 100_000;

export function* steadyStory(world: World, roundCount: number, wanted: readonly string[] | undefined): Task {
  const { scheduler, plan, trace } = world;
  const node = world.nodes[0]!;
  const isLogged = plan.directives['appendonly'] === 'yes';
  scheduler.timing.avoidsInversions = true;
  yield* form(world);
  const pairs = yield* settle(world);
  const emptyBytes = yield* usedBytesOf(node);
  // After a kill by the scheduler, a node without an AOF has nothing left to check.
  if (!isLogged) node.process!.onEnd = () => scheduler.end(unexpectedEnd(node));
  const watcher = new StreamWatcher();
  if (plan.isWatched) world.spawn(watcher.run(world, node));
  world.rush(Infinity);
  for (let round = 1; round <= roundCount; round++) {
    world.plan = drawRound(scheduler, plan);
    trace.length = 0;
    world.note('--', `round ${round}: ${JSON.stringify(world.plan)}`);
    yield* playRound(world, watcher, isLogged && round === roundCount ? kill(world, node) : disturb(world, pairs, wanted));
  }
  watcher.stop();
  yield* checkLeftovers(world, pairs, emptyBytes);
}

function* playRound(world: World, watcher: StreamWatcher, disturbance: Task): Task {
  const { scheduler, plan } = world;
  const node = world.nodes[0]!;
  const [requests, observations] = [new Requests(world), new Observations()];
  const applications = new Applications(world, requests);
  requests.addForms(applications.drawForms());
  yield* prepare(world, node, applications);

  const others = [disturbance];
  if (scheduler.chance(0.2)) others.push(scan(world, applications.flags));
  if (scheduler.chance(0.1)) others.push(renameAndCount(world));
  Object.assign(scheduler.timing, {
    preemptEvery: plan.preemptEvery,
    lateChance: scheduler.pick([0, 0.05, 0.3]),
    lateSignalChance: scheduler.pick([0, 0.3, 0.9]),
    taskMs: scheduler.pick([0.01, 0.05, 0.1]),
    streakChance: scheduler.pick([0.5, 0.9, 0.9]),
    holdsMainBack: plan.isMonitored,
  });
  yield* runClients(world, requests, applications, observations, others);
  Object.assign(scheduler.timing, { preemptEvery: Infinity, lateChance: 0, lateSignalChance: 0 });

  // What a client has sent before it left may still be executed.
  yield* world.until('left over', function* () {
    const clients = String(yield* node.insist(['CLIENT', 'LIST', 'TYPE', 'normal'])).trim();
    return clients.includes('\n') ? `${node.name} has these clients:\n${clients}` : undefined;
  });
  if (plan.evictionPolicy !== undefined) {
    if (Number((yield* node.info('stats'))['evicted_keys']) > 0) world.reach('keys are evicted while clients write');
    yield* node.insist(['CONFIG', 'RESETSTAT'], ['CONFIG', 'SET', 'maxmemory', 0, 'maxmemory-policy', 'noeviction']);
  }
  const ends = yield* readEnds(world, requests);
  const jobs = (yield* node.insist(['MULTI'], ...applications.jobKeys.map((key) => ['LRANGE', key, 0, -1]), ['EXEC'])) as string[][];
  const operations = [...world.operations];
  checkAborts(world);
  checkOperations(world, ends, observations, {
    streams: watcher.orders.map((tokens) => tokens.splice(0)),
    constrain: (order) => checkJobs(operations, jobs.flat(), order, (state) => world.reach(state)),
  });
}

function* prepare(world: World, node: Node, { flags }: Applications): Task {
  const { scheduler, plan: { evictionPolicy, hasKeyEvents }, network } = world;
  const events = hasKeyEvents ? 'KEA' : '';
  Object.assign(network, { windowBytes: scheduler.pick([16_384, 262_144]), splitChance: scheduler.pick([0, 0.2]) });
  node.directives['notify-keyspace-events'] = events;
  node.isSimple = evictionPolicy === undefined;
  yield* node.insist(['DEBUG', 'THREADS', node.directives['io-threads']!, 2]);
  yield* node.insist(['CONFIG', 'SET', 'notify-keyspace-events', events], ['FLUSHALL', 'SYNC'], flags.setUp);
  if (evictionPolicy === undefined) return;
  const usedBytes = Number((yield* node.info('memory'))['used_memory']);
  yield* node.insist(['CONFIG', 'SET', 'maxmemory', usedBytes + roomBytes, 'maxmemory-policy', evictionPolicy]);
}

/** Returns when the round has had its operations, and all clients and `others` have ended. */
function* runClients(world: World, requests: Requests, applications: Applications, observations: Observations, others: readonly Task[]): Task {
  const { clientCount, subscriberCount, isMonitored } = world.plan;
  const workloads = [...Array<Requests>(clientCount).fill(requests), ...applications.queueWorkloads];
  const clients = workloads.map((workload, i) => new Client(world, workload, `c${i + 1}`));
  for (const workload of applications.cachingWorkloads) clients.push(new Client(world, workload, `c${clients.length + 1}`, { observations }));
  const listeners: (Subscriber | Monitor | Consumer)[] = consumersOf(world);
  for (let i = 1; i <= subscriberCount; i++) listeners.push(new Subscriber(world, observations, `s${i}`));
  if (isMonitored) listeners.push(new Monitor(world, observations));
  let isOver = false;
  world.isCalm = false;
  world.spawn((function* () {
    yield* world.all([...[...clients, ...listeners].map((client) => client.run()), ...others]);
    isOver = true;
  })());
  const [endMs, endTask] = [world.nowMs + roundMsMax, world.scheduler.taskCount + roundTasks];
  while (world.operations.length < roundOperations && world.scheduler.taskCount < endTask && world.nowMs < endMs) yield* world.sleep(2);
  world.isCalm = true;
  for (const client of [...clients, ...listeners]) client.isStopping = true;
  yield* world.until('answered', () => (isOver ? undefined : ['the round does not end', ...clients.flatMap(({ awaited }) => awaited ?? [])].join('; ')));
}

/** In some rounds has a fault happen, or clients move between doors. */
function* disturb(world: World, pairs: readonly Pair[], wanted: readonly string[] | undefined): Task {
  const { scheduler } = world;
  const node = pairs[0]!.primary;
  yield* world.sleep(scheduler.spread(2, 50));
  if (wanted === undefined ? scheduler.chance(0.1) : wanted.length > 0) {
    const name = scheduler.pick(wanted ?? steadyFaults);
    scheduler.timing.holdsMainBack = true;
    world.record(name, node.name);
    yield* faults.find((fault) => fault.name === name)!.play({ world, node, pairs, isAlone: false });
  } else if (scheduler.chance(0.1)) {
    scheduler.timing.holdsMainBack = true;
    yield* changeThreads(world, node, 30);
  }
}

function* kill(world: World, node: Node): Task {
  while (world.operations.length < roundOperations / 10 && !world.isCalm) yield* world.sleep(world.scheduler.spread(0.1, 5));
  world.record('kill -9', node.name);
  world.scheduler.timing.holdsMainBack = true;
  node.process?.end('kill -9');
  yield* settle(world);
}

function unexpectedEnd({ name, process }: Node): Violation | undefined {
  return process!.ending === 'killed by the scheduler' ? undefined : new Violation('no bugs', `${name} has ended: ${process!.ending}`);
}
