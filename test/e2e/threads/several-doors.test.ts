/** Clients of every kind stay in their doors, and see each other there as on one thread. Clients that connect one after the other get different doors. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { isLong, sized } from '../../support/long-run.ts';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { freeze } from '../../support/server-time.ts';
import { connect, startTessera, type Transport } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { missedCountOf } from './missed-messages.ts';

const doorCount = 4;
let server: Server;
let opened: RespClient[] = [];

beforeAll(async () => {
  server = await startTessera({ shards: 4, unixSocket: true, config: { 'io-threads': String(doorCount) } });
});
afterEach(async () => {
  const admin = await connect(server);
  await admin.call('FLUSHALL');
  for (const client of opened) client.close();
  opened = [];
  await until('the clients have gone', async () => String(await admin.call('INFO', 'clients')).includes('connected_clients:1\r'));
  admin.close();
});
afterAll(async () => {
  await server.stop();
});

async function oneInEachDoor(transport: Transport = 'tcp'): Promise<[RespClient, RespClient, RespClient, RespClient]> {
  for (let door = 0; door < doorCount; door++) {
    opened.push(await connect(server, transport));
    await opened.at(-1)!.call('PING');
  }
  return opened.slice(-doorCount) as [RespClient, RespClient, RespClient, RespClient];
}

test.each<[string, Word[][]]>([
  ['SELECT', [['SELECT', 0]]],
  ['a script', [['EVAL', 'return 1', 1, 'z']]],
  ['a command over several shards', [['SET', 'a', 1], ['DEL', 'a', 'b', 'c']]],
  ['a command of the main thread', [['CONFIG', 'GET', 'port']]],
])('a pipeline with %s is executed to its end after its client has closed', async (_, others) => {
  const [watcher, ...senders] = await oneInEachDoor();
  for (const sender of senders) {
    sender.write(Buffer.concat(Array.from({ length: 10 }, () => [['INCR', 'count'], ...others]).flat().map((words) => encodeCommand(words))));
    sender.close();
  }
  await until('all is executed', async () => await watcher.call('GET', 'count') === '30');
  expect(await watcher.call('GET', 'count')).toBe('30');
});

test('a PUBLISH does not overtake an unanswered SUBSCRIBE in another door', async () => {
  const [publisher, ...listeners] = await oneInEachDoor();
  const missedCount = await missedCountOf(200, async (round) => {
    const listener = listeners[round % listeners.length]!;
    listener.write(encodeCommand(['SUBSCRIBE', 'answer']));
    await publisher.call('PUBLISH', 'answer', 'done');
    await listener.readReply();
    const isHeard = String(await listener.callRaw('UNSUBSCRIBE')).includes('done');
    if (isHeard) await listener.readReply();
    return isHeard;
  });
  expect(missedCount).toBeLessThanOrEqual(2);
});

test('invalidations are redirected to a client of another door', async () => {
  const [listener, reader, writer] = await oneInEachDoor();
  const id = await listener.call('CLIENT', 'ID');
  await listener.call('SUBSCRIBE', '__redis__:invalidate');
  await reader.pipeline([['CLIENT', 'TRACKING', 'ON', 'REDIRECT', String(id)], ['GET', 'cached']]);
  await writer.pipeline([['SET', 'other', 1], ['SET', 'cached', 1]]);
  expect(String(await listener.readReply())).toBe('*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$6\r\ncached\r\n');
});

test('a caching client reads an invalidation before any later write', async () => {
  const [reader, writer] = await oneInEachDoor();
  await reader.call('HELLO', 3);
  await reader.call('CLIENT', 'TRACKING', 'ON', 'OPTIN');
  for (let round = 1; round <= sized(80, 200); round++) {
    await reader.pipelineRaw([['CLIENT', 'CACHING', 'YES'], ['GET', 'cached']]);
    const written = writer.pipeline([['SET', 'cached', round], ['SET', `later${round}`, 'x']]);
    let isInvalidated = false;
    for (let reply = ''; reply !== '$1\r\nx\r\n';) {
      reply = String(await reader.callRaw('GET', `later${round}`));
      if (!reply.startsWith('>')) continue;
      isInvalidated = true;
      reply = String(await reader.readReply());
    }
    expect(isInvalidated).toBe(true);
    await written;
  }
});

test.runIf(isLong)('a caching client that does not read is closed at its limit, and writers go on', async () => {
  const [slow, writer] = await oneInEachDoor();
  await writer.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 4mb 0 0');
  await slow.call('HELLO', 3);
  await slow.call('CLIENT', 'TRACKING', 'ON', 'BCAST');
  slow.socket.pause();
  const name = 'k'.repeat(100_000);
  for (let i = 0; i < 400; i++) expect(await writer.call('SET', `${name}${i % 4}`, i)).toBe('OK');
  await until('the client is closed', async () => String(await writer.call('INFO', 'stats')).includes('client_output_buffer_limit_disconnections:1\r'));
  await writer.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 0 0 0');
});

test('subscribers and monitors of all doors are counted and served', async () => {
  const [first, second, monitor, publisher] = await oneInEachDoor();
  await first.call('SUBSCRIBE', 'news');
  await second.call('PSUBSCRIBE', 'n*');
  await monitor.call('MONITOR');
  expect(await publisher.call('PUBLISH', 'news', 'hello')).toBe(2);
  for (const client of [first, second]) expect(String(await client.readReply())).toMatch(/news\r\n\$5\r\nhello\r\n$/);
  expect(String(await monitor.readReply())).toMatch(/"PUBLISH" "news" "hello"\r\n$/);
  expect(await publisher.pipeline([['PUBSUB', 'NUMSUB', 'news'], ['PUBSUB', 'NUMPAT']])).toEqual([['news', 1], 1]);
});

test('nobody sees the middle of a transaction that has a command of the main thread', async () => {
  const [writer, reader] = await oneInEachDoor();
  await writer.call('MSET', 'a', 0, 'b', 0);
  for (let round = 1; round <= 30; round++) {
    const written = writer.pipeline([['MULTI'], ['INCR', 'a'], ['CONFIG', 'GET', 'maxmemory'], ['INCR', 'b'], ['EXEC']]);
    for (let a; a !== String(round);) {
      const values = await reader.call('MGET', 'a', 'b') as string[];
      expect(values[1]).toBe(a = values[0]);
    }
    expect((await written).at(-1)).toEqual([round, ['maxmemory', '0'], round]);
  }
});

test("a user's rate limit counts the commands of all doors together", async () => {
  const clients = await oneInEachDoor();
  const admin = await connect(server);
  opened.push(admin);
  await admin.pipeline([['ACL', 'SETUSER', 'limited', 'on', 'nopass', '+@all'], ['CONFIG', 'SET', 'beyond-rates', 'refuse']]);
  for (const client of clients) await client.call('AUTH', 'limited', '');
  await freeze(admin);
  await admin.call('CONFIG', 'SET', 'commands-per-second-per-user', 100);
  const replies = await Promise.all(clients.map((client) => client.pipelineRaw(Array.from({ length: 100 }, () => ['PING']))));
  await admin.pipeline([['CONFIG', 'SET', 'commands-per-second-per-user', 0], ['DEBUG', 'FREEZE-TIME', 0]]);
  expect(replies.flat().filter((reply) => String(reply) === '+PONG\r\n')).toHaveLength(100);
});
