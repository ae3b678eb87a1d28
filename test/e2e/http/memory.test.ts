/** What requests and responses take is bounded, and counts towards maxmemory-clients. */
import { connect as connectSocket, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import { sized } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const MB = 1024 * 1024;
const headers = { Authorization: 'Bearer none' };
const sockets: Socket[] = [];
let server: Server;
let other: RespClient;
let port: number;

beforeAll(async () => {
  port = await claimPort();
  server = await startTessera({ config: { 'http-port': String(port), 'maxmemory-clients': '32mb' } });
  other = await connect(server);
  await other.call('SETRANGE', 'large', 20 * MB, 'x');
});
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await until('no request is left', async () => (await requestBytes()).length === 0);
  await other.call('CONFIG', 'RESETSTAT');
});
afterAll(async () => {
  other.close();
  await server.stop();
});

const head = (line: string, more = ''): string => `${line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer none\r\n${more}\r\n`;
const statistic = async (name: string): Promise<number> => Number(new RegExp(`${name}(\\d+)`).exec(String(await other.call('INFO', 'everything')))?.[1] ?? 0);

/** Sends bytes over a new connection, which reads nothing yet. */
function send(...parts: readonly (string | Buffer)[]): Socket {
  const socket = connectSocket(port, '127.0.0.1').on('error', () => socket.destroy());
  for (const part of parts) socket.write(part);
  sockets.push(socket);
  return socket;
}

/** Returns the memory of each request in CLIENT LIST. */
async function requestBytes(): Promise<number[]> {
  const lines = String(await other.call('CLIENT', 'LIST')).trim().split('\n').filter((line) => !line.includes('cmd=client'));
  return lines.map((line) => Number(/tot-mem=(\d+)/.exec(line)![1]));
}

test('unfinished bodies count', async () => {
  for (let i = 0; i < 5; i++) send(head('POST /set/key', `Content-Length: ${20 * MB}\r\n`), Buffer.alloc(12 * MB));
  await until('at most two are left', async () => await statistic('evicted_clients:') >= 3);
  expect((await requestBytes()).length).toBeLessThanOrEqual(2);
});

test('a response that is not read counts, and its connection ends with its client', async () => {
  const large = head('GET /get/large', 'Connection: close\r\nUpstash-Response-Format: resp2\r\n');
  const readers = [send(large)];
  await until('the response waits', async () => (await requestBytes())[0]! >= 20 * MB);
  readers.push(send(head('GET /strlen/large'), large));
  await until('one is closed', async () => await statistic('evicted_clients:') === 1);
  const isWhole = await Promise.all(readers.map(async (reader) => {
    let bytes = 0;
    reader.on('data', (chunk: Buffer) => { bytes += chunk.length; });
    await new Promise((resolve) => { reader.once('close', resolve); });
    return bytes > 20 * MB;
  }));
  expect(isWhole.toSorted()).toEqual([false, true]);
});

test('a value below the limit passes in both directions', async () => {
  const value = 'x'.repeat(20 * MB);
  expect((await ask(port, '/set/key', { method: 'POST', headers, body: value })).status).toBe(200);
  expect((await ask(port, '/get/key', { headers })).body === `{"result":"${value}"}`).toBe(true);
  expect(await ask(port, '/', { method: 'POST', headers, body: `["ECHO","${value}"]` })).toMatchObject({ status: 413, body: expect.stringContaining('the JSON is too long') });
});

test('pipelined requests are executed in order, each when the response before it has left', async () => {
  const count = sized(1500, 3000);
  const padded = head('POST /rpush/order', 'Content-Length: 1000\r\n') + 'x'.repeat(1000);
  const socket = send(head('GET /blpop/go/0'), padded.repeat(count), head('GET /llen/order', 'Connection: close\r\n'));
  await until('the first waits', async () => await statistic('blocked_clients:') === 1);
  // A second connection is served in many turns, in which the first would have been read.
  for (let i = 0; i < 20; i++) expect((await ask(port, '/llen/order', { headers })).body).toBe('{"result":0}');
  expect(Math.max(...await requestBytes())).toBeLessThan(MB);
  await other.call('RPUSH', 'go', 'now');
  const lengths = Array.from((await text(socket)).matchAll(/\{"result":(\d+)\}/g), ([, length]) => Number(length));
  expect(lengths).toEqual([...Array.from({ length: count }, (_, i) => i + 1), count]);
});

test('timeout ends a response that is not read', async () => {
  const ownPort = await claimPort();
  const impatient = await startTessera({ config: { 'http-port': String(ownPort), timeout: '1' } });
  const answerTo = async (path: string): Promise<string> => (await ask(ownPort, path, { headers })).body;
  await answerTo(`/setrange/large/${20 * MB}/x`);
  const reader = connectSocket(ownPort, '127.0.0.1').on('error', () => reader.destroy());
  reader.write(head('GET /get/large'));
  await until('the command is executed', async () => (await answerTo('/info/commandstats')).includes('cmdstat_get:'));
  await until('the request has ended', async () => !(await answerTo('/client/list')).includes('cmd=get'));
  expect((await text(reader)).length).toBeLessThan(20 * MB);
  await impatient.stop();
});
