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
import { attachShards, type ShardMemory } from '../../shard/shard-memory.ts';
import { makeColdPlaces } from '../../shard/shared-cold.ts';
import type { ShardTask } from '../../shard/shard-thread.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import { type DoorReport, DoorShards } from './door-shards.ts';
import { linksOf, type ShardLink } from './shard-link.ts';
import { startShardThreads, type ShardThreads } from './shard-threads.ts';

const requestRingBytes = 4 * 1024 * 1024;
const replyRingBytes = 2 * 1024 * 1024;
/** V8 collects garbage soon after a thread has got 64 MB of memory outside its heap. A start with up to three shards does without that. */
const initialArenaBytes = 16 * 1024 * 1024;
/** A shard gets its thread at the latest when clients have been served for this time. */
const threadlessMsMax = 1000;

export interface PoolOptions {
  readonly databaseCount: number;
  readonly maxArenaBytes: number;
  /** The number of front doors, with that of the main thread. */
  readonly doorCount: number;
  /** The names that commands have for clients. */
  readonly commandNames: ReadonlyMap<string, string>;
  /** The directory for values that are not in memory; without it all are. */
  readonly coldDirectory?: string | undefined;
}

type OnFailure = (thread: string, error: unknown) => void;

export class ShardPool {
  /** What other threads attach to. */
  readonly memory: ShardMemory;
  readonly control: Control;
  readonly links: readonly ShardLink[];
  readonly stats: readonly ShardStats[];
  /** The door's own view of each keyspace, for counts; it must not read anything else. */
  readonly keyspaces: readonly Keyspace[];
  readonly effectLogs: readonly EffectLog[];
  /** For each shard, the channel beside the lane of each door. */
  readonly #channels: readonly (readonly MessageChannel[])[];
  #threads: ShardThreads | undefined;
  #tasks: Promise<unknown>[] = [];
  #mainShards: DoorShards | undefined;
  #makeRoom: ((shard: number) => void) | undefined;

  /** A thread for each log. Without threads there is one shard, which gets its thread once the door does not get along alone. */
  constructor(threads: ShardThreads | undefined, effectLogs: readonly EffectLog[], { databaseCount, maxArenaBytes, doorCount, commandNames, coldDirectory }: PoolOptions) {
    assert((threads?.length ?? 1) === effectLogs.length, 'a shard has a thread and a log');
    const shardCount = effectLogs.length;
    const forEachDoor = <Made>(make: () => Made): Made[][] => effectLogs.map(() => Array.from({ length: doorCount }, make));
    this.#threads = threads;
    this.#channels = forEachDoor(() => new MessageChannel());
    this.effectLogs = effectLogs;
    this.memory = {
      shardCount, databaseCount, commandNames,
      hashSeeds: [randomSeed(), randomSeed()],
      control: Control.create(shardCount, doorCount).buffer,
      lanes: forEachDoor(() => ({ requests: Ring.create(requestRingBytes).buffer, replies: Ring.create(replyRingBytes).buffer })),
      arenas: effectLogs.map(() => Arena.create({ initialBytes: initialArenaBytes, maxBytes: maxArenaBytes }).memory),
      effectLogs: effectLogs.map((log) => log.handle),
      stats: effectLogs.map((_, shard) => ShardStats.create(rows.length, databaseCount, slotsOfShard(shard, shardCount)).buffer),
      cold: coldDirectory === undefined ? undefined : makeColdPlaces(coldDirectory, shardCount),
    };
    const shards = { ...attachShards(this.memory, new Clock()), effectLogs };
    ({ control: this.control, keyspaces: this.keyspaces, stats: this.stats } = shards);
    for (const keyspace of this.keyspaces) keyspace.format();
    this.links = linksOf(shards, 0, this.bigPortsOf(0));
  }

  /** Starts all threads. `onFailure` is told which thread ends before `stop`. */
  start(onFailure: OnFailure): void {
    if (this.#threads === undefined) void this.#startLate(onFailure);
    else this.#run(this.#threads, onFailure);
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

  async #startLate(onFailure: OnFailure): Promise<void> {
    await this.control.locks.untilWorkerNeeded(0);
    if (this.control.stopping) return;
    this.#threads ??= startShardThreads(1);
    this.#run(this.#threads, onFailure);
  }

  #run(threads: ShardThreads, onFailure: OnFailure): void {
    for (const [shard, thread] of threads.entries()) {
      const task: ShardTask = { ...this.memory, index: shard, randomSeed: randomSeed(), ports: this.#channels[shard]!.map(({ port2 }) => port2) };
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
    const { control, keyspaces, effectLogs, stats, memory: { lanes } } = this;
    return (this.#mainShards = new DoorShards({ control, keyspaces, effectLogs, stats, lanes }, clock, onReport));
  }

  /** Returns a door's port to each worker, which it takes along into its thread. */
  bigPortsOf(door: number): MessagePort[] {
    return this.#channels.map((ofShard) => ofShard[door]!.port1);
  }
}

/** Returns any 32 bits. */
function randomSeed(): number {
  return systemRandom(4).readInt32LE();
}
