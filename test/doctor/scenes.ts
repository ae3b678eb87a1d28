/** Incidents and healthy loads for one server, each with the diagnosis that it has to get. */
import { connect as connectTcp, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Random } from '../../src/base/random.ts';
import { longScript, loop, repeat, times } from '../group/incidents.ts';
import { ask } from '../group/members.ts';
import type { Word } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

/** `ends` takes the steps that end the scene. */
type Plant = (server: Server, ends: AsyncDisposableStack) => unknown;

/** The pattern is for a problem's code, summary, evidence and remedy. */
type Incident = readonly [named: RegExp, ...steps: Plant[]];

const random = new Random(1);
let serial = 0;
const text = (length: number) => 'x'.repeat(length);
const any = (prefix: string, count = 1000) => `${prefix}:${random.below(count)}`;
const once =
  (...words: Word[]): Plant =>
  (server) =>
    ask(server, ...words);
const set = (...words: Word[]) => once('CONFIG', 'SET', ...words);
const fill = (count: number, call: string) => once('EVAL', `for i = 1, ${count} do redis.call(${call}) end`, 0);
const every =
  (pauseMs: number, count: number, command: () => Word[]): Plant =>
  (server, ends) =>
    repeat(server, ends, pauseMs, () => times(count, command));
const raw =
  (bytes: string): Plant =>
  (server, ends) =>
    open(server, ends, bytes);
const crowd =
  (count: number, bytes: string): Plant =>
  (server, ends) =>
    times(count, () => open(server, ends, bytes).resume());
const counting = (key: string) => `for i = 1, 30 do redis.call('INCR', ${key}) end`;
const plain = set('value-compression', 'no');
const cache = [
  set('maxmemory', '12mb', 'maxmemory-policy', 'allkeys-lru', 'value-compression', 'no'),
  fill(1500, "'SET', 'page:' .. i, string.rep('x', 8000)"),
];

export const healthyLoads: Readonly<Record<string, readonly Plant[]>> = {
  'light-load': [],
  'full-speed': [
    set('appendonly', 'yes'),
    ...times(12, () => every(0, 50, () => (serial++ % 4 ? ['GET', any('cache')] : ['SET', any('cache'), text(100)]))),
  ],
  'declared-scripts': times(4, () => every(0, 20, () => ['EVAL', counting('KEYS[1]'), 1, any('n', 100)])),
  'tagged-scripts': [
    set('scripts-stay-in-slot', 'yes'),
    every(0, 50, () => ['EVAL', counting('ARGV[1]'), 1, `{${++serial % 50}}`, `{${serial % 50}}:n`]),
  ],
  'wide-commands': times(4, () => every(0, 5, () => ['MSET', ...times(20, () => [any('cache'), 'x']).flat()])),
  'full-cache': [
    ...cache,
    every(10, 40, () => (serial++ % 10 ? ['GET', any('top', 5)] : ['SET', any('top', 5), 'x'])),
    every(50, 2, () => ['SET', `new:${serial++}`, text(8000)]),
  ],
  'trimmed-list': [
    fill(20_000, "'RPUSH', 'recent', i"),
    (server, ends) =>
      repeat(server, ends, 20, () => [
        ['LPUSH', 'recent', 1],
        ['LTRIM', 'recent', 0, 19_999],
      ]),
  ],
  'new-sessions': [every(20, 30, () => ['SET', `login:${serial++}`, text(500), 'EX', 600])],
  'replica-in-step': [
    startReplica,
    every(10, 20, () => ['SET', any('cache'), text(100)]),
    every(20, 1, () => ['WAIT', 1, 500]),
  ],
  'pools-and-subscribers': [
    crowd(100, ''),
    crowd(50, 'BLPOP idle 0\r\n'),
    crowd(20, 'SUBSCRIBE news\r\n'),
    every(20, 2, () => ['PUBLISH', 'news', text(200)]),
  ],
};

export const incidents: Readonly<Record<string, Incident>> = {
  'wrong-type': [/^commands-failing .*WRONGTYPE.*HGET failed.*culprit/, every(50, 2, () => ['HGET', 'cache:1', 'a'])],
  'unknown-command': [/^commands-failing .*unknown commands.*culprit/, every(50, 1, () => ['GRAPH.QUERY'])],
  'missing-script': [
    /^commands-failing .*NOSCRIPT.*EVALSHA.*culprit/,
    every(50, 1, () => ['EVALSHA', 'a'.repeat(40), 0]),
  ],
  'wrong-password': [
    /^commands-failing .*WRONGPASS.*culprit, user billing/,
    every(100, 1, () => ['AUTH', 'billing', 'old']),
  ],
  'missing-right': [
    /^commands-failing .*NOPERM.*culprit.*command hset/,
    once('ACL', 'SETUSER', 'default', '-hset'),
    every(50, 1, () => ['HSET', 'a', 'b', 'c']),
  ],
  'slow-sort': [
    /^slow-command SORT .*ids.*culprit/,
    fill(250_000, "'SADD', 'ids', i"),
    every(100, 1, () => ['SORT', 'ids', 'LIMIT', 0, 1]),
  ],
  'long-script': [/^long-script .*EVAL local.*culprit/, every(500, 1, () => ['EVAL', longScript, 0, 600])],
  'keys-in-a-loop': [/^keys-command .*culprit/, every(100, 1, () => ['KEYS', 'a*'])],
  'large-writes': [
    /^(large-write|slow-command) SET carries very large requests.*blob.*culprit/,
    every(200, 1, () => ['SET', 'blob', text(3e6)]),
  ],
  'large-values': [
    /^large-(values|read) .*culprit/,
    once('SET', 'blob', text(500_000)),
    every(20, 2, () => ['GET', 'blob']),
  ],
  monitor: [/^monitor .*culprit/, crowd(1, 'MONITOR\r\n')],
  polling: [
    /^polling CLIENT LIST.*culprit/,
    crowd(150, 'CLIENT SETNAME pool\r\n'),
    every(0, 5, () => ['CLIENT', 'LIST']),
  ],
  'stopped-process': [/^process-stalled /, (server, ends) => loop(ends, 400, () => suspend(server, 700))],
  'undeclared-keys': [
    /^scripts-lock-all-shards .*culprit.*hash tag.*scripts-stay-in-slot/,
    every(0, 50, () => ['EVAL', counting('ARGV[1]'), 0, any('n', 100)]),
  ],
  'hot-key': [/^hot-key the key views.*INCR.*culprit/, every(10, 300, () => ['INCR', 'views'])],
  'one-hash-tag': [/^hot-shard .*culprit/, every(10, 300, () => ['INCR', any('{shop}', 300)])],
  'full-memory': [/^out-of-memory .*page:\*/, plain, cache[1]!, set('maxmemory', '10mb')],
  'full-database': [/^database-full database 0/, plain, cache[1]!, set('database-maxmemory', '0 5mb noeviction')],
  'small-cache': [/^evicting .*culprit/, ...cache, every(20, 20, () => ['SET', `new:${serial++}`, text(8000)])],
  'queue-without-consumer': [/^growing-key queue:mail grows/, every(20, 10, () => ['LPUSH', 'queue:mail', text(300)])],
  'slow-consumer': [
    /^queue-backlog waiting .*list mail.*culprit/,
    fill(20_000, "'RPUSH', 'mail', i"),
    every(20, 3, () => ['LPUSH', 'mail', 1]),
    every(20, 1, () => ['RPOP', 'mail']),
  ],
  'missing-acks': [
    /^queue-backlog unacknowledged .*group billing of the stream orders.*XACK/,
    fill(20_000, "'XADD', 'orders', '*', 'n', i"),
    once('XGROUP', 'CREATE', 'orders', 'billing', 0),
    fill(200, "'XREADGROUP', 'GROUP', 'billing', 'a', 'COUNT', 100, 'STREAMS', 'orders', '>'"),
    every(30, 1, () => ['XADD', 'orders', '*', 'n', 1]),
    every(30, 1, () => ['XREADGROUP', 'GROUP', 'billing', 'a', 'STREAMS', 'orders', '>']),
  ],
  'aborted-transactions': [
    /^watch-conflicts .*culprit/,
    ...times<Plant>(
      8,
      (i) => (server, ends) =>
        repeat(server, ends, 20 + 9 * i, () => [['MULTI'], ['INCR', 'stock'], ['EXEC'], ['WATCH', 'stock']]),
    ),
  ],
  'keys-without-expiry': [
    /^growing-prefix trace:\* grows/,
    fill(60_000, "'SET', 'user:' .. i, i"),
    every(20, 20, () => ['SET', `trace:${serial++}`, text(100)]),
  ],
  'long-expiries': [
    /^memory-filling .*report:\*/,
    set('maxmemory', '200mb'),
    every(20, 5, () => ['SET', `report:${serial++}`, text(8000), 'EX', 86_400]),
  ],
  'large-key': [
    /^large-key the key events/,
    set('value-compression', 'no'),
    fill(1000, "'RPUSH', 'events', string.rep('x', 80000)"),
  ],
  'values-in-scripts': [/^script-churn .*culprit/, every(20, 2, () => ['EVAL', `return ${serial++}`, 0])],
  'mass-expiry': [/^mass-expiry /, fill(50_000, "'SET', 'offer:' .. i, i, 'PX', 3000")],
  flushes: [/^flushed .*FLUSHDB.*culprit/, every(1000, 1, () => ['FLUSHDB'])],
  'renamed-keys': [
    /^cache-misses .*culprit/,
    fill(20_000, "'GET', 'cache:1'"),
    every(20, 50, () => ['GET', any('v2')]),
  ],
  'constant-saving': [/^constant-saving .*SAVE.*culprit/, every(800, 1, () => ['SAVE'])],
  'connection-leak': [
    /^connection-leak .*culprit/,
    (server, ends) => {
      const sockets = ends.use(new AsyncDisposableStack());
      loop(ends, 50, async () => open(server, sockets, ''));
    },
  ],
  'rate-limit': [
    /^throttled .*user default/,
    set('commands-per-second-per-user', 500),
    every(10, 50, () => ['GET', any('cache')]),
  ],
  'many-patterns': [
    /^many-subscriptions .*culprit/,
    crowd(1, times(3000, (i) => `PSUBSCRIBE room:${i}:*\r\n`).join('')),
    (server) => until('all are subscribed', async () => (await ask(server, 'PUBSUB', 'NUMPAT')) === 3000),
  ],
  'fan-out': [
    /^fan-out .*culprit/,
    crowd(100, 'SUBSCRIBE news\r\n'),
    every(20, 2, () => ['PUBLISH', 'news', text(8000)]),
  ],
  'unread-replies': [
    /^client-not-reading .*culprit/,
    once('SET', 'blob', text(100_000)),
    raw('GET blob\r\n'.repeat(200)),
  ],
  'open-transaction': [
    /^input-stuck a MULTI has queued 5000.*culprit/,
    crowd(1, `MULTI\r\n${'INCR n\r\n'.repeat(5000)}`),
  ],
  'unfinished-request': [/^input-stuck unfinished.*culprit/, raw(`*2\r\n$4\r\nECHO\r\n$9000000\r\n${text(5e6)}`)],
  'lagging-replica': [
    /^replica-lagging the replica 127/,
    async (server, ends) => process.kill((await startReplica(server, ends)).pid, 'SIGSTOP'),
  ],
  'broken-links': [/^resyncing /, startReplica, every(500, 1, () => ['CLIENT', 'KILL', 'TYPE', 'replica'])],
  'wait-without-replica': [/^wait-unanswered .*culprit/, every(0, 1, () => ['WAIT', 1, 700])],
};

function open(server: Server, ends: AsyncDisposableStack, bytes: string): Socket {
  const socket = ends.adopt(connectTcp(server.address), (opened) => void opened.destroy());
  socket.write(`CLIENT SETNAME culprit\r\n${bytes}`);
  return socket;
}

async function suspend({ pid }: Server, ms: number): Promise<void> {
  process.kill(pid, 'SIGSTOP');
  await delay(ms);
  process.kill(pid, 'SIGCONT');
}

async function startReplica(primary: Server, ends: AsyncDisposableStack): Promise<Server> {
  const replica = ends.adopt(await startTessera({ shards: 1 }), async (started) => void (await started.kill()));
  await ask(primary, 'CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
  await ask(replica, 'REPLICAOF', '127.0.0.1', primary.address.port);
  await until('the replica follows', async () =>
    /state=online,offset=[1-9]/.test(String(await ask(primary, 'INFO', 'replication'))),
  );
  return replica;
}
