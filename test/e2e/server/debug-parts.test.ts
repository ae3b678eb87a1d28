/** The parts of DEBUG that test suites of other projects use answer as redis-server does, and have their effect. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hasRedis } from '../../support/redis-binary.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect, startRedis, startTessera } from '../../support/start-server.ts';

const servers: Server[] = [];
const clients: RespClient[] = [];
beforeAll(async () => {
  servers.push(...await Promise.all([borrowTessera(), ...(hasRedis() ? [startRedis()] : [])]));
  clients.push(...await Promise.all(servers.map(async (server) => await connect(server))));
});
afterAll(async () => {
  for (const client of clients) client.close();
  await Promise.all(servers.map(async (server) => await server.stop()));
});

/** Returns the reply that all servers give. */
async function ask(...words: readonly (string | number)[]): Promise<string> {
  const replies = await Promise.all(clients.map(async (client) => (await client.callRaw(...words)).toString('latin1')));
  expect(replies.slice(1)).toEqual(replies.slice(1).map(() => replies[0]));
  return replies[0]!;
}

test('QUICKLIST-PACKED-THRESHOLD gives longer elements a node of their own', async () => {
  expect(await ask('DEBUG', 'QUICKLIST-PACKED-THRESHOLD', '10b')).toBe('+OK\r\n');
  await ask('RPUSH', 'l', 'a', 'ten bytes!', 'b', 'c');
  // Container 1 is a plain node.
  expect(await ask('DUMP', 'l')).toContain('\x01\x0aten bytes!');
  await ask('LSET', 'l', 0, 'also ten bytes');
  expect(await ask('DUMP', 'l')).toContain('\x01\x0ealso ten bytes');
  for (const size of ['x', '-1', '4gb']) {
    expect(await ask('DEBUG', 'QUICKLIST-PACKED-THRESHOLD', size)).toBe('-ERR argument must be a memory value bigger than 1 and smaller than 4gb\r\n');
  }
  await ask('DEBUG', 'QUICKLIST-PACKED-THRESHOLD', 0);
  await ask('RPUSH', 'm', 'ten bytes!');
  expect(await ask('DUMP', 'm')).not.toContain('\x01\x0aten bytes!');
});

test('HTSTATS-KEY tells how full a table is', async () => {
  const notTable = '-ERR The value stored at the specified key is not represented using an hash table\r\n';
  await ask('SET', 's', 'v');
  expect([await ask('DEBUG', 'HTSTATS-KEY', 's'), await ask('DEBUG', 'HTSTATS-KEY', 'none')]).toEqual([notTable, '-ERR no such key\r\n']);
  const members = Array.from({ length: 1200 }, (_, i) => `member ${i}`);
  await ask('SADD', 'set', ...members);
  await ask('HSET', 'hash', ...members);
  await ask('ZADD', 'zset', ...members.flatMap((member, i) => [i, member]));
  for (const [key, count] of [['set', 1200], ['hash', 600], ['zset', 1200]] as const) {
    const stats = String(await clients[0]!.call('DEBUG', 'HTSTATS-KEY', key));
    expect(stats).toContain(`\n number of elements: ${count}\n`);
    expect(Number(/table size: (\d+)/.exec(stats)![1])).toBeGreaterThanOrEqual(count);
  }
});

test('RELOAD takes its options', async () => {
  await ask('FLUSHALL');
  await ask('SET', 'kept', 1);
  expect(await ask('DEBUG', 'RELOAD')).toBe('+OK\r\n');
  await ask('SET', 'kept', 2);
  await ask('SET', 'later', 1);
  expect(await ask('DEBUG', 'RELOAD', 'NOSAVE', 'NOFLUSH', 'MERGE')).toBe('+OK\r\n');
  expect(await ask('MGET', 'kept', 'later')).toBe('*2\r\n$1\r\n1\r\n$1\r\n1\r\n');
  expect(await ask('DEBUG', 'RELOAD', 'nosave')).toBe('+OK\r\n');
  expect(await ask('MGET', 'kept', 'later')).toBe('*2\r\n$1\r\n1\r\n$-1\r\n');
  expect(await ask('DEBUG', 'RELOAD', 'SAVE')).toBe('-ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.\r\n');
});

test('SEGFAULT ends the process by that signal', async () => {
  const server = await startTessera({ shards: 1 });
  const client = await connect(server);
  await client.call('DEBUG', 'SEGFAULT').catch(() => undefined);
  expect(await server.exited).toBe('SIGSEGV');
});
