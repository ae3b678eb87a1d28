/** A node as the observer sees one: counters to be set by tests, two shards, clients with traffic. */
import { DoorFigures, Figure } from '../../../src/channel/door-figures.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { ShardStats } from '../../../src/channel/shard-stats.ts';
import { defaultValues } from '../../../src/config/options.ts';
import type { ConfigValues } from '../../../src/config/options.ts';
import type { InfoSource, ShardKeys } from '../../../src/observe/info/info-source.ts';
import type { ReplicationFigures } from '../../../src/observe/replication-figures.ts';
import { twoViews } from '../channel/two-views.ts';

export const commandNames = ['get', 'set', 'config', 'debug', 'config|get', 'debug', 'debug'];

export interface FakeShard {
  keys: number[];
  volatile: number[];
  entryBytes: number;
  indexBytes: number;
  /** The bytes of free pages that the system has not got back. */
  freeBytes: number;
}

export class FakeNode implements InfoSource {
  readonly values: { -readonly [Name in keyof ConfigValues]: ConfigValues[Name] } = { ...defaultValues() };
  readonly config = { values: this.values, filePath: undefined };
  readonly version = '7.4.0';
  readonly runId = 'f'.repeat(40);
  readonly supervisedBy = 'systemd';
  readonly startedMs = 1_700_000_000_000;
  readonly logControl = LogControl.create();
  readonly shards: FakeShard[] = Array.from({ length: 2 }, () => ({ keys: [0, 0], volatile: [0, 0], entryBytes: 0, indexBytes: 128, freeBytes: 0 }));
  readonly stats = ShardStats.create(commandNames.length);
  readonly pool = {
    control: {
      scripts: {
        count: 0, usedBytes: 0, evictedCount: 0, functions: { libraries: [], functionCount: 0, usedBytes: 0 },
      },
      memory: { process: { roomBytes: [0], dataBytesMax: 0 } },
    },
    keyspaces: this.shards.map(keysOf),
    stats: this.shards.map(() => ShardStats.create(commandNames.length, 2)),
    links: this.shards.map(() => ({
      requests: { capacityBytes: 4096, filledBytes: 64 }, replies: { capacityBytes: 4096, filledBytes: 32 },
      effects: { written: 2 ** 31 - 10, consumed: 2 ** 31 - 30 },
    })),
  };
  /** The main thread's door, and one more. */
  readonly threads = { workerPercents: [], movedCount: 0 };
  readonly doors = { figures: twoViews((layout) => new DoorFigures(layout, 2))[0], links: [], stats: [], each: () => [], ask: () => Promise.resolve([]) };
  readonly door = {
    loading: false,
    sessions: { count: 3 },
    pause: { view: () => ({ reason: 'none', holds: 'none', leftMs: 0 }) },
    throttle: { connectionCount: 0 },
  };
  readonly messages = { nameCount: () => 0 };
  readonly tracking = { prefixCount: 0 };
  readonly cluster = { links: () => [{ waitingBytes: 70 }, { waitingBytes: 7 }] };
  readonly listeners = { rejectedCount: 5, fastOpen: 'off' };
  readonly keyMigrations = { cachedCount: 4 };
  persistence: InfoSource['persistence'];
  hotKeys = { isThere: true, isActive: true, countingMs: 2.5 };
  keyWindows: InfoSource['keyWindows'] = { isOn: false, latest: undefined };
  readonly replication = {
    figures: (): ReplicationFigures => ({
      history: { id: 'a'.repeat(40), offset: 0, formerId: '0'.repeat(40), formerEnd: -1 }, following: undefined, replicas: [], backlog: undefined,
      failover: 'no-failover', stopsAtMs: undefined, syncs: { full: 0, continued: 0, refused: 0 },
    }),
  };
  connectionsReceived = 7;

  setTraffic(door: number, receivedBytes: number, writtenBytes: number, inputBytes = 0, outputBytes = 0): void {
    const figures = this.doors.figures.ofDoors[door]!;
    figures[Figure.receivedBytes] = receivedBytes;
    figures[Figure.writtenBytes] = writtenBytes;
    figures[Figure.largestInputBytes] = inputBytes;
    figures[Figure.largestOutputBytes] = outputBytes;
    figures[Figure.bufferBytes] = inputBytes + outputBytes;
  }
}

function keysOf(shard: FakeShard): ShardKeys {
  return {
    databaseCount: shard.keys.length,
    waits: { lineCount: 0, anyChangeLineCount: 0 },
    unlinked: { pendingCount: 0, freedCount: 0, uncountedBytes: 0 },
    accounts: { usedBytes: (db) => (db === 0 ? shard.entryBytes : 0) },
    blessings: { count: () => 0 },
    keyCount: (db) => shard.keys[db]!,
    volatileCount: (db) => shard.volatile[db]!,
    ownExpiringCount: () => 0,
    expiringFieldsCount: () => 0,
    arena: {
      get usedBytes() { return shard.entryBytes + shard.indexBytes; },
      get reservedBytes() { return Math.ceil((shard.entryBytes + shard.indexBytes) / 65_536) * 65_536; },
      get residentBytes() { return this.reservedBytes + shard.freeBytes; },
      usedByPurpose: () => ({ entry: shard.entryBytes, table: 0, value: 0, structure: 0, index: shard.indexBytes }),
    },
  };
}
