/** Clients that do not read, or send slowly, or send much: bounded memory, and nobody else notices. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { isLong, sized } from '../../support/long-run.ts';
import { RespClient, encodeCommand } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startSubject } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const MB = 1024 * 1024;
/** The memory that is allowed for buffers that do not grow with the load, and for the first values of the shards. */
const SLACK_BYTES = 192 * MB;
/**
 * How much longer other clients may wait than clients of a server that has nothing to do, since large values are copied. A machine that runs
 * other tests takes several times as long for that as an idle one.
 */
const OTHERS_MS_MAX = 300;

/** Commands of one client that are executed before the sizes of its replies limit them. */
const FIRST_WINDOW = 64;
/** The largest value that the server takes: its default in the long run. */
const LARGEST_BYTES = sized(64, 512) * MB;
const LARGEST_REPLY_BYTES = `$${LARGEST_BYTES}\r\n\r\n`.length + LARGEST_BYTES;

let server: Server;
let other: RespClient;
let idleBytes: number;
let idleServer: Server;
let idleClient: RespClient;

beforeAll(async () => {
  idleServer = await startSubject({ asOperatorsDo: true, shards: 2 });
  idleClient = await connect(idleServer);
});
afterAll(async () => {
  idleClient.close();
  await idleServer.stop();
});

beforeEach(async () => {
  server = await startSubject({ asOperatorsDo: true, shards: 2 });
  other = await connect(server);
  idleBytes = server.residentBytes();
});
afterEach(async () => {
  other.close();
  await server.stop();
});

test('a client that never reads its replies costs what client-output-buffer-limit allows', async () => {
  const value = Buffer.alloc(MB, 'x');
  for (const key of ['a', 'b']) await other.call('SET', key, value);
  await other.call('CONFIG', 'SET', 'client-output-buffer-limit', `normal ${32 * MB} 0 0`);
  const firstMs = await firstWindowMs(value);
  const reader = await connect(server);
  reader.socket.pause();
  reader.write(Buffer.concat(Array.from({ length: 600 }, (_, i) => encodeCommand(['GET', i % 2 === 0 ? 'a' : 'b']))));
  const peak = await watch(1000);
  expect(peak.bytes - idleBytes).toBeLessThan(SLACK_BYTES);
  expect(peak.othersMs).toBeLessThan(OTHERS_MS_MAX + 2 * firstMs);
  await until('the client is closed', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${reader.socket.localPort} `));
  reader.close();
});

test.runIf(isLong)('a client that sends and never reads is not served for ever', async () => {
  const sender = await connect(server);
  sender.socket.pause();
  await other.call('SET', 'k', Buffer.alloc(10_000, 'x'));
  const request = Buffer.concat(Array.from({ length: 100 }, () => encodeCommand(['GET', 'k'])));
  for (let i = 0; i < 50; i++) sender.write(request);
  const peak = await watch(300);
  expect(peak.bytes - idleBytes).toBeLessThan(SLACK_BYTES);
  sender.close();
  await until('the client is gone', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${sender.socket.localPort} `));
});

describe('values of the largest size', () => {
  test.runIf(isLong)('announced by many and sent slowly, they cost what was sent', async () => {
    const senders = await Promise.all(Array.from({ length: 20 }, async () => await connect(server)));
    for (const sender of senders) sender.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${512 * MB}\r\n`);
    for (let i = 0; i < 16; i++) {
      for (const sender of senders) sender.write(Buffer.alloc(64 * 1024, 'x'));
      await delay(10);
    }
    // On a busy machine the server takes some hundred milliseconds to read what has been sent.
    const peak = await watch(2000);
    expect(peak.bytes - idleBytes).toBeLessThan(20 * 2 * MB + SLACK_BYTES);
    expect(peak.othersMs).toBeLessThan(OTHERS_MS_MAX);
    for (const sender of senders) sender.close();
    expect(await other.call('EXISTS', 'k')).toBe(0);
  });

  test('one is stored and read whole, and one byte more is refused', async () => {
    await other.call('CONFIG', 'SET', 'proto-max-bulk-len', LARGEST_BYTES);
    const sender = await connect(server, 'tcp', 60_000);
    const chunk = Buffer.alloc(4 * MB, 'abcdefgh');
    sender.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${LARGEST_BYTES}\r\n`);
    for (let i = 0; i < LARGEST_BYTES / chunk.length; i++) if (!sender.socket.write(chunk)) await new Promise((resolve) => sender.socket.once('drain', resolve));
    sender.write('\r\n');
    expect(String(await sender.readReply())).toBe('+OK\r\n');
    expect(await other.call('STRLEN', 'k')).toBe(LARGEST_BYTES);
    expect(await other.call('GETRANGE', 'k', -9, -1)).toBe('habcdefgh');
    expect(await other.call('APPEND', 'k', 'x')).toMatchObject({ text: 'ERR string exceeds maximum allowed size (proto-max-bulk-len)' });
    expect(server.residentBytes() - idleBytes).toBeLessThan(3 * LARGEST_BYTES + SLACK_BYTES);

    expect(await lengthOfReply(sender, ['GET', 'k'])).toBe(LARGEST_REPLY_BYTES);
    sender.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${LARGEST_BYTES + 1}\r\n`);
    expect(String(await sender.readToEnd())).toBe('-ERR Protocol error: invalid bulk length\r\n');
    expect(await other.call('DEL', 'k')).toBe(1);
  });
});

/** Sends a command and counts the bytes of its reply, without keeping them. */
async function lengthOfReply(client: RespClient, words: string[]): Promise<number> {
  const { socket } = client;
  const listeners = socket.listeners('data') as ((chunk: Buffer) => void)[];
  socket.removeAllListeners('data');
  let length = 0;
  const counted = new Promise<void>((resolve) => {
    socket.on('data', (chunk: Buffer) => {
      length += chunk.length;
      if (length >= LARGEST_REPLY_BYTES) resolve();
    });
  });
  client.write(encodeCommand(words));
  await counted;
  socket.removeAllListeners('data');
  for (const listener of listeners) socket.on('data', listener);
  return length;
}

/**
 * Returns how long the idle server takes for as many replies as a client may have under way before the server knows how large
 * they are.
 */
async function firstWindowMs(value: Buffer): Promise<number> {
  await idleClient.call('SET', 'large', value);
  const startMs = performance.now();
  await idleClient.pipelineRaw(Array.from({ length: FIRST_WINDOW }, () => ['GET', 'large']));
  return performance.now() - startMs;
}

/** So many looks leave out a few of them, and not only one, when a busy machine takes its time. */
const looksMin = 40;

/**
 * Returns the highest resident memory during `durationMs`, and how much longer another client waited than on an idle server. The
 * slowest tenth of the answers is left out, since a busy machine lets both servers wait.
 */
async function watch(durationMs: number): Promise<{ bytes: number; othersMs: number }> {
  const endMs = performance.now() + durationMs;
  const timesMs: number[] = [];
  const idleTimesMs: number[] = [];
  let bytes = 0;
  while (performance.now() < endMs || timesMs.length < looksMin) {
    timesMs.push(await millisecondsOf(other));
    idleTimesMs.push(await millisecondsOf(idleClient));
    bytes = Math.max(bytes, server.residentBytes());
    await delay(10);
  }
  return { bytes, othersMs: slowestButATenth(timesMs) - slowestButATenth(idleTimesMs) };
}

async function millisecondsOf(client: RespClient): Promise<number> {
  const startMs = performance.now();
  await client.call('PING');
  await client.call('GET', 'other');
  return performance.now() - startMs;
}

function slowestButATenth(timesMs: readonly number[]): number {
  return timesMs.toSorted((a, b) => b - a)[Math.floor(timesMs.length / 10)]!;
}
