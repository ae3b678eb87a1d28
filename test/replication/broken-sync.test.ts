/** Tests that a replica keeps the data set that it has, and tries again, whatever goes wrong while it takes over another one. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { repliesToGreeting } from '../support/greeting-replies.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const id = 'c'.repeat(40);
/** A string `new` with the value `yes`, without a checksum. */
const wholeFile = Buffer.from(`REDIS0010\xfe\x00\x00\x03new\x03yes\xff${'\0'.repeat(8)}`, 'latin1');

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 2, readyTimeoutMs: waitMs, config: { appendonly: 'yes' } });
  client = await connect(server, 'tcp', waitMs);
  await client.call('MSET', 'old', 'here', 'other', 'too');
}, timeoutMs);

afterAll(async () => {
  client.close();
  await server.kill();
});

/** Starts a primary that answers as it should until a full sync is asked for; `serve` does the rest. */
async function startPrimary(serve: (socket: Socket) => void): Promise<{ port: number; syncCount: () => number; close: () => void }> {
  let syncCount = 0;
  const sockets = new Set<Socket>();
  const listener = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      const text = bytes.toString('latin1');
      if (text.includes('PSYNC')) {
        syncCount++;
        serve(socket);
      } else socket.write(repliesToGreeting(text));
    });
  });
  listener.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  return {
    port: (listener.address() as AddressInfo).port, syncCount: () => syncCount,
    close: () => {
      listener.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

const announced = `+FULLRESYNC ${id} 7\r\n`;

describe('a full sync', () => {
  it.each<[string, (socket: Socket) => void]>([
    ['ends before it is announced', (socket) => socket.destroy()],
    ['ends before its length is told', (socket) => socket.end(announced)],
    ['ends in the middle', (socket) => socket.end(`${announced}$${wholeFile.length}\r\n${wholeFile.toString('latin1', 0, 15)}`, 'latin1')],
    ['is damaged', (socket) => socket.write(`${announced}$10\r\nREDIS0010\x99`, 'latin1')],
    ['holds a value that is none', (socket) => socket.write(Buffer.from(`${announced}$24\r\nREDIS0010\x00\x01k\xc3\x05\x05abcde\xff\0\0\0\0\0`, 'latin1'))],
    ['is refused', (socket) => socket.write('-ERR no\r\n')],
  ])('that %s leaves the data as it is', async (_, serve) => {
    const primary = await startPrimary(serve);
    expect(await client.call('REPLICAOF', '127.0.0.1', primary.port)).toBe('OK');
    await until('it is tried again', () => primary.syncCount() > 1, waitMs);
    expect(await client.call('MGET', 'old', 'other', 'new')).toEqual(['here', 'too', null]);
    expect(await client.call('REPLICAOF', 'NO', 'ONE')).toBe('OK');
    primary.close();
    expect(await client.call('SET', 'old', 'here')).toBe('OK');
  }, timeoutMs);

  it.each(['yes', 'no'])('that fails after the flush brings back the files, appendonly %s', async (aof) => {
    await client.call('CONFIG', 'SET', 'repl-diskless-load', 'disabled', 'appendonly', aof);
    const library = "#!lua name=own\nredis.register_function('f', function() return 1 end)";
    await client.call('FUNCTION', 'LOAD', 'REPLACE', library);
    if (aof === 'no') await client.call('SAVE');
    const logLength = server.log.length;
    const primary = await startPrimary((socket) => {
      if (primary.syncCount() === 1) socket.write(`${announced}$10\r\nREDIS0010\x99`, 'latin1');
    });
    await client.call('REPLICAOF', '127.0.0.1', primary.port);
    await until('it is tried again', () => primary.syncCount() > 1, waitMs);
    expect(server.log.slice(logLength)).toContain('Flushing old data');
    expect(await client.call('REPLICAOF', 'NO', 'ONE')).toBe('OK');
    primary.close();
    expect(await client.call('MSET', 'later', aof, 'old', 'here')).toBe('OK');
    expect(await client.call('DEBUG', aof === 'yes' ? 'LOADAOF' : 'RELOAD')).toBe('OK');
    expect(await client.call('MGET', 'other', 'later')).toEqual(['too', aof]);
    expect(await client.call('FCALL', 'f', 0)).toBe(1);
    await client.call('CONFIG', 'SET', 'repl-diskless-load', 'auto', 'appendonly', 'yes');
  }, timeoutMs);

  it('that ends in the middle frees nothing with repl-diskless-load disabled', async () => {
    await client.call('CONFIG', 'SET', 'repl-diskless-load', 'disabled');
    const logLength = server.log.length;
    const primary = await startPrimary((socket) => socket.end(`${announced}$100\r\nREDIS0010`));
    await client.call('REPLICAOF', '127.0.0.1', primary.port);
    await until('it is tried again', () => primary.syncCount() > 1, waitMs);
    expect(await client.call('REPLICAOF', 'NO', 'ONE')).toBe('OK');
    primary.close();
    expect(server.log.slice(logLength)).not.toContain('Flushing old data');
    await client.call('CONFIG', 'SET', 'repl-diskless-load', 'auto');
  }, timeoutMs);

  it('that comes to its end replaces the data, also in the append-only files', async () => {
    const primary = await startPrimary((socket) => socket.write(Buffer.concat([Buffer.from(`${announced}$${wholeFile.length}\r\n`), wholeFile])));
    await client.call('REPLICAOF', '127.0.0.1', primary.port);
    await until('the new data is there', async () => (await client.call('GET', 'new')) === 'yes', waitMs);
    expect(await client.call('DBSIZE')).toBe(1);
    await until('the link is up', async () => String(await client.call('INFO', 'replication')).includes('master_link_status:up'), waitMs);
    primary.close();
    client.close();
    await server.kill();
    server = await startTessera({ shards: 2, readyTimeoutMs: waitMs, dir: server.dir, config: { appendonly: 'yes' } });
    client = await connect(server, 'tcp', waitMs);
    expect(await client.call('MGET', 'old', 'other', 'new')).toEqual([null, null, 'yes']);
  }, timeoutMs);
});
