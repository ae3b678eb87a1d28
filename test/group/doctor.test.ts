/** What doctor reads in a group: the counts of commands, and the one view at any member. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { NodeActivity } from '../../src/health/activity.ts';
import { firstFrame } from '../support/live-frames.ts';
import type { Server } from '../support/server.ts';
import { connect } from '../support/start-server.ts';
import { until } from '../support/until.ts';
import { ask, killMembers } from './members.ts';
import { askAll, httpPortOf, infoOf, startWatchedGroup } from './watched-group.ts';

let members: Server[];
let [primary, replica, third] = [] as unknown as [Server, Server, Server];

beforeAll(async () => {
  members = await startWatchedGroup();
  [primary, replica, third] = members as [Server, Server, Server];
});
afterAll(killMembers);

const resetStats = () => askAll(members, 'CONFIG', 'RESETSTAT');

test('traffic between members counts as no command', async () => {
  await resetStats();
  const client = await connect(replica);
  for (let i = 0; i < 30; i++) await client.call('SET', 'key', i);
  client.close();
  const counts = await Promise.all(members.map(async (member) => (await infoOf(member)).get('total_commands_processed')));
  // CONFIG RESETSTAT counts itself.
  expect(counts).toEqual(['31', '31', '1']);
  expect((await infoOf(replica)).get('total_forwarded_commands')).toBe('30');
});

test('a replica counts a command that it forwards once', async () => {
  await resetStats();
  const client = await connect(replica);
  const append = ['APPEND', 'key', 'x'];
  await client.pipeline([['PUBLISH', 'news', 'x'], append, ['MULTI'], append, ['EXEC'], ['STRLEN', 'key']]);
  await client.call('READONLY');
  await client.call('GET', 'key');
  client.close();
  const info = await infoOf(replica);
  expect(['publish', 'append', 'strlen'].map((name) => info.get(`cmdstat_${name}`)?.split(',')[0]))
    .toEqual(['calls=1', 'calls=2', 'calls=1']);
});

test.each([
  [[['GET', 'key']]], [[['SET', 'key', 'x'], ['APPEND', 'key', 'x']]], [[['MSET', ...'a1b2c3d4'], ['DEL', ...'abcd']]],
])('a replica counts MULTI and EXEC once around %j', async (commands) => {
  await resetStats();
  const client = await connect(replica);
  const mark = JSON.stringify(commands);
  await client.pipeline([['MULTI'], ...commands, ['EXEC'], ['SET', 'key', mark], ['READONLY']]);
  await until('the replica has applied it', async () => await client.call('GET', 'key') === mark);
  client.close();
  const info = await infoOf(replica);
  expect(['multi', 'exec'].map((name) => info.get(`cmdstat_${name}`)?.split(',')[0])).toEqual(['calls=1', 'calls=1']);
});

test("any member shows slow commands with their real client, and only the key names that the viewer's rules allow", async () => {
  await ask(primary, 'ACL', 'SETUSER', 'shop', 'on', '>pass', '~*', '+@all');
  await ask(primary, 'ACL', 'SETUSER', 'tenant', 'on', '>pass', '~own:*', '+@all', '-client|list');
  const [client, tenant] = [await connect(replica), await connect(third)];
  await until('both are known', async () => await client.call('AUTH', 'shop', 'pass') === 'OK' && await tenant.call('AUTH', 'tenant', 'pass') === 'OK');
  await client.call('CLIENT', 'SETNAME', 'checkout');
  const caller = { address: /addr=(\S+)/.exec(String(await client.call('CLIENT', 'INFO')))![1], name: 'checkout', user: 'shop' };
  await ask(primary, 'CONFIG', 'SET', 'slowlog-log-slower-than', 0, 'commandlog-request-larger-than', 0);
  await tenant.call('GET', 'secret:3');
  const nodes = await until('both keys are hot', async () => {
    for (let i = 0; i < 5; i++) await client.pipeline([['GET', 'own:1'], ['GET', 'secret:1'], ['MGET', 'own:1', 'secret:2']]);
    const told = JSON.parse(String(await ask(third, 'ACTIVITY'))) as NodeActivity[];
    return told.some(({ hot }) => hot!.length >= 3) ? told : delay(300, undefined);
  });
  await ask(primary, 'CONFIG', 'SET', 'slowlog-log-slower-than', 10_000, 'commandlog-request-larger-than', 2 ** 20);
  expect(nodes.flatMap(({ denials }) => denials!).map(({ object }) => object)).toContain('secret:3');
  expect(nodes.flatMap(({ largeRequests }) => largeRequests!).map(({ key }) => key)).toContain('secret:1');
  expect(nodes.flatMap(({ slow }) => slow)).toContainEqual(expect.objectContaining({ words: ['GET', 'secret:1'], client: caller }));
  expect(nodes.flatMap(({ clients }) => clients!.notable).filter(({ name }) => name === 'checkout')).toMatchObject([caller]);
  expect(String(await ask(primary, 'SLOWLOG', 'GET'))).toContain(`secret:1,${caller.address},checkout`);

  const frame = await firstFrame(await httpPortOf(third), ({ members: loads }) => loads.length === 3, 'tenant:pass');
  for (const text of [String(await tenant.call('ACTIVITY')), JSON.stringify(frame)]) {
    expect(text).toContain('["GET","own:1"]');
    expect(text).not.toMatch(/secret:|notable/);
  }
  client.close();
  tenant.close();
});
