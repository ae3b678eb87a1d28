/** A member that cannot serve sends its clients away, and one that does not know the primary answers as a Sentinel. */
import { afterEach, expect, test } from 'vitest';
import { say } from '../forward/support.ts';
import {
  ask,
  detectsFailures,
  killMembers,
  listOf,
  nameOf,
  restart,
  settled,
  startMembers,
  viewOf,
} from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { until } from '../support/until.ts';
import { cutOff, heal, lead, next, open } from './support.ts';

const config = { 'enable-debug-command': 'yes', ...detectsFailures };
const refused = expect.stringMatching(/^-MASTERDOWN/);
const placeOf = (server: Server) => `127.0.0.1 ${server.address.port}`;
const addressOf = (server: Server) => ['127.0.0.1', String(server.address.port)];
const lookUp = (server: Server) => ask(server, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster');

afterEach(killMembers);

test('a member that is cut off closes the clients that it refuses, and the others call it down', async () => {
  const servers = await startMembers(config);
  const [primary, other, lone] = servers;
  const [writer, monitor, listener, watcher] = await Promise.all([open(lone), open(lone), open(lone), open(other)]);
  await say(writer, 'SET a 1');
  await say(listener, 'SUBSCRIBE +switch-master');
  await say(watcher, 'PSUBSCRIBE [-+]sdown');
  const id = String(await monitor.call('SENTINEL', 'MYID'));
  const expectEvents = async (channel: string) => {
    for (const subject of [`slave ${nameOf(lone)}`, `sentinel ${id}`]) {
      const text = `${subject} ${placeOf(lone)} @ mymaster ${placeOf(primary)}`;
      expect(await next(watcher)).toContain(`${channel} $${text.length} ${text}`);
    }
  };

  await cutOff(lone, servers);
  expect(await next(listener)).toBe('closed');
  expect(await say(writer, 'SET a 2', 'GET a')).toEqual([refused, refused]);
  expect(await next(writer)).toBe('closed');
  const [examiner, lettuce] = await Promise.all([open(lone), open(lone)]);
  expect(await say(examiner, 'HELLO 3', 'CLIENT SETINFO lib-name redis-py', 'INFO group')).toEqual([
    expect.stringContaining('proto :3'),
    '+OK',
    expect.stringContaining('group_state:no-majority'),
  ]);
  await say(lettuce, 'HELLO 3');
  lettuce.write('CLIENT SETINFO lib-name Lettuce\r\n');
  expect(await next(lettuce)).toBe('closed');
  for (const greeting of ['PING', 'ECHO a']) {
    const client = await open(lone);
    expect([...(await say(client, greeting)), await next(client)]).toEqual([refused, 'closed']);
  }
  expect(await lookUp(lone)).toBeNull();
  expect(await monitor.call('INFO', 'group')).toContain('group_state:no-majority');
  await expectEvents('+sdown');

  await heal(servers);
  await expectEvents('-sdown');
  await settled(servers);
  expect(await say(monitor, 'PING', 'GET a')).toEqual(['+PONG', '$1 1']);
});

test.runIf(isLong)('a member that has the majority but not the primary sends its clients away too', async () => {
  const [primary, , member] = await startMembers(config, { witness: 'yes' });
  await cutOff(member, [primary]);
  await until('the primary is lost', async () => (await viewOf(member)).state === 'electing');
  expect(await lookUp(member)).toEqual(addressOf(primary));
  expect(String(await ask(member, 'SENTINEL', 'MASTERS'))).toContain('flags,s_down,master,disconnected');
  const client = await open(member);
  expect([...(await say(client, 'SET a 1', 'PING')), await next(client)]).toEqual([refused, refused, 'closed']);
});

test.runIf(isLong)('a member that loads its data answers as a Sentinel from its first client', async () => {
  const servers = await startMembers(detectsFailures);
  const [former, ...others] = servers;
  await say(await open(former), 'SET a 1', 'SAVE');
  const watcher = await open(others[0]);
  await say(watcher, 'SUBSCRIBE +sdown');
  await former.kill();
  expect(await next(watcher)).toContain(`master mymaster ${placeOf(former)}`);
  const [primary, replica] = await settled(others);
  const group = listOf(servers.map(({ address }) => address.port).toSorted((a, b) => a - b));
  await restart(former, { awaitReady: false, config: { ...detectsFailures, group, 'key-load-delay': '600000000' } });
  const client = await until('the member listens', () => open(former).catch(() => false as const));

  expect(await client.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')).toEqual(addressOf(primary!));
  expect(String(await client.call('SENTINEL', 'MASTER', 'mymaster'))).toContain('flags,master,');
  const replicas = (await client.call('SENTINEL', 'REPLICAS', 'mymaster')) as string[][];
  expect(Object.fromEntries(replicas.map((fields) => [fields[1], fields[9]]))).toEqual({
    [nameOf(former)]: 's_down,slave,disconnected',
    [nameOf(replica!)]: 'slave',
  });
  expect(await client.call('SENTINEL', 'SENTINELS', 'mymaster')).toHaveLength(2);
  expect(await say(client, 'PING', 'INFO persistence')).toEqual(['+PONG', expect.stringContaining(' loading:1')]);

  await say(client, 'SUBSCRIBE +switch-master');
  await lead(replica!, others);
  expect(await next(client)).toContain(`mymaster ${placeOf(primary!)} ${placeOf(replica!)}`);
});
