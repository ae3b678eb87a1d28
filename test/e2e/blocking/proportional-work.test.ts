/** What a write costs does not depend on how many clients wait in vain. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const readJob = (i: number): Word[] => ['XREADGROUP', 'GROUP', 'ab'[i % 2]!, i, 'BLOCK', 0, 'STREAMS', 'jobs', '>'];
const readEvent = (id: string): Word[] => ['XREAD', 'BLOCK', 0, 'STREAMS', 'events', id];

let server: Server;
let producer: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 2 });
  producer = await connect(server);
});
afterAll(async () => {
  await server.kill();
});

async function figure(name: string): Promise<number> {
  return Number(new RegExp(`${name}:(\\d+)`).exec(String(await producer.call('INFO')))![1]);
}

/** Has a client wait with each command, in this order. */
async function block(commands: readonly Word[][]): Promise<RespClient[]> {
  const clients: RespClient[] = [];
  await until('nobody waits', async () => (await figure('blocked_clients')) === 0);
  for (const command of commands) {
    clients.push(await connect(server));
    clients.at(-1)!.write(encodeCommand(command));
    await until('the client waits', async () => (await figure('blocked_clients')) === clients.length);
  }
  return clients;
}

test('an entry goes to the first consumer of each group, and the rest of them are not executed', async () => {
  for (const group of ['a', 'b']) await producer.call('XGROUP', 'CREATE', 'jobs', group, 0, 'MKSTREAM');
  const consumers = await block(Array.from({ length: 12 }, (_, i) => readJob(i)));
  const seenTimes = async (): Promise<string[]> =>
    String(await producer.call('XINFO', 'STREAM', 'jobs', 'FULL')).match(/name,\d+,seen-time,\d+/g)!;
  const [before, changes] = [await seenTimes(), await figure('rdb_changes_since_last_save')];
  await producer.call('XADD', 'jobs', '1-1', 'n', 1);
  for (const consumer of consumers.slice(0, 2)) expect(String(await consumer.readReply())).toContain('1-1');
  // Of each group, one is served and the next finds nothing.
  expect((await seenTimes()).filter((time) => !before.includes(time)).length).toBeLessThanOrEqual(4);
  expect((await figure('rdb_changes_since_last_save')) - changes).toBe(3);
  await producer.call('XGROUP', 'DESTROY', 'jobs', 'a');
  await until('only the other group waits', async () => (await figure('blocked_clients')) === 5);
  for (const consumer of consumers) consumer.close();
});

test('readers that wait for a later id are skipped together, and others behind them are served', async () => {
  const readers = await block(['9', '0', '9', '9', '0', '9'].map(readEvent));
  const hits = await figure('keyspace_hits');
  await producer.call('XADD', 'events', '1-1', 'n', 1);
  for (const i of [1, 4]) expect(String(await readers[i]!.readReply())).toContain('1-1');
  expect((await figure('keyspace_hits')) - hits).toBe(3);
  await producer.call('XADD', 'events', '10-1', 'n', 1);
  for (const i of [0, 2, 3, 5]) expect(String(await readers[i]!.readReply())).toContain('10-1');
  for (const reader of readers) reader.close();
});
