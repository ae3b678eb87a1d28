/** Servers and clusters for tests: their clocks, their faults, and that nothing is left of them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { Redis } from 'ioredis';
import { expect, test } from 'vitest';
import { isAlive } from '../../src/base/is-alive.ts';
import { startServer } from '../../src/testing/library.ts';
import type { Duration, TestServer } from '../../src/testing/library.ts';
import { isLong, longOnly } from '../support/long-run.ts';
import { RespClient } from '../support/resp-client.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

test('time moves forward for all that goes by it', async () => {
  await using server = await startServer({ shards: 2 });
  const seconds = async () => Number(((await server.command('TIME')) as string[])[0]);
  const from = await seconds();
  await server.command('SET', 'hour', 'x', 'EX', '3600');
  await server.command('SET', 'day', 'x', 'EX', '86400');
  await server.command('HSET', 'h', 'f', 'v');
  await server.command('HEXPIRE', 'h', '3600', 'FIELDS', '1', 'f');
  await server.advanceTime({ minutes: 59 });
  expect(await server.command('MGET', 'hour', 'day')).toEqual(['x', 'x']);
  await server.advanceTime({ minutes: 1 });
  expect(await server.command('MGET', 'hour', 'day')).toEqual([null, 'x']);
  expect(await server.command('EXISTS', 'h')).toBe(0);
  expect(await seconds() - from).toBeGreaterThanOrEqual(3600);
  expect(await server.command('TTL', 'day')).toBeLessThanOrEqual(86_400 - 3600);
  const [ms] = ((await server.command('XADD', 's', '*', 'f', 'v')) as string).split('-');
  expect(Number(ms) / 1000 - from).toBeGreaterThanOrEqual(3600);
  expect(await server.command('DEBUG', 'ADVANCE-TIME', '86400000')).toBe('OK');
  expect(await server.command('GET', 'day')).toBe(null);
  await expect(server.advanceTime({ hours: -1 })).rejects.toThrow('time moves forward only');
});

test('what is not a duration is rejected, and fractions of a millisecond are rounded', async () => {
  await using server = await startServer();
  await server.freezeTime();
  await server.command('SET', 'a', '1', 'PX', '5000');
  const wrong = [1000, '1h', undefined, null, {}, [], new Date(), { hour: 1 }, { seconds: 1, ms: 1 }, { seconds: '1' }, { seconds: undefined }, { seconds: NaN }];
  for (const by of wrong) await expect(server.advanceTime(by as Duration)).rejects.toThrow('is not a duration: give numbers of days, hours');
  await expect(server.slowDown(0, 1000 as Duration)).rejects.toThrow('1000 is not a duration');
  await server.advanceTime({ seconds: 1.1 });
  expect(await server.command('PTTL', 'a')).toBe(3900);
});

test.each([
  ['the library', (server: TestServer, isFrozen: boolean) => (isFrozen ? server.freezeTime() : server.unfreezeTime())],
  ...longOnly(['DEBUG FREEZE-TIME', (server: TestServer, isFrozen: boolean) => server.command('DEBUG', 'FREEZE-TIME', isFrozen ? '1' : '0')]),
] as const)('time stands still when %s says so, and moves only as it is told', async (_, freeze) => {
  await using server = await startServer({ shards: 2 });
  const time = async () => ((await server.command('TIME')) as string[]).join('.');
  await server.command('SET', 'a', '1', 'PX', '5000');
  await freeze(server, true);
  const from = await time();
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(await time()).toBe(from);
  await server.command('SET', 'b', '1', 'PX', '50');
  await new Promise((resolve) => setTimeout(resolve, 100));
  expect(await server.command('PTTL', 'b')).toBe(50);
  await server.advanceTime({ milliseconds: 50 });
  expect(await server.command('MGET', 'a', 'b')).toEqual(['1', null]);
  const stoodAt = await time();
  await freeze(server, false);
  await until('time goes on from there', async () => await time() !== stoodAt);
  expect(Number(await time()) - Number(from)).toBeLessThan(60);
  await server.freezeTime();
  await server.command('SET', 'c', '1');
});

test.runIf(isLong)('what is used seldom is forgotten as time moves', async () => {
  await using server = await startServer({ 'maxmemory-policy': 'allkeys-lfu', 'lfu-decay-time': 1 });
  await server.command('SET', 'a', '1');
  const before = Number(await server.command('OBJECT', 'FREQ', 'a'));
  await server.advanceTime({ minutes: 3 });
  expect(await server.command('OBJECT', 'FREQ', 'a')).toBeLessThanOrEqual(before - 3);
});

test.each([
  ...longOnly(['the library', (server: TestServer) => server.advanceTime({ hours: 1 })]),
  ['DEBUG ADVANCE-TIME', (server: TestServer) => server.command('DEBUG', 'ADVANCE-TIME', '3600000')],
] as const)('clients stop waiting when %s moves time past the end', async (_, advance) => {
  await using server = await startServer({ shards: 2 });
  const client = new Redis(server.url);
  try {
    const popped = client.blpop('list', 3600);
    await until('the client waits', async () => String(await server.command('INFO', 'clients')).includes('blocked_clients:1'));
    await advance(server);
    expect(await popped).toBe(null);
    const copies = client.wait(1, 3_600_000);
    await until('the client waits again', async () => String(await server.command('INFO', 'clients')).includes('blocked_clients:1'));
    await advance(server);
    expect(await copies).toBe(0);
    await server.command('CLIENT', 'PAUSE', '3600000', 'WRITE');
    const written = client.set('a', '1');
    await advance(server);
    expect(await written).toBe('OK');
  } finally {
    client.disconnect();
  }
});

test('the first script on a new server is noticed by those who wait for a key, and who watch one', async () => {
  await using server = await startServer();
  const [worker, watcher, caller] = await Promise.all([1, 2, 3].map(() => RespClient.connect(server)));
  const job = worker!.call('BLPOP', 'jobs', 5);
  await watcher!.pipeline([['WATCH', 'state'], ['MULTI'], ['SET', 'state', 'old']]);
  await caller!.call('EVAL', "redis.call('SET', 'state', 'new') return redis.call('RPUSH', 'jobs', 'first')", 0);
  expect(await watcher!.call('EXEC')).toBe(null);
  expect(await job).toEqual(['jobs', 'first']);
  for (const client of [worker, watcher, caller]) client!.close();
});

test('a server that is paused answers nobody, and then everybody', async () => {
  await using server = await startServer({ requirepass: 'a b/c' });
  expect(server.url).toBe(`redis://:a%20b%2Fc@127.0.0.1:${server.port}`);
  await server.pause();
  let isAnswered = false;
  const answer = server.command('PING').then((pong) => {
    isAnswered = true;
    return pong;
  });
  await server.advanceTime({ hours: 1 });
  await new Promise((resolve) => setTimeout(resolve, 100));
  expect(isAnswered).toBe(false);
  await server.resume();
  expect(await answer).toBe('PONG');
});

test('a killed server comes back where it was, with what it has kept', async () => {
  await using server = await startServer({ appendonly: true, appendfsync: 'always' });
  await server.command('SET', 'a', '1');
  await server.kill();
  expect(server.isRunning).toBe(false);
  await expect(server.command('PING')).rejects.toThrow('Connection refused');
  await server.restart();
  expect(await server.command('GET', 'a')).toBe('1');
});

test.runIf(isLong)('a server that is paused ends in order', async () => {
  await using server = await startServer({ 'shutdown-on-sigterm': 'save' });
  await server.command('SET', 'a', '1');
  await server.pause();
  await server.restart();
  expect(await server.command('GET', 'a')).toBe('1');
});

test('what cannot start tells why', async () => {
  await expect(startServer({ maxmemory: 'much' })).rejects.toThrow("argument must be a memory value");
});

test.runIf(isLong)('starts side by side have ports of their own, and leave neither files nor descriptors', async () => {
  const { TMPDIR } = process.env;
  const directory = process.env['TMPDIR'] = makeTempDir('starts');
  try {
    await (await startServer()).stop();
    const before = descriptorCount();
    const servers = await Promise.all(Array.from({ length: 4 }, () => startServer()));
    expect(new Set(servers.map(({ port }) => port)).size).toBe(4);
    await expect(startServer({ maxmemory: 'much' })).rejects.toThrow('argument must be a memory value');
    await Promise.all(servers.map((server) => server.stop()));
    expect(readdirSync(directory)).toEqual([]);
    await until('all descriptors are closed', () => descriptorCount() <= before);
  } finally {
    if (TMPDIR === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = TMPDIR;
  }
});

test('nothing is left of a test that dies', async () => {
  const library = new URL('../../src/testing/library.ts', import.meta.url).pathname;
  const program = `
    import { startServer } from '${library}';
    const server = await startServer();
    const [, directory] = await server.command('CONFIG', 'GET', 'dir');
    await server.pause();
    console.log(JSON.stringify([server.pid, directory]));
    setInterval(() => {}, 1000);`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  const [pid, directory] = JSON.parse(line.toString()) as [number, string];
  expect(existsSync(directory)).toBe(true);
  child.kill('SIGKILL');
  await until('the server has ended', () => !isAlive(pid));
  expect(existsSync(directory)).toBe(false);
});

function descriptorCount(): number {
  return readdirSync('/dev/fd').length;
}
