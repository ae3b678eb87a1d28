/** Members have an AOF unless their configuration says no. */
import { globSync } from 'node:fs';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, killMembers, listOf, never, restart, settled, startMember, startMembers } from './members.ts';

afterEach(killMembers);

/** Starts all members again with the default of `save`. An empty list leaves `appendonly` to its default too. */
async function restartAll(servers: readonly Server[], appendonly: string | []) {
  const group = listOf(servers.map(({ address }) => address.port).toSorted((one, other) => one - other));
  const config = { ...never, group, save: [], appendonly };
  return await settled(await Promise.all(servers.map((server) => restart(server, { config }))));
}

async function shutDown(servers: readonly Server[]) {
  for (const server of servers.toReversed()) await server.stop();
}

test('members that had only snapshots keep their data, and then lose none in a crash of all', async () => {
  let servers: Server[] = await startMembers({ save: '3600 1' });
  await ask(servers[0]!, 'INCR', 'count');
  await shutDown(servers);

  servers = await restartAll(servers, []);
  expect(await ask(servers[0]!, 'INCR', 'count')).toBe(2);
  for (const { log } of servers) expect(log).not.toContain("do not become the group's data");
  await Promise.all(servers.map((server) => server.kill()));

  servers = await restartAll(servers, []);
  expect(await ask(servers[0]!, 'INCR', 'count')).toBe(3);
  await shutDown(servers);

  // As after a rollback to a release without this default, which leaves the AOF behind.
  servers = await restartAll(servers, 'no');
  expect(await ask(servers[0]!, 'INCR', 'count')).toBe(4);
  await shutDown(servers);

  servers = await restartAll(servers, []);
  expect(await ask(servers[0]!, 'INCR', 'count')).toBe(5);
  expect(globSync('appendonlydir.outdated-*', { cwd: servers[0]!.dir })).toHaveLength(1);
});

test('a running server that founds a group begins an AOF', async () => {
  const ports = await claimPorts(3);
  const founder = await startTessera({ shards: 1, port: ports[0]!, config: never });
  onTestFinished(() => founder.kill());
  await Promise.all(ports.slice(1).map((port) => startMember(port, ports)));
  await ask(founder, 'SET', 'key', 'kept');
  expect(await ask(founder, 'CONFIG', 'SET', 'group', listOf(ports))).toBe('OK');
  await until('the AOF is written', async () =>
    /aof_enabled:1\s+aof_rewrite_in_progress:0/.test(String(await ask(founder, 'INFO', 'persistence'))),
  );
  await founder.kill();
  expect(globSync('appendonlydir/gen-*/*/*.base.*', { cwd: founder.dir })).not.toEqual([]);
});
