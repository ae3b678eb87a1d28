/** Makes the shards: their shared memory and what runs on their threads. A shard that fails takes the node down: what it held may be half done. */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { assert } from '../../base/assert.ts';
import { callAt, Clock } from '../../base/clock.ts';
import { systemRandom } from '../../base/system-random.ts';
import { Control } from '../../channel/control.ts';
import type { EffectLog } from '../../effects/effect-log.ts';
import { Ring } from '../../channel/ring.ts';
import { ShardStats } from '../../channel/shard-stats.ts';
import { rows } from '../../commands/table/table.ts';
import { Keyspace, slotsOfShard } from '../../keyspace/keyspace.ts';
import { Arena } from '../../memory/arena.ts';
import type { ShardMemory } from '../../shard/shard-memory.ts';
import type { LaneMemory } from '../../shard/shard-queue.ts';
import { type ColdPlaces, makeColdPlaces, sharedCold } from '../../shard/shared-cold.ts';
import { sharedLimits } from '../../shard/shared-limits.ts';
import type { ShardTask } from '../../shard/shard-thread.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import { KeyHash } from '../../structures/key-hash.ts';
import { type DoorReport, DoorShards } from './door-shards.ts';
import type { ShardLink } from './shard-link.ts';
import { startShardThreads, type ShardThreads } from './shard-threads.ts';

const requestRingBytes = 4 * 1024 * 1024;
const replyRingBytes = 2 * 1024 * 1024;
/** V8 collects garbage soon after a thread has got 64 MB of memory outside its heap. A start with up to three shards does without that. */
const initialArenaBytes = 16 * 1024 * 1024;
/** A shard gets its thread at the latest when clients have been served for this time. */
const threadlessMsMax = 1000;

export interface PoolSize {
  readonly databaseCount: number;
  readonly maxArenaBytes: number;
  /** The number of front doors, with that of the main thread. */
  readonly doorCount: number;
}

type OnFailure = (thread: string, error: unknown) => void;

export class ShardPool {
  readonly control: Control;
  readonly links: readonly ShardLink[];
  readonly stats: readonly ShardStats[];
  /** The door's own view of each keyspace, for counts; it must not read anything else. */
  readonly keyspaces: readonly Keyspace[];
  /** For each shard, the lane of each door and the channel beside it. */
  readonly lanes: readonly (readonly LaneMemory[])[];
  readonly #channels: readonly (readonly MessageChannel[])[];
  readonly #hashSeeds: readonly [number, number];
  readonly effectLogs: readonly EffectLog[];
  readonly #databaseCount: number;
  readonly #cold: ColdPlaces | undefined;
  #threads: ShardThreads | undefined;
  #tasks: Promise<unknown>[] = [];
  #mainShards: DoorShards | undefined;
  #makeRoom: ((shard: number) => void) | undefined;

  /**
   * A thread for each log. Without threads there is one shard, which gets its thread once the door does not get along alone.
   * `coldDirectory` is for values that are not in memory; without it all are.
   */
  constructor(threads: ShardThreads | undefined, effectLogs: readonly EffectLog[], { databaseCount, maxArenaBytes, doorCount }: PoolSize, coldDirectory?: string) {
    assert((threads?.length ?? 1) === effectLogs.length, 'a shard has a thread and a log');
    this.#threads = threads;
    const count = effectLogs.length;
    this.control = Control.create(count, doorCount);
    this.effectLogs = effectLogs;
    this.#databaseCount = databaseCount;
    this.#hashSeeds = [randomSeed(), randomSeed()];
    const hash = new KeyHash(...this.#hashSeeds);
    const limits = sharedLimits(this.control);
    const cold = coldDirectory === undefined ? undefined : makeColdPlaces(coldDirectory, count);
    const clock = new Clock();
    this.#cold = cold;
    this.keyspaces = effectLogs.map((_, shard) => {
      const arena = Arena.create({ initialBytes: initialArenaBytes, maxBytes: maxArenaBytes });
      const keyspace = new Keyspace(arena, hash, { shard, shardCount: count, databaseCount }, limits, sharedCold(cold, shard, this.control, clock));
      keyspace.format();
      return keyspace;
    });
    this.stats = effectLogs.map((_, shard) => ShardStats.create(rows.length, databaseCount, slotsOfShard(shard, count)));
    const forEachDoor = <Made>(make: () => Made): Made[][] => effectLogs.map(() => Array.from({ length: doorCount }, make));
    this.#channels = forEachDoor(() => new MessageChannel());
    this.lanes = forEachDoor(() => ({ requests: Ring.create(requestRingBytes).buffer, replies: Ring.create(replyRingBytes).buffer }));
    this.links = effectLogs.map((effects, shard) => ({
      requests: new Ring(this.lanes[shard]![0]!.requests, 'producer'),
      replies: new Ring(this.lanes[shard]![0]!.replies, 'consumer'),
      port: this.#channels[shard]![0]!.port1,
      effects,
      cold: this.keyspaces[shard]!.cold,
    }));
  }

  /**
   * Starts all threads. `commandNames` are the names that commands have for clients; `onFailure` is told which thread ends before
   * `stop`.
   */
  start(commandNames: ReadonlyMap<string, string>, onFailure: OnFailure): void {
    if (this.#threads === undefined) void this.#startLate(commandNames, onFailure);
    else this.#run(this.#threads, commandNames, onFailure);
  }

  /** Has a shard that has no thread yet get one soon, since keys expire there, and memory is freed. Called once clients are served. */
  endThreadlessTime(): void {
    if (this.#threads !== undefined) return;
    const clock = new Clock();
    // A test may move the clock to where keys expire, or have it stand still.
    for (const each of [clock, { now: () => clock.uptimeMs() }]) callAt(each, each.now() + threadlessMsMax, () => void this.#handOver());
  }

  /** Leaves the shard to a thread. The door executes on it until the thread has loaded its program, so that no client waits for that. */
  async #handOver(): Promise<void> {
    if (this.#threads !== undefined || this.control.stopping) return;
    this.#threads = startShardThreads(1);
    // If the thread cannot be started, that is told when it is to run the shard.
    await this.#threads[0]!.run(undefined, { name: 'loaded' }).catch(() => undefined);
    this.control.wakeShard(0);
  }

  async #startLate(commandNames: ReadonlyMap<string, string>, onFailure: OnFailure): Promise<void> {
    await this.control.locks.untilWorkerNeeded(0);
    if (this.control.stopping) return;
    this.#threads ??= startShardThreads(1);
    this.#run(this.#threads, commandNames, onFailure);
  }

  #run(threads: ShardThreads, commandNames: ReadonlyMap<string, string>, onFailure: OnFailure): void {
    for (const [shard, thread] of threads.entries()) {
      const task: ShardTask = { ...this.memory(commandNames), index: shard, randomSeed: randomSeed(), ports: this.#channels[shard]!.map(({ port2 }) => port2) };
      // Piscina's types take the transfer list for the web's, which it is not.
      const transferList: object = task.ports;
      this.#tasks.push(this.#watch(shard, thread.run(task, { transferList }), onFailure));
    }
  }

  /** Lets the shards finish what has been requested and ends their threads. */
  async stop(): Promise<void> {
    this.control.stop();
    await Promise.all(this.#tasks);
    await Promise.all((this.#threads ?? []).map((thread) => thread.destroy()));
    for (const { port } of this.links) port.close();
  }

  async #watch(shard: number, thread: Promise<unknown>, onFailure: OnFailure): Promise<void> {
    try {
      await thread;
      if (!this.control.stopping) throw new Error('the thread ended');
    } catch (error) {
      onFailure(`Shard ${shard}`, error);
    }
  }

  // These are read from shared memory at any time.

  keyCount(db: number): number {
    return this.keyspaces.reduce((sum, keyspace) => sum + keyspace.keyCount(db), 0);
  }

  slotKeyCount(slot: number): number {
    const keyspace = this.keyspaces[slot % this.keyspaces.length]!;
    // The counts may lie in memory that another thread has added, even between these two lines.
    keyspace.arena.refresh();
    return keyspace.slotKeyCount(0, slot) ?? 0;
  }

  get usedBytes(): number {
    return this.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
  }

  /** Lets the main thread know the stream for replicas before shards open it. `makeRoom` is for a shard's log of it that is full. */
  prepareStream(stream: StreamHandle, makeRoom: (shard: number) => void): void {
    this.#makeRoom = makeRoom;
    this.#mainShards?.prepareStream(stream, makeRoom);
  }

  makeRoomInStream(): void {
    for (let shard = 0; shard < this.links.length; shard++) this.#makeRoom?.(shard);
  }

  /** Returns the shards as the main thread executes on them. */
  forDoor(clock: Clock, onReport: (report: DoorReport) => void): DoorShards {
    return (this.#mainShards = new DoorShards(this, clock, onReport));
  }

  /** Returns a door's port to each worker, which it takes along into its thread. */
  bigPortsOf(door: number): MessagePort[] {
    return this.#channels.map((ofShard) => ofShard[door]!.port1);
  }

  /** Returns what other threads attach to. `commandNames` are the names that commands have for clients. */
  memory(commandNames: ReadonlyMap<string, string>): ShardMemory {
    return {
      shardCount: this.links.length,
      databaseCount: this.#databaseCount,
      commandNames,
      hashSeeds: this.#hashSeeds,
      control: this.control.buffer,
      lanes: this.lanes,
      arenas: this.keyspaces.map(({ arena }) => arena.memory),
      effectLogs: this.effectLogs.map((log) => log.handle),
      stats: this.stats.map(({ buffer }) => buffer),
      cold: this.#cold,
    };
  }
}

/** Returns any 32 bits. */
function randomSeed(): number {
  return systemRandom(4).readInt32LE();
}
