/** A replica stores the keys of a full sync while they arrive. Its own data stays until all have come and the checksum is right. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

/** Answers the handshake of replicas, and adds the socket of each that then waits for its data set to `waiting`. Returns the port. */
async function pretendPrimary(waiting: Socket[]): Promise<number> {
  const primary = createServer((socket) => {
    socket.on('error', () => undefined).on('data', (bytes) => {
      for (const [, name] of String(bytes).matchAll(/\n(PING|PSYNC|REPLCONF)\r\n(?!\$3\r\nACK)/g)) {
        if (name === 'PSYNC') waiting.push(socket);
        else socket.write(name === 'PING' ? '+PONG\r\n' : '+OK\r\n');
      }
    });
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void primary.close());
  await once(primary, 'listening');
  return (primary.address() as AddressInfo).port;
}

test('a full sync shows its progress, and leaves nothing behind if it breaks off or is damaged', async () => {
  const dir = makeTempDir('sync-load');
  const config = { save: '', appendonly: 'no', rdbcompression: 'no', 'enable-debug-command': 'yes', 'io-threads-always-active': 'no' };
  const server = await startTessera({ dir, shards: 3, config });
  onTestFinished(async () => void await server.kill());
  const client = await connect(server, 'tcp', 60_000);
  const field = async (name: string): Promise<string | undefined> => new RegExp(`\n${name}:(.*)`).exec(String(await client.call('INFO')))?.[1];
  const snapshotOf = async (count: number, prefix: string): Promise<Buffer> => {
    await client.pipelineRaw([['FLUSHALL'], ['DEBUG', 'POPULATE', count, prefix, 10_000], ['SAVE']]);
    return readFileSync(join(dir, 'dump.rdb'));
  };
  const [large, small] = [await snapshotOf(1400, 'large'), await snapshotOf(5, 'small')];
  await snapshotOf(1, 'own');
  const waiting: Socket[] = [];
  const sendAllButChecksum = async (file: Buffer): Promise<Socket> => {
    const socket = await until('the replica asks for the data set', () => waiting.shift());
    socket.write(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${file.length}\r\n`);
    socket.write(file.subarray(0, -8));
    return socket;
  };
  await client.call('REPLICAOF', '127.0.0.1', await pretendPrimary(waiting));

  for (const fail of [(socket: Socket) => socket.destroy(), (socket: Socket) => socket.write('12345678')]) {
    const socket = await sendAllButChecksum(large);
    await until('some keys are stored', async () => Number(await field('loading_loaded_bytes')) > 0);
    expect([await field('loading'), await field('async_loading'), await client.call('KEYS', '*')]).toEqual(['0', '1', ['own:0']]);
    fail(socket);
    await until('the replica tries again', () => waiting[0]);
    expect([await field('async_loading'), await client.call('KEYS', '*')]).toEqual(['0', ['own:0']]);
  }

  (await sendAllButChecksum(small)).write(small.subarray(-8));
  await until('the link is up', async () => await field('master_link_status') === 'up');
  expect(await client.call('DBSIZE')).toBe(5);
});
