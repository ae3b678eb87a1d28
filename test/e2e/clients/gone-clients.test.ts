/** Clients that go, or are closed, while a shard makes a reply that would take minutes: the shard does not, and writes are whole. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { encodeCommand, type RespClient, type Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const ENDLESS = ['HRANDFIELD', 'h', '-999999999'];

let server: Server;
let other: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 2, config: { 'client-output-buffer-limit': ['normal', '32mb', '0', '0'] } });
});
afterAll(async () => {
  await server.stop();
});
beforeEach(async () => {
  other = await connect(server);
  await other.call('FLUSHALL');
  await other.call('HSET', 'h', 'field', 'value');
  return () => other.close();
});

/** Returns a client that has sent commands, and does not read. */
async function sent(...commands: readonly (readonly Word[])[]): Promise<RespClient> {
  const client = await connect(server);
  const before = await cutOffCount();
  client.socket.pause();
  client.write(Buffer.concat(commands.map(encodeCommand)));
  await until('the reply has begun', async () => /cmd=(hrandfield|exec) /.test(String(await other.call('CLIENT', 'LIST'))) || await cutOffCount() > before);
  return client;
}

/** Returns how many clients were closed since they owed too much. */
async function cutOffCount(): Promise<number> {
  return Number(/client_output_buffer_limit_disconnections:(\d+)/.exec(String(await other.call('INFO', 'stats')))![1]);
}

test('client-output-buffer-limit ends the command of the client that it closes', async () => {
  const client = await sent(ENDLESS);
  expect(await other.call('HGET', 'h', 'field')).toBe('value');
  client.close();
});

test('so does CLIENT KILL', async () => {
  await other.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 0 0 0');
  const client = await sent(ENDLESS);
  await other.call('CLIENT', 'KILL', 'TYPE', 'normal');
  expect(await other.call('HGET', 'h', 'field')).toBe('value');
  await other.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 32mb 0 0');
  client.close();
});

test('a transaction whose client has gone is executed whole, but for what only the client would have read', async () => {
  const client = await sent(['MULTI'], ['INCR', '{h}n'], ENDLESS, ['INCR', '{h}n'], ['EXEC']);
  client.close();
  expect(await other.call('GET', '{h}n')).toBe('2');
});
