/** What agents that are made for Redis read of a group, and what their usual alerts make of it. */
import { afterEach, expect, test } from 'vitest';
import { fieldsOf } from '../../src/health/info-fields.ts';
import { say } from '../forward/support.ts';
import { ask, detectsFailures, killMembers, listOf, restart, startMembers } from '../group/members.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { open } from './support.ts';

const infoOf = async (server: Server, ...sections: string[]) =>
  fieldsOf(String(await ask(server, 'INFO', ...sections)));

/** redis_exporter and Telegraf send INFO ALL. */
async function alertsOf(servers: readonly Server[]) {
  const infos = await Promise.all(servers.map((server) => infoOf(server, 'ALL')));
  const primaryCount = infos.filter((info) => info.get('role') === 'master').length;
  const withData = infos.filter((info) => info.get('group_role') !== 'witness');
  const counts = withData.map((info) => Number(info.get('connected_slaves')));
  return [
    primaryCount === 0 && 'no primary',
    primaryCount > 1 && 'several primaries',
    counts.length - 1 > counts.reduce((sum, count) => sum + count, 0) && 'disconnected replica',
    ...infos.map((info, i) => info.get('master_link_status') === 'down' && `link ${i} down`),
  ].filter(Boolean);
}

/** Datadog sends a plain INFO, and needs the second field whenever the first is not `up`. */
async function linkOf(server: Server) {
  const info = await infoOf(server);
  return [info.get('role'), info.get('master_link_status'), info.has('master_link_down_since_seconds')];
}

afterEach(killMembers);

test('alerts fire for a replica that loads and for a lost majority, and not for a witness or a backup', async () => {
  const config = { 'group-present-as-primary': 'yes', ...detectsFailures };
  const servers = await startMembers(config, { witness: 'yes' });
  const [primary, replica, witness] = servers;
  expect(await alertsOf(servers)).toEqual([]);
  for (const server of [replica, witness]) expect(await linkOf(server)).toEqual(['master', 'up', false]);
  expect((await infoOf(witness, 'ALL')).get('connected_slaves')).toBe('0');

  const figures = async () => {
    const info = await infoOf(primary);
    return ['connected_slaves', 'slave1', 'sync_full'].map((name) => info.get(name));
  };
  const before = await figures();
  await say(await open(primary), 'SET a 1', 'CONFIG SET repl-diskless-sync yes repl-diskless-sync-delay 600');
  const backup = await open(primary);
  await say(backup, 'REPLCONF capa eof rdb-only 1');
  backup.write('SYNC\r\n');
  await until('the backup waits', () => primary.log.split('Full resync requested').length > Number(before[2]) + 1);
  expect(await figures()).toEqual(before);
  backup.close();

  await until('the replica has the key', async () => (await infoOf(replica)).has('db0'));
  await ask(replica, 'SAVE');
  await replica.kill();
  const group = listOf(servers.map(({ address }) => address.port).toSorted((a, b) => a - b));
  await restart(replica, { awaitReady: false, config: { ...config, group, 'key-load-delay': '600000000' } });
  await until('the replica loads', async () => (await infoOf(replica).catch(() => undefined))?.get('loading') === '1');
  expect(await alertsOf(servers)).toEqual(['disconnected replica', 'link 1 down']);
  const loading = await open(replica);
  await loading.call('READONLY');
  expect(await loading.call('ROLE')).toEqual(['slave', '127.0.0.1', primary.address.port, 'connect', -1]);

  await primary.kill();
  await until('the majority is lost', async () => {
    return (await infoOf(witness)).get('group_state') === 'no-majority';
  });
  expect(await alertsOf([replica, witness])).toEqual(['no primary', 'link 0 down', 'link 1 down']);
  expect(await linkOf(witness)).toEqual(['master', 'down', true]);
});
