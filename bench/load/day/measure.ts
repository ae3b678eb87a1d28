/**
 * Plays an ordinary day: the loads of several applications at once and at a fixed rate, while routine events happen.
 * Latency counts from when an exchange was due. The servers take turns, since each needs the machine for itself.
 */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { Piscina } from 'piscina';
import { type SharedExchanges, shareExchanges } from '../../../src/benchmark/exchanges.ts';
import type { Command } from '../../../src/benchmark/loads.ts';
import { wholeProcessSeconds } from '../../../src/benchmark/processor-time.ts';
import { byTurns, median } from '../../../src/benchmark/statistics.ts';
import { until } from '../../../test/support/until.ts';
import { type Contestant, withServer } from '../../support/contestants.ts';
import type { Report } from '../../support/report.ts';
import type { Effort } from '../../support/workloads.ts';
import { send } from '../applications/measure.ts';
import { allLoads, mixOf } from '../mix/load.ts';
import { tlsPortOf } from '../mix/production.ts';
import type { DayEvent, Stage } from './events.ts';
import { type PlayTask, Word } from './load-thread.ts';
import { type Scene, scenes, starterOf } from './scenes.ts';
import { lateMs, type Outcome, outcomeOf, reportDay } from './tables.ts';

export interface DayEffort extends Effort {
  /** For how long servers have the load before their first event, unless that is the restart. */
  readonly warmUpSeconds: number;
  /** Without a rate, it is a quarter of the highest that the last contestant reaches. */
  readonly perSecond: number | undefined;
}

interface Mix {
  readonly fill: readonly Command[];
  readonly shared: SharedExchanges;
}

interface Day extends DayEffort {
  readonly perSecond: number;
  readonly thread: Piscina;
  readonly dump: string;
}

/** Only the memory that is used counts. */
const answersMax = 2 ** 25;
/** What a job leaves behind is a part of its event, and so is the time that a server needs to catch up. */
const [aftermathMs, catchUpMsMax] = [1000, 5000];
const firstCatchUpMsMax = 30_000;

export async function measureDay(contestants: readonly Contestant[], effort: DayEffort, report: Report): Promise<void> {
  // V8 would collect this thread's large heap on all cores once it is idle, which is in the middle of some event.
  setFlagsFromString('--memory-reducer-gc-count=0');
  const chosen = chosenScenes(effort.only);
  const sharedMixOf = mixesOf(effort.hurry);
  const thread = new Piscina({ filename: join(import.meta.dirname, 'load-thread.ts'), minThreads: 1, maxThreads: 1 });
  try {
    const [dump, highest] = await withServer(contestants.at(-1)!, async (server) => {
      const { fill, shared } = sharedMixOf(allLoads);
      await send(server, [...fill, ['SAVE']]);
      const task = { shared, port: server.address.port, seconds: 0.6 / effort.hurry };
      const rates = (await thread.run(task, { name: 'highestRates' })) as number[];
      return [join(server.dir, 'dump.rdb'), median(rates)] as const;
    });
    const day = { ...effort, thread, dump, perSecond: Math.ceil(effort.perSecond ?? highest / 4) };
    const outcomes = await byTurns(contestants, effort.rounds, async (contestant) => {
      const own: Outcome[] = [];
      for (const scene of chosen.filter(({ isFor }) => isFor?.(contestant) !== false)) {
        const mix = sharedMixOf(scene.loads, scene.peersWait === true && contestant.kind !== 'tessera');
        own.push(...(await playScene(scene, contestant, mix, day)));
      }
      return own;
    });
    reportDay({ contestants, scenes: chosen, outcomes, perSecond: day.perSecond, highest }, report);
  } finally {
    await thread.destroy();
  }
}

/** `only` has names between commas. The events that these follow are played too. */
export function chosenScenes(only: string): Scene[] {
  const all = scenes.flatMap(({ events }) => events);
  const names = new Set(only === '' ? all.map(({ name }) => name) : only.split(','));
  for (const name of names) {
    const event = all.find((each) => each.name === name);
    if (event === undefined) {
      throw new Error(`There is no event '${name}'. The events are ${all.map((each) => each.name).join(', ')}.`);
    }
    if (event.follows !== undefined) names.add(event.follows);
  }
  return scenes
    .map((scene) => ({ ...scene, events: scene.events.filter(({ name }) => names.has(name)) }))
    .filter(({ events }) => events.length > 0);
}

/** Returns a function that makes the mix of some loads, once. */
function mixesOf(hurry: number): (names: readonly string[], waits?: boolean) => Mix {
  const mixes = new Map<string, Mix>();
  return (names, waits = false) => {
    const key = [...names, waits].join();
    if (mixes.has(key)) return mixes.get(key)!;
    const { fill, exchanges } = mixOf({ hurry, names, waits });
    mixes.set(key, { fill, shared: shareExchanges(exchanges) });
    return mixes.get(key)!;
  };
}

async function playScene(scene: Scene, contestant: Contestant, { fill, shared }: Mix, day: Day): Promise<Outcome[]> {
  await using endings = new AsyncDisposableStack();
  const defer = (close: () => unknown): void => endings.defer(async () => void (await close()));
  const servers = await scene.open({
    kind: contestant.kind,
    start: starterOf(contestant, defer),
    dump: day.dump,
    fill,
  });
  const control = new Int32Array(new SharedArrayBuffer(4 * Object.keys(Word).length));
  const setLoad = (load: number): void =>
    void Atomics.store(control, Word.rate, Math.ceil(day.perSecond * scene.load * load));
  const task: PlayTask = {
    shared,
    control,
    port: scene.overTls ? await tlsPortOf(servers[0]!) : servers[0]!.address.port,
    overTls: scene.overTls === true,
    nextPort: scene.clientsMove && servers[1]!.address.port,
    answers: new Float32Array(new SharedArrayBuffer(answersMax * 8)),
    originMs: performance.timeOrigin + performance.now(),
  };
  const nowMs = (): number => performance.timeOrigin + performance.now() - task.originMs;
  const cpuSeconds = (): number => servers.reduce((sum, { pid }) => sum + wholeProcessSeconds(pid), 0);
  const stage: Stage = {
    servers,
    hurry: day.hurry,
    defer,
    moveClients: () => Atomics.store(control, Word.hasMoved, 1),
  };

  const catchUp = async (forMs: number): Promise<void> => {
    for (const untilMs = nowMs() + forMs; control[Word.latencyMs]! > lateMs && nowMs() < untilMs;) await delay(10);
  };
  const playEvent = async (event: DayEvent) => {
    console.log(`${contestant.name}: ${event.name} …`);
    await event.prepare?.(stage);
    // The restart has all exchanges from the first one on.
    const [fromMs, cpuBefore] = [event.name === 'restart' ? 0 : nowMs(), cpuSeconds()];
    const beganMs = nowMs();
    setLoad(event.load ?? 1);
    await event.act?.(stage);
    const actSeconds = event.act === undefined ? Number.NaN : (nowMs() - beganMs) / 1000;
    await delay(Math.max(aftermathMs / day.hurry, beganMs + (event.seconds * 1000) / day.hurry - nowMs()));
    setLoad(1);
    await catchUp(catchUpMsMax);
    const cores = ((cpuSeconds() - cpuBefore) * 1000) / (nowMs() - beganMs);
    return { name: event.name, fromMs, toMs: nowMs(), actSeconds, cores };
  };
  const playAll = async () => {
    await until('the clients are connected', () => Atomics.load(control, Word.isConnected) === 1);
    if (scene.events[0]!.name !== 'restart') {
      await delay(day.warmUpSeconds * 1000);
      // A backlog from the servers' start would count as the first event's wait.
      await catchUp(firstCatchUpMsMax / day.hurry);
    }
    const spans = [];
    for (const event of scene.events) spans.push(await playEvent(event));
    setLoad(0);
    return spans;
  };

  setLoad(1);
  try {
    const [count, spans] = await Promise.all([day.thread.run(task, { name: 'play' }) as Promise<number>, playAll()]);
    return spans.map((span) => outcomeOf(span, task.answers.subarray(0, 2 * count)));
  } catch (error) {
    for (const { log } of servers) console.error(`What ${contestant.name} said last:\n${log.slice(-2000)}`);
    throw error;
  }
}
