/** Each change of a key has one event for a client of a forwarding node, whichever nodes execute it. Key `b` is on the first node, and the others begin on the second. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { slotOfKey } from '../../src/base/slot-of-key.ts';
import type { RespClient } from '../support/resp-client.ts';
import { until } from '../support/until.ts';
import { join, type Member, overtakingCount, plainClient, say, startMember, succeed } from './support.ts';

let [first, second, replica]: Member[] = [];

beforeAll(async () => {
  [first, second, replica] = await Promise.all([1, 2, 3].map(() => startMember({ 'notify-keyspace-events': 'KA', 'repl-diskless-sync-delay': '0' })));
  await join([first!, second!], [replica!]);
  await succeed(replica!.own, 'CLUSTER', 'REPLICATE', first!.id);
  await until('the replica follows', async () => String(await replica!.own.call('INFO', 'replication')).includes('master_link_status:up'));
});

afterAll(() => Promise.all([first!, second!, replica!].map(({ server }) => server.kill())));

/** Returns for each listener the events, as `key event`, that come before those of an APPEND on each primary. */
async function eventsOf(listeners: readonly RespClient[]): Promise<string[][]> {
  await succeed(first!.own, 'APPEND', '{b}last', 1);
  await succeed(second!.own, 'APPEND', 'foo', 1);
  return await Promise.all(listeners.map(async (listener) => {
    const events: string[] = [];
    while (events.filter((event) => event.endsWith('append')).length < 2) {
      events.push(String(await listener.readReply()).replace(/^.*__:(\S+)\r\n\$\d+\r\n(\w+)\r\n$/s, '$1 $2'));
    }
    return events.filter((event) => !event.endsWith('append'));
  }));
}

test.each([['a', false], ['x', true]])('the slot of %s has no events while it moves whole; a client caches keys: %s', async (tag, isCached) => {
  const listeners = await Promise.all([first!, second!, replica!].map((member) => plainClient(member)));
  const caches = await Promise.all((isCached ? [first!, second!] : []).map((member) => plainClient(member)));
  const slot = slotOfKey(tag);
  await say(second!.own, `SET {${tag}}1 1`, `RPUSH {${tag}}2 1`, `SET {${tag}}3 1 EX 1000`);
  for (const cache of caches) await say(cache, 'HELLO 3', `CLIENT TRACKING on BCAST PREFIX {${tag}}1`);
  for (const listener of listeners) await say(listener, 'PSUBSCRIBE __keyspace@0__:*');
  await succeed(second!.own, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', first!.id);
  await until('the slot has moved', async () => await first!.own.call('EXISTS', `{${tag}}1`) === 1 && /active_tasks:0\s+\w+:0/.test(String(await second!.own.call('CLUSTER', 'INFO'))));
  expect(await eventsOf(listeners)).toEqual([[], [], []]);
  for (const cache of caches) expect(String(await cache.readReply())).toContain(`{${tag}}1`);
  for (const client of [...listeners, ...caches]) client.close();
});

test('a replica tells its own events to a client that knows the cluster, and neither to other clients nor to nodes that take it for a primary', async () => {
  await until('the replica has the earlier writes', async () => await first!.own.call('WAIT', 1, 100) === 1);
  const [plain, aware, node] = [await plainClient(replica!), await plainClient(replica!), await plainClient(replica!)];
  await say(aware, 'CLIENT CAPA redirect');
  await say(node, 'CLIENT CAPA redirect forwarding');
  for (const client of [plain, aware, node]) await say(client, 'PSUBSCRIBE __keyspace@0__:*');
  await succeed(first!.own, 'SET', 'b', 1);
  expect(String(await aware.readReply())).toMatch(/:b\r\n\$3\r\nset\r\n$/);
  expect(await eventsOf([plain])).toEqual([['b set']]);
  expect(await say(node, 'PING')).toEqual(['*2 $4 pong $0']);
  for (const client of [plain, aware, node]) client.close();
});

test.each(['answer', '__answer'])('no PUBLISH overtakes a SUBSCRIBE to %s whose reply was not awaited', async (prefix) => {
  expect(await overtakingCount(() => plainClient(first!), prefix)).toBeLessThan(3);
});
