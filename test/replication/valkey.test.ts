/**
 * Valkey as a primary and as a replica: the valkey-server of this host, and Valkey 9 played by the test, with what it says before a sync
 * and its data sets, which begin with VALKEY080.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server as Listener, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Random } from '../../src/base/random.ts';
import { compareDumps, makeEpisode, perform } from '../generator/episode.ts';
import { FrayedRelay } from '../support/frayed-relay.ts';
import { repliesToGreeting } from '../support/greeting-replies.ts';
import { moveLive, PersistentWriter } from '../support/live-move.ts';
import { valkeyVersion } from '../support/redis-binary.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { connect, startTessera, startValkey } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const timeoutMs = 120_000;
const waitMs = 60_000;
const id = 'e'.repeat(40);
const mark = 'm'.repeat(40);
const fieldExpiresMs = Date.now() + 3_600_000;

let server: Server;
let client: RespClient;

beforeAll(async () => {
  server = await startTessera({ shards: 2, readyTimeoutMs: waitMs });
  client = await connect(server, 'tcp', waitMs);
}, timeoutMs);

afterAll(async () => {
  client.close();
  await server.kill();
});

function int64(value: number): string {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(BigInt(value));
  return bytes.toString('latin1');
}

/** A hash of the type that Valkey 9 has for fields that expire, and a string. */
const dataSet = Buffer.from([
  'VALKEY080', '\xfa\x0avalkey-ver\x059.0.0', '\xfa\x0erepl-stream-db\x010', '\xfe\x00\xfb\x02\x00',
  `\x16\x04hash\x02\x04kept\x011${int64(-1)}\x04late\x012${int64(fieldExpiresMs)}`, '\x00\x04text\x05value', '\xff', '\0'.repeat(8),
].join(''), 'latin1');

async function factOf(of: RespClient, name: string): Promise<string | undefined> {
  return new RegExp(`^${name}:(.*)\\r$`, 'm').exec(String(await of.call('INFO', 'replication')))?.[1];
}

describe('Valkey as the primary', () => {
  let listener: Listener;
  const sockets = new Set<Socket>();

  afterAll(() => {
    listener.close();
    for (const socket of sockets) socket.destroy();
  });

  it('is told a version whose data sets are known here, and its data and stream are taken over', async () => {
    let version = '';
    listener = createServer((socket) => {
      sockets.add(socket);
      socket.on('error', () => undefined);
      socket.on('data', (bytes) => {
        const text = bytes.toString('latin1');
        version = /version\r\n\$\d+\r\n([\d.]+)/.exec(text)?.[1] ?? version;
        if (text.includes('PSYNC')) socket.write(Buffer.concat([Buffer.from(`+FULLRESYNC ${id} 100\r\n\n$EOF:${mark}\r\n`), dataSet, Buffer.from(mark)]));
        else if (text.includes('ACK')) socket.write(text.includes('\r\n100\r\n') ? '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*3\r\n$3\r\nSET\r\n$5\r\nafter\r\n$1\r\n1\r\n' : '');
        else socket.write(repliesToGreeting(text));
      });
    });
    listener.listen(0, '127.0.0.1');
    await once(listener, 'listening');
    await client.call('REPLICAOF', '127.0.0.1', (listener.address() as AddressInfo).port);
    await until('the stream has come', async () => (await client.call('GET', 'after')) === '1', waitMs);
    expect(version).toBe('9.2.0');
    expect(await client.call('GET', 'text')).toBe('value');
    expect(await client.call('HMGET', 'hash', 'kept', 'late')).toEqual(['1', '2']);
    expect(await client.call('HPEXPIRETIME', 'hash', 'FIELDS', 2, 'kept', 'late')).toEqual([-1, fieldExpiresMs]);
    // What is for a database that is not here must not end up in another one.
    for (const socket of sockets) socket.write('*2\r\n$6\r\nSELECT\r\n$2\r\n16\r\n*3\r\n$3\r\nSET\r\n$5\r\nafter\r\n$1\r\n2\r\n');
    await until('the link has ended', async () => (await factOf(client, 'master_link_status')) === 'down', waitMs);
    expect(await client.call('GET', 'after')).toBe('1');
    await client.call('REPLICAOF', 'NO', 'ONE');
  }, timeoutMs);
});

describe('Valkey as a replica', () => {
  it.each([
    // The same hash in a type that both know, and in Valkey's own.
    ['8.1.0', 'REDIS0010', '\x10\x04hash'],
    ['9.0.0', 'VALKEY080', `\x16\x04hash\x02\x04late\xc0\x02${int64(fieldExpiresMs)}\xc0\x07\xc0\x01${int64(-1)}`],
  ])('that says it is %s hears nothing but OK before its sync, and gets data that it reads', async (version, header, part) => {
    await client.call('FLUSHALL');
    await client.call('SET', 'key', 'value');
    await client.call('HSET', 'hash', '7', '1', 'late', '2');
    if (version === '9.0.0') await client.call('HPEXPIREAT', 'hash', fieldExpiresMs, 'FIELDS', 1, 'late');
    const replica = await connect(server, 'tcp', waitMs);
    const said = [
      ['listening-port', '1'], ['capa', 'eof', 'capa', 'psync2', 'capa', 'skip-rdb-checksum', 'capa', 'inband-repl', 'capa', 'dual-channel', 'capa', 'lz4'],
      ['version', version],
    ];
    for (const words of said) expect([words, String(await replica.callRaw('REPLCONF', ...words))]).toEqual([words, '+OK\r\n']);
    let received = '';
    replica.socket.on('data', (bytes: Buffer) => { received += bytes.toString('latin1'); });
    replica.socket.write('*3\r\n$5\r\nPSYNC\r\n$1\r\n?\r\n$2\r\n-1\r\n');
    const pattern = /^\n*\+FULLRESYNC [\da-f]{40} (\d+)\r\n\n*\$EOF:(.{40})\r\n([^]*)\2$/;
    await until('the data set is there', () => pattern.test(received), waitMs);
    const [, offset = '', , file = ''] = pattern.exec(received)!;
    expect(file).toMatch(new RegExp(`^${header}`));
    expect(file).toContain(part);
    expect(file).toContain('\x03key\x05value');
    received = '';
    replica.socket.write(`*3\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n$${offset.length}\r\n${offset}\r\n`);
    await client.call('SET', 'late', '1');
    await until('the stream is there', () => received.includes('$4\r\nlate\r\n$1\r\n1\r\n'), waitMs);
    replica.close();
  }, timeoutMs);
});

describe.runIf(valkeyVersion() !== undefined)('the valkey-server of this host', () => {
  const fieldsExpire = Number.parseInt(valkeyVersion() ?? '') >= 9;
  const expiring = fieldsExpire ? [
    ['HSET', 'fields', 'a', 1, 'b', 2], ['HPEXPIREAT', 'fields', fieldExpiresMs, 'FIELDS', 1, 'b'], ['COPY', 'fields', 'fields copied'],
    ['HSETEX', 'fields gone', 'PX', 1, 'FIELDS', 1, 'a', 1], ['MOVE', 'fields', 2],
  ] : [];
  let valkey: Server;
  let other: RespClient;

  beforeAll(async () => {
    valkey = await startValkey();
    other = await connect(valkey, 'tcp', waitMs);
  });

  afterAll(async () => {
    other.close();
    await valkey.kill();
  });

  it.each(['leads', 'follows'])('%s, with a full sync, over links that break, and has the same data', async (does) => {
    const [primary, replica] = does === 'leads' ? [other, client] : [client, other];
    const random = new Random(3);
    await perform(primary, makeEpisode(21, 1000));
    const relay = await FrayedRelay.open((does === 'leads' ? valkey : server).address.port, random, 60_000);
    await replica.call('REPLICAOF', '127.0.0.1', relay.port);
    for (const seed of [22, 23]) await perform(primary, makeEpisode(seed, 2000));
    await primary.call('SELECT', 0);
    for (const words of expiring) expect(await primary.call(...words)).not.toHaveProperty('text');
    await until('a hash is gone with its field', async () => (await primary.call('EXISTS', 'fields gone')) === 0, waitMs);
    // A replica that has connected late gets the data set alone, which may be too small for a cut.
    await primary.call('SET', 'padding', Buffer.from(Array.from({ length: 60_000 }, () => random.below(256))));
    await until('the link has broken', () => relay.cutCount > 0, waitMs);
    relay.isMended = true;
    await until('the replica has the whole stream', async () => (await factOf(replica, 'master_link_status')) === 'up'
      && (await factOf(replica, 'master_repl_offset')) === (await factOf(primary, 'master_repl_offset')), waitMs);
    expect(await replica.call('REPLICAOF', 'NO', 'ONE')).toBe('OK');
    relay.close();
    for (const each of fieldsExpire ? [primary, replica] : []) {
      await each.call('SELECT', 0);
      expect(await each.call('HPEXPIRETIME', 'fields copied', 'FIELDS', 2, 'a', 'b')).toEqual([-1, fieldExpiresMs]);
      expect(await each.call('DEL', 'fields copied', 'fields gone')).toBe(1);
      await each.call('SELECT', 2);
      expect(await each.call('HPEXPIRETIME', 'fields', 'FIELDS', 2, 'a', 'b')).toEqual([-1, fieldExpiresMs]);
      await each.call('DEL', 'fields');
    }
    expect(await compareDumps(other, client)).toBeUndefined();
  }, timeoutMs);

  it('hands an application that writes over to Tessera, and takes it back, without losing a value', async () => {
    const writer = new PersistentWriter(valkey.address.port);
    await moveLive(valkey.address.port, server.address.port, writer);
    const { writeCount } = writer;
    await until('the application writes to Tessera', () => writer.writeCount > writeCount, waitMs);
    await moveLive(server.address.port, valkey.address.port, writer);
    await writer.stop();
    await other.call('SELECT', 0);
    for (const [key, number] of writer.acknowledged) expect(await other.call('GET', key)).toBe(String(number));
  }, timeoutMs);
});
