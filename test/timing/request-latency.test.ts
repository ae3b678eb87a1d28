/** Samples of requests, and what `tessera doctor` names first. On a busy host that is the lack of CPU time. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { causeMsAt, doctor, latencyAt } from '../e2e/server/latency-readings.ts';
import { longScript } from '../group/incidents.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';

let server: Server;
let client: RespClient;
let other: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 1, config: { appendonly: 'yes' } });
  [client, other] = [await connect(server), await connect(server)];
});
afterAll(() => server.kill());

// The count is a random estimate, and a door without a core may miss its tick.
test('samples stand for all requests, and a stall among them is not missed', { retry: 2 }, async () => {
  await client.call('CONFIG', 'RESETSTAT');
  for (let i = 0; i < 3000; i++) await client.call('GET', 'key');
  await client.call('EVAL', longScript, 0, 400);
  const { count } = (await latencyAt(client)).total;
  expect([count > 1500, count < 6000]).toEqual([true, true]);
  expect(await causeMsAt(client, 'execution')).toBeGreaterThanOrEqual(300);
});

test('doctor names the client of a script that is not BUSY yet', async () => {
  await client.call('CONFIG', 'SET', 'busy-reply-threshold', 600_000);
  await other.call('CLIENT', 'SETNAME', 'looping');
  const script = other.call('EVAL', 'while true do end', 1, 'key');
  const { problems } = await doctor(`127.0.0.1:${server.address.port}`);
  await Promise.all([client.call('SCRIPT', 'KILL'), script]);
  expect(problems[0]).toMatchObject({ code: 'long-script', evidence: expect.stringContaining('name looping') });
});

test('doctor names a script that does not end, and the rights that its user lacks', async () => {
  await client.call(
    'ACL',
    'SETUSER',
    'doctor',
    'on',
    '>pass',
    '+activity',
    '+info',
    '+slowlog|get',
    '+commandlog|get',
    '+hotkeys|get',
  );
  await client.call('CONFIG', 'SET', 'busy-reply-threshold', 10);
  const script = other.call('EVAL', 'while true do end', 0);
  const outcome = await doctor(`redis://doctor:pass@127.0.0.1:${server.address.port}`);
  await Promise.all([client.call('SCRIPT', 'KILL'), script]);
  expect([outcome.code, outcome.problems[0].code, outcome.problems.at(-1).remedy]).toEqual([
    1,
    'busy-script',
    'Your user also needs CLIENT LIST.',
  ]);
});

test('doctor examines every node of a cluster', async () => {
  await using cluster = await TestCluster.start({ primaries: 3, 'latency-target': 0 });
  const [first, , last] = cluster.startupNodes.map(({ host, port }) => `${host}:${port}`);
  await cluster.nodes[2]!.command('CONFIG', 'SET', 'maxmemory', '1');
  expect(await doctor(first!)).toMatchObject({
    code: 1,
    nodes: { length: 3 },
    problems: [{ code: 'out-of-memory', node: last }],
  });
});
