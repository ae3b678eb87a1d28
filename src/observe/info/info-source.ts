/**
 * The parts of the node that INFO and similar commands read, as plain shapes, so that the sections can be tested without a node.
 * Everything here is answered from shared memory or the door's own state, so a busy shard delays nothing.
 */
import type { Incidents } from '../../base/incidents.ts';
import type { DoorFigures } from '../../channel/door-figures.ts';
import type { Doors } from '../../commands/call/doors.ts';
import type { LogControl } from '../../effects/log-control.ts';
import type { ShardStats } from '../../channel/shard-stats.ts';
import type { Group } from '../../commands/call/group.ts';
import type { Broker } from '../../messages/broker.ts';
import type { TrackedClient, Tracking } from '../../messages/tracking.ts';
import type { ConfigValues } from '../../config/options.ts';

/** The copies of data in `dir` that nothing deletes. */
export interface SetAsideFiles {
  /** The largest ones, as paths from `dir`. */
  readonly names: readonly string[];
  readonly bytes: number;
  /** What is left of their disk. */
  readonly freeBytes: number;
}

export interface ShardMemory {
  readonly usedBytes: number;
  /** The size of all pages that are in use, including the free room in them. */
  readonly reservedBytes: number;
  /** The size of all pages whose memory the system counts as the process's. */
  readonly residentBytes: number;
  usedByPurpose(): { readonly table: number; readonly index: number; readonly entry: number; readonly value: number; readonly structure: number };
}

/** The values of a shard that are on disk. */
export interface ShardColdValues {
  readonly valueCount: number;
  readonly aliveBytes: number;
  readonly fileBytes: number;
  readonly writtenBytes: number;
  readonly readCount: number;
  /** The number of values for which the shard waited, how long that took together, and the longest time. */
  readonly waitCount: number;
  readonly waitedMs: number;
  readonly longestWaitMs: number;
  /** What other threads have read for the shard. */
  readonly ahead: { readonly readCount: number; readonly readMs: number; readonly longestReadMs: number };
  readonly errno: number;
}

export type CompressionFigure = 'bytes' | 'savedBytes' | 'compressions' | 'failures' | 'decompressions';

export interface ShardKeys {
  readonly arena: ShardMemory;
  readonly databaseCount: number;
  /** The number of keys that clients wait for, and of those whose removal somebody has to hear of. */
  readonly waits: { readonly lineCount: number; readonly anyChangeLineCount: number };
  readonly unlinked: { readonly pendingCount: number; readonly freedCount: number; readonly uncountedBytes: number };
  readonly accounts: { usedBytes(db: number): number };
  /** Keys that are never evicted. */
  readonly blessings: { count(db: number): number };
  /** Undefined where all values are in memory. */
  readonly cold?: ShardColdValues | undefined;
  readonly compressed?: { readonly count: number; readonly dictionaryCount: number; figure(name: CompressionFigure): number };
  keyCount(db: number): number;
  volatileCount(db: number): number;
  /** The number of keys that the node removes by itself though it is a replica. */
  ownExpiringCount(db: number): number;
  expiringFieldsCount(db: number): number;
}

interface RingFill {
  readonly capacityBytes: number;
  readonly filledBytes: number;
}

/** The fill of one shard's rings. The door writes requests and reads replies. */
export interface ShardRings {
  readonly requests: RingFill;
  readonly replies: RingFill;
  readonly effects: { readonly written: number; readonly consumed: number } | undefined;
}

interface ScriptFigures {
  readonly count: number;
  readonly usedBytes: number;
  readonly evictedCount: number;
  readonly functions: { readonly libraries: readonly unknown[]; readonly functionCount: number; readonly usedBytes: number };
}

/** Work that writes files anew now and then. */
interface DiskWork {
  readonly startedMs: number | undefined;
  readonly lastDurationMs: number | undefined;
  /** The number of times that it succeeded. */
  readonly count: number;
}

/** What doors are asked only if their figures say that there is something. */
export interface ObservedTasks {
  /** Returns for each client that watches keys, those with their databases. */
  watchedKeys(): ReadonlySet<string>[];
  /** Returns the addresses and users that were too fast. */
  throttled(): { readonly kind: string; readonly name: string; readonly connectionCount: number; readonly commandCount: number }[];
  resetThrottled(): void;
}

export interface InfoSource {
  readonly config: { readonly values: ConfigValues; readonly filePath: string | undefined };
  readonly version: string;
  readonly runId: string;
  /** The service manager that started the process, or `no`. */
  readonly supervisedBy: string;
  readonly startedMs: number;
  /** When the certificates in use expire, by their kind: `server`, `client` or `ca`. */
  readonly certificateEnds?: ReadonlyMap<string, number>;
  readonly logControl: Pick<LogControl, 'refusal' | 'keeper' | 'slowSyncCount'>;
  readonly disk?: { readonly isStalled: boolean; readonly holdsReplies: boolean };
  readonly pool: {
    readonly keyspaces: readonly ShardKeys[];
    readonly stats: readonly ShardStats[];
    readonly links: readonly ShardRings[];
    readonly control: {
      readonly scripts: ScriptFigures;
      readonly memory: { readonly process: { readonly roomBytes: ArrayLike<number>; readonly dataBytesMax: number } };
    };
    /** An estimate of the memory that compression or the disk could free. */
    readonly freeableBytes?: number;
  };
  /** Counters of commands that were executed by the door, and of the door's own thread. */
  readonly stats: ShardStats;
  readonly door: {
    readonly loading: boolean;
    readonly sessions: { readonly count: number };
    readonly throttle: { readonly connectionCount: number };
    readonly pause: { view(): { readonly reason: string; readonly holds: string; readonly leftMs: number } };
  };
  readonly auditLog?: { fields(): readonly (readonly [name: string, value: string | number])[] };
  readonly keySurveys?: { readonly histograms: ReadonlyMap<number, readonly (readonly number[])[]> };
  readonly indexes?: { readonly cutResults: Incidents; infoFields(): [name: string, value: string | number][] };
  readonly workers?: { readonly startFailures: Incidents };
  readonly tracking: Pick<Tracking<TrackedClient>, 'prefixCount'>;
  readonly messages: Pick<Broker, 'nameCount'>;
  /** All front doors. `links` and `stats` are of those that have threads of their own. */
  readonly doors: Pick<Doors<ObservedTasks>, 'each' | 'ask'> & {
    readonly figures: DoorFigures;
    readonly links: readonly { readonly connectionCount: number }[];
    readonly stats: readonly ShardStats[];
  };
  readonly threads: { readonly workerPercents: readonly number[]; readonly movedCount: number };
  /** What serves sockets without Node; undefined where Node's own sockets are used. */
  readonly wire?: { readonly turnCount: number; readonly driverName: string } | undefined;
  readonly cluster: { links(): readonly { readonly waitingBytes: number }[] } | undefined;
  readonly group?: Pick<Group, 'view'> &
    { readonly files: Pick<Group['files'], 'report' | 'tlsError'> } | undefined;
  readonly persistence?: {
    /** The load that is under way; undefined if there is none. */
    readonly loading: { readonly startMs: number; readonly totalBytes: number; readonly loadedBytes: number } | undefined;
    /** The writing of snapshots, and the compaction of append-only files. */
    readonly saves: DiskWork & {
      readonly lastSavedMs: number;
      readonly hasFailed: boolean;
      readonly lastError: string;
      readonly failureCount: number;
      readonly changesSince: number;
    };
    readonly compaction: DiskWork & { readonly failureCount: number };
    readonly backup: { readonly isRunning: boolean };
    /** What has become of the data files, or ''; and a file with newer data than the start has loaded. */
    readonly directory?: { readonly loss: string; readonly setAside: SetAsideFiles | undefined };
    /** Whether append-only files are in force. */
    readonly isLogging: boolean;
    /** The keys that were taken from dump.rdb at the start. */
    readonly dump: { readonly keyCount: number; readonly expiredCount: number } | undefined;
  } | undefined;
  readonly listeners: { readonly rejectedCount: number; readonly fastOpen: string } | undefined;
  /** The session of HOTKEYS, which may be over. */
  readonly hotKeys: { readonly isThere: boolean; readonly isActive: boolean; readonly countingMs: number };
  /** What is counted for `hotkeys-top-k`, with the last window that is over. */
  readonly keyWindows: { readonly isOn: boolean; readonly latest: { readonly sampleCount: number; readonly passedMs: number } | undefined };
  /** The connections that MIGRATE keeps for its next use. */
  readonly keyMigrations: { readonly cachedCount: number };
  /** Returns the errors with which clients' commands are rejected now, by their first words. */
  rejections?(): readonly string[];
  connectionsReceived: number;
}

/** Returns the number of bytes of keys, values and their indexes in all shards, which `maxmemory` limits. */
export function usedBytesOf({ pool }: InfoSource): number {
  return pool.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
}

/** Returns a counter summed over all shards and doors. */
export function counted({ pool, stats, doors }: InfoSource, counter: number): number {
  return stats.get(counter) + sumOver(doors.stats, counter) + sumOver(pool.stats, counter);
}

function sumOver(stats: readonly ShardStats[], counter: number): number {
  let sum = 0;
  for (let i = 0; i < stats.length; i++) sum += stats[i]!.f64[counter]!;
  return sum;
}

/** Returns the counters of every door and shard. */
export function allStats({ pool, stats, doors }: InfoSource): readonly ShardStats[] {
  return [stats, ...doors.stats, ...pool.stats];
}
