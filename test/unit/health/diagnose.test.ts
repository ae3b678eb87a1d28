/** Doctor's diagnosis of readings that test/timing/doctor.test.ts has recorded, and of variations of them. */
import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ClientActivity, HostUse, NodeActivity } from '../../../src/health/activity.ts';
import { diagnose, type NodeDiagnosis } from '../../../src/health/diagnose.ts';
import { joinProblems } from '../../../src/health/join-problems.ts';
import { Watch } from '../../../src/health/watch.ts';
import { isLong, sized } from '../../support/long-run.ts';
import { linesOf, loadRecording, problemLines } from '../../doctor/recordings.ts';
import { healthyLoads, incidents } from '../../doctor/scenes.ts';

const diagnoses = new Map<string, NodeDiagnosis>();

function diagnosisOf(scene: string): NodeDiagnosis {
  if (!diagnoses.has(scene)) diagnoses.set(scene, diagnose(loadRecording(scene), 'node'));
  return diagnoses.get(scene)!;
}

test.each(Object.entries(incidents))('%s is named, and no cause ranks above it', (scene, [named]) => {
  const symptoms = /^(slow-requests|cpu-starved) /;
  expect(linesOf(diagnosisOf(scene)).find((line) => !symptoms.test(line))).toMatch(named);
});

test.each(Object.keys(healthyLoads))('%s gets no finding', (scene) => {
  expect(linesOf(diagnosisOf(scene))).toEqual([]);
});

test.each(Object.keys({ ...incidents, ...healthyLoads }))('all resources are measured in %s', (scene) => {
  const diagnosis = diagnosisOf(scene);
  expect(diagnosis.checked.map(({ resource }) => resource).join(' ')).toBe(
    'commands CPU locks memory keys queues disk connections buffers replicas',
  );
  expect(JSON.stringify(diagnosis)).not.toMatch(/NaN|undefined|Infinity/);
});

/** The cost of a diagnosis grows with INFO, so the small size has a shorter one. A missing field counts as 0. */
const lightReadings = loadRecording('light-load').readings.map((reading) => ({
  ...reading,
  info: isLong ? reading.info! : reading.info!.replaceAll(/^\w+:0\r\n/gm, ''),
}));

/** Returns lines of INFO, or figures of the host, for the reading with this index. */
type Change = (i: number) => string | Partial<HostUse>;

const evictions = (i: number) => `maxmemory:90000000 evicted_keys:${i} keyspace_hits:${9000 * i}`;
const nearlyFull = 'used_memory:950000 maxmemory:1000000 maxmemory_policy:volatile-lru';
const fullDatabase = 'database_1:used_bytes=95,max_bytes=100,policy=volatile-lru';
const filling = (i: number) => `db1:keys=${900 * i},expires=0 used_memory:${1e7 * i}`;
const refused = (name: string, count: number) =>
  `errorstat_NOPERM:count=${count} cmdstat_${name}:rejected_calls=${count}`;
const gaining = (i: number, bytes: number) => `db1:keys=${100 * i},expires=0 used_memory:${bytes + 1000 * i}`;
const slowing = (i: number) => 100 * i + 300 * Math.min(i, 2);

test.each<[string, Change, string[]]>([
  ['swapping', (i) => ({ swappedBytes: 1e9, majorFaults: 500 * i }), ['swapping']],
  ['unused pages in swap', () => ({ swappedBytes: 1e7, majorFaults: 500 }), []],
  ['a small container', () => ({ memoryBytes: 5e7 }), ['host-memory-full']],
  [
    'a process that is too small for its maxmemory',
    () => 'used_memory:950000 maxmemory:5000000 maxmemory_room:1000000 maxmemory_policy:allkeys-lru',
    ['host-memory-full'],
  ],
  [
    'a process with room for its maxmemory',
    () => 'used_memory:950000 maxmemory:1000000 maxmemory_room:1010000 maxmemory_policy:allkeys-lru',
    [],
  ],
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
  ['a database that grows modestly', (i) => `${gaining(i, 1e8)} maxmemory:${2e9}`, []],
  ['the same growth near the limit', (i) => `${gaining(i, 1e8)} maxmemory:${2e8}`, ['growing-prefix']],
  ['the same growth from next to nothing', (i) => `${gaining(i, 1e6)} maxmemory:${2e9}`, ['growing-prefix']],
  ['rejected connections', (i) => `rejected_connections:${i}`, ['connections-rejected']],
  ['evicted clients', (i) => `evicted_clients:${i}`, ['clients-evicted']],
  ['oversized requests', (i) => `client_query_buffer_limit_disconnections:${i}`, ['input-limit']],
  ['commands that fail on a replica', (i) => `unexpected_error_replies:${i}`, ['replica-diverged']],
  ['the same on a standby', (i) => `unexpected_error_replies:${i} archive_standby_errors:${i}`, ['replica-diverged']],
  ['keys that cannot be indexed', (i) => `search_errors_indexing_failures:${i}`, ['indexing-failed']],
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
  ['a disk that stalls for a while', (i) => `disk_stalled:${Number(i === 2)} disk_holds_replies:1`, ['disk-stalled']],
  ['a snapshot that fails once', (i) => `rdb_last_bgsave_status:${i === 2 ? 'err' : 'ok'}`, ['snapshot-failed']],
  ['nothing to evict', () => `${nearlyFull} db1:keys=90000,expires=0`, ['memory-nearly-full']],
  ['enough to evict', () => `${nearlyFull} db1:keys=90000,expires=50000`, []],
  ['nothing to evict in a database', () => `${fullDatabase} db1:keys=9,expires=0`, ['database-full']],
  ['enough to evict in a database', () => `${fullDatabase} db1:keys=9,expires=5`, []],
  ['a cache that warms up', (i) => `${filling(i)} maxmemory:${1e9} maxmemory_policy:allkeys-lru`, []],
  [
    'a database that warms up',
    (i) => `${filling(i)} database_1:used_bytes=${1e7 * i},max_bytes=${1e9},policy=allkeys-lru`,
    [],
  ],
  [
    'a cache that outgrows its host',
    (i) => `used_memory:${1e8 * i} maxmemory:${1e12} maxmemory_policy:allkeys-lru`,
    ['memory-filling'],
  ],
  ['MEMORY USAGE of large keys', (i) => `cmdstat_memory|usage:calls=${9 * i},usec=${2e5 * i}`, ['slow-command']],
  ['a user without CLIENT SETINFO', (i) => refused('client|setinfo', 2 * i), []],
  ['a user without HSET', (i) => refused('hset', 2 * i), ['commands-failing']],
])('a light load with %s', (_, change, codes) => {
  expect(codesOf(lightLoad(change))).toEqual(codes);
});

test('every counter of errors in INFO and CLUSTER INFO shows in the diagnosis', () => {
  const writers = '{observe/info/*,server/audit/*,server/node-indexes,cluster/cluster-info}.ts';
  const sources = globSync(`${import.meta.dirname}/../../../src/${writers}`).map((path) => readFileSync(path, 'utf8'));
  const names = new Set(sources.join().match(/(?<=\['|`|[{,] )[a-z]+_[a-z_]+(?=', |:)/g));
  const errors = /_err$|errors|error_replies|failures|rejected|denied|dropped|lost_|disconnections|delayed|exceeded$/;
  const counters = [...names].filter((name) => errors.test(name));
  const unchanged = diagnosisWith('unknown');
  expect(counters.length).toBeGreaterThanOrEqual(20);
  expect(counters.filter((name) => diagnosisWith(name) === unchanged)).toEqual([]);
});

test.each([
  ['unexpected_error_replies:2', 'the data may differ'],
  ['lost_repl_bytes:90 lost_repl_commands:3', 'lacks 3 writes'],
  ['audit_status:ok audit_lost_lines:7', 'has lost lines'],
])('%s from before the watch gets a note', (fields, text) => {
  const { problems, notes } = diagnose(new Watch(lightLoad(() => fields)), 'node');
  expect([problems, notes.join()]).toEqual([[], expect.stringContaining(text)]);
});

test('a single refusal gets a note', () => {
  const { problems, notes } = diagnose(new Watch(lightLoad((i) => refused('hset', Number(i > 2)))), 'node');
  expect(problems).toEqual([]);
  expect(notes.join()).toContain('Commands fail with NOPERM');
});

test('stalls are not called absent while they are not measured', () => {
  const texts = [50, 0].map((ms) =>
    JSON.stringify(diagnose(new Watch(lightLoad(() => `latency_target_ms:${ms}`)), '')),
  );
  expect(texts.map((text) => text.includes('no stalls'))).toEqual([true, false]);
});

test.each([1, 2, 7])('a member that has restarted %i readings ago gets no finding from its clock', (count) => {
  const { readings } = loadRecording('light-load');
  const earlier = readings.map((reading) => ({ ...reading, atMs: reading.atMs + 1e6 }));
  expect(problemLines(new Watch([...earlier, ...readings.slice(-count)]))).toEqual([
    expect.stringMatching(/^not-examined .* has restarted/),
  ]);
});

test('a MONITOR that ends during the watch is named', () => {
  const { readings, last } = loadRecording('monitor');
  expect(codesOf(readings.with(readings.length - 1, { ...last, clients: { count: 0, notable: [] } }))).toContain(
    'monitor',
  );
});

test('a user without INFO is not told that anything was checked', () => {
  expect(diagnose(new Watch([0, 5000].map((atMs) => ({ address: '', atMs }))), 'node').checked).toEqual([]);
});

test.each([
  ['eval', /^long-script .* EVAL from .*name culprit.* SCRIPT KILL/],
  ['sort', /^slow-command .* SORT from .*name culprit/],
])('%s is named with its client while it still runs', (command, named) => {
  const waiting = { isUnanswered: true, idleSeconds: 4, command: 'get' };
  const others = [
    waiting,
    waiting,
    { command: 'eval', idleSeconds: 90 },
    { ...waiting, isBlocked: true, idleSeconds: 90 },
  ];
  const watch = withClients(
    () => 'oldest_request:usec=4500000,cause=shard',
    () => [...others, { ...waiting, command, name: 'culprit' }],
  );
  expect(problemLines(watch)[0]).toMatch(named);
});

test.each([
  ['eval', 500, false],
  ['exec', 500, false],
  ['eval', 0, true],
])('%s with many commands in it, %i times over several shards: a hot shard is %s', (name, wideCount, isHot) => {
  const readings = lightLoad(
    (i) =>
      `total_commands_processed:${3e5 * i} shard0:commands=${3e5 * i},leases=${wideCount * i} ` +
      `cmdstat_${name}:calls=${500 * i},usec=${2e5 * i}`,
  );
  expect(codesOf(readings.map((reading) => ({ ...reading, hot: [] }))).includes('hot-shard')).toBe(isHot);
});

test('misses are put down to a reader, and evictions to a writer', () => {
  const watch = withClients(
    (i) => `evicted_keys:${i} keyspace_misses:${900 * i} cmdstat_get:calls=${900 * i}`,
    (i) => [
      { name: 'reader', command: 'get', commandCount: 900 * i, sentBytes: 1e4 * i, receivedBytes: 1e6 * i },
      { name: 'writer', command: 'set', commandCount: 2000 * i, sentBytes: 1e5 * i },
    ],
  );
  expect(diagnose(watch, 'node').notes).toContainEqual(expect.stringMatching(/^Most reads miss.*name reader/));
  expect(problemLines(watch)).toEqual([expect.stringMatching(/^evicting .*name writer/)]);
});

const waits = (i: number) => `count=${i},usec=${1e6 * i},slow_count=${i},slow_usec=${1e6 * i}`;
const stream = (i: number) => `master_repl_offset:${100 * i} slave0:ip=a,port=1,state=online,offset=0`;

test('a replica that has stopped confirming comes before the waits for it, for which no client is blamed', () => {
  const readings = lightLoad((i) => `requeststat_total:${waits(i)} requeststat_replicas:${waits(i)} ${stream(i)}`);
  const problems = joinProblems(diagnose(new Watch(readings), 'node').problems);
  expect(problems.map(({ code }) => code)).toEqual(['replica-lagging', 'slow-requests']);
  expect(problems[1]!.evidence).toMatch(/waiting for replicas\.$/);
});

test('a primary is not named as a client of its replica', () => {
  const watch = loadRecording('large-writes');
  const { address } = watch.logged('largeRequests')[0]!.client;
  const link = `master_host:${address.replace(':', '\r\nmaster_port:')}`;
  const readings = watch.readings.map((reading) => ({ ...reading, info: `${reading.info}\r\n${link}` }));
  expect(problemLines(new Watch(readings)).join()).toContain(`It was replicated from ${address}.`);
});

function withClients(change: Change, clientsAt: (i: number) => Partial<ClientActivity>[]): Watch {
  const readings = lightLoad(change);
  const usual = { ...readings[0]!.clients!.notable[0]!, isBlocked: false };
  const notableAt = (i: number) => clientsAt(i).map((client, id) => ({ ...usual, id, ...client }));
  return new Watch(readings.map((reading, i) => ({ ...reading, clients: { count: 9, notable: notableAt(i) } })));
}

function lightLoad(change: Change): NodeActivity[] {
  return lightReadings.map((reading, i) => {
    const changed = change(i);
    if (typeof changed !== 'string') return { ...reading, host: { ...reading.host!, ...changed } };
    return { ...reading, cpu: undefined, info: [reading.info, ...changed.split(' ')].join('\r\n') };
  });
}

function codesOf(readings: readonly NodeActivity[]): string[] {
  return diagnose(new Watch(readings), 'node').problems.map(({ code }) => code);
}

function diagnosisWith(counter: string): string {
  // A refused partial sync is followed by a full one, and an incident has its age.
  const readings = lightLoad((i) => `${counter}:${i} sync_full:${i} ${counter}_seconds_ago:0`);
  const watch = new Watch(readings.slice(sized(-3, 0)));
  return JSON.stringify(diagnose(watch, 'node', { info: `${counter}:1`, nodes: '' }));
}
