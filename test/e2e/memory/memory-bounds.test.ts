/** Clients that do not read, or send slowly, or send much: memory stays bounded. */
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { isLong, sized } from '../../support/long-run.ts';
import { RespClient, encodeCommand } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startSubject } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { neverRead, sendSlowly } from './greedy-clients.ts';

const MB = 1024 * 1024;
/** The memory that is allowed for buffers that do not grow with the load, and for the first values of the shards. */
const SLACK_BYTES = 192 * MB;
/** The largest value that the server takes: its default in the long run. */
const LARGEST_BYTES = sized(64, 512) * MB;
const LARGEST_REPLY_BYTES = `$${LARGEST_BYTES}\r\n\r\n`.length + LARGEST_BYTES;

let server: Server;
let other: RespClient;
let idleBytes: number;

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
  const reader = await neverRead(server, other);
  const peakBytes = await peakBytesDuring(1000);
  expect(peakBytes - idleBytes).toBeLessThan(SLACK_BYTES);
  await until('the client is closed', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${reader.socket.localPort} `));
  reader.close();
});

test.runIf(isLong)('a client that sends and never reads is not served for ever', async () => {
  const sender = await connect(server);
  sender.socket.pause();
  await other.call('SET', 'k', Buffer.alloc(10_000, 'x'));
  const request = Buffer.concat(Array.from({ length: 100 }, () => encodeCommand(['GET', 'k'])));
  for (let i = 0; i < 50; i++) sender.write(request);
  const peakBytes = await peakBytesDuring(300);
  expect(peakBytes - idleBytes).toBeLessThan(SLACK_BYTES);
  sender.close();
  await until('the client is gone', async () => !String(await other.call('CLIENT', 'LIST')).includes(`:${sender.socket.localPort} `));
});

describe('values of the largest size', () => {
  test.runIf(isLong)('announced by many and sent slowly, they cost what was sent', async () => {
    const senders = await sendSlowly(server);
    // On a busy machine the server takes some hundred milliseconds to read what has been sent.
    const peakBytes = await peakBytesDuring(2000);
    expect(peakBytes - idleBytes).toBeLessThan(20 * 2 * MB + SLACK_BYTES);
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

/** Returns the highest resident memory while another client is served, for `durationMs` and at least 40 times. */
async function peakBytesDuring(durationMs: number): Promise<number> {
  const endMs = performance.now() + durationMs;
  let bytes = 0;
  for (let count = 0; performance.now() < endMs || count < 40; count++) {
    await other.call('GET', 'other');
    bytes = Math.max(bytes, server.residentBytes());
    await delay(10);
  }
  return bytes;
}
