/** What the live page is told, and that nothing is worked out while nobody looks. */
import { expect, test, vi } from 'vitest';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import type { HttpHost } from '../../../src/http/http-host.ts';
import { Collector } from '../../../src/http/live/collector.ts';
import { History } from '../../../src/http/live/history.ts';
import { bucketsOf, latenciesSince } from '../../../src/http/live/latencies.ts';
import { migrationsOf } from '../../../src/http/live/moves.ts';
import { snapshotOf } from '../../../src/http/live/snapshot.ts';

const reading = (atMs: number, ...lines: string[]) => ({ atMs, fields: fieldsOf(lines.join('\r\n')) });
const pageModule = (name: string): Promise<any> => import(new URL(`../../../src/http/page/${name}`, import.meta.url).href);

test('rates are those since the reading before, and redirects are no errors', () => {
  const before = reading(0, 'total_commands_processed:100', 'keyspace_hits:14', 'keyspace_misses:10', 'cmdstat_get:calls=10,usec=20', 'total_error_replies:9', 'errorstat_ERR:count=9');
  const now = reading(2000, 'total_commands_processed:300', 'keyspace_hits:20', 'keyspace_misses:12', 'cmdstat_get:calls=30,usec=100', 'cmdstat_client|list:calls=2,usec=2',
    'total_error_replies:23', 'errorstat_ERR:count=9', 'errorstat_MOVED:count=10', 'errorstat_OOM:count=4');
  expect(snapshotOf(now, before)).toMatchObject({
    point: { commands: 100, hitPercent: 75, errors: 2, redirects: 5 },
    commands: [{ name: 'get', perSecond: 10, usPerCall: 4 }, { name: 'client list', perSecond: 1, usPerCall: 1 }],
    errors: [{ kind: 'OOM', perSecond: 2, total: 4 }, { kind: 'ERR', perSecond: 0, total: 9 }],
  });
});

test('the hit rate without misses is exactly 100%', () => {
  const hitPercents = Array.from({ length: 200 }, (_, hits) =>
    snapshotOf(reading(1003, `keyspace_hits:${hits + 1}`), reading(0)).point.hitPercent);
  expect(new Set(hitPercents)).toEqual(new Set([100]));
});

test('the history keeps an hour, also over a reset of the counters', () => {
  const history = new History();
  for (let i = 0; i <= 1000; i++) history.record(`total_commands_processed:${50 * (i > 900 ? i - 900 : i)}`, 5000 * i);
  expect(history.points.map(({ commands }) => commands)).toEqual(Array.from({ length: 720 }, () => 10));
  expect(history.points.at(-1)!.atMs).toBe(5_000_000);
});

test('latencies are those of the last second', () => {
  const before = bucketsOf(['get', ['calls', 100, 'histogram_usec', [1, 100]]]);
  const now = bucketsOf(['get', ['calls', 150, 'histogram_usec', [1, 100, 4, 150]], 'set', ['calls', 50, 'histogram_usec', [8, 50]]]);
  expect(latenciesSince(now, before)).toEqual({ medianUs: 4, p99Us: 7.92 });
  expect(latenciesSince(now, now)).toBeNull();
});

test('migrations that are over are not on the move', () => {
  const jobs = ['replicating', 'success'].map((state) => ['slot_ranges', '0-9', 'target_node', 'b', 'source_node', 'a', 'state', state]);
  expect(migrationsOf(jobs)).toEqual([{ slots: '0-9', sourceId: 'a', targetId: 'b', stage: 'replicating' }]);
});

test('keys form a tree without folders that hold only one thing', async () => {
  const { rowsOf } = await pageModule('key-tree.js');
  const keys = ['app:v1:user:10', 'app:v1:user:9', 'app:v1:', 'one:alone', '', ':a', ':b'].map((name) => ({ name }));
  const drawn = (limits: [string, number][]): string[] => rowsOf(keys, new Map(limits)).map((row: any) => `${row.depth} ${row.key?.name ?? row.hiddenCount ?? `${row.prefix} (${row.count})`}`);
  expect(drawn([['app:v1:', 9], ['app:v1:user:', 9]])).toEqual(
    ['0 : (2)', '0 app:v1: (3)', '1 app:v1:user: (2)', '2 app:v1:user:9', '2 app:v1:user:10', '1 app:v1:', '0 ', '0 one:alone']);
  expect(drawn([['', 1]])).toEqual(['0 : (2)', '0 3']);
});

test('indenting JSON changes nothing but white space', async () => {
  const { indentedJson } = await pageModule('bytes.js');
  expect(indentedJson('{"b":[1e2,-0.0,{}],"1":"\\u00e9\\", {\xc3\xa0","b":12345678901234567890}'))
    .toBe('{\n  "b": [\n    1e2,\n    -0.0,\n    {}\n  ],\n  "1": "\\u00e9\\", {\xc3\xa0",\n  "b": 12345678901234567890\n}');
  expect(indentedJson('{"a":')).toBeUndefined();
});

test('all viewers share what is asked, each gets the history once, and without one nothing is asked', async () => {
  vi.useFakeTimers();
  const asked: string[] = [];
  const replies: Record<string, unknown> = { INFO: Buffer.from('role:master'), ACL: Buffer.from('OK') };
  const activity = { atHand: () => asked.push('hot keys'), visibleTo: () => [{}] };
  const host = {
    access: { find: () => undefined },
    activity, largeKeys: { look: () => ({ largest: [] }) }, history: { points: [] }, events: { recent: [] }, changes: { recent: [] }, door: { loading: false },
    config: { values: { group: [], dir: '.', dbfilename: 'none.rdb' } }, clock: { now: () => Date.now(), uptimeMs: () => performance.now() },
    ask: async (...commands: string[][]) => {
      asked.push(...commands.map(([name]) => name!));
      return commands.map(([name]) => replies[name!] ?? []);
    },
  } as unknown as HttpHost;
  const collector = new Collector(host);
  const received: boolean[][] = [[], []];
  const join = (i: number) => collector.join({ login: { user: 'default', password: '' }, send: (json) => received[i]!.push('history' in JSON.parse(json)) > 0 });
  const leave = [join(0), join(1)];
  await vi.advanceTimersByTimeAsync(2500);
  expect(received).toEqual([[true, false, false], [true, false, false]]);
  expect(asked.filter((word) => word === 'INFO').length).toBe(4);
  for (const end of leave) end();
  await vi.advanceTimersByTimeAsync(1500);
  const count = asked.length;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(asked.length).toBe(count);
  join(0);
  await vi.advanceTimersByTimeAsync(300);
  expect(received.map(({ length }) => length)).toEqual([4, 3]);
  vi.useRealTimers();
});

test("a chart's axis has local clock times, with seconds for short spans", async () => {
  const { clockTime } = await pageModule('units.js');
  const ms = new Date(2026, 11, 27, 21, 4, 3).getTime();
  expect([clockTime(ms, 300_000), clockTime(ms, 3_600_000)]).toEqual(['21:04:03', '21:04']);
});
