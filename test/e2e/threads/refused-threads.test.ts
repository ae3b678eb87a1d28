/** A server that the system gives no further thread, as at a limit of processes or of open files. */
import { expect, test, vi } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { Wire } from '../../../src/socket/wire/wire.ts';
import { startServer } from '../../../src/testing/library.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

test.runIf(canInjectFaults).each([
  ['threads-fail', 'no'],
  ['event-loops-fail', 'no'],
  ['event-loops-fail', 'yes'],
  ['directory-gone', 'no'],
] as const)('%s, rehearsal %s: goes on, says so, and starts more threads once it can', async (fault, rehearsal) => {
  const config = { 'io-threads': '2', 'io-threads-always-active': 'no', rehearsal };
  const server = await startTessera({ shards: 3, config, environment: faultEnvironment() });
  const client = await connect(server);
  const info = async () => String(await client.call('INFO'));
  const repair = inject(server, fault);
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
  expect(await client.pipeline([['CONFIG', 'SET', 'appendonly', 'yes'], ['SET', 'b', 1], ['WAITAOF', 1, 0, 0]]))
    .toEqual(['OK', 'OK', [1, 0]]);
  await server.kill();
});

test.runIf(canInjectFaults).each([
  ['event-loops-fail', { rehearsal: 'no', appendonly: 'no' }],
  ['event-loops-fail', { rehearsal: 'yes', appendonly: 'yes' }],
  ['directory-gone', { rehearsal: 'no', appendonly: 'yes' }],
] as const)('a start without threads ends with a sentence: %s, %o', async (fault, config) => {
  const dir = makeTempDir('refused');
  inject({ dir }, fault);
  await expect(startTessera({ dir, config: { ...config, 'io-threads': '1' }, environment: faultEnvironment() }))
    .rejects.toThrow(/ended with 1[^]*A thread that the server needs cannot start: .*(EMFILE|uv_cwd)/);
});

test.runIf(canInjectFaults).each([
  'event-loops-fail',
  'directory-gone',
] as const)('a server that begins without a worker tries again to start its first: %s', async (fault) => {
  const dir = makeTempDir('refused');
  const repair = inject({ dir }, fault);
  vi.stubEnv('LD_PRELOAD', faultEnvironment()['LD_PRELOAD']);
  await using server = await startServer({ dir }).finally(() => vi.unstubAllEnvs());
  await server.command('SET', 'a', 'kept');
  await expect.poll(() => server.command('INFO', 'incidents')).toMatch(/thread_start_failures:[1-9]/);
  repair();
  expect([await server.command('SAVE'), await server.command('GET', 'a')]).toEqual(['OK', 'kept']);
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
