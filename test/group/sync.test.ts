/** What waits for replicas in a group, with real processes. No timeout is ever reached here. */
import { randomBytes } from 'node:crypto';
import { beforeAll, expect, it } from 'vitest';
import { sized } from '../support/long-run.ts';
import { ReplyError } from '../support/resp-reply.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask, nameOf, never, restart, settled, startMembers, viewOf } from './members.ts';

let [primary, replica, third] = [] as unknown as [Server, Server, Server];

beforeAll(async () => {
  [primary, replica, third] = await startMembers({ ...never, 'io-threads': '2', 'notify-keyspace-events': 'E$' }, { 'io-threads': sized('1', '2'), shards: sized('1', '2') });
});

const callsOf = async (server: Server, command: string) => Number(new RegExp(`cmdstat_${command}:calls=(\\d+)`).exec(await ask(server, 'INFO', 'commandstats') as string)?.[1] ?? 0);

const figure = async (server: Server, name: string) =>
  Number(new RegExp(`\\n${name}:(\\d+)`).exec(await ask(server, 'INFO') as string)![1]);

/** Returns what tells whether the promise has settled. */
function watch<T>(promise: Promise<T>) {
  const watched = { promise, isDone: false };
  void promise.catch(() => undefined).finally(() => { watched.isDone = true; });
  return watched;
}

it('holds back replies, reads, served clients and events until every in-sync replica has the write', async () => {
  const [writer, reader, blocked, listener, onReplica] = await Promise.all([connect(primary), connect(primary), connect(primary), connect(primary), connect(replica)]);
  await listener.call('SUBSCRIBE', '__keyevent@0__:set');
  await onReplica.call('READONLY');
  const popped = watch(blocked.call('BLPOP', 'queue', '0'));
  await until('the client is blocked', async () => (await ask(primary, 'INFO', 'clients') as string).includes('blocked_clients:1'));
  process.kill(third.pid, 'SIGSTOP');
  const written = watch(writer.pipeline([['SET', 'a', '1'], ['RPUSH', 'queue', 'job']]));
  const event = watch(listener.readReply());
  await until('one replica has executed the writes', async () => await callsOf(replica, 'rpush') === 1);
  const [read, readThere] = [watch(reader.call('GET', 'a')), watch(onReplica.call('GET', 'a'))];
  await until('the reads are executed', async () => await callsOf(primary, 'get') === 1 && await callsOf(replica, 'get') === 1);
  expect(await ask(primary, 'PING')).toBe('PONG');
  const doneEarly = [written, read, readThere, popped, event].map(({ isDone }) => isDone);
  process.kill(third.pid, 'SIGCONT');
  expect(doneEarly).toEqual([false, false, false, false, false]);
  expect(await Promise.all([written, read, readThere, popped].map(({ promise }) => promise))).toEqual([['OK', 1], '1', '1', ['queue', 'job']]);
  expect(String(await event.promise)).toContain('__keyevent@0__:set');
});

it('holds back the commands of search too', async () => {
  await ask(primary, 'FT.CREATE', 'i', 'SCHEMA', 't', 'TAG');
  process.kill(third.pid, 'SIGSTOP');
  const written = watch(ask(primary, 'HSET', 'doc', 't', 'x'));
  await until('one replica has executed the write', async () => await callsOf(replica, 'hset') === 1);
  const found = watch(ask(primary, 'FT.SEARCH', 'i', '@t:{x}', 'NOCONTENT'));
  await until('the search waits', async () => (await ask(primary, 'CLIENT', 'LIST') as string).toLowerCase().includes('cmd=ft.search'));
  const wasDone = found.isDone;
  process.kill(third.pid, 'SIGCONT');
  expect([wasDone, await written.promise, await found.promise]).toEqual([false, 1, [1, 'doc']]);
  await ask(primary, 'FT.DROPINDEX', 'i');
});

it('holds back what shows a library of functions, also in a transaction', async () => {
  const readers = await Promise.all([1, 2, 3, 4].map(() => connect(primary)));
  process.kill(third.pid, 'SIGSTOP');
  const loaded = ask(primary, 'FUNCTION', 'LOAD', "#!lua name=fresh\nredis.register_function('one', function() end)");
  const text = async (...words: string[]) => String(await ask(primary, ...words));
  await until('the library is there', async () => (await text('INFO', 'memory')).includes('number_of_libraries:1'));
  const asked = ['LIST', 'DUMP', 'STATS'].map((word, i) => watch<unknown>(readers[i]!.call('FUNCTION', word)));
  await until('they wait', async () => (await text('CLIENT', 'LIST')).match(/cmd=function\|/g)?.length === 4);
  asked.push(watch(readers[3]!.pipeline([['MULTI'], ['FUNCTION', 'LIST'], ['EXEC']])));
  await until('the transaction waits', async () => await callsOf(primary, 'multi') > 0);
  const doneEarly = asked.map(({ isDone }) => isDone);
  process.kill(third.pid, 'SIGCONT');
  expect([await loaded, ...doneEarly]).toEqual(['fresh', false, false, false, false]);
  expect((await Promise.all(asked.map(({ promise }) => promise))).map(String)).toEqual(
    ['fresh', 'fresh', 'libraries_count,1', 'fresh'].map((part) => expect.stringContaining(part)));
});

it('answers FUNCTION STATS while a function runs, and others write', async () => {
  const callback = 'function() while true do end end';
  await ask(primary, 'FUNCTION', 'LOAD', `#!lua name=endless\nredis.register_function('spin', ${callback})`);
  await ask(primary, 'CONFIG', 'SET', 'busy-reply-threshold', 10);
  const call = ask(primary, 'FCALL', 'spin', 1, 'a');
  const writes = ['a', 'b', 'c', 'd'].map((key) => ask(primary, 'SET', key, 2));
  await until('the function shows', async () => String(await ask(primary, 'FUNCTION', 'STATS')).includes('spin'));
  expect([await ask(primary, 'FUNCTION', 'KILL'), await call]).toEqual(['OK', expect.any(ReplyError)]);
  await Promise.all([...writes, ask(primary, 'CONFIG', 'SET', 'busy-reply-threshold', 5000)]);
});

it('carries values that are larger than every buffer', async () => {
  const value = 'v'.repeat(20 * 2 ** 20);
  expect(await ask(primary, 'SET', 'large', value)).toBe('OK');
  expect(await ask(primary, 'GETDEL', 'large') === value).toBe(true);
});

it('answers what it has gathered behind a large round when the replica that owes the answer is gone', async () => {
  const [large, small] = await Promise.all([connect(primary), connect(primary)]);
  process.kill(third.pid, 'SIGSTOP');
  const first = large.call('LPUSH', 'round', 'v'.repeat(100_000));
  await until('one replica has executed the write', async () => await callsOf(replica, 'lpush') === 1);
  const second = small.call('LPUSH', 'round', 'v');
  await until('the primary has executed the second', async () => await callsOf(primary, 'lpush') === 2);
  await third.kill();
  expect(await Promise.all([first, second])).toEqual([1, 2]);
  expect(await small.call('DEL', 'round')).toBe(1);
  third = await restart(third);
  await settled([primary, replica, third]);
});

it('refuses writes below min-sync-replicas, and acknowledges none that was under way', async () => {
  await ask(primary, 'CONFIG', 'SET', 'min-sync-replicas', '2');
  process.kill(third.pid, 'SIGSTOP');
  const written = ask(primary, 'INCR', 'unknown').catch(() => 'closed');
  await until('one replica has executed the write', async () => await callsOf(replica, 'incr') + await callsOf(replica, 'incrby') === 1);
  await third.kill();
  expect(await written).toBe('closed');
  expect(await ask(primary, 'SET', 'a', '2')).toEqual(new ReplyError('NOSYNCREPLICAS Not enough in-sync replicas to write.'));
  third = await restart(third);
  await settled([primary, replica, third]);
  await until('writes are taken again', async () => await ask(primary, 'SET', 'a', '2') === 'OK');
  await ask(primary, 'CONFIG', 'SET', 'min-sync-replicas', '0');
});

it('does not wait for a replica that is not eligible, nor for one outside the group', async () => {
  const outsider = await startTessera({ shards: 1, config: { replicaof: `127.0.0.1 ${primary.address.port}` } });
  await ask(third, 'CONFIG', 'SET', 'sync-eligible', 'no');
  await until('it has left the set', async () => (await viewOf(primary)).members.some(({ name, isInSync, lagBytes }) => name === nameOf(third) && !isInSync && lagBytes !== undefined));
  await until('the outsider has the data', async () => await ask(outsider, 'GET', 'a') === '2');
  for (const { pid } of [third, outsider]) process.kill(pid, 'SIGSTOP');
  const reply = await ask(primary, 'SET', 'a', '3').finally(() => { for (const { pid } of [third, outsider]) process.kill(pid, 'SIGCONT'); });
  expect(reply).toBe('OK');
  expect(await ask(primary, 'GROUP', 'FAILOVER', nameOf(third))).toEqual(new ReplyError(`ERR ${nameOf(third)} is not in sync`));
  await until('the outsider has the write', async () => await ask(outsider, 'GET', 'a') === '3');
  expect(outsider.log).not.toContain('answered with an error');
  await outsider.kill();
  await ask(third, 'CONFIG', 'SET', 'sync-eligible', 'yes');
  await settled([primary, replica, third]);
});

it('leaves eviction to the primary, whatever the file of a replica says', async () => {
  await ask(replica, 'CONFIG', 'SET', 'replica-ignore-maxmemory', 'no');
  const client = await connect(primary);
  await client.pipeline(Array.from({ length: 2000 }, (_, i) => ['SET', `cached:${i}`, randomBytes(4000), 'EX', 3600]));
  const limit = await figure(primary, 'used_memory') - 4_000_000;
  await client.call('CONFIG', 'SET', 'maxmemory-policy', 'volatile-random', 'maxmemory', limit);
  await until('the primary has evicted', async () => await figure(primary, 'used_memory') <= limit);
  await client.call('CONFIG', 'SET', 'maxmemory', 0);
  expect(await figure(primary, 'evicted_keys')).toBeGreaterThan(0);
  expect(await figure(replica, 'evicted_keys')).toBe(0);
  client.close();
});

it('hands the role over without a full sync, on GROUP FAILOVER and on SIGTERM', async () => {
  expect(await ask(primary, 'GROUP', 'FAILOVER', nameOf(replica))).toBe('OK');
  expect((await settled([primary, replica, third]))[0]).toBe(replica);
  expect(await ask(replica, 'INFO', 'stats')).toContain('sync_full:0');
  expect(await ask(replica, 'INCR', 'a')).toBe(4);
  await replica.stop();
  const [next] = await settled([primary, third]);
  expect(await ask(next!, 'INCR', 'a')).toBe(5);
});

it('refuses the commands that would choose a primary past the majority', async () => {
  expect(await ask(primary, 'REPLICAOF', 'NO', 'ONE')).toEqual(new ReplyError('ERR REPLICAOF not allowed in a group.'));
  expect(await ask(primary, 'FAILOVER')).toEqual(new ReplyError('ERR FAILOVER not allowed in a group. Use GROUP FAILOVER command instead.'));
  expect(await ask(primary, 'GROUP', 'TELL', '{"name":1}')).toEqual(new ReplyError('ERR Malformed status of a group member'));
});
