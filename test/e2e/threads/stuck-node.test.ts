/** What a node does whose queued work no thread executes, and what must not be taken for that. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { MixedCluster } from '../../cluster/mixed-cluster.ts';
import { ask, detectsFailures, killMembers, nameOf, startMembers, viewOf } from '../../group/members.ts';
import { claimPort } from '../../support/free-port.ts';
import { ask as get } from '../../support/http-request.ts';
import { isLong } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import type { Server } from '../../support/server.ts';
import { startTessera, type StartOptions } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { until } from '../../support/until.ts';

/** Longer than it takes to find that a node is stuck. */
const longEnoughMs = 7000;
/** With two shards, b is in the first and a in the second. */
const [free, held] = ['b', 'a'];

afterAll(killMembers);

const start = (config: Record<string, string>, more: StartOptions = {}) => startTessera({ shards: 2, config, ...more });
const hold = (server: Server) =>
  until('the shard is held', async () => (await ask(server, 'DEBUG', 'HOLD-SHARD', 1, 1)) === 1);
const problemsOf = async (server: Server) =>
  healthOf({ info: String(await ask(server, 'INFO')) }).problems.map(({ level, code }) => `${level} ${code}`);

test.concurrent('a stuck node says who holds what, and fails its probes until it goes on', async ({ expect }) => {
  const port = await claimPort();
  const server = await start({ 'http-port': String(port), 'io-threads': '2' });
  const probe = () =>
    Promise.all(['live', 'ready', 'in-sync'].map(async (name) => (await get(port, `/health/${name}`)).status));
  await hold(server);
  expect(await probe()).toEqual([200, 200, 200]);
  const write = ask(server, 'INCR', held);
  await until('the node is stuck', async () => {
    expect(await ask(server, 'SET', free, 1)).toBe('OK');
    return server.log.includes('this node is stuck');
  });
  expect(server.log).toMatch(/shard1 has 1 parts queued.*lock exclusive\+slow.*worker0 .*door1 is not blocked/);
  expect(await probe()).toEqual([503, 503, 503]);
  expect(await problemsOf(server)).toContain('down stuck');
  const { body } = await get(port, '/metrics');
  expect(body).toContain('\ntessera_stuck_shards 1\n');
  expect(body).toContain('\ntessera_health_problem{code="stuck",level="down",scope="node"} 1\n');
  expect(await ask(server, 'DEBUG', 'HOLD-SHARD', 1, 0)).toBe(0);
  expect(await write).toBe(1);
  await until('the node is ready', async () => (await probe()).every((status) => status === 200));
});

test.runIf(isLong).concurrent('a long command makes no node stuck', async ({ expect }) => {
  const server = await start({});
  const slow = ask(server, 'DEBUG', 'SLEEP', longEnoughMs / 1000, 'SHARD', 1);
  await delay(200);
  expect(await Promise.all([slow, ask(server, 'MSET', free, 1, held, 1)])).toEqual(['OK', 'OK']);
  expect(server.log).not.toContain('stuck');
});

test
  .runIf(isLong)
  .concurrent('a pause of the process does not count as the time for which work has waited', async ({ expect }) => {
    const server = await start({});
    await hold(server);
    const write = ask(server, 'INCR', held);
    await delay(500);
    process.kill(server.pid, 'SIGSTOP');
    await delay(longEnoughMs).finally(() => process.kill(server.pid, 'SIGCONT'));
    await delay(500);
    await ask(server, 'DEBUG', 'HOLD-SHARD', 1, 0);
    expect(await write).toBe(1);
    expect(server.log).not.toContain('stuck');
  });

test.runIf(isLong && canInjectFaults).concurrent.for(['syncs-hang', 'writes-hang'] as const)(
  'a disk whose %s makes no node stuck',
  async (fault, { expect }) => {
    const config = { appendonly: 'yes', appendfsync: fault === 'syncs-hang' ? 'always' : 'no', 'io-threads': '2' };
    const server = await start(config, { environment: faultEnvironment() });
    const repair = inject(server, fault);
    // More than the shard's log holds, so that commands stay in its queue.
    const writes = Array.from({ length: 6 }, () => ask(server, 'SET', held, 'x'.repeat(8 * 2 ** 20)));
    await delay(longEnoughMs);
    repair();
    expect(new Set(await Promise.all(writes))).toEqual(new Set(['OK']));
    expect(server.log).not.toContain('stuck');
  },
);

test.runIf(isLong).concurrent(
  'a group replaces a primary that is stuck, and loses no acknowledged write',
  async ({ expect }) => {
    const [primary, replica] = await startMembers(detectsFailures);
    expect(await ask(primary, 'INCR', held)).toBe(1);
    await hold(primary);
    const write = ask(primary, 'INCR', held).catch(String);
    await until(
      'another member leads',
      async () => ![undefined, nameOf(primary)].includes((await viewOf(replica)).primary?.name),
    );
    expect(await write).toMatch(/closed|ECONNRESET/);
    await until('the new primary serves', async () => (await ask(replica, 'GET', held)) === '1');
    expect(await ask(replica, 'INCR', held)).toBe(2);
    expect(await problemsOf(primary)).toContain('down stuck');
  },
  120_000,
);

test.runIf(isLong && hasRedis()).concurrent.for(['no', 'yes'])(
  'a cluster replaces a primary that is stuck, with sync-replication %s',
  { timeout: 180_000 },
  async (sync, { expect, onTestFinished }) => {
    const config = { 'sync-replication': sync, 'cluster-node-timeout': '5000', 'repl-diskless-sync-delay': '0' };
    const cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera', 'tessera'], config, { shards: 2 });
    onTestFinished(() => cluster.stop());
    await cluster.create(3);
    // The third primary has the slot of the key.
    const [primary, replica] = [cluster.members[2]!, cluster.members[3]!];
    await replica.client.call(
      'CLUSTER',
      'MEET',
      '127.0.0.1',
      primary.port,
      String(primary.options.config!['cluster-port']),
    );
    await replica.when(
      'it replicates',
      async () => (await replica.client.call('CLUSTER', 'REPLICATE', await primary.id())) === 'OK',
    );
    await cluster.converge();
    expect(await primary.client.call('INCR', held)).toBe(1);
    await primary.when('the replica has the write', async () => (await primary.client.call('WAIT', 1, 100)) === 1);
    await hold(primary.server);
    const write = ask(primary.server, 'INCR', held).catch(String);
    await replica.sees(replica.port, /master/);
    expect(await write).toMatch(/closed|ECONNRESET/);
    await replica.when('it serves', async () => (await replica.client.call('GET', held)) === '1');
  },
);
