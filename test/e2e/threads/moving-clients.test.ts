/** Doors and workers start and end, and clients move between doors without noticing. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { threadsOf } from '../../support/thread-ids.ts';
import { until } from '../../support/until.ts';

const onDemand = { 'io-threads': '3', 'io-threads-always-active': 'no' };

const next = async (client: RespClient): Promise<string> => String(await client.readReply()).replaceAll('\r\n', ' ');

async function figure(admin: RespClient, name: string): Promise<number> {
  return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await admin.call('INFO', 'shards', 'clients')))![1]);
}

/** In the short run clients send in bursts, since they go on for as long as threads take to start and end. */
async function pace(count: number): Promise<void> {
  if (!isLong && count % 10 === 9) await delay(40);
}

test.each(['auto', ...longOnly('node', 'epoll')])('clients keep all that they have while they move, with socket-driver %s', async (driver) => {
  const path = join(makeTempDir(), 'socket');
  const server = await startTessera({ shards: 4, config: { ...onDemand, 'socket-driver': driver, unixsocket: path } });
  const admin = await connect(server);
  await admin.call('ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', '&*', '+@all', '-flushall');
  const [plain, blocked, timed, subscriber, cache, queuer, watcher, halfway] = await Promise.all(Array.from({ length: 8 }, () => connect(server))) as RespClient[];
  const local = await RespClient.connect({ path });
  await plain!.pipeline([['HELLO', 3, 'AUTH', 'ann', 'secret', 'SETNAME', 'plain'], ['SELECT', 2], ['CLIENT', 'NO-EVICT', 'on']]);
  blocked!.write('BLPOP a b 0\r\nECHO behind\r\n');
  const timedId = await timed!.call('CLIENT', 'ID');
  timed!.write('BLPOP never 3\r\n');
  await subscriber!.pipeline([['SUBSCRIBE', 'news'], ['PSUBSCRIBE', 'n*']]);
  await cache!.pipeline([['HELLO', 3], ['CLIENT', 'TRACKING', 'on'], ['GET', 'cached']]);
  await queuer!.pipeline([['MULTI'], ['SET', 'x', 1], ['INCR', 'y']]);
  await watcher!.call('WATCH', 'x');
  halfway!.write('*2\r\n$4\r\nECHO\r\n$5\r\nwh');
  await until('both are blocked', async () => await figure(admin, 'blocked_clients') === 2);
  const list = async (): Promise<string> => String(await admin.call('CLIENT', 'LIST')).replaceAll(/^.*cmd=client\|list.*$| (age|idle|fd|qbuf\S*?|rb.|tot-mem|tot-net-out|io-thread|argv-mem|multi-mem|obl|oll|omem)=\d+/gm, '');
  const lasting = async (): Promise<string[]> => (await list()).split('\n').filter((line) => !line.startsWith(`id=${timedId} `)).toSorted();
  const before = await lasting();

  let moved = 0;
  while (moved < 30) moved += Number(await admin.call('DEBUG', 'THREADS', 3, 4));
  expect([await figure(admin, 'running_doors'), await figure(admin, 'running_workers')]).toEqual([3, 4]);
  await admin.call('DEBUG', 'THREADS', 1, 2);
  await until('the other doors have ended', async () => await figure(admin, 'running_doors') === 1);

  expect(await lasting()).toEqual(before);
  expect(await admin.pipeline([['RPUSH', 'b', 'job'], ['PUBLISH', 'news', 'hi'], ['SET', 'cached', 1]])).toEqual([1, 2, 'OK']);
  expect([await next(blocked!), await next(blocked!)]).toEqual(['*2 $1 b $3 job ', '$6 behind ']);
  expect([await next(subscriber!), await next(subscriber!)]).toEqual(['*3 $7 message $4 news $2 hi ', '*4 $8 pmessage $2 n* $4 news $2 hi ']);
  expect(await next(cache!)).toBe('>2 $10 invalidate *1 $6 cached ');
  expect(await queuer!.pipeline([['GET', 'x'], ['EXEC']])).toEqual(['QUEUED', ['OK', 1, '1']]);
  expect(await watcher!.pipeline([['MULTI'], ['PING'], ['EXEC']])).toEqual(['OK', 'QUEUED', null]);
  halfway!.write('ole\r\n');
  expect(await next(halfway!)).toBe('$5 whole ');
  expect(String(await plain!.callRaw('FLUSHALL'))).toMatch(/^-NOPERM User ann/);
  expect(await local.call('PING')).toBe('PONG');
  expect(await next(timed!)).toBe('*-1 ');
  local.close();
});

test('pipelines and messages stay whole and in order while doors and workers come and go', async () => {
  const server = await startTessera({ shards: 4, config: onDemand });
  const [admin, ...clients] = await Promise.all(Array.from({ length: 8 }, () => connect(server))) as [RespClient, ...RespClient[]];
  const subscribers = clients.splice(0, 3);
  for (const subscriber of subscribers) await subscriber.call('SUBSCRIBE', 'news');
  const end = new AbortController();
  const counts = Promise.all(clients.map(async (client, i) => {
    let count = 0;
    for (; !end.signal.aborted; count++) {
      const large = count % 20 === 0 ? 'x'.repeat(300_000) : 'x';
      expect(await client.pipeline([['INCR', `n${i}`], ['SET', `v${i}`, large], ['EVAL', 'return redis.call("GET", ARGV[1])', 0, `n${i}`], ['PUBLISH', 'news', `${i}:${count}`]]))
        .toEqual([count + 1, 'OK', String(count + 1), 3]);
      await pace(count);
    }
    return count;
  }));
  for (let round = 0; round < sized(1, 2); round++) {
    for (let moved = 0; moved < 12;) moved += Number(await admin.call('DEBUG', 'THREADS', 2, 3));
    await admin.call('DEBUG', 'THREADS', 1, 1);
    await until('the second door has ended', async () => await figure(admin, 'running_doors') === 1);
  }
  end.abort();
  const sent = await counts;
  for (const subscriber of subscribers) {
    const heard = sent.map(() => 0);
    for (let left = sent.reduce((sum, count) => sum + count); left > 0; left--) {
      const [, sender, count] = /(\d):(\d+)/.exec(String(await subscriber.readReply()))!;
      expect(Number(count)).toBe(heard[Number(sender)]!++);
    }
  }
});

const wireDrivers = linuxFfi() === undefined ? [] : ['auto', ...longOnly('epoll')];

test.runIf(isLong).each(wireDrivers)('TLS clients move under load, and outlive their door and its settings, with socket-driver %s', async (driver) => {
  const server = await startTessera({ shards: 1, tls: true, config: { ...onDemand, 'socket-driver': driver, 'tls-auth-clients-user': 'CN' } });
  const admin = await connect(server);
  await admin.call('ACL', 'SETUSER', 'client', 'on', '~*', '+@all');
  await admin.call('DEBUG', 'THREADS', 2, 1);
  const clients = await Promise.all(Array.from({ length: 6 }, () => connect(server, 'tls')));
  for (const client of clients) await client.call('PING');
  await admin.call('CONFIG', 'SET', 'tls-session-caching', 'no');
  const end = new AbortController();
  const echoing = Promise.all(clients.map(async (client, i) => {
    for (let count = 0; !end.signal.aborted; count++) {
      const text = `${i}:${count}`.padEnd(count % 5 === 0 ? 40_000 : 0, 'x');
      expect(await client.call('ECHO', text) === text).toBe(true);
      await pace(count);
    }
  }));
  await until('some of them have moved to a new door', async () => {
    await admin.call('DEBUG', 'THREADS', 3, 1);
    return /user=client .*io-thread=3/.test(String(await admin.call('CLIENT', 'LIST')));
  });
  await admin.call('DEBUG', 'THREADS', 1, 1);
  await until('the other doors have ended', async () => await figure(admin, 'running_doors') === 1);
  end.abort();
  await echoing;
  for (const client of clients) expect(await client.call('ACL', 'WHOAMI')).toBe('client');
});

// With one shard no worker starts or ends, which would change the count too.
test.runIf(isLong && process.platform === 'linux')('a door that has ended leaves no descriptor', async () => {
  const server = await startTessera({ shards: 1, config: { ...onDemand, 'io-threads': '2' } });
  const [admin] = await Promise.all(Array.from({ length: 4 }, () => connect(server))) as [RespClient];
  const count = () => readdirSync(`/proc/${server.pid}/fd`).length;
  const counts: number[] = [];
  for (let round = 0; round < 3; round++) {
    await until('clients have moved', async () => Number(await admin.call('DEBUG', 'THREADS', 2, 1)) > 0);
    await admin.call('DEBUG', 'THREADS', 1, 1);
    await until('the second door has ended', () => !threadsOf(server).has('door-2'));
    counts.push(count());
  }
  await expect.poll(count).toBeLessThanOrEqual(counts[0]!);
});

test.runIf(isLong)('slow commands on more shards than there are workers leave another shard its scripts', async () => {
  const server = await startTessera({ shards: 4, config: { 'io-threads-always-active': 'no' } });
  const [admin, ...sleepers] = await Promise.all(Array.from({ length: 4 }, () => connect(server))) as [RespClient, ...RespClient[]];
  expect(await figure(admin, 'running_workers')).toBe(1);
  for (const [shard, sleeper] of sleepers.entries()) sleeper.write(`DEBUG SLEEP 20 SHARD ${shard}\r\n`);
  await until('more workers run', async () => await figure(admin, 'running_workers') === 4);
  expect(await Promise.race([admin.call('DEBUG', 'SLEEP', 0, 'SHARD', 3), sleepers[0]!.readReply()])).toBe('OK');
  await server.kill();
});
