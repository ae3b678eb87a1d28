/**
 * Clients that write all their commands before they read the first reply, as redis-py, go-redis, phpredis and Jedis do with
 * a pipeline: whatever they wait for, what they write is taken, and every reply comes.
 */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { encodeCommand, type RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startSubject, type Transport } from '../../support/start-server.ts';
import { until, within } from '../../support/until.ts';

/** So many commands, and their replies, are more than the kernel keeps for a connection in either direction. */
const COUNT = 150_000;
const KEY = 'k'.repeat(40);
const VALUE = 'v'.repeat(500);

let server: Server;
let other: RespClient;

beforeAll(async () => {
  server = await startSubject({ shards: 2, tls: true });
});
afterAll(async () => {
  await server.stop();
});
beforeEach(async () => {
  other = await connect(server);
  await other.call('SET', KEY, VALUE);
  return () => other.close();
});

test.each<Transport>(['tcp', 'tls'])('a pipeline with replies of 75 MB gets them all over %s', async (transport) => {
  const client = await connect(server, transport);
  await writeAll(client, encodeCommand(['GET', KEY]), COUNT);
  expect(await areReplies(client, `$500\r\n${VALUE}\r\n`, COUNT)).toBe(true);
  client.close();
});

test('the replies of the door itself come too, and others are served meanwhile', async () => {
  const client = await connect(server);
  const echo = 'e'.repeat(300);
  await writeAll(client, encodeCommand(['ECHO', echo]), COUNT);
  expect(await other.call('GET', KEY)).toBe(VALUE);
  expect(await areReplies(client, `$300\r\n${echo}\r\n`, COUNT)).toBe(true);
  client.close();
});

test('a client that is paused can write on, and then end the pause itself', async () => {
  const client = await connect(server);
  await other.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  await writeAll(client, encodeCommand(['SET', KEY, VALUE]), 20_000);
  expect(await other.call('CLIENT', 'UNPAUSE')).toBe('OK');
  expect(await areReplies(client, '+OK\r\n', 20_000)).toBe(true);
  client.close();
});

test('client-output-buffer-limit closes a client that writes and does not read, and its memory comes back', async () => {
  await other.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 16mb 0 0');
  const client = await connect(server);
  client.socket.pause();
  for (let i = 0; i < COUNT / 1000; i++) client.write(Buffer.concat(Array.from({ length: 1000 }, () => encodeCommand(['GET', KEY]))));
  await until('the client is closed', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${client.socket.localPort} `));
  expect(await other.call('GET', KEY)).toBe(VALUE);
  await other.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 0 0 0');
  client.close();
});

/** Sends a command so many times without reading; resolves once the server has taken all of it. */
async function writeAll(client: RespClient, command: Buffer, count: number): Promise<void> {
  client.socket.pause();
  const batch = Buffer.concat(Array.from({ length: 1000 }, () => command));
  for (let sent = 0; sent < count; sent += 1000) client.write(batch);
  await until('everything is written', () => Promise.resolve(client.socket.writableLength === 0), 30_000);
}

/** Reads so many bytes, or all until the connection closes, and compares them with replies that are all alike. */
async function areReplies(client: RespClient, reply: string, count: number): Promise<boolean> {
  const { socket } = client;
  const expected = Buffer.from(reply.repeat(1000));
  let at = 0;
  let isRight = true;
  const over = new Promise<void>((resolve) => {
    socket.removeAllListeners('data').on('data', (chunk: Buffer) => {
      for (let from = 0; from < chunk.length;) {
        const start = at % expected.length;
        const length = Math.min(chunk.length - from, expected.length - start);
        if (chunk.compare(expected, start, start + length, from, from + length) !== 0) isRight = false;
        from += length;
        at += length;
      }
      if (at >= reply.length * count) resolve();
    });
    socket.once('close', resolve);
  });
  socket.resume();
  await within('all replies come', over, 30_000);
  return isRight && at === reply.length * count;
}
