/**
 * A server whose data fits only compressed: how full it calls itself, and who is told that the plain data would not
 * fit.
 */
import { randomBytes } from 'node:crypto';
import { beforeAll, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import type { MemberStatus } from '../../../src/cli/group/collect-group.ts';
import { checkRollback } from '../../../src/cli/group/restart-group.ts';
import { serverStatusOf } from '../../../src/cli/status/server-status.ts';
import { fieldsOf } from '../../../src/health/info-fields.ts';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const limitBytes = 4 * 2 ** 20;
const keys = Array.from({ length: 700 }, (_, i) => `order:${i}`);
const random = new Random(1);

let server: Server;
let client: RespClient;
let httpPort: number;

const info = async (): Promise<string> => String(await client.call('INFO'));
const figure = async (name: string): Promise<number> => Number(fieldsOf(await info()).get(name));
const metrics = async (): Promise<string> => (await ask(httpPort, '/metrics')).body;
const memberWith = (version: string) => ({ address: 'a:1', figures: { server: `Tessera ${version}` } }) as MemberStatus;

beforeAll(async () => {
  httpPort = await claimPort();
  const config = { 'value-compression': 'yes', 'http-port': String(httpPort), 'repl-diskless-sync-delay': '0' };
  server = await startTessera({ shards: 1, config: { ...config, maxmemory: String(limitBytes) } });
  client = await connect(server);
  for (const key of keys) {
    const lines = Array.from({ length: 200 }, () => `{"article":${random.below(10)},"warehouse":"north","ok":true}`);
    await client.call('SET', key, lines.join());
  }
}, 60_000);

test('values that could be compressed do not count as full', async () => {
  for (let i = 0; i < 4; i++) await client.pipelineRaw(keys.map((key) => ['GET', key]));
  expect(await figure('used_memory')).toBeGreaterThan(limitBytes * 0.7);
  expect(await figure('maxmemory_fullness')).toBeLessThan(0.5);
  const text = await metrics();
  expect(text).toContain(`\ntessera_maxmemory_effective_bytes ${limitBytes}\n`);
  expect(text).toContain(`\ntessera_maxmemory_process_bytes ${await figure('maxmemory_process')}\n`);
  expect(text).toMatch(/^tessera_memory_fullness_ratio 0\.[0-4]/m);
  expect(text).not.toContain('memory-nearly-full');
});

test('status warns of a replica only while that does not compress', async () => {
  const replica = await startTessera({ shards: 1 });
  const follower = await connect(replica);
  const warningsWith = async (compresses: string): Promise<readonly string[]> => {
    await follower.call('REPLICAOF', 'NO', 'ONE');
    await until('it has gone', async () => (await figure('connected_slaves')) === 0);
    await follower.call('CONFIG', 'SET', 'value-compression', compresses);
    await follower.call('REPLICAOF', '127.0.0.1', server.address.port);
    await until('it follows', async () => (await info()).includes('state=online'));
    return serverStatusOf('', await info()).warnings.filter((warning) => warning.includes('compress'));
  };
  expect(await warningsWith('yes')).toEqual([]);
  expect(await warningsWith('no')).toEqual([expect.stringContaining(`:${replica.address.port} has not said that`)]);
  await replica.stop();
});

test('a rolling restart stops once a member has come back as a version that needs the plain size', async () => {
  const seed = { address: { host: '127.0.0.1', port: server.address.port }, access: {} };
  await expect(checkRollback([memberWith('1.0.0-rc.5+abc')], 'b:2', seed)).resolves.toBeUndefined();
  await expect(checkRollback([memberWith('1.0.0-rc.4+abc')], 'b:2', seed)).rejects.toThrow(
    /so b:2 is not restarted: .* and maxmemory is 4\.00M/,
  );
});

test('a server that refuses writes is full', async () => {
  for (let i = 0; String(await client.callRaw('SET', i, randomBytes(20_000))) === '+OK\r\n'; i++);
  expect(await figure('maxmemory_fullness')).toBeGreaterThan(0.99);
});

test('the figure ends at 2', async () => {
  await client.call('CONFIG', 'SET', 'maxmemory', limitBytes / 16);
  expect(await figure('maxmemory_fullness')).toBe(2);
});

test('newer values that look random count as full before they have been tried', async () => {
  const own = await startTessera({ shards: 1, config: { maxmemory: String(8 * limitBytes) } });
  const writer = await connect(own);
  const text = '{"warehouse":"north","ok":true}'.repeat(250);
  const write = (name: string, valueOf: () => string | Buffer) =>
    writer.pipelineRaw(Array.from({ length: 1900 }, (_, i) => ['SET', `${name}:${i}`, valueOf()]));
  await write('text', () => text);
  // Idle times count in seconds.
  await until('the text is older', async () => Number(await writer.call('OBJECT', 'IDLETIME', 'text:1899')) > 0);
  await write('noise', () => randomBytes(text.length));
  const fields = async () => fieldsOf(String(await writer.call('INFO')));
  await until('values are compressed', async () => Number((await fields()).get('used_memory')) < 7 * limitBytes);
  expect(Number((await fields()).get('maxmemory_fullness'))).toBeGreaterThan(0.3);
  await own.stop();
});
