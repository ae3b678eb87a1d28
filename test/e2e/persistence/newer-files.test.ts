/** Data sets of Redis 8.12 and Valkey 9.2, of which this server does not know everything, are taken over, kept, and handed on. */
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../../src/protocol/encode-request.ts';
import { repliesToGreeting } from '../../support/greeting-replies.ts';
import { isLong } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { bitmapPayload, gcraPayload, pathHashPayload, record, roaring } from '../../unit/persistence/rdb/newer-values.ts';

const timeoutMs = 120_000;
const startMs = 60_000;

function file(header: string, ...records: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat([header, ...records, '\xff', '\0'.repeat(8)].map((part) => Buffer.from(part as string, 'latin1')));
}

async function startWith(dump: Buffer, config: Record<string, string> = {}): Promise<[Server, RespClient]> {
  const dir = makeTempDir('server');
  writeFileSync(join(dir, 'dump.rdb'), dump);
  const server = await startTessera({ dir, shards: 2, config, readyTimeoutMs: startMs });
  return [server, await connect(server, 'tcp', startMs)];
}

/** A key with a value of the type `QeJSON-RL`, whose content is one integer and one text. */
const moduleValue = '\x07\x03doc\x81\x41\xe2\x52\x38\xdf\x91\x2c\x03\x02\x09\x05\x03abc\x00';

test('values of newer types are there after a restart from every kind of file, and on a replica', async () => {
  const [server, client] = await startWith(file('REDIS0017', record('gcra', gcraPayload), '\xf1', record('bits', bitmapPayload(2, roaring([1, 9], false)))));
  expect(await client.call('RESTORE', 'paths', 0, pathHashPayload)).toBe('OK');
  await client.call('PHSET', 'paths', 'app/web', 'FNX', 'FIELDS', 1, 'backend', 'web-1');
  await client.call('PHPATHDEL', 'paths', 'app/api');
  expect(await client.call('PHPREFIXES', 'paths', 'app/web/1', 'FIELDS', 1, 'backend')).toEqual([['app/web', ['web-1']], ['app', ['app-1']]]);
  await client.call('SADDEX', 'members', 'EXAT', 4_000_000_000, 'MEMBERS', 1, 'one');
  await client.call('ARSET', 'array', 70_000, 'short', 'an element of more bytes');
  const names = ['gcra', 'paths', 'bits', 'members', 'array'];
  const dumpsOf = async (of: RespClient): Promise<unknown[]> => {
    const dumps = [];
    for (const name of names) dumps.push(await of.call('TYPE', name), await of.call('DUMP', name));
    dumps.push(await of.call('BLESS', 'SCAN', 0, 'NO-EVICT'));
    return dumps;
  };
  const dumps = await dumpsOf(client);
  expect([dumps[0], dumps[2], dumps[4], dumps.at(-1)]).toEqual(['gcra', 'pathhash', 'string', ['0', ['bits']]]);

  const replica = await startTessera({ shards: 3, readyTimeoutMs: startMs });
  const theirs = await connect(replica, 'tcp', startMs);
  await theirs.call('REPLICAOF', server.address.host, server.address.port);
  await until('the replica is up', async () => String(await theirs.call('INFO', 'replication')).includes('master_link_status:up'), startMs);
  expect(await dumpsOf(theirs)).toEqual(dumps);
  theirs.close();
  await replica.stop();

  await client.call('SAVE');
  client.close();
  await server.stop();
  for (const appendonly of ['yes', 'yes']) {
    const again = await startTessera({ dir: server.dir, shards: 2, config: { appendonly }, readyTimeoutMs: startMs });
    const other = await connect(again, 'tcp', startMs);
    expect(await dumpsOf(other)).toEqual(dumps);
    other.close();
    await again.stop();
  }
}, timeoutMs);

test('a value of a module keeps a file from being loaded, unless it may be left out', async () => {
  const dump = file('REDIS0012', moduleValue, '\x00\x01a\x011');
  const dir = makeTempDir('server');
  writeFileSync(join(dir, 'dump.rdb'), dump);
  const refused = await startTessera({ dir, awaitReady: false });
  expect(await refused.exited).toBe(1);
  expect(refused.log.replaceAll('\\"', '"')).toContain('the key "doc" of database 0 has the type QeJSON-RL of a module');
  expect(refused.log).toContain('Or set skip-unreadable-keys to yes');

  const [server, client] = await startWith(dump, { 'skip-unreadable-keys': 'yes' });
  expect(await client.call('KEYS', '*')).toEqual(['a']);
  expect(server.log).toContain('holds 1 key whose values cannot be read, and skip-unreadable-keys is set, so they are left out: 1 with the type QeJSON-RL of a module');
  client.close();
  await server.stop();
}, timeoutMs);

/** A data set that was changed while Valkey sent it: commands stand between the keys, and its place in the stream behind them. */
const changing = file('VALKEY081',
  '\xfa\x0erepl-stream-db\xc0\x00', '\xfe\x00', '\x00\x01a\x011', '\xfe\x03', '\x00\x01c\x013',
  ...[['APPEND', 'c', '4'], ['MULTI'], ['SET', 'd', '5'], ['EXEC']].flatMap((words) => ['\xf2', encodeRequest(...words)]),
  '\xfe\x00', '\xf2', encodeRequest('FLUSHDB'), '\x00\x01b\x012', '\xf2', encodeRequest('MSET', 'b', '22', 'e', '6'), record('paths', pathHashPayload),
  '\xfa\x0erepl-stream-db\xc0\x03', '\xfa\x0brepl-offset\x03120');

const changed = [[null, '22', '6'], 'pathhash', ['34', '5']];

/** Returns what is there of the keys above. */
async function contents(client: RespClient): Promise<unknown[]> {
  const found = [await client.call('MGET', 'a', 'b', 'e'), await client.call('TYPE', 'paths')];
  await client.call('SELECT', 3);
  found.push(await client.call('MGET', 'c', 'd'));
  await client.call('SELECT', 0);
  return found;
}

test('a dump.rdb with commands between its keys is loaded in order', async () => {
  const [server, client] = await startWith(changing);
  expect(await contents(client)).toEqual(changed);
  client.close();
  await server.stop();
}, timeoutMs);

test('a dump.rdb that Valkey has compressed as a whole is loaded, and leaves no copy', async () => {
  const envelope = Buffer.from('VCS\x01\x02\x00\x01', 'latin1');
  const [server, client] = await startWith(Buffer.concat([envelope, zstdCompressSync(changing)]));
  expect(await contents(client)).toEqual(changed);
  const [, dir] = await client.call('CONFIG', 'GET', 'dir') as string[];
  expect(readdirSync(dir!).filter((name) => name.endsWith('.rdb'))).toEqual(['dump.rdb']);
  client.close();
  await server.stop();
}, timeoutMs);

test.runIf(isLong)('a primary may change the data while it sends them, and the stream goes on where they end', async () => {
  let told = '';
  const sockets = new Set<Socket>();
  const primary = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      const words = bytes.toString('latin1');
      if (words.includes('ACK')) told = words;
      else if (words.includes('PSYNC')) socket.write(Buffer.concat([Buffer.from(`+FULLRESYNC ${'e'.repeat(40)} 7\r\n$${changing.length}\r\n`), changing, encodeRequest('SET', 'later', '1')]));
      else socket.write(repliesToGreeting(words));
    });
  });
  primary.listen(0, '127.0.0.1');
  await once(primary, 'listening');
  const server = await startTessera({ shards: 2, config: { appendonly: 'yes' }, readyTimeoutMs: startMs });
  const client = await connect(server, 'tcp', startMs);
  await client.call('SET', 'old', 1);
  await client.call('REPLICAOF', '127.0.0.1', (primary.address() as AddressInfo).port);
  const offset = 120 + encodeRequest('SET', 'later', '1').length;
  await until('the stream is executed', () => told.includes(`\r\n${offset}\r\n`), startMs);
  expect(await contents(client)).toEqual(changed);
  expect(await client.call('EXISTS', 'old')).toBe(0);
  await client.call('SELECT', 3);
  expect(await client.call('GET', 'later')).toBe('1');
  client.close();
  primary.close();
  for (const socket of sockets) socket.destroy();
  await server.stop();
}, timeoutMs);
