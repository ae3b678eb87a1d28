/** To which cause a single server puts the time of a request, and `tessera doctor` outside a group. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { longScript } from '../../group/incidents.ts';
import { claimPort } from '../../support/free-port.ts';
import { isLong } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { patienceMs, until } from '../../support/until.ts';
import { causeMsAt, doctor, latencyAt } from './latency-readings.ts';

let server: Server;
let client: RespClient;
let other: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 1, config: { appendonly: 'yes' }, environment: faultEnvironment() });
  [client, other] = [await connect(server), await connect(server)];
});
beforeEach(() => client.call('CONFIG', 'RESETSTAT'));
afterAll(() => server.kill());

test("a long script is its own client's execution, and a wait for the shard for others", async () => {
  await until('a read has come while the script ran', async () => {
    await Promise.all([client.call('EVAL', longScript, 0, 200), delay(30).then(() => other.call('GET', 'key'))]);
    return await causeMsAt(client, 'shard') > 100;
  });
  expect(await causeMsAt(client, 'execution')).toBeGreaterThanOrEqual(199);
});

test('a pause is a wait in the door, which shows before it ends', async () => {
  await client.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  const written = other.call('SET', 'key', 1);
  await until('it has waited', async () => {
    const { us, cause } = (await latencyAt(client)).oldest;
    return us >= 200_000 && cause === 'door';
  });
  await Promise.all([client.call('CLIENT', 'UNPAUSE'), written]);
  expect(await causeMsAt(client, 'door')).toBeGreaterThanOrEqual(199);
});

test.runIf(canInjectFaults)('a slow write to the AOF is a wait for the disk, though the door itself makes it', async () => {
  await vi.waitFor(async () => {
    const heal = inject(server, 'writes-hang');
    await Promise.all([client.call('SET', 'key', 1), delay(300).then(heal)]);
    expect(await causeMsAt(client, 'disk')).toBeGreaterThan(200);
  }, patienceMs);
});

test('commands that block are not timed, nor is anything without latency-tracking', async () => {
  await client.call('BLPOP', 'nothing', 0.3);
  await client.call('CONFIG', 'SET', 'latency-tracking', 'no');
  await client.call('GET', 'key');
  await client.call('CONFIG', 'SET', 'latency-tracking', 'yes');
  expect((await latencyAt(client)).total.count).toBe(0);
});

test('half a command is no request that hangs', async () => {
  other.write('*1\r\n$');
  await delay(300);
  await until('nothing is timed', async () => (await latencyAt(client)).oldest.us === 0);
  other.write('4\r\nPING\r\n');
  expect(String(await other.readReply())).toBe('+PONG\r\n');
});

test('doctor fails if nobody answers', async () => {
  expect(await doctor(`127.0.0.1:${await claimPort()}`)).toMatchObject({ code: 1, isOk: false, error: expect.stringContaining('refused') });
});

test.runIf(isLong && hasRedis())('doctor does not call a Redis well, of which it sees only a part', async () => {
  const redis = await startRedis();
  expect(await doctor(`127.0.0.1:${redis.address.port}`)).toMatchObject({ code: 1, nodes: { length: 1 }, problems: [{ code: 'not-examined' }] });
  await redis.stop();
});
