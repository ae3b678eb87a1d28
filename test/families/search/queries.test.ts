/** FT.SEARCH and FT.AGGREGATE over more hits than a page holds: three shards and a cluster answer as the data says. */
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { healthOf } from '../../../src/health/health.ts';
import { agreed, migrate } from '../../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../../cluster/mixed-cluster.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { asMap, type Reply, ReplyError } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { pass } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { count, create, documents, slowSteps, vector } from './many-documents.ts';

const fieldsOf = (n: number): string[] => documents[n]!.slice(2).map(String);
const keys = (...numbers: number[]): string[] => numbers.map((n) => `d:${n}`);
const errorOf = (reply: Reply): string => (reply instanceof ReplyError ? reply.text : `no error: ${JSON.stringify(reply)}`);
const run = (client: RespClient, line: string, ...more: Word[]): Promise<Reply> => client.call(...line.split(' '), ...more);
const isFirst = ([, key]: Word[]): boolean => keySlot(Buffer.from(String(key)), 0, String(key).length) < 8192;
const ownIndexes = async ({ client }: ClusterMember): Promise<string[]> =>
  JSON.parse(String(await run(client, '_FT.PEER holding {}'))).value.definitions.map(({ name, aliases }: { name: string; aliases: string[] }) => [name, ...aliases].join());

let server: Server;
let single: RespClient;
beforeAll(async () => {
  server = await startTessera({ shards: 3 });
  single = await connect(server);
  await single.pipeline([create, ...documents]);
});
afterAll(() => server.kill());

function answersForAll(clientOf: () => RespClient): void {
  test('sorts, and skips more than a page', async () => {
    expect(await run(clientOf(), 'FT.SEARCH i * NOCONTENT SORTBY n DESC LIMIT 3500 3')).toEqual([count, ...keys(499, 498, 497)]);
  });

  test('finds the nearest of all, and then sorts them as asked', async () => {
    const reply = await clientOf().call('FT.SEARCH', 'i', '@g:{g1}=>[KNN 3 @v $q AS d]', ...'SORTBY n DESC RETURN 1 d DIALECT 2 PARAMS 2 q'.split(' '), vector(100));
    expect(reply).toEqual([3, 'd:105', ['d', '25'], 'd:101', ['d', '1'], 'd:97', ['d', '9']]);
  });

  test('groups and reduces', async () => {
    const reducers = 'REDUCE COUNT 0 REDUCE AVG 1 @n AS mean REDUCE QUANTILE 2 @n 0.5 AS median REDUCE FIRST_VALUE 4 @n BY @n DESC AS last REDUCE COUNT_DISTINCT 1 @n AS kinds';
    expect(await run(clientOf(), `FT.AGGREGATE i * GROUPBY 1 @g ${reducers} SORTBY 2 @mean DESC LIMIT 1 1`))
      .toEqual([4, ['g', 'g2', '__generated_aliascount', '1000', 'mean', '2000', 'median', '1998', 'last', '3998', 'kinds', '1000']]);
  });

  test('gives every row once through a cursor', async () => {
    const found: string[] = [];
    let [rows, id] = await run(clientOf(), 'FT.AGGREGATE i * LOAD 1 @__key WITHCURSOR COUNT 700') as [string[][], number];
    expect(rows.length).toBe(701);
    for (;;) {
      found.push(...rows.slice(1).map(([, key]) => key!));
      if (id === 0) break;
      [rows, id] = await run(clientOf(), 'FT.CURSOR READ i', id) as [string[][], number];
      expect(rows[0]).toBe(rows.length - 1);
    }
    expect(found.toSorted()).toEqual(documents.map(([, key]) => key).toSorted());
  });

  test('loses no row of a cursor to its TIMEOUT', async () => {
    await run(clientOf(), 'FT.SEARCH i *');
    let [[, ...rows], id] = await run(clientOf(), 'FT.AGGREGATE i * TIMEOUT 1 LOAD 1 @n', ...slowSteps.slice(0, 4), 'WITHCURSOR', 'COUNT', count) as [Reply[], number];
    expect(rows.length).toBeLessThan(count);
    while (id !== 0) {
      const [[, ...more], next] = await run(clientOf(), 'FT.CURSOR READ i', id) as [Reply[], number];
      [rows, id] = [[...rows, ...more], next];
    }
    expect(rows.length).toBe(count);
  });

  test('reads documents by their keys', async () => {
    expect([await run(clientOf(), 'FT.MGET i d:0 none d:2 d:0'), await run(clientOf(), 'FT.GET i none')]).toEqual([[fieldsOf(0), null, fieldsOf(2), fieldsOf(0)], null]);
  });

  test('shows a user only the keys that it may read', async () => {
    const client = clientOf();
    await run(client, 'ACL SETUSER narrow on nopass +@all ~d:12?');
    const replies = await client.pipeline([
      ['AUTH', 'narrow', 'x'], ['FT.SEARCH', 'i', '*', 'LIMIT', 0, 0], 'FT.AGGREGATE i * GROUPBY 0 REDUCE MAX 1 @n AS m'.split(' '), ['_FT.PEER', 'holding', '{}'], ['AUTH', 'default', 'x'],
    ]);
    expect(replies).toEqual(['OK', [10], [1, ['m', '129']], new ReplyError('NOPERM No permissions to access a key'), 'OK']);
  });
}

describe('one node', () => {
  answersForAll(() => single);

  test('puts a row into the group of each element of an array', async () => {
    expect(await single.call('FT.AGGREGATE', 'i', '@n:[0 1]', 'LOAD', 1, 'g', 'APPLY', 'split(format("all,%s", @g))', ...'AS p GROUPBY 1 @p REDUCE COUNT 0 AS c SORTBY 1 @p'.split(' ')))
      .toEqual([3, ['p', 'all', 'c', '2'], ['p', 'g0', 'c', '1'], ['p', 'g1', 'c', '1']]);
  });

  test('returns no more rows than MAXAGGREGATERESULTS, unless through a cursor', async () => {
    const lines = ['FT.CONFIG SET MAXAGGREGATERESULTS 3', 'FT.AGGREGATE i * LOAD 1 @n', 'FT.AGGREGATE i * SORTBY 1 @n', 'FT.AGGREGATE i @n:[1] WITHCURSOR', 'FT.CONFIG SET MAXAGGREGATERESULTS -1'];
    const [, plain, sorted, cursor] = await single.pipeline(lines.map((line) => line.split(' ').map((word) => word.replace('[1]', '[1 5]')))) as Reply[][][];
    expect([plain, sorted, cursor![0]].map((rows) => rows!.length - 1)).toEqual([3, 3, 5]);
  });

  test('stems shorter words after MINSTEMLEN, which FT.CONFIG HELP shows', async () => {
    const lines = ['FT.CREATE s PREFIX 1 s: SCHEMA t TEXT', 'HSET s:1 t ads', 'FT.SEARCH s ad', 'FT.CONFIG SET MINSTEMLEN 3', 'HSET s:2 t ads', 'FT.SEARCH s ad HIGHLIGHT',
      'FT.CONFIG HELP minstemlen', 'FT.CONFIG SET MINSTEMLEN 4', 'FT.DROPINDEX s DD'];
    expect((await single.pipeline(lines.map((line) => line.split(' ')))).slice(2, 7))
      .toEqual([[0], 'OK', 1, [1, 's:2', ['t', '<b>ads</b>']], [['MINSTEMLEN', 'Description', expect.stringContaining('stem'), 'Value', '3']]]);
  });

  test('deletes a document by its key', async () => {
    const lines = ['HSET d:x t gone', 'FT.DEL none d:x', 'FT.DEL i d:x', 'FT.DEL i d:x DD', 'FT.SEARCH i gone'];
    expect(await single.pipeline(lines.map((line) => line.split(' ')))).toEqual([1, new ReplyError('none: no such index'), 1, 0, [0]]);
  });

  test('gives new synonyms only to later documents with SKIPINITIALSCAN', async () => {
    const old = Array.from({ length: 500 }, (_, i) => `HSET y:${i} t cab`);
    const lines = ['FT.CREATE y PREFIX 1 y: SCHEMA t TEXT', ...old, 'FT.SYNUPDATE y g SKIPINITIALSCAN cab taxi', 'HSET y:new t cab', 'FT.SEARCH y taxi NOCONTENT', 'FT.DROPINDEX y DD'];
    expect((await single.pipeline(lines.map((line) => line.split(' ')))).at(-2)).toEqual([1, 'y:new']);
  });

  test('samples as many distinct rows as asked', async () => {
    const [, [, sample]] = await run(single, 'FT.AGGREGATE i * GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 50') as [number, [string, string[]]];
    expect(new Set(sample).size).toBe(50);
    expect(Math.max(...sample.map(Number))).toBeGreaterThan(count / 2);
  });

  test('keeps a cursor for its user, until it is deleted or idle', async () => {
    const open = async (): Promise<number> => (await run(single, 'FT.AGGREGATE i * WITHCURSOR COUNT 1 MAXIDLE 60000') as number[])[1]!;
    const [deleted, idle] = [await open(), await open()];
    const other = await connect(server);
    await other.pipeline(['ACL SETUSER other on nopass +@all ~*'.split(' '), ['AUTH', 'other', 'x']]);
    expect(errorOf(await run(other, 'FT.CURSOR READ i', idle))).toBe(`Cursor not found, id: ${idle}`);
    other.close();
    expect(await run(single, 'FT.CURSOR DEL i', deleted)).toBe('OK');
    expect(errorOf(await run(single, 'FT.CURSOR DEL i', deleted))).toBe('Cursor does not exist');
    await pass(single, 61_000);
    expect(errorOf(await run(single, 'FT.CURSOR READ i', idle))).toBe(`Cursor not found, id: ${idle}`);
  });

  test('ends a query that needs too much memory or time with an error', async () => {
    const growth = ['APPLY', `"${'x'.repeat(10_000)}"`, 'AS', 's', 'APPLY', `format("${'%s'.repeat(10)}"${',@s'.repeat(10)})`, 'AS', 's'];
    expect(errorOf(await run(single, 'FT.AGGREGATE i * TIMEOUT 0', ...growth))).toMatch(/^Query needs more than 256 MB/);
    expect(errorOf(await run(single, 'FT.AGGREGATE i * TIMEOUT 1 APPLY', `${'1+'.repeat(5000)}1`))).toBe('Timeout limit was reached');
  });

  test('ends a query without a TIMEOUT after search-timeout: with an error, or if asked with its rows', async () => {
    const third = await connect(server);
    await third.pipeline([['HELLO', 3], ['CONFIG', 'SET', 'search-timeout', 20]]);
    const query = ['FT.AGGREGATE i * LOAD 1 @n', ...slowSteps.slice(0, 8)] as const;
    for (const each of [single, third]) expect(errorOf(await run(each, ...query))).toBe('Timeout limit was reached');
    await run(third, 'CONFIG SET search-on-timeout return');
    const reply = asMap(await run(third, ...query));
    await run(third, 'CONFIG SET search-timeout 0 search-on-timeout fail');
    third.close();
    expect([reply.get('warning'), (reply.get('results') as Reply[]).length < count]).toEqual([['Timeout limit was reached'], true]);
  });

  test('counts a reply that a timeout has cut, in INFO and health', async () => {
    const cutCount = async () => Number(/query_warnings_timeout:(\d+)/.exec(String(await run(single, 'INFO search')))![1]);
    const before = await cutCount();
    await run(single, 'FT.SEARCH i word1 TIMEOUT 0');
    await run(single, 'CONFIG SET search-on-timeout return');
    await run(single, 'FT.AGGREGATE i * TIMEOUT 1 LOAD 1 @n', ...slowSteps.slice(0, 8));
    await run(single, 'CONFIG SET search-on-timeout fail');
    expect(await cutCount()).toBe(before + 1);
    expect(healthOf({ info: String(await run(single, 'INFO')) }).problems.map(({ code }) => code)).toContain('search-results-cut');
  });

  test('gives tags no score in FT.HYBRID', async () => {
    const rest = 'VSIM @v $v COMBINE LINEAR 4 ALPHA 0.5 BETA 0.5 TIMEOUT 0 PARAMS 2 v'.split(' ');
    const ranking = async (query: string) => asMap(await single.call('FT.HYBRID', 'i', 'SEARCH', query, ...rest, vector(1))).get('results');
    const plain = await ranking('word1');
    expect(plain).toHaveLength(10);
    expect(await ranking('word1 @g:{g1|g2}')).toEqual(plain);
  });

  test('has only the commands that read documents in @read, as Redis does', async () => {
    const names = (await run(single, 'ACL CAT read') as string[]).filter((name) => /^ft\.[^|]*$/i.test(name));
    expect(names.map((name) => name.slice(3).toLowerCase()).toSorted().join(' ')).toBe('aggregate cursor get hybrid mget profile search sugget suglen tagvals');
    await run(single, 'ACL SETUSER reader ~* +@read +@write');
    expect([await run(single, 'ACL DRYRUN reader FT.CURSOR READ i 1'), await run(single, 'ACL DRYRUN reader FT.INFO i')])
      .toEqual(['OK', expect.stringContaining('no permissions')]);
  });

  test('indexes and searches beside a slow query, which takes none of the main thread', async () => {
    const slow = await connect(server);
    const state = { isOver: false };
    const answer = run(slow, 'FT.AGGREGATE i * TIMEOUT 0 LOAD 1 @n', ...slowSteps, 'GROUPBY', 0, 'REDUCE', 'MAX', 1, '@n', 'AS', 'm').finally(() => { state.isOver = true; });
    for (let i = 0; i < 5; i++) {
      expect(await single.pipeline([['HSET', 'd:new', 't', `novel${i}`, 'n', 0], ['FT.SEARCH', 'i', `novel${i}`, 'NOCONTENT'], ['DEL', 'd:new']])).toEqual([2, [1, 'd:new'], 1]);
    }
    expect([state.isOver, await answer]).toEqual([false, [1, ['m', String(count - 1)]]]);
    slow.close();
  });

  test('refuses a question of another node that has the wrong shape', async () => {
    expect(errorOf(await run(single, '_FT.PEER open {"words":1}'))).toBe('ERR syntax error');
  });
});

test.runIf(process.platform === 'linux')('a search thread that fails takes only its queries and cursors along', async () => {
  const dir = makeTempDir();
  writeFileSync(`${dir}/fail.cjs`, `const fs = require('node:fs');
    setInterval(() => {
      if (!fs.existsSync('${dir}/now') || fs.readFileSync('/proc/thread-self/comm', 'utf8') !== 'search\\n') return;
      fs.rmSync('${dir}/now');
      throw new Error('injected');
    }, 10).unref();`);
  vi.stubEnv('NODE_OPTIONS', `--require=${dir}/fail.cjs`);
  const failing = await startTessera({ shards: 2 }).finally(() => vi.unstubAllEnvs());
  const [client, slow] = [await connect(failing), await connect(failing)];
  await client.pipeline([create, ...documents]);
  const [, id] = await run(client, 'FT.AGGREGATE i * WITHCURSOR COUNT 1') as number[];
  const answer = run(slow, 'FT.AGGREGATE i * TIMEOUT 0 LOAD 1 @n', ...slowSteps);
  await run(client, 'FT.SEARCH i word1');
  writeFileSync(`${dir}/now`, '');
  expect(errorOf(await answer)).toBe('ERR The search thread has failed: see the log');
  expect(errorOf(await run(client, 'FT.CURSOR READ i', id!))).toBe(`Cursor not found, id: ${id}`);
  expect(await run(client, 'INFO search')).toContain('search_global_idle_user:0');
  expect(await run(slow, 'FT.SEARCH i * NOCONTENT SORTBY n LIMIT 3000 1')).toEqual([count, 'd:3000']);
  await until('the log has the cause', () => failing.log.includes('injected'));
  await failing.kill();
});

describe('a cluster', () => {
  let cluster: MixedCluster;
  let first: ClusterMember, second: ClusterMember, late: ClusterMember;
  const meet = (member: ClusterMember): Promise<Reply> => member.client.call('CONFIG', 'GET', 'cluster-port')
    .then((reply) => first.client.call('CLUSTER', 'MEET', '127.0.0.1', member.port, (reply as string[])[1]!));

  beforeAll(async () => {
    cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera'], { 'cluster-node-timeout': '15000', 'cluster-allow-replica-migration': 'no', 'repl-diskless-sync-delay': '0' }, { shards: 2 });
    [first, second, late] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await run(first.client, 'CLUSTER ADDSLOTSRANGE 0 8191');
    await run(second.client, 'CLUSTER ADDSLOTSRANGE 8192 16383');
    await meet(second);
    await Promise.all([first.isUp(), second.isUp()]);
    await second.client.pipeline([create, ['FT.ALIASADD', 'alias', 'i']]);
    await Promise.all([first.client.pipeline(documents.filter(isFirst)), second.client.pipeline(documents.filter((document) => !isFirst(document)))]);
  });
  afterAll(() => cluster.stop());

  answersForAll(() => second.client);

  test('scores and expands as one node does', async () => {
    const line = 'FT.SEARCH i word*|runs NOCONTENT WITHSCORES SORTBY n LIMIT 0 400';
    expect(await run(first.client, line)).toEqual(await run(single, line));
  });

  test('waits for the rows of a slow node, whatever the TIMEOUT of a cursor', async () => {
    await run(second.client, 'FT.SEARCH i *');
    const [, reply] = await Promise.all([run(first.client, 'DEBUG SLEEP 1.3'), run(second.client, 'FT.AGGREGATE i * TIMEOUT 1 GROUPBY 0 REDUCE COUNT 0 AS c WITHCURSOR')]);
    expect(reply).toEqual([[1, ['c', String(count)]], expect.any(Number)]);
  });

  test('describes the index of all nodes', async () => {
    expect(asMap(await run(first.client, 'FT.INFO alias')).get('num_docs')).toBe(count);
    expect((await run(first.client, 'FT.TAGVALS i g') as string[]).toSorted()).toEqual(['g0', 'g1', 'g2', 'g3']);
  });

  test('lets one of two racing definitions win on all nodes, and drops it everywhere', async () => {
    const replies = await Promise.all([run(first.client, 'FT.CREATE j PREFIX 1 x SCHEMA a TAG'), run(second.client, 'FT.CREATE j PREFIX 1 x SCHEMA b TAG')]);
    expect(replies).toEqual(expect.arrayContaining(['OK', new ReplyError('Index already exists')]));
    expect(await run(second.client, 'FT.DROPINDEX j')).toBe('OK');
    expect([await ownIndexes(first), await ownIndexes(second)]).toEqual([['i,alias'], ['i,alias']]);
  });

  test('refuses to search in a transaction', async () => {
    const [, , replies] = await first.client.pipeline([['MULTI'], ['FT.SEARCH', 'i', '*'], ['EXEC']]);
    expect(errorOf((replies as Reply[])[0]!)).toMatch(/not allowed in a transaction/);
  });

  test('gives a later node the definitions, and finds all documents while slots move to it', async () => {
    await meet(late);
    await until('the late node has the index', async () => (await ownIndexes(late)).join() === 'i,alias');
    await agreed(cluster);
    const searcher = await connect(second.server);
    const totals = new Set<string>();
    const move = { isOver: false };
    const moving = migrate(first, late, 0, 4000).finally(() => { move.isOver = true; });
    while (!move.isOver) totals.add(JSON.stringify(await run(searcher, 'FT.SEARCH i * LIMIT 0 0')));
    await moving;
    searcher.close();
    expect([...totals]).toEqual([`[${count}]`]);
    expect(await run(late.client, 'FT.SEARCH alias * LIMIT 0 0')).toEqual([count]);
  });

  test('restores the index of a node that has lost it', async () => {
    const lost = Number(await run(late.client, 'DBSIZE'));
    await run(late.client, 'FLUSHALL');
    expect(await run(second.client, 'FT.SEARCH i * LIMIT 0 0')).toEqual([count - lost]);
  });

  test('leaves out a primary that has become a replica, before the others have heard of it', async () => {
    await migrate(late, first, 0, 4000);
    await agreed(cluster);
    const total = await run(first.client, 'FT.SEARCH i * LIMIT 0 0');
    await run(first.client, 'DEBUG DROP-CLUSTER-PACKET-FILTER -2');
    await run(late.client, 'CLUSTER REPLICATE', await second.id());
    const replies = await first.client.pipeline(['FT.SEARCH i * LIMIT 0 0', 'FT.ALTER i SCHEMA ADD more TAG', 'DEBUG DROP-CLUSTER-PACKET-FILTER -1'].map((line) => line.split(' ')));
    expect(replies).toEqual([total, 'OK', 'OK']);
    await until('the replica has its data', async () => String(await run(late.client, 'INFO replication')).includes('master_link_status:up'));
    expect(await run(late.client, 'FT.SEARCH i -@more:{x} LIMIT 0 0')).toEqual(total);
    expect(await run(late.client, 'FT.ALIASUPDATE alias i')).toBe('OK');
  });

  test('answers with an error, and changes nothing, while a primary is missing', async () => {
    await late.kill();
    await second.kill();
    for (const line of ['FT.SEARCH i *', 'FT.INFO i', 'FT.DROPINDEX i']) expect(errorOf(await run(first.client, line))).toContain(`127.0.0.1:${second.port}`);
    expect(await ownIndexes(first)).toEqual(['i,alias']);
  });
});
