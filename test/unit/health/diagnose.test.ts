/** Doctor's diagnosis of readings that test/doctor/live.test.ts has recorded, and of variations of them. */
import { expect, test } from 'vitest';
import type { HostUse } from '../../../src/health/activity.ts';
import { diagnose } from '../../../src/health/diagnose.ts';
import { Watch } from '../../../src/health/watch.ts';
import { loadRecording, problemLines } from '../../doctor/recordings.ts';
import { healthyLoads, incidents } from '../../doctor/scenes.ts';

test.each(Object.entries(incidents))('%s is named, and no cause ranks above it', (scene, [named]) => {
  const symptoms = /^(slow-requests|cpu-starved) /;
  expect(problemLines(loadRecording(scene)).find((line) => !symptoms.test(line))).toMatch(named);
});

test.each(Object.keys(healthyLoads))('%s gets no finding', (scene) => {
  expect(problemLines(loadRecording(scene))).toEqual([]);
});

test.each(Object.keys({ ...incidents, ...healthyLoads }))('all resources are measured in %s', (scene) => {
  const diagnosis = diagnose(loadRecording(scene), 'node');
  expect(diagnosis.checked.map(({ resource }) => resource).join(' ')).toBe(
    'commands CPU locks memory keys queues disk connections buffers replicas',
  );
  expect(JSON.stringify(diagnosis)).not.toMatch(/NaN|undefined|Infinity/);
});

/** Returns lines of INFO, or figures of the host, for the reading with this index. */
type Change = (i: number) => string | Partial<HostUse>;

const evictions = (i: number) => `maxmemory:90000000 evicted_keys:${i} keyspace_hits:${9000 * i}`;
const slowing = (i: number) => 100 * i + 300 * Math.min(i, 2);

test.each<[string, Change, string[]]>([
  ['swapping', (i) => ({ swappedBytes: 1e9, majorFaults: 500 * i }), ['swapping']],
  ['unused pages in swap', () => ({ swappedBytes: 1e7, majorFaults: 500 }), []],
  ['a small container', () => ({ memoryBytes: 5e7 }), ['host-memory-full']],
  ['a full disk', () => ({ disk: { freeBytes: 1e7, sizeBytes: 1e10 } }), ['disk-nearly-full']],
  ['a disk that fills', (i) => ({ disk: { freeBytes: 5e9 - 1e8 * i, sizeBytes: 1e10 } }), ['disk-filling']],
  ['slow syncs', (i) => `aof_delayed_fsync:${i}`, ['slow-syncs']],
  ['a failing disk for cold values', () => 'cold_last_write_status:err', ['cold-write-failed']],
  ['fragmentation', () => 'allocator_frag_bytes:900000000', ['fragmented']],
  ['a full shard', () => 'shard3:used_bytes=17000000000', ['shard-full']],
  ['waits for locks', (i) => `lock_wait_usec:${400_000 * i}`, ['lock-contention']],
  ['threads that are busy and keep up', () => 'door:busy_percent=85', []],
  ['threads at their limit', () => 'door:busy_percent=95', ['main-thread-busy']],
  ['eviction from a cache that hits', (i) => `${evictions(i)} maxmemory_policy:allkeys-lru`, []],
  ['eviction of sessions', (i) => `${evictions(i)} maxmemory_policy:volatile-lru`, ['evicting']],
  [
    'growth under a load that slows down',
    (i) => `db1:keys=${slowing(i)},expires=0 total_commands_processed:${slowing(i)}`,
    ['growing-prefix'],
  ],
  ['rejected connections', (i) => `rejected_connections:${i}`, ['connections-rejected']],
  ['evicted clients', (i) => `evicted_clients:${i}`, ['clients-evicted']],
  ['oversized requests', (i) => `client_query_buffer_limit_disconnections:${i}`, ['input-limit']],
  ['growing buffers', (i) => `mem_clients_normal:${2e7 * i}`, ['buffers-growing']],
  ['errors of the past', () => 'errorstat_OOM:count=900 rejected_connections:70 sync_full:9', []],
  ['CONFIG RESETSTAT', (i) => `errorstat_OOM:count=${i < 3 ? 900 : 0}`, []],
  ['scripts that are loaded once', (i) => `errorstat_NOSCRIPT:count=${i < 3 ? 0 : 50}`, []],
  ['a short pause', (i) => `paused_reason:${i === 2 ? 'client_pause' : 'none'}`, ['paused']],
  ['one import', (i) => `db1:keys=${i < 3 ? 0 : 90_000},expires=0`, []],
  ['a key space that fills and levels off', (i) => `db1:keys=${64_000 - (64_000 >> i)},expires=0`, []],
  ['a purge', (i) => `db1:keys=${90_000 - 9000 * i},expires=0 cmdstat_del:calls=${i},usec=${i}`, ['mass-deletion']],
  ['a new replica', (i) => (i < 3 ? '' : 'sync_full:1 slave0:ip=a,port=1,state=send_bulk'), []],
  ['a replica that leaves', (i) => (i < 3 ? 'slave0:ip=a,port=1,state=online' : ''), ['replica-lost']],
  ['a silent primary', () => 'master_link_status:up master_last_io_seconds_ago:30', ['primary-silent']],
])('a light load with %s', (_, change, codes) => {
  const readings = loadRecording('light-load').readings.map((reading, i) => {
    const changed = change(i);
    if (typeof changed !== 'string') return { ...reading, host: { ...reading.host!, ...changed } };
    return { ...reading, cpu: undefined, info: [reading.info, ...changed.split(' ')].join('\r\n') };
  });
  expect(diagnose(new Watch(readings), 'node').problems.map(({ code }) => code)).toEqual(codes);
});

test('a user without INFO is not told that anything was checked', () => {
  expect(diagnose(new Watch([0, 5000].map((atMs) => ({ address: '', atMs }))), 'node').checked).toEqual([]);
});
