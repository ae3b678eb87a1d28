/** INFO: which sections a request means, and that every figure comes from where it is counted. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Clock } from '../../../src/base/clock.ts';
import { Figure } from '../../../src/channel/door-figures.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { Observer } from '../../../src/observe/observer.ts';
import { commandNames, FakeNode } from './fake-node.ts';

const nowMs = 1_700_000_100_000.25;
let node: FakeNode;
let observer: Observer;

beforeEach(() => {
  node = new FakeNode();
  observer = new Observer(node, commandNames, node.startedMs);
});

describe('sections', () => {
  it.each<[string[], string[]]>([
    [[], ['Server', 'Clients', 'Memory', 'Persistence', 'Threads', 'Stats', 'Replication', 'CPU', 'Hotkeys', 'Modules', 'Errorstats', 'Requests', 'Cluster', 'Databases', 'Keyspace', 'Throttling', 'Shards']],
    [['default'], titles().filter((title) => !['Commandstats', 'Latencystats', 'Requeststats'].includes(title))],
    [['all'], titles()],
    [['EVERYTHING'], titles()],
    [['keyspace', 'Server'], ['Server', 'Keyspace']],
    [['server', 'server', 'nonsense'], ['Server']],
    [['default', 'commandstats'], titles().filter((title) => title !== 'Latencystats' && title !== 'Requeststats')],
    [['module_list'], ['Modules']],
    [['nonsense'], []],
  ])('of INFO %j', (wanted, expected) => {
    expect([...observer.info(wanted, nowMs).matchAll(/^# (\w+)\r$/gm)].map(([, title]) => title)).toEqual(expected);
  });

  it('are written in slices, between which the thread goes on, and without waiting in place for doors', async () => {
    node.doors.figures.ofDoors[1]![Figure.watchingCount] = 2;
    Object.assign(node.doors, { each: undefined, ask: () => Promise.resolve([[new Set(['0 a'])], [new Set(['0 a', '0 b'])]]) });
    let [uptimeMs, hasHadTurn] = [0, false];
    setImmediate(() => { hasHadTurn = true; });
    const text = await observer.infoInSlices(['clients', 'cluster'], { now: () => nowMs, uptimeMs: () => uptimeMs++ } as Clock);
    expect(hasHadTurn).toBe(true);
    expect(text).toMatch(/^# Clients\r\n[^]*watching_clients:2\r\n[^]*total_watched_keys:2\r\n[^]*\r\n\r\n# Cluster\r\ncluster_enabled:0\r\n$/);
  });

  it("that many want in slices share the doors' answers, but none from before the call", async () => {
    node.doors.figures.ofDoors[1]![Figure.watchingCount] = 1;
    const answers: PromiseWithResolvers<unknown>[] = [];
    Object.assign(node.doors, { ask: () => answers[answers.push(Promise.withResolvers()) - 1]!.promise });
    const clock = { now: () => nowMs, uptimeMs: () => 0 } as Clock;
    const ask = async () => /watching_clients:(\d)/.exec(await observer.infoInSlices(['clients'], clock))![1];
    const early = [ask(), ask()];
    await expect.poll(() => answers.length).toBe(1);
    const late = [ask(), ask()];
    answers[0]!.resolve([[new Set(['0 a'])]]);
    await expect.poll(() => answers.length).toBe(2);
    answers[1]!.resolve([[]]);
    expect(await Promise.all([...early, ...late])).toEqual(['1', '1', '0', '0']);
  });

  it('have current counts within one millisecond, while the time of all commands is a moment old', () => {
    const [shard, requests] = [node.pool.stats[0]!, node.doors.figures.requests[0]!.whole];
    for (const count of [1, 2]) {
      shard.set(Counter.commandsProcessed, count);
      shard.set(Counter.gcCount, count);
      shard.countCalls(0, 1, 7000);
      requests.add(100, 1, false);
      const stats = { total_commands_processed: `${count}`, eventloop_duration_cmd_sum: '7' };
      expect(fields('stats')).toMatchObject(stats);
      expect(pairs(fields('shards')['shard0']!)).toMatchObject({ commands: `${count}`, gc_count: `${count}` });
      expect(pairs(fields('requests')['request_total']!)['count']).toBe(`${count}`);
    }
    expect(fields('stats', nowMs + 21)['eventloop_duration_cmd_sum']).toBe('14');
  });

  it('lose the lines of fields that have gone', () => {
    const before = observer.info(['errorstats'], nowMs);
    node.stats.countError('NOPERM x');
    expect(observer.info(['errorstats'], nowMs)).toContain('errorstat_NOPERM:count=1');
    node.stats.reset();
    expect(observer.info(['errorstats'], nowMs)).toBe(before);
  });

  it('are apart by an empty line, and lines end with CR LF', () => {
    expect(observer.info(['cluster', 'keyspace'], nowMs)).toBe('# Cluster\r\ncluster_enabled:0\r\n\r\n# Keyspace\r\n');
  });
});

describe('INFO without arguments', () => {
  it.each<[string, () => void, number]>([
    ['a moment', () => {}, 31],
    ["a shard's command", () => node.pool.stats[1]!.add(Counter.commandsProcessed, 1), 12],
    ["a door's read", () => node.stats.add(Counter.directCommands, 1), 12],
    ["a primary's write", () => node.pool.stats[1]!.add(Counter.replicatedCommands, 1), 12],
    ['another command of the main thread', () => node.stats.add(Counter.commandsProcessed, 1), 12],
  ])('keeps the lines of shards until %s', (_, happen, laterMs) => {
    plain(10);
    node.pool.stats[0]!.set(Counter.gcCount, 55);
    expect(plain(11)).not.toContain('gc_count=55');
    happen();
    expect(plain(laterMs)).toContain('gc_count=55');
  });

  it('shares those lines with INFO all, whose counts of commands are current', () => {
    plain(10);
    node.pool.stats[0]!.set(Counter.gcCount, 55);
    node.stats.countCalls(0, 77, 0);
    const text = plain(11, ['all']);
    expect([text.includes('gc_count=55'), text.includes('calls=77,')]).toEqual([false, true]);
  });
});

describe('figures', () => {
  it('of the node', () => {
    node.values.port = 7001;
    expect(fields('server')).toMatchObject({
      redis_version: '7.4.0', redis_mode: 'standalone', tcp_port: '7001', process_id: String(process.pid), server_time_usec: '1700000100000250',
      uptime_in_seconds: '100', uptime_in_days: '0', run_id: node.runId, process_supervised: 'systemd',
    });
  });

  it('of a session of HOTKEYS last until it is forgotten', () => {
    expect(observer.info(['hotkeys'], nowMs)).toBe('# Hotkeys\r\nhotkeys-tracking-active:1\r\nhotkeys-cmd-cpu-time:2\r\n');
    node.hotKeys = { isThere: true, isActive: false, countingMs: 3 };
    expect(observer.info(['hotkeys'], nowMs)).toBe('# Hotkeys\r\nhotkeys-tracking-active:0\r\nhotkeys-cmd-cpu-time:3\r\n');
    node.hotKeys = { isThere: false, isActive: false, countingMs: 0 };
    expect(observer.info(['hotkeys'], nowMs)).toBe('# Hotkeys\r\n');
  });

  it('of memory are sums over the shards', () => {
    node.shards[0]!.entryBytes = 100_000;
    node.shards[1]!.entryBytes = 60_000;
    node.values.maxmemory = 2 ** 20;
    expect(fields('memory')).toMatchObject({
      used_memory: '160256', used_memory_human: '156.50K', used_memory_peak: '160256', used_memory_startup: '256', used_memory_overhead: '256',
      used_memory_dataset: '160000', used_memory_dataset_perc: '100.00%', allocator_active: '196608', maxmemory: '1048576', maxmemory_human: '1.00M',
      mem_aof_buffer: '40', mem_cluster_links: '77',
    });
  });

  it('of memory call fragmentation what is held and not used, and nothing of Node', () => {
    node.shards[0]!.entryBytes = 100_000;
    node.shards[1]!.freeBytes = 65_536;
    expect(fields('memory')).toMatchObject({
      allocator_allocated: '100256', allocator_active: '196608', allocator_resident: '262144', allocator_rss_bytes: '65536', allocator_rss_ratio: '1.33',
      mem_fragmentation_bytes: '161888', mem_fragmentation_ratio: '1.00',
    });
    // These free bytes are more than there is in use beside them.
    node.shards[1]!.freeBytes = Number(fields('memory')['used_memory_rss']) / 2;
    expect(Number(fields('memory')['mem_fragmentation_ratio'])).toBeCloseTo(2, 1);
  });

  it('of memory divide up what is outside the arenas, by what the threads have published', () => {
    const MB = 2 ** 20;
    for (const stats of node.pool.stats) {
      stats.set(Counter.heapResidentBytes, MB);
      stats.set(Counter.bufferBytes, 1000);
      stats.reset();
    }
    const memory = fields('memory');
    const door = pairs(fields('shards')['door']!);
    const parts = Object.entries(memory).filter(([name]) => name.startsWith('mem_process_')).map(([, bytes]) => Number(bytes));
    expect(Number(door['heap_resident_bytes'])).toBeGreaterThan(MB);
    const again = fields('memory');
    expect(Number(again['mem_process_heaps']) - node.stats.get(Counter.heapResidentBytes)).toBe(2 * MB);
    expect(Number(again['mem_process_buffers']) - node.stats.get(Counter.bufferBytes)).toBe(2000);
    expect(parts.reduce((sum, bytes) => sum + bytes)).toBeGreaterThanOrEqual(Number(memory['rss_overhead_bytes']));
  });

  it('of memory remember the peak', () => {
    node.shards[0]!.entryBytes = 1_000_000;
    observer.sample(nowMs);
    node.shards[0]!.entryBytes = 0;
    expect(fields('memory')).toMatchObject({ used_memory: '256', used_memory_peak: '1000256', used_memory_peak_perc: '0.03%' });
  });

  it('of keys are sums by database, empty ones left out', () => {
    node.shards[0]!.keys = [3, 0];
    node.shards[1]!.keys = [4, 0];
    node.shards[0]!.volatile = [1, 0];
    node.shards[1]!.volatile = [2, 0];
    node.pool.stats[0]!.setAverageTtl(0, 6000);
    node.pool.stats[1]!.setAverageTtl(0, 3000);
    expect(fields('keyspace')).toEqual({ db0: 'keys=7,expires=3,avg_ttl=4000,subexpiry=0' });
    node.shards[0]!.keys = [0, 1];
    expect(fields('keyspace')).toEqual({ db0: 'keys=4,expires=3,avg_ttl=4000,subexpiry=0', db1: 'keys=1,expires=0,avg_ttl=0,subexpiry=0' });
  });

  it('of traffic are those of all doors', () => {
    node.setTraffic(0, 1010, 2020);
    node.setTraffic(1, 1, 2, 300, 400);
    node.pool.stats[0]!.set(Counter.commandsProcessed, 5);
    node.pool.stats[1]!.set(Counter.commandsProcessed, 6);
    node.stats.set(Counter.commandsProcessed, 1);
    expect(fields('stats')).toMatchObject({
      total_connections_received: '7', total_commands_processed: '12', total_net_input_bytes: '1011', total_net_output_bytes: '2022', rejected_connections: '5',
    });
    expect(fields('memory')).toMatchObject({ mem_clients_normal: '700' });
  });

  it('of the last moments come from the samples', () => {
    for (let i = 1; i <= 16; i++) {
      node.pool.stats[1]!.set(Counter.commandsProcessed, i * 50);
      node.setTraffic(1, i * 1024, i * 2048, 100 * i, 7);
      observer.sample(node.startedMs + i * 100);
    }
    expect(fields('stats')).toMatchObject({ instantaneous_ops_per_sec: '500' });
    const { instantaneous_input_kbps: input, instantaneous_output_kbps: output } = fields('stats');
    expect([Number(input), Number(output)].map(Math.round)).toEqual([10, 20]);
    expect(fields('clients', node.startedMs + 1600)).toMatchObject({ client_recent_max_input_buffer: '1600', client_recent_max_output_buffer: '7' });
    expect(fields('clients', node.startedMs + 60_000)).toMatchObject({ client_recent_max_input_buffer: '0' });
  });

  it('of commands add up over threads and over the hidden parts of a command', () => {
    node.pool.stats[0]!.countCalls(0, 3, 30_000);
    node.pool.stats[1]!.countCalls(0, 1, 10_400);
    node.stats.countCalls(4, 1, 5000);
    node.stats.countFailed(4);
    node.stats.countRejected(3);
    node.stats.countCalls(5, 1, 1000);
    node.pool.stats[0]!.countCalls(6, 1, 2000);
    expect(fields('commandstats')).toEqual({
      cmdstat_get: 'calls=4,usec=40,usec_per_call=10.10,rejected_calls=0,failed_calls=0',
      'cmdstat_config|get': 'calls=1,usec=5,usec_per_call=5.00,rejected_calls=0,failed_calls=1',
      cmdstat_debug: 'calls=2,usec=3,usec_per_call=1.50,rejected_calls=1,failed_calls=0',
    });
  });

  it('of errors are counted by prefix, in order', () => {
    node.pool.stats[0]!.countError('WRONGTYPE Operation against');
    node.pool.stats[1]!.countError('ERR syntax error');
    node.stats.countError('ERR unknown command');
    node.stats.countError('NOAUTH Authentication required.');
    expect(Object.entries(fields('errorstats'))).toEqual([
      ['errorstat_ERR', 'count=2'], ['errorstat_NOAUTH', 'count=1'], ['errorstat_WRONGTYPE', 'count=1'],
    ]);
    expect(fields('stats')).toMatchObject({ total_error_replies: '4' });
  });

  it('of latencies are percentiles of all threads, while they are tracked', () => {
    node.values['latency-tracking-info-percentiles'] = [50, 99.9];
    for (const [stats, us, calls] of [[node.pool.stats[0]!, 3.5, 900], [node.pool.stats[1]!, 900, 99], [node.stats, 60_000, 1]] as const) {
      stats.countCalls(0, calls, us * 1000 * calls);
      stats.countLatency(0, us * 1000, calls);
    }
    expect(fields('latencystats')).toEqual({ latency_percentiles_usec_get: 'p50=4.000,p99.9=1024.000' });
    node.values['latency-tracking'] = false;
    expect(fields('latencystats')).toEqual({});
  });

  it('of shards stand a line each, with the door', () => {
    node.shards[1]!.keys = [3, 2];
    node.pool.stats[1]!.set(Counter.gcPauseMaxMs, 1.5);
    node.pool.stats[1]!.set(Counter.heapUsedBytes, 77);
    node.pool.stats[1]!.set(Counter.leases, 4);
    const { shard1, door } = fields('shards');
    expect(pairs(shard1!)).toMatchObject({
      keys: '5', used_bytes: '128', leases: '4', heap_used_bytes: '77', gc_pause_max_ms: '1.500', request_ring_bytes: '64', reply_ring_bytes: '32',
      narrow_scripts: '0', widened_scripts: '0',
    });
    expect(Number(pairs(door!)['heap_used_bytes'])).toBeGreaterThan(1e6);
    expect(Object.keys(fields('shards'))).toEqual([
      'shard0', 'shard1', 'door', 'running_doors', 'running_workers', 'moved_clients',
      'direct_commands', 'queued_commands', 'queued_by_reason', 'waited_by_reason', 'lock_waits', 'lock_wait_usec', 'main_thread',
    ]);
  });

  it('of the threads are those of the door, where it serves all clients itself', () => {
    node.door.sessions.count = 3;
    node.stats.set(Counter.socketReads, 20);
    node.stats.set(Counter.socketWrites, 10);
    node.pool.stats[1]!.set(Counter.checkedPayloads, 2);
    expect(fields('threads')).toEqual({ io_thread_0: 'clients=3,reads=20,writes=10' });
    expect(fields('stats')).toMatchObject({ dump_payload_sanitizations: '2' });
  });

  it.each([
    [50, 10, '1'], [3000, 0, '1'], [1200, 1, '1'], [2000, 250, '6'], [10_000, 100, '90'],
  ])('of a load that has taken %i ms for %i of 1000 bytes tell clients to wait %s s', (tookMs, loadedBytes, seconds) => {
    const work = { startedMs: undefined, lastDurationMs: undefined, count: 0, failureCount: 0 };
    node.persistence = {
      loading: { startMs: nowMs - tookMs, totalBytes: 1000, loadedBytes }, compaction: work, backup: { isRunning: false }, isLogging: false, dump: undefined,
      saves: { ...work, lastSavedMs: 0, hasFailed: false, lastError: '', changesSince: 0 },
    };
    expect(fields('persistence')).toMatchObject({ loading_eta_seconds: seconds });
  });

  it('of the logs tell a failing write', () => {
    node.values.appendonly = true;
    node.logControl.setError(28);
    expect(fields('persistence')).toMatchObject({ loading: '0', aof_enabled: '1', aof_last_write_status: 'err' });
  });
});

describe('CONFIG RESETSTAT', () => {
  it('begins all counts anew, of clients that stay as well', () => {
    node.setTraffic(0, 10, 20);
    node.pool.stats[0]!.countCalls(0, 3, 30_000);
    node.stats.countError('ERR x');
    node.pool.stats[0]!.set(Counter.commandsProcessed, 3);
    observer.sample(nowMs);
    observer.reset(nowMs + 100);
    node.setTraffic(0, 15, 20);
    expect(fields('stats')).toMatchObject({
      total_connections_received: '0', total_commands_processed: '0', total_net_input_bytes: '5', total_net_output_bytes: '0',
      rejected_connections: '0', total_error_replies: '0', instantaneous_ops_per_sec: '0',
    });
    expect(fields('commandstats')).toEqual({});
  });
});

/** Sends INFO without the name of a section. The door counts a call once it is answered. */
function plain(laterMs: number, wanted: readonly string[] = []): string {
  const text = Buffer.from(observer.plainInfo(wanted, nowMs + laterMs, { db: 0 })).toString();
  node.stats.add(Counter.commandsProcessed, 1);
  return text;
}

function titles(): string[] {
  return [
    'Server', 'Clients', 'Memory', 'Persistence', 'Threads', 'Stats', 'Replication', 'CPU', 'Hotkeys', 'Modules', 'Commandstats', 'Errorstats', 'Latencystats',
    'Requests', 'Requeststats', 'Cluster', 'Databases', 'Keyspace', 'Throttling', 'Shards',
  ];
}

function fields(section: string, atMs = nowMs): Record<string, string> {
  const lines = observer.info([section], atMs).split('\r\n').filter((line) => line.includes(':'));
  return Object.fromEntries(lines.map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]));
}

function pairs(line: string): Record<string, string> {
  return Object.fromEntries(line.split(',').map((pair) => pair.split('=') as [string, string]));
}
