/** What the live page is told, and that nothing is worked out while nobody looks. */
import { expect, test, vi } from 'vitest';
import type { HttpHost } from '../../../src/http/http-host.ts';
import { adviceFor } from '../../../src/http/live/advice.ts';
import { Collector } from '../../../src/http/live/collector.ts';
import { pictureOf } from '../../../src/http/live/key-samples.ts';
import type { SampledKey } from '../../../src/http/live/key-samples.ts';
import { bucketsOf, latenciesSince } from '../../../src/http/live/latencies.ts';
import { snapshotOf } from '../../../src/http/live/snapshot.ts';
import type { Snapshot } from '../../../src/http/live/snapshot.ts';

const well = ['role:master', 'maxclients:100', 'connected_clients:3', 'aof_last_write_status:ok', 'rdb_last_bgsave_status:ok', 'maxmemory_policy:noeviction',
  'shard0:keys=1,used_bytes=10,busy_percent=5', 'door:busy_percent=7', 'db0:keys=1,expires=0'];
const snapshot = (lines: readonly string[], before: readonly string[] = []): Snapshot =>
  snapshotOf({ info: [...well, ...lines].join('\r\n'), before: before.join('\r\n'), seconds: 2, atMs: 0, ownHits: 4 });

const key = (name: string, type: string, bytes: number): SampledKey => ({ name, type, bytes });

test('rates are those since the snapshot before, without what the page itself does', () => {
  const before = ['total_commands_processed:100', 'keyspace_hits:10', 'keyspace_misses:10', 'cmdstat_get:calls=10,usec=20'];
  const now = ['total_commands_processed:300', 'keyspace_hits:20', 'keyspace_misses:12', 'cmdstat_get:calls=30,usec=100', 'cmdstat_client|list:calls=2,usec=2'];
  expect(snapshot(now, before)).toMatchObject({ commandsPerSecond: 100, hitPercent: 75, commands: [{ name: 'get', perSecond: 10, usPerCall: 4 }, { name: 'client list', perSecond: 1, usPerCall: 1 }] });
  expect(snapshot(now)).toMatchObject({ commandsPerSecond: 0, hitPercent: null, commands: [] });
});

test.each([
  ['nothing', [], []],
  ['a full memory', ['maxmemory:100', 'used_memory:95'], ['Memory is nearly used up, and then writes fail: raise maxmemory, or choose keys that may go by maxmemory-policy.']],
  ['a lost primary', ['role:slave', 'master_host:db', 'master_port:1', 'master_link_status:down'], ['This replica has lost its primary db:1, so its data is getting old.']],
  ['busy shards', ['shard0:busy_percent=95', 'door:busy_percent=99'], ['The shards are at their limit: raise shards, or look for slow commands below.', 'The main thread is at its limit: raise io-threads.']],
  ['files that cannot be written', ['aof_last_write_status:err'], ['Writes are refused, since the append-only files cannot be written. The log of the server says why.']],
])('%s is said in words', (_, lines, texts) => {
  expect(adviceFor(snapshot(lines)).map(({ text }) => text)).toEqual(texts);
});

test('latencies are those of the last second', () => {
  const before = bucketsOf(['get', ['calls', 100, 'histogram_usec', [1, 100]]]);
  const now = bucketsOf(['get', ['calls', 150, 'histogram_usec', [1, 100, 4, 150]], 'set', ['calls', 50, 'histogram_usec', [8, 50]]]);
  expect(latenciesSince(now, before)).toEqual({ medianUs: 4, slowestUs: 7.92 });
  expect(latenciesSince(now, now)).toBeNull();
});

test('the picture of keys has each key once, and types by their memory', () => {
  expect(pictureOf([key('a', 'string', 10), key('b', 'list', 60), key('b', 'list', 30)])).toEqual({
    types: [{ type: 'list', share: 0.9 }, { type: 'string', share: 0.1 }], largest: [key('b', 'list', 30), key('a', 'string', 10)], sampleCount: 3,
  });
});

test('all viewers share what is asked, and without one nothing is', async () => {
  vi.useFakeTimers();
  const asked: string[] = [];
  const replies: Record<string, unknown> = { INFO: Buffer.from(well.join('\r\n')), ACL: Buffer.from('OK'), RANDOMKEY: null };
  const hotKeys = { look: vi.fn<() => Promise<[]>>(async () => []), end: vi.fn<() => void>() };
  const host = {
    hotKeys,
    config: { values: { 'cluster-enabled': false } }, clock: { now: () => Date.now(), uptimeMs: () => performance.now() }, door: { loading: false },
    ask: async (...commands: string[][]) => {
      asked.push(...commands.map(([name]) => name!));
      return commands.map(([name]) => replies[name!] ?? []);
    },
  } as unknown as HttpHost;
  const collector = new Collector(host);
  const received = [0, 0];
  const leave = received.map((_, i) => collector.join({ user: 'default', send: () => { received[i]!++; } }));
  await vi.advanceTimersByTimeAsync(3500);
  expect(received).toEqual([4, 4]);
  expect(asked.filter((word) => word === 'INFO').length).toBe(4);
  for (const end of leave) end();
  await vi.advanceTimersByTimeAsync(1500);
  const count = asked.length;
  await vi.advanceTimersByTimeAsync(10_000);
  // A collector that went on would also end the counting of hot keys again and again.
  expect(asked.length).toBe(count);
  expect([hotKeys.look.mock.calls.length, hotKeys.end.mock.calls.length]).toEqual([4, 1]);
  collector.join({ user: 'default', send: () => { received[0]!++; } });
  await vi.advanceTimersByTimeAsync(100);
  expect(received).toEqual([5, 4]);
  vi.useRealTimers();
});
