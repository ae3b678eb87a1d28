/** What fills the memory: MEMORY PREFIXES, its metrics, and INFO keysizes. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { Prefix, PrefixReport } from '../../../src/observe/prefixes/report.ts';
import { run } from '../../move/support.ts';
import { claimPort } from '../../support/free-port.ts';
import { ask } from '../../support/http-request.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { pass } from '../../support/server-time.ts';
import type { Server } from '../../support/server.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

let server: Server;
let client: RespClient;
let httpPort: number;

beforeAll(async () => {
  httpPort = await claimPort();
  server = await startTessera({ shards: 3, config: { 'http-port': String(httpPort), 'value-compression': 'no' } });
  client = await connect(server);
});
beforeEach(() => run(client, ['FLUSHALL', 'SELECT 0']));
afterAll(() => server.stop());

const reportOf = async (asker: RespClient, ...words: Word[]): Promise<PrefixReport> =>
  JSON.parse(String(await asker.call('MEMORY', 'PREFIXES', ...words))) as PrefixReport;
const flat = (prefixes: readonly Prefix[]): Prefix[] => prefixes.flatMap((prefix) => [prefix, ...flat(prefix.children)]);
const countsOf = ({ prefixes }: PrefixReport): object => Object.fromEntries(flat(prefixes).map(({ pattern, keyCount }) => [pattern, keyCount]));
/** Makes keys from a format for their number. */
const fill = (format: string, count: number, ...rest: Word[]): Promise<void> => run(client, [
  ['EVAL', "for i = 1, tonumber(ARGV[2]) do redis.call('SET', string.format(ARGV[1], i), unpack(ARGV, 3)) end", 0, format, count, ...rest],
]);

test('prefixes are found by themselves, also behind ids and with other separators', async () => {
  const formats = ['session:%08x', 'user:%d:cart', 'user:n%d:name', 'app:v1:%d', 'views/%d', 'item%d', 'a[*:%d', ':1:page:%d'];
  for (const format of formats) await fill(format, 200, 'v');
  await client.call('RPUSH', 'queue', 'job');
  const report = await reportOf(client);
  expect(report).toMatchObject({ isExact: true, keyCount: 1601 });
  expect(countsOf(report)).toEqual({
    'session:*': 200, 'user:*': 400, 'user:*:cart': 200, 'user:*:name': 200, 'app:*': 200, 'app:v1:*': 200, 'views/*': 200, 'item*': 200,
    'a\\[\\*:*': 200, ':*': 200, ':1:*': 200, ':1:page:*': 200, 'queue': 1,
  });
  expect(report.prefixes.at(-1)!.bytes).toBe(await client.call('MEMORY', 'USAGE', 'queue'));
});

test('a sample is within 10% for each prefix, and misses no single large key', async () => {
  await run(client, ['DEBUG POPULATE 150000 session 20', 'DEBUG POPULATE 10000 rate 1', 'DEBUG POPULATE 50 page 9000', 'SETRANGE blob:7 400000 x']);
  const report = await reportOf(client);
  expect(report).toMatchObject({ isExact: false, keyCount: 160_051, prefixes: { length: 4 } });
  for (const { pattern, bytes, keyCount } of report.prefixes) {
    const exact = await reportOf(client, 'MATCH', pattern);
    expect(Math.abs(bytes / exact.bytes - 1)).toBeLessThan(0.1);
    expect(Math.abs(keyCount / exact.keyCount - 1)).toBeLessThan(0.1);
  }
});

test.each(['noeviction', 'allkeys-lfu'])('it tells what never expires and what is idle, and uses no key, with %s', async (policy) => {
  await client.call('CONFIG', 'SET', 'maxmemory-policy', policy);
  await fill('old:%d', 200, 'v');
  await pass(client, 7_200_000);
  await fill('new:%d', 100, 'v', 'EX', 9999);
  await reportOf(client);
  const [old, fresh] = (await reportOf(client)).prefixes;
  expect(old).toMatchObject({ pattern: 'old:*', idleBytes: old!.bytes, persistentBytes: old!.bytes, persistentKeyCount: 200 });
  expect(fresh).toMatchObject({ pattern: 'new:*', idleBytes: 0, persistentBytes: 0 });
  expect(await reportOf(client, 'IDLE', 9000)).toMatchObject({ idleBytes: 0 });
});

test('a user is told only of the keys and databases that it may read', async () => {
  await run(client, ['ACL SETUSER tenant on nopass ~own:* %W~drop:* db=1 +memory', 'SET own:a v', 'SELECT 1', 'MSET own:b v drop:c v other:d v']);
  const tenant = await connect(server);
  await tenant.call('AUTH', 'tenant', '');
  expect(countsOf(await reportOf(tenant))).toEqual({ 'own:*': 1, 'own:b': 1 });
  expect(await reportOf(tenant, 'MATCH', 'other:*')).toMatchObject({ keyCount: 0, bytes: 0 });
  expect(await reportOf(client, 'DB', 1)).toMatchObject({ keyCount: 3 });
  for (const words of [['DB', 16], ['IDLE', -1], ['MATCH']]) expect(String(await client.callRaw('MEMORY', 'PREFIXES', ...words))).toMatch(/^-ERR/);
});

test('metrics have the patterns that the directive names', async () => {
  await fill('user:%d:cart', 30, 'v');
  expect((await ask(httpPort, '/metrics')).body).not.toContain('tessera_pattern');
  await run(client, [['CONFIG', 'SET', 'metrics-key-patterns', 'user:*:cart none:*']]);
  const lines = await until('they are measured', async () => (await ask(httpPort, '/metrics')).body.match(/^tessera_pattern.*/gm));
  expect(lines).toContain('tessera_pattern_keys{db="db0",pattern="none:*"} 0');
  expect(lines).toContain(`tessera_pattern_without_expiry_bytes{db="db0",pattern="user:*:cart"} ${(await reportOf(client)).bytes}`);
});

test('INFO keysizes has the lines of Redis 8, and only when it is named', async () => {
  await run(client, [
    ['SET', 'a', ''], 'SET b 1', 'SET c 123', 'SETRANGE d 5000 x', 'SETRANGE e 2000000 x',
    'RPUSH l 1 2 3', 'SADD s 1', 'ZADD z 1 a', 'XADD x * a b', 'SELECT 2', 'HSET h a b',
  ]);
  expect(String(await client.call('INFO', 'keysizes')).split('\r\n')).toEqual([
    '# Keysizes', 'db0_distrib_strings_sizes:0=1,1=1,2=1,4K=1,1M=1', 'db0_distrib_lists_items:2=1', 'db0_distrib_sets_items:1=1',
    'db0_distrib_zsets_items:1=1', 'db2_distrib_hashes_items:1=1', '',
  ]);
  expect(String(await client.call('INFO', 'everything'))).not.toContain('Keysizes');
  await client.call('CONFIG', 'SET', 'key-memory-histograms', 'yes');
  const bin = 2 ** Math.floor(Math.log2(Number(await client.call('MEMORY', 'USAGE', 'h'))));
  expect(String(await client.pipelineRaw([['MULTI'], ['INFO', 'keysizes'], ['EXEC']]))).toContain(`db2_distrib_hashes_sizes:${bin}=1`);
});
