/** A server that the system gives no further thread, as at a container's limit of processes. */
import { expect, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { Wire } from '../../../src/socket/wire/wire.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';

test.runIf(canInjectFaults)('goes on with the threads that run, says so, and starts more once it can', async () => {
  const config = { 'io-threads': '2', 'io-threads-always-active': 'no' };
  const server = await startTessera({ shards: 3, config, environment: faultEnvironment() });
  const client = await connect(server);
  const info = async () => String(await client.call('INFO'));
  const repair = inject(server, 'threads-fail');
  await client.pipeline([['DEBUG', 'THREADS', 2, 3], ['FT.CREATE', 'i', 'SCHEMA', 't', 'TAG']]);
  const refused = expect.any(ReplyError);
  expect(await client.pipeline([['HSET', 'a', 't', 'x'], ['SAVE'], ['FT.SEARCH', 'i', '*'], ['CONFIG', 'SET', 'appendonly', 'yes'], ['KEYS', '*']]))
    .toEqual([1, refused, refused, refused, ['a']]);
  expect(healthOf({ info: await info() }).problems.map(({ code }) => code)).toContain('thread-start-failed');
  expect(await info()).toContain('running_doors:1');

  repair();
  await client.call('DEBUG', 'THREADS', 2, 3);
  expect(await info()).toContain('running_workers:3');
  expect(await client.pipeline([['SAVE'], ['FT.SEARCH', 'i', '*', 'NOCONTENT']])).toEqual(['OK', [1, 'a']]);
  await server.kill();
});

const canRefuseRings = canInjectFaults && Wire.open('io_uring') instanceof Wire;

test.runIf(canRefuseRings)('a door without io_uring uses epoll, and one without both does not start', async () => {
  const config = { 'io-threads': '2', 'io-threads-always-active': 'no', 'socket-driver': 'auto' };
  const environment = { ...faultEnvironment(), LARGE_SEND_BUFFERS: 'yes' };
  const server = await startTessera({ shards: 1, config, environment, asOperatorsDo: true });
  const clients = await Promise.all([1, 2, 3, 4].map(() => connect(server)));
  const infoWithTwoDoors = async () => String(await clients[0]!.pipeline([['DEBUG', 'THREADS', 2, 1], ['INFO']]));
  expect(await clients[0]!.call('INFO')).toContain('socket_driver:io_uring');
  inject(server, 'rings-fail');
  const repair = inject(server, 'aio-fails');
  expect(await infoWithTwoDoors()).toContain('thread_start_failures:1');
  repair();
  expect(await infoWithTwoDoors()).toContain('running_doors:2');
  for (const [i, client] of clients.entries()) expect(await client.call('INCR', 'n')).toBe(i + 1);
  await server.kill();
});
