import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { isLong } from '../../support/long-run.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { threadsOf } from '../../support/thread-ids.ts';
import { until } from '../../support/until.ts';

test.runIf(process.platform === 'linux')('threads have names that tell what they do', async () => {
  const server = await startTessera({ shards: 2, config: { 'io-threads': '2', appendonly: 'yes' } });
  const names = (): string[] => [...threadsOf(server).keys()];
  await expect.poll(names).toEqual(expect.arrayContaining(['door-1', 'door-2', 'shard-0', 'shard-1', 'aof']));
  const client = await connect(server);
  await client.call('SAVE');
  const first = threadsOf(server).get('snapshot');
  await delay(600);
  await client.call('SAVE');
  expect(first, 'the next snapshot has the same thread').toBe(threadsOf(server).get('snapshot') ?? 'a thread');
  await server.stop();
});

test.runIf(isLong && process.platform === 'linux')('a door that is needed no more is parked, and serves again', async () => {
  const server = await startTessera({ shards: 2, config: { 'io-threads': '2', 'io-threads-always-active': 'no' } });
  const clients = await Promise.all([1, 2, 3, 4].map(() => connect(server)));
  const info = async () => String(await clients[0]!.call('INFO', 'shards'));
  await clients[0]!.call('DEBUG', 'THREADS', 2, 2);
  const second = threadsOf(server).get('door-2');
  await until('the door is parked', async () => (await info()).includes('running_doors:1'), 40_000);
  await clients[0]!.call('CONFIG', 'SET', 'notify-keyspace-events', 'E$');
  await delay(2500);
  await clients[0]!.call('DEBUG', 'THREADS', 2, 2);
  expect(second).toBe(threadsOf(server).get('door-2') ?? 'a thread');
  expect(await info()).toMatch(/door2:clients=[1-3].*running=1/);
  for (const client of clients.slice(1)) await client.call('SUBSCRIBE', '__keyevent@0__:set');
  await clients[0]!.call('SET', 'key', 1);
  for (const client of clients.slice(1)) expect(String(await client.readReply())).toContain('key');
  await server.stop();
});
