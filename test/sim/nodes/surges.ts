/**
 * The story of a seed with surges: one node whose threads take CPU time (platform/cpu.ts), and start and are parked by
 * its own rule. In each round clients go from their ease to a load that is too much for one door, and back.
 */
import { coreCount } from '../platform/cpu.ts';
import type { Thread } from '../platform/process.ts';
import { fail } from '../violation.ts';
import { Client } from './client.ts';
import { consumersOf } from './consumer.ts';
import { checkLeftovers, checkOperations, readEnds, usedBytesOf } from './end-checks.ts';
import type { Node } from './node.ts';
import { Observations } from './observations.ts';
import { form, settle } from './operator.ts';
import { drawRound } from './plan.ts';
import { Requests } from './requests.ts';
import { Subscriber } from './subscriber.ts';
import { patienceMs, type Task, type World } from './world.ts';

/** A processor that is so slow has a door busy with some hundred commands a second, which costs little real time. */
const callCpuMs = 0.05;
const clientCount = 8;
/** The rule takes up to about two seconds to start a door, since one with long turns reports its load unevenly. */
const watchedMs = 2500;
/** A door has taken over a part of the load once it has used so much CPU time. */
const sharingMs = 300;

export function* surgesStory(world: World, roundCount: number): Task {
  const { scheduler } = world;
  const node = world.nodes[0]!;
  Object.assign(node.directives, { shards: scheduler.pick([2, 4]), 'io-threads': 2 });
  Object.assign(scheduler.timing, { avoidsInversions: true, holdsMainBack: true });
  yield* form(world);
  const pairs = yield* settle(world);
  const emptyBytes = yield* usedBytesOf(node);
  const process = node.process!;
  process.onEnd = () => scheduler.end(new Error(`${node.name} has ended: ${process.ending}`));
  Object.assign(scheduler.timing, { callCpuMs, lateSignalChance: scheduler.pick([0, 0.3]) });

  yield* amongClients(world, startDoor(world, node));
  const parked = doorsOf(node).at(-1);
  for (let round = 2; round <= roundCount; round++) yield* amongClients(world, surge(world, node));
  if (doorsOf(node).at(-1) !== parked) fail('threads', 'the parked door has been replaced by a new thread');
  yield* checkLeftovers(world, pairs, emptyBytes);
}

/** Has new clients work on new keys during `task`, and checks their history. */
function* amongClients(world: World, task: Task): Task {
  const { scheduler, plan } = world;
  const drawn = drawRound(scheduler, plan);
  const { hasKeyEvents } = plan;
  const subscriberCount = Math.min(2, plan.subscriberCount);
  const fixed = { hasKeyEvents, subscriberCount, evictionPolicy: undefined, cachingCount: 0 };
  world.plan = { ...drawn, ...fixed, pipelineMax: 4, keysOfKind: 10, valueBytesMax: 20 };
  const [requests, observations] = [new Requests(world), new Observations()];
  // A monitor, and some caching clients, would keep their door from being parked.
  const clients = [
    ...Array.from({ length: clientCount }, (_, i) => new Client(world, requests, `c${i + 1}`)),
    ...Array.from({ length: subscriberCount }, (_, i) => new Subscriber(world, observations, `s${i + 1}`)),
    ...consumersOf(world),
  ];
  world.isCalm = false;
  const ends = clients.map((client) => world.spawn(client.run()));
  yield* task;
  world.isCalm = true;
  for (const client of clients) client.isStopping = true;
  for (const end of ends) yield* end;
  checkOperations(world, yield* readEnds(world, requests), observations, { streams: [] });
  yield* world.nodes[0]!.insist(['FLUSHALL', 'SYNC']);
}

/** The second door starts only when there is both a load and a free core. */
function* startDoor(world: World, node: Node): Task {
  const { cpu } = node.machine;
  yield* world.sleep(watchedMs);
  if (doorsOf(node).length > 1) fail('threads', 'a second door has started without a load');
  world.note('--', 'a surge, while other programs leave one core');
  cpu.otherCores = coreCount - 1;
  world.rush(watchedMs);
  yield* world.sleep(watchedMs);
  if (doorsOf(node).length > 1) fail('threads', 'a second door has started without a free core');
  cpu.otherCores = 0;
  yield* surge(world, node);
}

/** Load has a second door run and take clients over. Once it has passed, they move back, and that door is parked. */
function* surge(world: World, node: Node): Task {
  const { scheduler } = world;
  const movedBefore = Number((yield* node.info('shards'))['moved_clients']);
  const usedMs = (): number => doorsOf(node)[1]?.cpuMs ?? 0;
  const usedBeforeMs = usedMs();
  world.note('--', 'a surge');
  for (const endMs = world.nowMs + patienceMs; usedMs() < usedBeforeMs + sharingMs; yield* world.sleep(100)) {
    if (world.nowMs > endMs) fail('threads', 'no second door takes load over');
    world.rush(100);
  }
  const { running_doors: doorCount, moved_clients: moved } = yield* node.info('shards');
  if (doorCount !== '2' || Number(moved) === movedBefore) {
    fail('threads', `under load ${doorCount} doors run, and ${Number(moved) - movedBefore} clients have moved`);
  }
  scheduler.count('door that load has started');
  world.note('--', 'the surge passes');
  yield* world.until('threads', function* () {
    const { sockets1: door = '' } = yield* node.info('shards');
    return /^clients=0,.*running=0/.test(door) ? undefined : `the second door is not parked: ${door}`;
  });
  scheduler.count('door that quiet has parked');
  const movedCount = Number((yield* node.info('shards'))['moved_clients']) - movedBefore;
  scheduler.count('client that has moved to another door', movedCount);
}

function doorsOf({ process }: Node): Thread[] {
  return [...process!.threads].filter(({ role }) => role === 'door');
}
