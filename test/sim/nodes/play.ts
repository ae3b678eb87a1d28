/** Plays one seed: forms the nodes, runs clients through some episodes of faults, and checks all that has to hold once they are over. */
import { hash } from 'node:crypto';
import { environment } from '../platform/platform.ts';
import type { Realms } from '../platform/realm.ts';
import { fail } from '../violation.ts';
import { Archive, outageName } from './archive.ts';
import { checkBallast, loadBallast } from './ballast.ts';
import { Client } from './client.ts';
import { pairsAmong } from './configuration.ts';
import { type Consumer, consumersOf } from './consumer.ts';
import { sendCrowd } from './crowd.ts';
import { checkDefinitions, define } from './definitions.ts';
import { checkCopies, checkLeftovers, checkMoves, checkOperations, checkRestart, readEnds, usedBytesOf } from './end-checks.ts';
import { type Fault, faults } from './faults.ts';
import { Monitor } from './monitor.ts';
import { Observations } from './observations.ts';
import { form, type Pair, settle } from './operator.ts';
import type { Mode } from './plan.ts';
import { checkSavesEnd } from './progress.ts';
import { Requests } from './requests.ts';
import { noteEffects, Routine } from './routine.ts';
import { steadyStory } from './steady.ts';
import { StreamWatcher } from './stream-watcher.ts';
import { Subscriber } from './subscriber.ts';
import { surgesStory } from './surges.ts';
import { changeThreads } from './thread-changes.ts';
import { patienceMs, type Task, World } from './world.ts';

export interface Outcome {
  readonly topology: Mode;
  /** What did not hold; undefined if all did. */
  readonly failure: unknown;
  readonly trace: readonly string[];
  /** The same for the same seed. */
  readonly digest: string;
  readonly simulatedMs: number;
  readonly faults: ReadonlyMap<string, number>;
  /** The pairs of features that have both had an effect. */
  readonly featurePairs: readonly string[];
  readonly operationCount: number;
  /** The number of operations whose replies were checked. The others were refused or not answered, or a loss was allowed. */
  readonly checkedCount: number;
}

export interface PlayOptions {
  readonly topology?: Mode | undefined;
  /** The names of the faults that happen, instead of those that the seed draws and of the routine phase. */
  readonly faults?: readonly string[] | undefined;
  /** How long the clients go on at their ease in the end. */
  readonly restMs?: number;
  /** The number of rounds of a steady seed, or of surges. */
  readonly roundCount?: number;
}

const seedMsMax = 20 * patienceMs;
/** One in so many seeds has an archive. */
const archivedEvery = 10;

export function play(seed: number, realms: Realms, options: PlayOptions = {}): Outcome {
  const { topology, faults: wanted, restMs = 0, roundCount = 1 } = options;
  const world = new World(seed, realms, topology);
  const { scheduler, plan } = world;
  const lots = drawLots(world, wanted);
  if (wanted?.includes(outageName) ?? (!plan.isSteady && seed % archivedEvery === archivedEvery - 1)) world.archive = new Archive(world);
  if (world.archive !== undefined && wanted === undefined) lots.push(faults.find(({ name }) => name === outageName)!);
  delete environment['TESSERA_ARCHIVE_MOMENT'];
  world.note('--', JSON.stringify(plan));
  world.spawn((function* () {
    const hasRoutine = wanted === undefined || wanted.length === 0;
    if (topology === 'surges') yield* surgesStory(world, roundCount);
    else yield* plan.isSteady ? steadyStory(world, roundCount, wanted) : story(world, lots, restMs, hasRoutine);
    scheduler.end();
  })());
  scheduler.after(seedMsMax + (plan.isSteady ? roundCount * patienceMs : restMs), () => fail('answered', 'the seed does not come to its end'));
  scheduler.run();
  if (scheduler.blockedCalls.length > 0) world.note('--', `threads are blocked in ${scheduler.blockedCalls.join(' < ')}`);
  const trace = world.takeTrace();
  const digest = hash('sha1', `${trace.join('\n')} ${scheduler.taskCount}`).slice(0, 12);
  const outcome = {
    topology: topology ?? plan.topology, failure: scheduler.failure, trace, digest, simulatedMs: world.nowMs,
    faults: scheduler.faults, operationCount: world.counts.operations, checkedCount: world.counts.checked,
    featurePairs: pairsAmong(world.used),
  };
  world.forget();
  return outcome;
}

function* story(world: World, lots: readonly Fault[], restMs: number, hasRoutine: boolean): Task {
  const observations = new Observations();
  const { scheduler, plan, network } = world;
  Object.assign(network, { windowBytes: scheduler.pick([16_384, 262_144]), splitChance: scheduler.pick([0, 0.2]) });
  scheduler.timing.readingMs = scheduler.pick([0.0005, 0.002, 0.02]);
  yield* form(world);
  let pairs = yield* settle(world);
  const emptyBytes = yield* usedBytesOf(pairs[0]!.primary);
  const [ballast, loadedPairs] = yield* loadBallast(world, pairs);
  pairs = yield* settleAndDefine(world, loadedPairs, true);
  if (!('requirepass' in plan.directives)) yield* world.passwords.rotate(pairs[0]!.primary);
  const requests = new Requests(world);
  const clients = Array.from({ length: plan.clientCount }, (_, i) => new Client(world, requests, `c${i + 1}`));
  if (plan.readsReplicas) clients.push(new Client(world, requests, 'c0', { readsReplicas: true }));
  for (let count = 0; count < plan.cachingCount; count++) clients.push(new Client(world, requests, `c${clients.length + 1}`, { observations }));
  const listeners: (Subscriber | Monitor | Consumer)[] = consumersOf(world);
  for (let i = 1; i <= plan.subscriberCount; i++) listeners.push(new Subscriber(world, observations, `s${i}`));
  if (plan.isMonitored) listeners.push(new Monitor(world, observations));
  const ends = [...clients, ...listeners].map((client) => world.spawn(client.run()));
  const watcher = new StreamWatcher();
  if (plan.isWatched) ends.push(world.spawn(watcher.run(world, world.nodes[0]!)));
  const episodes = Array<readonly Fault[]>(lots.length > 0 ? plan.episodeCount : 0).fill(lots);
  // Among other faults, a full sync mostly hides what this one has done.
  if (hasRoutine && lots.length > 0 && plan.nodeCount > 1 && scheduler.chance(0.7)) {
    episodes.unshift(faults.filter(({ name }) => name === 'expiry extended late'));
  }
  for (const [count, drawnFrom] of episodes.entries()) {
    world.isInEpisode = true;
    if (plan.hasQueue) yield* sendCrowd(world, requests);
    yield* episode(world, pairs, drawnFrom);
    world.endRepair();
    pairs = yield* settle(world);
    world.isInEpisode = false;
    // The full sync of a later episode would hide a difference.
    world.isHalted = true;
    yield* checkSavesEnd(world);
    if (count < episodes.length - 1) yield* checkCopies(world, pairs);
    if (world.archive !== undefined) yield* world.all(pairs.map(({ primary }) => world.archive!.noteMoment(primary)));
    pairs = yield* settleAndDefine(world, pairs, false);
    world.isHalted = false;
  }
  world.isCalm = true;
  yield* world.sleep(restMs);
  for (const client of clients) client.successCount = 0;
  yield* world.until('answered', () => {
    const waiting = clients.filter((client) => !(client.isStopping ||= client.successCount >= 3));
    world.rush(5);
    return waiting.length === 0 ? undefined : waiting.map(({ name, awaited }) => `${name} ${awaited === undefined ? 'is refused' : `waits on ${awaited}`}`).join('; ');
  });
  watcher.stop();
  for (const listener of listeners) listener.isStopping = true;
  for (const end of ends) yield* end;
  pairs = yield* settleAndDefine(world, yield* settle(world), false);
  checkOperations(world, yield* readEnds(world, requests), observations, { streams: watcher.orders });
  yield* checkBallast(world, pairs, ballast);
  yield* checkCopies(world, pairs);
  yield* noteEffects(world, pairs[0]!.primary);
  if (!plan.isCluster) yield* checkMoves(pairs[0]!.primary);
  if (plan.topology === 'single') yield* checkRestart(world, pairs[0]!.primary);
  yield* checkDefinitions(world, pairs);
  if (hasRoutine) pairs = yield* new Routine(world, requests, pairs).play();
  yield* world.passwords.finish(pairs);
  yield* checkLeftovers(world, pairs, emptyBytes);
  if (world.archive !== undefined) yield* world.archive.checkMoments();
}

/** Returns the roles once all nodes are well, and the primaries have the seed's library and index. */
function* settleAndDefine(world: World, former: Pair[], isFirst: boolean): Task<Pair[]> {
  const pairs = world.isDisturbed ? yield* settle(world) : former;
  yield* define(world, pairs, isFirst || world.losses.length > 0);
  return world.isDisturbed ? yield* settleAndDefine(world, pairs, isFirst) : pairs;
}

/** Draws the few kinds of faults that a seed has. These then meet each other far more often than if each seed had all (swarm testing). */
function drawLots({ scheduler, plan }: World, wanted: readonly string[] | undefined): Fault[] {
  if (wanted !== undefined) return faults.filter(({ name }) => wanted.includes(name));
  const possible = faults.filter(({ topologies }) => topologies?.includes(plan.topology) ?? true);
  const all = possible.flatMap((fault) => Array<Fault>(fault.weight).fill(fault));
  const ofFeatures = possible.filter(({ feature }) => feature !== undefined && plan.features.includes(feature));
  return [...Array.from({ length: 3 + scheduler.random.below(6) }, () => scheduler.pick(all)), ...ofFeatures];
}

/** Lets one to four faults happen at about the same time, mostly to the same node, while clients are busy. */
function* episode(world: World, pairs: readonly Pair[], lots: readonly Fault[]): Task {
  const { scheduler, plan, nodes } = world;
  const drawn = Array.from({ length: 1 + scheduler.random.below(4) }, () => scheduler.pick(lots));
  const chosen = drawn[0]!.needsQuiet === true ? drawn.slice(0, 1) : drawn.filter(({ needsQuiet }) => needsQuiet !== true);
  const limit = faults.find(({ name }) => name === 'memory limit')!;
  if (plan.episodePolicy !== undefined && !chosen[0]!.needsQuiet && !chosen.includes(limit)) chosen.unshift(limit);
  Object.assign(scheduler.timing, { preemptEvery: chosen[0]!.needsQuiet === true ? Infinity : plan.preemptEvery, lateChance: scheduler.pick([0, 0.05, 0.3]) });
  // Either can keep a node from answering the others in time.
  if (plan.nodeCount > 1 && (plan.preemptEvery < Infinity || plan.valueBytesMax > 1e6)) world.causes.plant('overload');
  if (plan.isCold) for (const node of nodes) yield* node.ask(['DEBUG', 'SET-ALL-COLD', 1]);
  const [usual, spreadMs] = [scheduler.chance(0.3) ? scheduler.pick(pairs).primary : scheduler.pick(nodes), scheduler.pick([20, 100, 100, 1500])];
  // The scheduler may kill a node before a fault begins.
  const { endCount } = world;
  const threadChanges = world.spawn(changeThreads(world, usual, spreadMs));
  yield* world.all(chosen.map(function* (fault, i) {
    yield* world.sleep(scheduler.random.float() * spreadMs);
    // Some faults strike in the middle of what the others have caused.
    const changed = i > 0 && scheduler.chance(0.4) ? yield* world.nextChange(2500) : undefined;
    world.rush(40);
    yield* world.sleep(changed === undefined ? scheduler.spread(5, 25) : scheduler.spread(0.01, 5));
    const node = scheduler.chance(0.6) ? changed ?? usual : scheduler.pick(nodes);
    world.record(fault.name, node.name);
    yield* fault.play({ world, node, pairs, isAlone: chosen.length === 1 && world.endCount === endCount });
  }));
  yield* threadChanges;
  yield* world.sleep(30);
  // A handover that has begun at the last moment of a disk's trouble still changes the roles afterwards.
  if (plan.isSynchronous && nodes.some(({ hasBadDisk, hasHungDisk }) => hasBadDisk || hasHungDisk)) yield* world.sleep(2 * plan.timeoutMs);
  Object.assign(scheduler.timing, { preemptEvery: Infinity, lateChance: 0 });
}
