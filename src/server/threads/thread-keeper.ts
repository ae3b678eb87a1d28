/** Measures the load of doors and workers, and carries out what thread-rule.ts decides. */
import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import { movedClientsMax } from '../../base/capacities.ts';
import { FreeCores } from '../../base/free-cores.ts';
import { trimAllocator } from '../../base/large-garbage.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import { OneAtATime } from '../../base/one-at-a-time.ts';
import { ProgramPages } from '../../base/program-pages.ts';
import { Figure } from '../../channel/door-figures.ts';
import { Pressure } from '../../channel/process-memory.ts';
import { Counter } from '../../channel/shard-stats.ts';
import type { Wire } from '../../socket/wire/wire.ts';
import { hasFilesForThreads, openFilesMax } from '../descriptor-limit.ts';
import type { DoorLink } from '../doors/door-link.ts';
import type { DoorThreads } from '../doors/door-threads.ts';
import type { Host } from '../host.ts';
import { rehearsalLength } from '../rehearsal/rehearsal-length.ts';
import { rehearseFor } from '../rehearsal/rehearse-for.ts';
import { type Load, type Move, restMs, samplePeriodMs, ThreadRule } from './thread-rule.ts';
import { keepsAllWorkers } from './first-workers.ts';
import type { Workers } from './workers.ts';

type Surroundings = Pick<
  Host, 'clock' | 'config' | 'door' | 'logger' | 'noteDefect' | 'onFault' | 'pool' | 'stuckShards'
>;

/** Only clients that have sent or taken something within this time take load along. */
const recentMs = 1500;
const samplesPerSecond = 1000 / samplePeriodMs;
const idleShareMax = 0.05;
/** So long after a burst its garbage is collected, and the pages of Node's file that it has mapped are released. */
const restSeconds = 20;
const longStuckMs = 1000;
/** Clients get so many milliseconds to have their replies. Those that listen get as many again, in which no door takes up commands. */
const movingMs = 10;

export class ThreadKeeper {
  readonly #host: Surroundings;
  readonly #doors: DoorThreads;
  readonly #workers: Workers;
  readonly #rule: ThreadRule;
  readonly #freeCores = new FreeCores();
  readonly #filesMax = openFilesMax();
  readonly #changes = new OneAtATime();
  /** Servers of tests, which the launcher has not started, do without. */
  readonly #programPages = globalThis.gc === undefined ? undefined : new ProgramPages();
  #idleSeconds = 0;
  readonly #givings = new OneAtATime();
  #nextGiving: Promise<void> | undefined;
  /** The uptime and the busy time of each worker and shard, at the last sample and a second ago. */
  #sample: Times;
  #second: Times;
  #workerPercents: readonly number[] = [];
  #sampleCount = 0;
  #areIdle = false;
  #isChanging = false;
  #isStopped = false;

  constructor(host: Surroundings, doors: DoorThreads, workers: Workers) {
    this.#host = host;
    this.#doors = doors;
    this.#workers = workers;
    this.#rule = new ThreadRule(doors.count - 1, host.pool.control.shardCount, host.config.values.cores);
    this.#sample = this.#second = this.#times();
  }

  /** For each worker, the share of the last second for which it was busy. */
  get workerPercents(): readonly number[] {
    return Array.from({ length: this.#workers.count }, (_, worker) => this.#workerPercents[worker] ?? 0);
  }

  get movedCount(): number {
    return this.#doors.movedCount;
  }

  /** Resolves when the threads run that the node begins with, and those that serve clients have rehearsed. */
  async open(wire: Wire | undefined): Promise<void> {
    const { config, logger, pool } = this.#host;
    const follow = async (): Promise<void> => {
      const { 'io-threads-always-active': wantsAll } = config.values;
      await Promise.all([
        keepsAllWorkers(config.values) ? this.#workers.settle() : this.#workers.grow(0),
        this.#changes.use(() => this.#doors.use(wantsAll ? Infinity : Math.max(1, this.#doors.active.length))),
      ]);
    };
    // Node starts its pool for file calls with the first of them, and aborts if it cannot. Later the load may have used up the threads.
    await Promise.all([follow(), fileSystem().stat('.').catch(() => undefined)]);
    config.onChange(['io-threads-always-active'], follow);
    const { values, commandNames } = config;
    const model = { values, commandNames, control: pool.control, wire };
    if (this.#doors.count === 1) await rehearseFor(rehearsalLength(values, true), model, logger);
    this.#programPages?.release();
  }

  /** Resolves when no thread starts or ends any more, and no client moves. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#changes.use(() => Promise.resolve());
  }

  /**
   * Has so many doors and workers run for now, and moves half the clients of each door to the next. Other doors are
   * parked for up to a second. Resolves with how many clients have moved.
   */
  async force(doorCount: number, workerCount: number): Promise<number> {
    const before = this.movedCount;
    await this.#workers.grow(workerCount);
    await this.#workers.shrink(workerCount);
    this.#host.pool.control.locks.owners.indexerCount = workerCount;
    const moves = Array.from({ length: doorCount }, (_, from) => ({ from, to: (from + 1) % doorCount, share: 0.5 }));
    await this.#changes.use(async () => {
      await this.#change(doorCount, moves, Infinity);
      for (const link of this.#doors.retiring) link.restsUntilMs = 0;
    });
    return this.movedCount - before;
  }

  /**
   * Has all threads return the memory to the system that they do not use: pools, garbage and free pages. Each stands
   * still for some tens of milliseconds. Calls that come meanwhile share the next round. Never rejects.
   */
  giveBack(): Promise<void> {
    return this.#nextGiving ??= this.#givings.use(async () => {
      // The caller may be in the middle of a command.
      await nextTurn();
      this.#nextGiving = undefined;
      await Promise.all([this.#workers.giveBack(), this.#doors.ask('giveBack')]);
      trimAllocator();
      this.#programPages?.release();
    }).catch((error: unknown) => this.#host.noteDefect('the return of memory', error));
  }

  /** Whether the workers had next to nothing to do in the last sample, and no thread comes or goes. */
  get areIdle(): boolean {
    return this.#areIdle && !this.#isChanging;
  }

  /** Has to be called each `samplePeriodMs`, or while the node is idle after several of them. */
  tick(periodCount: number): void {
    const { config: { values }, pool: { control: { locks } }, door, onFault } = this.#host;
    const { startFailures } = this.#workers;
    this.#host.stuckShards.sample();
    const load = this.#measure();
    this.#areIdle = load.workers.every((share) => share < idleShareMax) && this.#leaving().length === 0;
    const isSecond = (this.#sampleCount += periodCount) >= samplesPerSecond;
    if (isSecond) this.#sampleCount = 0;
    this.#rule.skip(periodCount - 1);
    if (isSecond) this.#publish();
    if (isSecond) this.#programPages?.everySecond();
    if (!this.#areIdle) this.#idleSeconds = 0;
    else if (isSecond && ++this.#idleSeconds === restSeconds) this.#programPages?.release();
    if (startFailures.isPausing) return;
    // A node that has begun without a worker tries again to get its first.
    if (load.workers.length === 0 && startFailures.count > 0) this.#workers.grow(1).catch(onFault);
    if (load.workers.length === 0) return;
    const decision = this.#rule.decide(load);
    let { doors, workers, moves } = decision;
    locks.owners.indexerCount = decision.indexers;
    if (!hasFilesForThreads(values, this.#filesMax, door.sessions.count, door.leadsGroup)) [doors, workers, moves] = [load.doors.length, load.workers.length, []];
    if (workers > load.workers.length) this.#workers.grow(workers).catch(onFault);
    // One that is told to leave while it keeps a shard would hold its number, and so keep others from starting.
    const staying = Math.max(workers, locks.owners.highestOwner + 1);
    if (staying < load.workers.length) this.#workers.shrink(staying).catch(onFault);
    const hasWork = doors !== load.doors.length || moves.length > 0 || (isSecond && this.#leaving().length > 0);
    if (!hasWork || this.#isChanging || values['io-threads-always-active']) return;
    this.#isChanging = true;
    this.#changes.use(() => this.#change(doors, moves, recentMs)).catch(onFault).finally(() => { this.#isChanging = false; });
  }

  #measure(): Load {
    const { pool } = this.#host;
    const { locks, definitions, figures } = pool.control;
    const before = this.#sample;
    const now = this.#sample = this.#times();
    const workers = sharesOf(before, now, 'workers').slice(0, this.#workers.count);
    const doors = this.#doors.active.map(({ number }) => figures.ofDoors[number]![Figure.awakeShare]!);
    for (const [i, link] of this.#doors.active.entries()) {
      link.busyShare = doors[i]!;
      link.restsUntilMs = now.atMs + restMs;
    }
    return {
      doors, workers, usedBytes: pool.usedBytes,
      allShardsHeld: sharesOf(before, now, 'allShardsHeld')[0]!,
      stuckCount: workers.filter((_, worker) => locks.isStuck(worker, before.atMs)).length,
      longStuckCount: workers.filter((_, worker) => locks.isStuck(worker, now.atMs - longStuckMs)).length,
      usedCores: (now.cpuMs - before.cpuMs) / Math.max(1, now.atMs - before.atMs),
      waitingCount: locks.owners.waitingCount,
      indexes: definitions.isEmpty ? undefined : {
        usedBytes: pool.keyspaces.reduce((sum, { arena }) => sum + arena.usedByPurpose().index, 0), workerCount: locks.owners.indexerCount,
      },
      spareThreadCount: pool.control.memory.process.spareThreadCount,
      isNearLimit: pool.control.memory.process.pressure !== Pressure.none || this.#host.door.loading,
      freeCores: () => this.#freeCores.measure(now.atMs),
    };
  }

  #publish(): void {
    const percents = (kind: 'workers' | 'shards'): number[] => sharesOf(this.#second, this.#sample, kind).map((share) => Math.round(share * 100));
    for (const [shard, percent] of percents('shards').entries()) this.#host.pool.stats[shard]!.set(Counter.busyPercent, percent);
    this.#workerPercents = percents('workers');
    this.#second = this.#sample;
  }

  #times(): Times {
    const { clock, pool: { stats, control: { locks: { owners } } } } = this.#host;
    const atMs = clock.uptimeMs();
    const { user, system } = process.cpuUsage();
    return {
      atMs, cpuMs: (user + system) / 1000,
      workers: stats.map((_, worker) => owners.workerMs(worker, atMs)), shards: stats.map((_, shard) => owners.shardMs(shard, atMs)),
      allShardsHeld: [stats[0]!.get(Counter.allHeldUs) / 1000],
    };
  }

  async #change(count: number, moves: readonly Move[], activeMs: number): Promise<void> {
    const doors = this.#doors;
    const before = doors.active.length;
    if (this.#isStopped || before === 0) return;
    await doors.use(count);
    if (doors.active.length !== before) this.#host.logger.verbose(`I/O threads: ${doors.active.length} in the place of ${before}`);
    const { active } = doors;
    for (const { from, to, share } of moves) if (from !== to && Math.max(from, to) < active.length) await this.#move(active[from]!, () => active[to]!, share, activeMs);
    for (const link of this.#leaving()) {
      await this.#move(link, () => doors.leastBusy(), 1, Infinity);
      await doors.retire(link);
    }
  }

  /** Returns the doors that are to be parked, and those that have rested for long enough to end. */
  #leaving(): DoorLink[] {
    return this.#doors.retiring.filter((link) => !this.#doors.isParked(link) || link.restsUntilMs <= this.#sample.atMs);
  }

  /** Moves a share of a door's clients. Those that are not ready in time stay. */
  async #move(from: DoorLink, to: () => DoorLink, share: number, activeMs: number): Promise<void> {
    for (let left = from.now('chooseMovers', [share, activeMs]) as number; left > 0 && !this.#isStopped; left -= movedClientsMax) {
      from.now('holdMovers', [movedClientsMax]);
      const target = to();
      for (let waitedMs = 0, outcome = 'waiting'; outcome !== 'done' && waitedMs < (outcome === 'listening' ? 2 : 1) * movingMs; waitedMs++) {
        if (waitedMs === movingMs && !this.#host.door.links.hasBusyShard) this.#doors.hold(true);
        await delay(1);
        outcome = this.#doors.moveReady(from, target);
      }
      this.#doors.hold(false);
      from.now('holdMovers', [0]);
    }
  }
}

interface Times {
  readonly atMs: number;
  readonly cpuMs: number;
  readonly workers: readonly number[];
  readonly shards: readonly number[];
  readonly allShardsHeld: readonly [number];
}

function sharesOf(before: Times, now: Times, kind: Exclude<keyof Times, 'atMs' | 'cpuMs'>): number[] {
  return now[kind].map((ms, i) => Math.max(0, Math.min(1, (ms - before[kind][i]!) / Math.max(1, now.atMs - before.atMs))));
}
