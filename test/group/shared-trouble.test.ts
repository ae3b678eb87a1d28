/** Trouble that all members of a group have at once. */
import { afterEach, expect, test } from 'vitest';
import { canLimitFiles, limitDescriptors } from '../support/file-limit.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../support/system-faults.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, detectsFailures, killMembers, restart, settled, startMember, viewOf } from './members.ts';

afterEach(killMembers);

const lossLine = 'All members that were in sync have restarted';

async function startGroup(config: Record<string, string>) {
  const [ports, environment] = [await claimPorts(3), faultEnvironment()];
  const starts = ports.map((port) => startMember(port, ports, { ...detectsFailures, ...config }, { environment }));
  const servers = (await settled(await Promise.all(starts))) as [Server, Server, Server];
  expect(await ask(servers[0], 'SET', 'kept', 'yes')).toBe('OK');
  return servers;
}

const attempt = (server: Server, ...words: string[]) => ask(server, ...words).catch(() => 'closed');

async function untilAllRead(servers: readonly Server[]): Promise<void> {
  for (const server of servers) await until('it reads', async () => (await attempt(server, 'GET', 'kept')) === 'yes');
}

/** Returns what gives the disks room again. */
async function fillDisks(servers: readonly Server[]): Promise<() => void> {
  const repairs = servers.map((server) => inject(server, 'disk-full'));
  expect(await attempt(servers[0]!, 'SET', 'large', 'x'.repeat(20_000))).toBe('closed');
  await until('the primary goes on alone', async () => {
    const { state, members } = await viewOf(servers[0]!);
    return state === 'leading' && members.filter(({ isInSync }) => isInSync).length === 1;
  });
  return () => repairs.forEach((repair) => repair());
}

test.runIf(canInjectFaults)(
  'with all disks full reads go on, and with room writes and replicas come back',
  async () => {
    const servers = await startGroup({ appendonly: 'yes' });
    const makeRoom = await fillDisks(servers);
    await untilAllRead(servers);
    expect(JSON.stringify(await ask(servers[1], 'SET', 'a', 1))).toContain('MISCONF');
    makeRoom();
    await until('it writes', async () => (await attempt(servers[1], 'SET', 'a', '1')) === 'OK');
    await settled(servers);
    for (const { log } of servers) expect(log).not.toMatch(/no longer the primary|takes no part in decisions/);
  },
);

test.runIf(canInjectFaults)('with all disks full a replica stops, and a killed primary is elected again', async () => {
  const servers = await startGroup({ appendonly: 'yes' });
  await fillDisks(servers);
  process.kill(servers[2].pid, 'SIGTERM');
  await servers[2].exited;
  await servers[0].kill();
  const again = [await restart(servers[0]), servers[1], await restart(servers[2])];
  await untilAllRead(again);
  expect(again.map(({ log }) => log.split(lossLine).length - 1)).toEqual([1, 0, 0]);
});

test.runIf(canInjectFaults)('a replica without room stops without a snapshot, and pauses between syncs', async () => {
  const [, replica] = await startGroup({ save: '3600 1' });
  await until('it has the key', async () => String(await ask(replica, 'INFO', 'keyspace')).includes('keys=1'));
  inject(replica, 'disk-full');
  process.kill(replica.pid, 'SIGTERM');
  expect(await replica.exited).toBe(1);
  const again = await restart(replica);
  const syncCount = (): number => again.log.split('Full resync from master').length - 1;
  await until('two syncs have begun', () => syncCount() >= 2);
  const fromMs = performance.now();
  await until('a third has', () => syncCount() >= 3);
  expect(performance.now() - fromMs).toBeGreaterThan(2000);
  expect(again.log.split('does not take the data set')).toHaveLength(2);
});

test.runIf(canLimitFiles)('members without descriptors still drop a replica', async () => {
  const [primary, replica, lost] = await startGroup({ appendonly: 'yes' });
  const client = await connect(primary);
  for (const server of [primary, replica]) limitDescriptors(server, 3);
  await lost.kill();
  expect(await client.call('INCR', 'count')).toBe(1);
  expect(primary.log).toContain('is no longer in sync');
});

test.each([{ appendonly: 'yes' }, { save: '3600 1' }])('with %j only a crash of all is warned of', async (config) => {
  let servers: Server[] = await startGroup(config);
  for (const signal of ['SIGTERM', 'SIGKILL']) {
    for (const { pid } of servers) process.kill(pid, signal);
    await Promise.all(servers.map(({ exited }) => exited));
    servers = await settled(await Promise.all(servers.map((server) => restart(server))));
    await untilAllRead(servers);
    expect(servers.some(({ log }) => log.includes(lossLine))).toBe(signal === 'SIGKILL');
  }
});
