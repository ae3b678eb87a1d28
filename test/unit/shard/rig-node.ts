/** The shared memory of a node, and its workers, all in this thread. A worker takes a step when the test says so. */
import { Clock } from '../../../src/base/clock.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import type { BigRequest } from '../../../src/channel/records.ts';
import { Ring } from '../../../src/channel/ring.ts';
import { ShardStats } from '../../../src/channel/shard-stats.ts';
import type { ColdFiles } from '../../../src/cold/cold-files.ts';
import { rows } from '../../../src/commands/table/table.ts';
import type { ShardLink } from '../../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../../src/door/shards/shard-links.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import type { ValueLimits } from '../../../src/keyspace/value-limits.ts';
import { Arena } from '../../../src/memory/arena.ts';
import { defaultRequestLimits } from '../../../src/protocol/request-limits.ts';
import type { LargeCommand } from '../../../src/shard/command-reports.ts';
import type { Defect } from '../../../src/shard/defects.ts';
import { DeferredCalls } from '../../../src/shard/deferred-calls.ts';
import { Runner } from '../../../src/shard/runner.ts';
import type { ShardParts } from '../../../src/shard/shard-parts.ts';
import { attachLanes } from '../../../src/shard/shard-queue.ts';
import { scriptsOf } from '../../../src/shard/shard-scripts.ts';
import { workerShards } from '../../../src/shard/shard-visits.ts';
import type { Shard } from '../../../src/shard/shard.ts';
import { type StreamHandle, StreamOutput } from '../../../src/shard/stream-output.ts';
import { Taps } from '../../../src/shard/taps.ts';
import { ThreadTaps } from '../../../src/shard/thread-taps.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';

export interface RigNodeOptions {
  readonly doorCount?: number;
  /** Whether effects go to logs, whose thread never comes, under `appendfsync always`. */
  readonly logged?: boolean;
  /** Whether doors execute what is short. Without this workers execute everything. */
  readonly doorsExecute?: boolean;
  readonly clock?: Clock;
  readonly limits?: ValueLimits;
  /** For each shard, a place for values that are not in memory. Whoever tests it reads for the shard. */
  readonly cold?: readonly ColdFiles[];
  /** The sizes of each request ring and of each log. */
  readonly laneBytes?: number;
  readonly logBytes?: number;
}

export const replyRingBytes = 1 << 20;

export class RigNode {
  readonly control: Control;
  readonly logControl = LogControl.create('always');
  readonly keyspaces: readonly Keyspace[];
  readonly logs: readonly EffectLog[];
  readonly shardStats: readonly ShardStats[];
  /** Each door's way to the shards. */
  readonly links: readonly ShardLinks[];
  readonly threadTaps: ThreadTaps[] = [];
  readonly workers: readonly RigWorker[];
  readonly slow: { id: number; us: number }[] = [];
  readonly large: LargeCommand[] = [];
  readonly defects: Defect[] = [];
  /** Called when a worker finds a reply ring full. The doors have to empty it, since nobody else could meanwhile. */
  onFullReplies = (): void => {
    for (const { replies } of this.links) {
      replies.take();
      replies.release();
    }
  };

  readonly #clock: Clock;
  /** By door, its side of each shard's lane. */
  readonly #lanes: readonly (readonly ShardLink[])[];
  /** What each thread writes for replicas on each shard. */
  readonly #streams: StreamOutput[] = [];

  constructor(shardCount: number, options: RigNodeOptions = {}) {
    const { doorCount = 1, logged = false, doorsExecute = false, clock = new Clock(), cold, laneBytes = 1 << 21, logBytes = doorsExecute ? 1 << 23 : 1 << 20 } = options;
    const shards = Array.from({ length: shardCount }, (_, shard) => shard);
    const control = Control.create(shardCount, doorCount);
    control.settings[Setting.slowerThanUs] = -1;
    control.settings[Setting.maxBulkBytes] = defaultRequestLimits().maxBulkBytes;
    this.control = control;
    this.#clock = clock;
    if (cold !== undefined) this.control.settings[Setting.mayHaveCold] = 1;
    this.keyspaces = shards.map((shard) =>
      new Keyspace(Arena.create({ initialBytes: 1 << 20, maxBytes: 2 ** 30 }), new KeyHash(1, 2), { shard, shardCount, databaseCount: 16 }, options.limits, cold?.[shard]));
    for (const keyspace of this.keyspaces) keyspace.format();
    this.logs = shards.map(() => EffectLog.create(logBytes, this.logControl));
    if (logged) for (const log of this.logs) log.switchFile(1, 1);
    this.shardStats = shards.map(() => ShardStats.create(rows.length, 16));
    const bigs = shards.map(() => Array.from({ length: doorCount }, (): BigRequest[] => []));
    this.#lanes = Array.from({ length: doorCount }, (_, door) => shards.map((shard) => ({
      requests: Ring.create(laneBytes),
      replies: new Ring(Ring.create(replyRingBytes).memory, 'consumer'),
      port: { postMessage: (big: unknown) => bigs[shard]![door]!.push(big as BigRequest) > 0 },
      effects: logged ? this.logs[shard] : undefined,
      cold: cold?.[shard],
    })));
    this.links = this.#lanes.map((links, door) => {
      return new ShardLinks({ door, links, control, clock, logControl: this.logControl, partsOf: doorsExecute ? this.#thread(this.#taps()) : undefined });
    });
    this.workers = shards.map((own) => {
      const threadTaps = this.#taps(() => undefined);
      const deferred = new DeferredCalls(control);
      const partsOf = this.#thread(threadTaps, deferred);
      const taps = new Taps(threadTaps, own, control, new StreamOutput(this.keyspaces, own, this.logs[own]!, control));
      const worker = { takeBig: (door: number) => bigs[own]![door]!.shift()!, skipBig: () => undefined, executeOrder: () => { throw new Error('no orders here'); } };
      const onFullReplies = (): void => this.onFullReplies();
      const shardAt = workerShards((index) => ({ ...partsOf(index), worker, onFullReplies }));
      return new RigWorker(own, control, taps, shards.map(shardAt), deferred);
    });
  }

  /** Returns a key of the given shard: its first one, or another. */
  keyOf(shard: number, skipped = 0): string {
    for (let i = 0, left = skipped; ; i++) {
      const key = Buffer.from(`key${i}`);
      if (keySlot(key, 0, key.length) % this.keyspaces.length === shard && left-- === 0) return String(key);
    }
  }

  /** Lets one worker, or all, execute what has come. */
  work(shard?: number): void {
    const workers = shard === undefined ? this.workers : [this.workers[shard]!];
    do for (const worker of workers) worker.step();
    while (workers.some(({ hasWork }) => hasWork));
  }

  /** Has all threads write for replicas from here on. */
  openStream(handle: StreamHandle): void {
    for (const stream of this.#streams) {
      stream.prepare(handle);
      stream.open(handle.number);
    }
    // A server opens it under each shard's lock, which clears the shard's flags.
    for (const shard of this.logs.keys()) this.control.locks.setReadersFlags(shard, 0);
  }

  #taps(readMail?: () => void): ThreadTaps {
    this.threadTaps.push(new ThreadTaps({ control: this.control, keyspaces: this.keyspaces, effectLogs: this.logs, readMail }));
    return this.threadTaps.at(-1)!;
  }

  /** Returns what the shards are made of in one more thread. */
  #thread(taps: ThreadTaps, deferred = new DeferredCalls(this.control)): (index: number) => ShardParts {
    const { control, keyspaces } = this;
    const clock = this.#clock;
    const effectWriters = this.logs.map((log, shard) => new EffectWriter(log, control.unsavedSlots[shard]));
    const shared = { control, keyspaces, clock, effectWriters, scripts: scriptsOf({ clock, control }), random: new Random(1) };
    return (index) => {
      const stream = new StreamOutput(keyspaces, index, this.logs[index]!, control);
      this.#streams.push(stream);
      return {
        ...shared, index, stream, taps, deferred,
        lanes: attachLanes(this.#lanes.map((links) => ({ requests: links[index]!.requests.memory, replies: links[index]!.replies.memory }))),
        stats: this.shardStats[index]!,
        onSlow: ({ id }, us) => this.slow.push({ id, us }),
        onLarge: (command) => this.large.push(command),
        onDefect: (defect) => this.defects.push(defect),
      };
    };
  }
}

/** Stands for a shard's thread (src/shard/shard-thread.ts). */
export class RigWorker {
  readonly shard: Shard;
  readonly taps: Taps;
  readonly runner: Runner;
  readonly deferred: DeferredCalls;
  readonly #control: Control;

  /** `shards` are all shards as this worker executes on them. */
  constructor(index: number, control: Control, taps: Taps, shards: readonly Shard[], deferred: DeferredCalls) {
    this.deferred = deferred;
    this.shard = shards[index]!;
    this.taps = taps;
    this.runner = new Runner({ control, deferred, shardAt: (each) => shards[each]! });
    this.#control = control;
  }

  /** Whether the thread would not go to sleep now. */
  get isItsTurn(): boolean {
    return this.#control.locks.isWorkersTurn(this.shard.index, !this.shard.queue.isEmpty);
  }

  /** Whether a step would get on, without one of the long commands. */
  get hasWork(): boolean {
    return this.isItsTurn && this.#control.locks.longCount(this.shard.index, false) === 0;
  }

  /** Takes the shard if it can be had, executes its queue, does `tend` and gives the shard up. */
  step(tend = (): unknown => this.shard.serveWaiters()): void {
    if (this.runner.acquire(this.shard.index)) {
      tend();
      this.runner.release(this.shard.index);
    }
    this.deferred.flush();
  }
}
