/** Makes the shared memory of the shards, and is the main thread's view of it. */
import { initialArenaBytes, replyRingBytes, requestRingBytes } from '../../base/capacities.ts';
import { Clock } from '../../base/clock.ts';
import { firstArenaByte } from '../../base/head-start.ts';
import { systemRandom } from '../../base/system-random.ts';
import { Control } from '../../channel/control.ts';
import type { EffectLog } from '../../effects/effect-log.ts';
import { ringMemory } from '../../channel/ring.ts';
import { ShardStats } from '../../channel/shard-stats.ts';
import { Dictionaries } from '../../cold/dictionaries.ts';
import { rows } from '../../commands/table/table.ts';
import type { TapHandle } from '../../effects/tap.ts';
import { freeableBytesOf } from '../../keyspace/freeable.ts';
import { Keyspace, slotsOfShard } from '../../keyspace/keyspace.ts';
import { Arena } from '../../memory/arena.ts';
import { attachShards, type ShardMemory } from '../../shard/shard-memory.ts';
import { makeColdPlaces } from '../../shard/shared-cold.ts';
import type { StreamHandle } from '../../shard/stream-output.ts';
import { type CommandReport, ThreadShards } from '../../shard/thread-shards.ts';
import { linksOf, type PostToWorker, type ShardLink } from './shard-link.ts';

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

export class ShardPool {
  /** What other threads attach to. */
  readonly memory: ShardMemory;
  readonly control: Control;
  readonly links: readonly ShardLink[];
  readonly stats: readonly ShardStats[];
  /** The door's own view of each keyspace, for counts; it must not read anything else. */
  readonly keyspaces: readonly Keyspace[];
  readonly effectLogs: readonly EffectLog[];
  /** For each change feed that is open, the function that makes room in it. */
  readonly feedReaders = new Set<() => void>();
  #mainShards: ThreadShards | undefined;
  #makeRoom: ((shard: number) => void) | undefined;

  /** A shard for each log. */
  constructor(effectLogs: readonly EffectLog[], post: PostToWorker, { databaseCount, maxArenaBytes, doorCount, commandNames, coldDirectory }: PoolOptions) {
    const shardCount = effectLogs.length;
    this.effectLogs = effectLogs;
    const ringsOfDoors = Array.from({ length: doorCount }, () => ringMemory(effectLogs.flatMap(() => [requestRingBytes, replyRingBytes])));
    this.memory = {
      shardCount, databaseCount, commandNames,
      hashSeeds: [randomSeed(), randomSeed()],
      control: Control.create(shardCount, doorCount).buffer,
      lanes: effectLogs.map((_, shard) => ringsOfDoors.map((rings) => ({ requests: rings[2 * shard]!, replies: rings[2 * shard + 1]! }))),
      arenas: effectLogs.map((_, shard) =>
        Arena.create({ initialBytes: initialArenaBytes, maxBytes: maxArenaBytes, firstByte: firstArenaByte(shard) }).memory),
      effectLogs: effectLogs.map((log) => log.handle),
      stats: effectLogs.map((_, shard) => ShardStats.create(rows.length, databaseCount, slotsOfShard(shard, shardCount)).buffer),
      cold: coldDirectory === undefined ? undefined : makeColdPlaces(coldDirectory, shardCount),
      dictionaries: Dictionaries.memory(),
    };
    const shards = { ...attachShards(this.memory, new Clock()), effectLogs };
    ({ control: this.control, keyspaces: this.keyspaces, stats: this.stats } = shards);
    for (const keyspace of this.keyspaces) keyspace.format();
    this.links = linksOf(shards, 0, post);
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

  get freeableBytes(): number {
    return freeableBytesOf(this.keyspaces);
  }

  /** Lets the main thread know the stream for replicas before shards open it. `makeRoom` is for a shard's log of it that is full. */
  prepareStream(stream: StreamHandle, makeRoom: (shard: number) => void): void {
    this.#makeRoom = makeRoom;
    this.#mainShards?.prepareStream(stream, makeRoom);
  }

  announceTaps(taps: readonly TapHandle[]): void {
    this.#mainShards?.taps.follow(taps);
  }

  makeRoomInStream(): void {
    for (let shard = 0; shard < this.links.length; shard++) this.#makeRoom?.(shard);
  }

  /** Makes room in all logs that the main thread reads. */
  makeRoom(): void {
    this.makeRoomInStream();
    for (const makeRoom of this.feedReaders) makeRoom();
  }

  /** Returns the shards as the main thread executes on them. */
  forDoor(clock: Clock, onReport: (report: CommandReport) => void): ThreadShards {
    const { control, keyspaces, effectLogs, stats, memory: { lanes } } = this;
    const shards = { control, keyspaces, effectLogs, stats, lanes };
    const makeRoom = (): void => this.feedReaders.forEach((each) => each());
    return (this.#mainShards = new ThreadShards(shards, clock, onReport, undefined, { makeRoom }));
  }
}

/** Returns any 32 bits. */
function randomSeed(): number {
  return systemRandom(4).readInt32LE();
}
