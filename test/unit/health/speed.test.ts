/** Where health draws the line for latency, load and certificates. */
import { expect, test } from 'vitest';
import type { ClientActivity, NodeActivity } from '../../../src/health/activity.ts';
import { diagnose } from '../../../src/health/diagnose.ts';
import { findLag, healthOf } from '../../../src/health/health.ts';
import { causesFirst, joinProblems } from '../../../src/health/join-problems.ts';
import { Watch } from '../../../src/health/watch.ts';

const infoOf = (lines: readonly string[]) => ['role:master', 'latency_target_ms:50', ...lines].join('\r\n');
const waits = (count: number, ms: number, slowCount = 0, slowMs = 0) => `count=${count},usec=${ms * 1000},slow_count=${slowCount},slow_usec=${slowMs * 1000}`;
const allFor = (cause: string, row: string, prefix = 'request') => [`${prefix}_total:${row}`, `${prefix}_${cause}:${row}`];
const stall = waits(10_000, 3000, 4, 2000);

test.each<[string, string[], string[]]>([
  ['a hiccup', allFor('shard', waits(10_000, 3000, 20, 1200)), []],
  ['one slow request of an idle server', allFor('shard', waits(1, 200, 1, 200)), []],
  ['a stall that holds up few requests', allFor('shard', stall), ['slow-requests']],
  ['the same without a target', [...allFor('shard', stall), 'latency_target_ms:0'], []],
  ['a request that hangs', ['oldest_request:usec=3000000,cause=shard'], ['slow-requests']],
  ['syncs of 2 ms', allFor('disk', waits(100, 200)), []],
  ['syncs of 20 ms', allFor('disk', waits(100, 2000)), ['slow-disk']],
  ['one slow replica', [...allFor('replicas', stall), `request_replica0:address=a,${waits(99, 9)}`, `request_replica1:address=b,${stall}`], ['slow-replica']],
  ['a late stream to quick replicas', [...allFor('replicas', stall), `request_replica0:address=a,${waits(99, 9)}`], ['slow-requests']],
  ['a certificate with a month left', ['tls_server_cert_expires_in_seconds:2592000'], []],
  ['an authority with a day left', ['tls_ca_cert_expires_in_seconds:86400'], ['certificate-expiring']],
])('%s fails no probe and no status', (_, lines, codes) => {
  const info = infoOf(lines);
  expect(healthOf({ info })).toMatchObject({ isReady: true, isWell: true, problems: codes.map((code) => ({ code })) });
  expect(findLag({ info })).toBeUndefined();
});

const hot = [{ db: 0, name: 'flags', timeShare: 0.6, trafficShare: 0.7 }];
const behind = (isListener: boolean) =>
  ({ count: 1, notable: [{ id: 1, address: 'a:1', name: '', user: 'default', isListener, unreadBytes: 1e6, receivedBytes: 5 } as ClientActivity] });

test.each<[string, string[], Partial<NodeActivity>, string[]]>([
  ['many short commands', ['cmdstat_get:calls=900000,usec=2000000'], {}, []],
  ['WAIT, and forwarded KEYS', ['cmdstat_wait:calls=5,usec=4000000', 'cmdstat_keys:calls=9,usec=0'], {}, []],
  ['long commands', ['cmdstat_sort:calls=9,usec=400000', 'cmdstat_evalsha:calls=9,usec=900000'], {}, ['long-script', 'slow-command']],
  [
    'a short command that waits for a core', ['cmdstat_incr:calls=20,usec=400000', ...allFor('execution', stall, 'requeststat')],
    { cpu: { ranMs: 300, waitedMs: 4000 } }, ['cpu-starved', 'slow-requests'],
  ],
  ['a large hash', ['cmdstat_hgetall:calls=200,usec=800000'], {}, ['large-read']],
  ['the only key of a quiet server', ['total_commands_processed:500'], { hot }, []],
  ['a busy queue', ['total_commands_processed:9000', 'cmdstat_lpush:calls=9000,usec=9000'], { hot }, []],
  ['a busy counter', ['total_commands_processed:9000', 'cmdstat_incr:calls=9000,usec=9000'], { hot }, ['hot-key']],
  ['a hot key that slows others', ['total_commands_processed:500000', ...allFor('shard', stall, 'requeststat')], { hot }, ['hot-key', 'slow-requests']],
  ['a large reply on its way', [], { clients: behind(false) }, []],
  ['unread messages', [], { clients: behind(true) }, ['client-not-reading']],
  ['connections and evictions', ['total_connections_received:5000', 'evicted_keys:9'], {}, ['evicting', 'connection-storm']],
  ['new keys with an expiry', ['db2:keys=5000,expires=4990'], {}, []],
  ['new keys without one', ['db2:keys=5000,expires=0'], {}, ['growing-prefix']],
])('five seconds with %s', (_, lines, parts, codes) => {
  // All figures grow evenly, and the client keeps reading.
  const readings = [0, 0.5, 1].map((share): NodeActivity => ({
    ...parts, address: '', atMs: 5000 * share,
    info: infoOf(lines.map((line) => line.replaceAll(/(?<=[:=])\d+/g, (figure) => String(share * Number(figure))))),
    cpu: parts.cpu && { ranMs: share * parts.cpu.ranMs, waitedMs: share * parts.cpu.waitedMs },
    clients: { count: 1, notable: parts.clients?.notable.map((one) => ({ ...one, receivedBytes: 10 * share })) ?? [] },
  }));
  expect(diagnose(new Watch(readings), 'a').problems.map(({ code }) => code)).toEqual(codes);
});

test("a replica's lack of CPU time comes before the wait for it, whether or not its own clients wait", () => {
  const info = infoOf([...allFor('replicas', stall), `request_replica0:address=b,${stall}`]);
  const waiting = { ...healthOf({ info }).problems[0]!, node: 'a' };
  const watch = new Watch([0, 1].map((i) => (
    { address: '', atMs: 5000 * i, info: infoOf([]), cpu: { ranMs: 9 * i, waitedMs: 900 * i } })));
  const starved = ['b', 'c'].map((node) => diagnose(watch, node).starved[0]!);
  expect(joinProblems([waiting], starved)).toEqual([starved[0], waiting]);
  expect(joinProblems([waiting, ...starved], starved)).toEqual([starved[0], waiting, starved[1]]);
});

test.each([
  ['a forwarded request', allFor('forwarding', stall)],
  ['its confirmations', [...allFor('replicas', stall), `request_replica0:address=b,${stall}`]],
])('a dead member comes before the wait for %s', (_, lines) => {
  const waiting = healthOf({ info: infoOf(lines) }).problems[0]!;
  const dead = { ...report('a', 'b', 0), code: 'member-unreachable', level: 'warning' } as const;
  expect(causesFirst([waiting, dead])).toEqual([dead, waiting]);
});

const report = (node: string, nodeId: string, seconds: number) =>
  ({ node, nodeId, code: 'slow-link', level: 'slow', scope: 'group', summary: `${seconds} s`, detail: '' }) as const;

test('a slow link that several members report with different times is one problem', () => {
  const reports = [report('a', 'c', 7), report('b', 'c', 9), report('a', 'b', 8)];
  expect(joinProblems(reports)).toEqual([reports[0], reports[2]]);
});
