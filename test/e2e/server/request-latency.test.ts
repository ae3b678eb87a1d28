/** To which cause a single server puts the time of a request, and `tessera doctor` outside a group. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { requestLatencyOf } from '../../../src/health/request-latency.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { longScript } from '../../group/incidents.ts';
import { runProgram } from '../../support/cluster-command.ts';
import { claimPort } from '../../support/free-port.ts';
import { isLong } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { patienceMs, until } from '../../support/until.ts';

let server: Server;
let client: RespClient;
let other: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 1, config: { appendonly: 'yes' }, environment: faultEnvironment() });
  [client, other] = [await connect(server), await connect(server)];
});
beforeEach(() => client.call('CONFIG', 'RESETSTAT'));
afterAll(() => server.kill());

const latency = async () => requestLatencyOf(fieldsOf(String(await client.call('INFO', 'requests', 'requeststats'))), new Map());
const msOf = async (name: string) => (await latency()).causes.find(({ cause }) => cause === name)!.us / 1000;

async function doctor(...words: string[]) {
  const { code, output } = await runProgram(['doctor', '--json', '--seconds', '3', ...words]);
  return { code, ...JSON.parse(output) };
}

test("a long script is its own client's execution, and a wait for the shard for others", async () => {
  await until('a read has come while the script ran', async () => {
    await Promise.all([client.call('EVAL', longScript, 0, 200), delay(30).then(() => other.call('GET', 'key'))]);
    return await msOf('shard') > 100;
  });
  expect(await msOf('execution')).toBeGreaterThanOrEqual(199);
});

test('a pause is a wait in the door, which shows before it ends', async () => {
  await client.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  const written = other.call('SET', 'key', 1);
  await until('it has waited', async () => {
    const { us, cause } = (await latency()).oldest;
    return us >= 200_000 && cause === 'door';
  });
  await Promise.all([client.call('CLIENT', 'UNPAUSE'), written]);
  expect(await msOf('door')).toBeGreaterThanOrEqual(199);
});

test.runIf(canInjectFaults)('a slow write to the AOF is a wait for the disk, though the door itself makes it', async () => {
  await vi.waitFor(async () => {
    const heal = inject(server, 'writes-hang');
    await Promise.all([client.call('SET', 'key', 1), delay(300).then(heal)]);
    expect(await msOf('disk')).toBeGreaterThan(200);
  }, patienceMs);
});

test('commands that block are not timed, nor is anything without latency-tracking', async () => {
  await client.call('BLPOP', 'nothing', 0.3);
  await client.call('CONFIG', 'SET', 'latency-tracking', 'no');
  await client.call('GET', 'key');
  await client.call('CONFIG', 'SET', 'latency-tracking', 'yes');
  expect((await latency()).total.count).toBe(0);
});

test('half a command is no request that hangs', async () => {
  other.write('*1\r\n$');
  await delay(300);
  await until('nothing is timed', async () => (await latency()).oldest.us === 0);
  other.write('4\r\nPING\r\n');
  expect(String(await other.readReply())).toBe('+PONG\r\n');
});

// The count is a random estimate, and a door without a core may miss its tick.
test.runIf(isLong)('samples stand for all requests, and a stall among them is not missed', { retry: 2 }, async () => {
  for (let i = 0; i < 3000; i++) await client.call('GET', 'key');
  await client.call('EVAL', longScript, 0, 400);
  const { count } = (await latency()).total;
  expect([count > 1500, count < 6000]).toEqual([true, true]);
  expect(await msOf('execution')).toBeGreaterThanOrEqual(300);
});

test('doctor fails if nobody answers', async () => {
  expect(await doctor(`127.0.0.1:${await claimPort()}`)).toMatchObject({ code: 1, isOk: false, error: expect.stringContaining('refused') });
});

test.runIf(isLong)('doctor names the client of a script that is not BUSY yet', async () => {
  await client.call('CONFIG', 'SET', 'busy-reply-threshold', 600_000);
  await other.call('CLIENT', 'SETNAME', 'looping');
  const script = other.call('EVAL', 'while true do end', 1, 'key');
  const { problems } = await doctor(`127.0.0.1:${server.address.port}`);
  await Promise.all([client.call('SCRIPT', 'KILL'), script]);
  expect(problems[0]).toMatchObject({ code: 'long-script', evidence: expect.stringContaining('name looping') });
});

test.runIf(isLong)('doctor names a script that does not end, and the rights that its user lacks', async () => {
  await client.call('ACL', 'SETUSER', 'doctor', 'on', '>pass', '+activity', '+info', '+slowlog|get', '+commandlog|get', '+hotkeys|get');
  await client.call('CONFIG', 'SET', 'busy-reply-threshold', 10);
  const script = other.call('EVAL', 'while true do end', 0);
  const outcome = await doctor(`redis://doctor:pass@127.0.0.1:${server.address.port}`);
  await Promise.all([client.call('SCRIPT', 'KILL'), script]);
  expect([outcome.code, outcome.problems[0].code, outcome.problems.at(-1).remedy]).toEqual([1, 'busy-script', 'Your user also needs CLIENT LIST.']);
});

test.runIf(isLong)('doctor examines every node of a cluster', async () => {
  await using cluster = await TestCluster.start({ primaries: 3, 'latency-target': 0 });
  const [first, , last] = cluster.startupNodes.map(({ host, port }) => `${host}:${port}`);
  await cluster.nodes[2]!.command('CONFIG', 'SET', 'maxmemory', '1');
  expect(await doctor(first!)).toMatchObject({ code: 1, nodes: { length: 3 }, problems: [{ code: 'out-of-memory', node: last }] });
});

test.runIf(isLong && hasRedis())('doctor does not call a Redis well, of which it sees only a part', async () => {
  const redis = await startRedis();
  expect(await doctor(`127.0.0.1:${redis.address.port}`)).toMatchObject({ code: 1, nodes: { length: 1 }, problems: [{ code: 'not-examined' }] });
  await redis.stop();
});
