/** A node that forwards over TLS to a redis-server. */
import { expect, test } from 'vitest';
import { hasRedis } from '../support/redis-binary.ts';
import { startRedis } from '../support/start-server.ts';
import { join, plainClient, say, startMember } from './support.ts';

test.runIf(hasRedis())('commands reach a redis-server over TLS, and a wrong password is told', async () => {
  const tls = { 'tls-cluster': 'yes' };
  const [entry, owner] = await Promise.all([startMember({ ...tls, 'io-threads': '2' }), startMember(tls, startRedis)]);
  await join([entry, owner]);
  const client = await plainClient(entry);
  await entry.own.call('CONFIG', 'SET', 'masterauth', 'wrong');
  expect(await say(client, 'INCR a')).toEqual([expect.stringMatching(/^-ERR The node at .* refuses forwarded commands: WRONGPASS/)]);
  await entry.own.call('CONFIG', 'SET', 'masterauth', '');
  expect(await say(client, 'INCR a', 'MSET b 1 {a}x 2', 'DBSIZE', 'WATCH a', 'MULTI', 'INCR a', 'EXEC', 'BLPOP {a}list 0.01')).toEqual([
    ':1', '+OK', ':3', '+OK', '+OK', '+QUEUED', '*1 :2', '*-1',
  ]);
  const [cursor, here] = await client.call('SCAN', 0) as [string, string[]];
  expect([here, await client.call('SCAN', cursor, 'MATCH', 'a')]).toEqual([['b'], ['0', ['a']]]);
  await owner.server.kill();
  await client.call('GET', 'a');
  expect(await say(client, 'INCR a', 'INCR b')).toEqual([expect.stringMatching(/^-CLUSTERDOWN The node at .* cannot be reached/), ':2']);
});
