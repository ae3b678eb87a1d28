/** Members that come and go with their processes. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import { sized } from '../support/long-run.ts';
import { connect } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, killMembers, nameOf, restart, settled, startMember, viewOf } from './members.ts';

afterEach(killMembers);

it('grows from three members to five and back while a client writes, and takes a former member again', async () => {
  const ports = await claimPorts(5);
  const config = { 'group-timeout': '20000', appendonly: 'yes', requirepass: 'secret', 'repl-diskless-sync-delay': '0', 'group-transient': 'yes' };
  const start = (own: number[], list: number[]) => Promise.all(own.map((port) => startMember(port, list, config, { shards: 1 })));
  const three = await settled(await start(ports.slice(0, 3), ports.slice(0, 3)));
  const memberCount = async () => (await viewOf(three[0]!)).members.length;
  const client = await connect(three[0]!);
  await client.call('AUTH', 'secret');
  const writing = { count: 0, isOn: true };
  const writer = (async () => {
    for (; writing.isOn; await delay(sized(250, 100))) expect(await client.call('INCR', 'count')).toBe(++writing.count);
  })();

  const two = await start(ports.slice(3), ports);
  await settled([...three, ...two]);
  await Promise.all(two.map((server) => server.stop()));
  expect(await memberCount()).toBe(3);
  const fourth = await restart(two[0]!);
  await settled([...three, fourth]);
  writing.isOn = false;
  await writer;
  expect(await ask(three[0]!, 'GROUP', 'FAILOVER', nameOf(fourth))).toBe('OK');
  expect(await ask(fourth, 'GET', 'count')).toBe(String(writing.count));

  await fourth.stop();
  await settled(three);
  for (const server of three) await until('it knows that the fourth has left', async () => (await viewOf(server)).members.length === 3);
  await three[2]!.stop();
  expect(await memberCount()).toBe(3);
});
