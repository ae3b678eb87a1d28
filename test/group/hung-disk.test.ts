/** Members whose disks stop answering. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { healthOf } from '../../src/health/health.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../support/system-faults.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, killMembers, nameOf, settled, startMember, viewOf } from './members.ts';

afterEach(killMembers);

const healthAt = async (server: Server) => healthOf({ info: String(await ask(server, 'INFO')) });
const problemsAt = async (server: Server) => (await healthAt(server)).problems.map(({ level, code }) => `${level} ${code}`);

async function startGroup(config: Record<string, string>) {
  const [ports, environment] = [await claimPorts(3), faultEnvironment()];
  const all = { appendonly: 'yes', 'disk-timeout': '2000', 'group-timeout': '2000', ...config };
  const servers = await settled(await Promise.all(ports.map((port) => startMember(port, ports, all, { environment })))) as [Server, Server, Server];
  for (const server of servers) inject(server, 'main-thread-aborts');
  expect(await ask(servers[0], 'SET', 'kept', 1)).toBe('OK');
  return servers;
}

async function untilReplaced(primary: Server, seenBy: Server) {
  const isReplaced = async () => ![undefined, nameOf(primary)].includes((await viewOf(seenBy)).primary?.name);
  await until('another member leads', isReplaced).catch((cause) => {
    throw new Error(`the primary stays (${cause}):\n${primary.log}\n${seenBy.log}`, { cause });
  });
}

it.runIf(canInjectFaults)('replaces a primary whose disk hangs, but not while all disks do', async () => {
  const servers = await startGroup({ appendfsync: 'always' });
  const [primary, replica] = servers;
  const repair = inject(primary, 'syncs-hang');
  const writes = [primary, replica].map((server) => ask(server, 'MSET', 'a', 1, 'b', 1, 'c', 1).catch(String));
  await untilReplaced(primary, replica);
  expect(await Promise.all(writes)).toEqual([expect.stringMatching(/closed|ECONNRESET/), expect.stringMatching(/closed|ECONNRESET/)]);
  expect([await ask(primary, 'INCR', 'kept'), await ask(replica, 'INCR', 'kept')]).toEqual([2, 3]);
  expect(await problemsAt(primary)).toContain('error disk-stalled');
  expect(await problemsAt(replica)).toContain('warning member-cannot-write');
  repair();

  const [successor] = await settled(servers) as [Server];
  const { epoch } = await viewOf(successor);
  const repairs = servers.map((server) => inject(server, 'syncs-hang'));
  const write = ask(successor, 'INCR', 'kept');
  await until('the primary is not ready', async () => (await problemsAt(successor)).includes('down disk-stalled'));
  // A handover would begin after a second.
  await delay(2000);
  for (const end of repairs) end();
  expect(await write).toBe(4);
  await until('all are well', async () => (await healthAt(successor)).isWell);
  expect((await viewOf(successor)).epoch).toBe(epoch);
});

it.runIf(canInjectFaults && isLong).each([
  ['syncs-hang', { appendfsync: 'everysec' }],
  ['syncs-hang', { appendonly: 'no' }],
  ['writes-hang', { appendfsync: 'everysec', 'io-threads': '2' }],
  ['writes-hang', { appendfsync: 'always', 'io-threads': '2' }],
] as const)('replaces a primary whose %s, with %o', async (fault, config) => {
  const servers = await startGroup(config);
  const [primary, replica] = servers;
  const repair = inject(primary, fault);
  const write = ask(primary, 'SET', 'a', 1).catch(String);
  await untilReplaced(primary, replica);
  expect(await ask(replica, 'INCR', 'kept')).toBe(2);
  repair();
  await write;
  await settled(servers);
});
