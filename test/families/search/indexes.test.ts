/** What indexes promise beside their answers: options, rights, memory, files, and vector graphs. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { longOnly } from '../../support/long-run.ts';
import type { RespClient, Word } from '../../support/resp-client.ts';
import { asMap } from '../../support/resp-reply.ts';
import type { Server } from '../../support/server.ts';
import { freeze, pass, unfreeze } from '../../support/server-time.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';
import { seed } from '../../unit/base/seed.ts';
import { loadRecordedFile } from '../replay.ts';

let server: Server;
let client: RespClient;
const call = (line: string, ...more: Word[]) => client.call(...line.split(' ') as [string], ...more);
const keys = async (index: string, query: string, asked = client) =>
  (await asked.call('FT.SEARCH', index, query, 'NOCONTENT', 'LIMIT', 0, 10_000, 'DIALECT', 2) as string[]).slice(1).toSorted();
const figure = async (index: string, name: string) => asMap(await client.call('FT.INFO', index)).get(name);
const infoOf = async (name: string) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(String(await client.call('INFO', 'everything')))![1]);
const files = () => readdirSync(`${server.dir}/search-graphs`).map((name) => `${server.dir}/search-graphs/${name}`);
const box = (west: number, south: number, east: number, north: number): string =>
  `POLYGON ((${west} ${south}, ${east} ${south}, ${east} ${north}, ${west} ${north}, ${west} ${south}))`;
const documents = (count: number) => Array.from({ length: count }, (_, i) => ['HSET', `d:${i}`, 't', `common word${i} other${i % 7}`, 'g', `tag${i % 50}`, 'n', i]);

beforeAll(async () => {
  server = await startTessera({ shards: 2, config: { 'save': '3600 1000000', 'skip-unreadable-keys': 'yes' } });
  client = await connect(server);
});
beforeEach(() => call('FLUSHALL'));
afterAll(async () => {
  client.close();
  await server.kill();
});

test.each([
  ['LANGUAGE yiddish SCHEMA t TEXT', 'Invalid language: yiddish is not supported'],
  ['SCHEMA v VECTOR SVS-VAMANA 0', 'Missing mandatory parameter: cannot create SVS-VAMANA index without specifying TYPE argument'],
  ['SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 99999999 DISTANCE_METRIC L2', 'Bad arguments for vector similarity FLAT index `DIM`: Value is outside acceptable bounds'],
  ['PREFIX 9 a SCHEMA t TEXT', 'Bad arguments for PREFIX: Expected an argument, but none provided'],
  ['ON JSON SCHEMA $[ TEXT', "Invalid JSONPath '$[' in attribute '$['"],
  ['constructor SCHEMA t TEXT', 'Unknown argument `constructor`'],
  [`SCHEMA ${Array.from({ length: 1025 }, (_, i) => `f${i} TAG`).join(' ')}`, 'Schema is limited to 1024 fields'],
])('a definition that cannot work is refused by name (%#)', async (words, text) => {
  expect([await call(`FT.CREATE i ${words}`), await call('FT._LIST')]).toMatchObject([{ text }, []]);
});

test('FILTER, SKIPINITIALSCAN, NOINDEX, SCORE_FIELD and LANGUAGE_FIELD decide what is found', async () => {
  await call('HSET old t word n 5');
  await call('FT.CREATE i FILTER @n>1 SKIPINITIALSCAN SCORE_FIELD s LANGUAGE_FIELD l SCHEMA t TEXT n NUMERIC NOINDEX SORTABLE');
  await client.pipeline([['HSET', 'low', 't', 'word', 'n', 1], ['HSET', 'high', 't', 'word kindern', 'n', 2, 's', 0.25, 'l', 'German']]);
  expect([await keys('i', 'word'), await keys('i', '@n:[0 9]'), await keys('i', 'kind')]).toEqual([['high'], [], ['high']]);
  expect(await call('FT.SEARCH i * NOCONTENT WITHSCORES SCORER DOCSCORE')).toEqual([1, 'high', '0.25']);
});

test('ALTER indexes the new field of old keys, and aliases follow their updates', async () => {
  await client.pipeline([['FT.CREATE', 'i', 'SCHEMA', 't', 'TEXT'], ['FT.CREATE', 'k', 'PREFIX', 1, 'none', 'SCHEMA', 'g', 'TAG'], ...documents(60)]);
  expect([await call('FT.ALIASADD a k'), await call('FT.ALIASUPDATE a i'), await call('FT.ALTER a SCHEMA ADD g TAG')]).toEqual(['OK', 'OK', 'OK']);
  expect(await keys('a', '@g:{tag3} common')).toEqual(['d:3', 'd:53']);
  expect([await call('FT.ALTER i SCHEMA ADD g TEXT'), await call('FT.ALIASADD a k'), await call('FT.DROPINDEX i'), await call('FT.ALIASDEL a')])
    .toMatchObject([{ text: 'Duplicate field in schema - g' }, { text: 'Alias already exists' }, 'OK', { text: 'Alias does not exist' }]);
});

test('HIGHLIGHT marks what the query has asked for, in the fields that it names', async () => {
  await client.pipeline([['FT.CREATE', 'i', 'SCHEMA', 'a', 'AS', 'title', 'TEXT', 'b', 'TEXT', 'g', 'TAG'], ['HSET', 'k', 'a', 'Shoes, (RUNNING) x\\-y', 'b', 'shoe tree', 'g', 'shoe']]);
  expect(await call('FT.SEARCH i', 'shoe runn* x\\-y -(tree none)', ...'DIALECT 2 HIGHLIGHT TAGS [ ]'.split(' '))).toEqual([1, 'k', ['a', '[Shoes], ([RUNNING]) [x\\-y]', 'b', '[shoe] tree', 'g', 'shoe']]);
  expect(await call('FT.SEARCH i shoe VERBATIM RETURN 2 title b HIGHLIGHT FIELDS 1 b')).toEqual([1, 'k', ['title', 'Shoes, (RUNNING) x\\-y', 'b', '<b>shoe</b> tree']]);
  await call('HSET k b', 'x '.repeat(100_001));
  expect([await call('FT.SEARCH i x HIGHLIGHT'), await call('FT.SEARCH i x HIGHLIGHT FIELDS 1 c')])
    .toMatchObject([{ text: 'HIGHLIGHT is limited to 100000 words of a value' }, { text: 'Property `c` is not in schema' }]);
});

test('ties come in the order of writing, also from a pipeline or a transaction over both shards', async () => {
  await call('FT.CREATE i SCHEMA g TAG');
  const written = Array.from({ length: 60 }, (_, i) => `d:${i * 7 % 60}`);
  const writes = written.map((key) => ['HSET', key, 'g', 'same']);
  await client.pipeline([...writes.slice(0, 20), ['MULTI'], ...writes.slice(20, 40), ['EXEC']]);
  await client.pipeline(writes.slice(40));
  expect(await call('FT.SEARCH i * NOCONTENT LIMIT 0 60')).toEqual([60, ...written]);
});

test('HAMMING scores by the bits in which payloads differ, and BM25STD.TANH keeps the usual score below 1', async () => {
  await call('FT.CREATE i PAYLOAD_FIELD p SCHEMA t TEXT');
  await client.pipeline([['HSET', 'far', 't', 'word', 'p', 'af'], ['HSET', 'same', 't', 'word', 'p', 'aa'], ['HSET', 'longer', 't', 'rare', 'p', 'aaa']]);
  expect(await call('FT.SEARCH i * NOCONTENT WITHSCORES SCORER HAMMING PAYLOAD aa')).toEqual([3, 'same', '1', 'far', '0.25', 'longer', '0']);
  const scoreBy = async (scorer: string): Promise<number> => Number((await call('FT.SEARCH i rare NOCONTENT WITHSCORES SCORER', scorer) as string[])[2]);
  expect(await scoreBy('BM25STD.TANH')).toBeCloseTo(Math.tanh(await scoreBy('BM25STD') / 4), 10);
});

test.each([['greek', 'δρόμος', 'δρόμοι'], ['indonesian', 'membaca', 'dibaca']])('a word in %s finds others of its stem', async (language, written, asked) => {
  await client.pipeline([['FT.CREATE', 'i', 'LANGUAGE', language, 'SCHEMA', 't', 'TEXT'], ['HSET', 'k', 't', written]]);
  expect([await keys('i', asked), await call('FT.SEARCH i', asked, 'VERBATIM')]).toEqual([['k'], [0]]);
});

test('shapes are compared in all four relations, and on the sphere along great circles', async () => {
  await call('FT.CREATE i SCHEMA flat GEOSHAPE FLAT round GEOSHAPE SPHERICAL');
  const shapes = { around: box(-60, 10, 60, 80), across: box(30, 50, 50, 55), inside: 'POINT (0 55)', north: 'POINT (0 62)', south: 'POINT (0 42)' };
  await client.pipeline(Object.entries(shapes).map(([key, shape]) => ['HSET', key, 'flat', shape, 'round', shape]));
  const found = async (field: string, relation: string): Promise<string> =>
    (await call('FT.SEARCH i', `@${field}:[${relation} $s]`, 'NOCONTENT', 'DIALECT', 2, 'PARAMS', 2, 's', box(-40, 40, 40, 60)) as string[]).slice(1).join(' ');
  expect(await Array.fromAsync(['WITHIN', 'CONTAINS', 'INTERSECTS', 'DISJOINT'], (relation) => found('flat', relation)))
    .toEqual(['inside south', 'around', 'around across inside south', 'north']);
  expect(await found('round', 'WITHIN')).toBe('inside north');
});

test('a facet counts all elements of a JSON array in dialect 3, which search-default-dialect can choose', async () => {
  await call('FT.CREATE i ON JSON SCHEMA $.kinds[*] AS kinds TAG');
  await client.pipeline([['JSON.SET', 'a', '$', '{"kinds":["x","y"]}'], ['JSON.SET', 'b', '$', '{"kinds":["y"]}']]);
  const facets = () => call('FT.AGGREGATE i * GROUPBY 1 @kinds REDUCE COUNT 0 AS c SORTBY 1 @kinds');
  expect(await facets()).toEqual([2, ['kinds', 'x', 'c', '1'], ['kinds', 'y', 'c', '1']]);
  await call('CONFIG SET search-default-dialect 3');
  const counted = await facets();
  await call('CONFIG SET search-default-dialect 1');
  expect(counted).toEqual([2, ['kinds', 'x', 'c', '1'], ['kinds', 'y', 'c', '2']]);
});

test('a transaction searches what it has written', async () => {
  const replies = await client.pipeline([['MULTI'], ['FT.CREATE', 'i', 'SCHEMA', 'g', 'TAG'], ['HSET', 'k', 'g', 'x'], ['FT.SEARCH', 'i', '@g:{x}', 'NOCONTENT'], ['EXEC']]);
  expect(replies.at(-1)).toEqual(['OK', 1, [1, 'k']]);
});

test('a TEMPORARY index goes with its documents once it has been idle for its time', async () => {
  await client.pipeline([['FT.CREATE', 'i', 'PREFIX', 1, 'd:', 'TEMPORARY', 1000, 'SCHEMA', 't', 'TEXT'], ...documents(3), ['SET', 'other', 1]]);
  expect(await keys('i', 'common')).toHaveLength(3);
  await pass(client, 1_001_000);
  await until('the index is gone', async () => (await call('FT._LIST') as string[]).length === 0);
  expect(await call('KEYS *')).toEqual(['other']);
});

test('a user finds and counts only the keys that their rules allow', async () => {
  await client.pipeline([['FT.CREATE', 'i', 'SCHEMA', 'g', 'TAG', 'n', 'NUMERIC'], ['HSET', 'own:1', 'g', 'seen'], ['HSET', 'secret:1', 'g', 'hidden'], ['HSET', 'secret:2', 'n', 'pin']]);
  await call('ACL SETUSER u on nopass +@search %R~own:* %W~secret:*', '(+set ~*)');
  const user = await connect(server);
  await user.call('AUTH', 'u', 'any');
  expect(await user.pipeline([['FT.SEARCH', 'i', '*', 'NOCONTENT'], ['FT.TAGVALS', 'i', 'g'], ['FT.DROPINDEX', 'i', 'DD']]))
    .toMatchObject([[1, 'own:1'], ['seen'], { text: 'NOPERM No permissions to access a key' }]);
  expect(JSON.stringify(await user.call('FT.INFO', 'i'))).not.toMatch(/secret|pin/);
  expect(JSON.stringify(await call('FT.INFO i'))).toMatch(/pin.*secret:2/);
  user.close();
});

test('only a user who may write all keys of an index changes it', async () => {
  await client.pipeline([['FT.CREATE', 'other', 'PREFIX', 2, 'own:', 'other:', 'SCHEMA', 'g', 'TAG'], ['FT.ALIASADD', 'theirs', 'other']]);
  await call('ACL SETUSER t on nopass +@search ~own:* %R~*');
  await call('ACL SETUSER default -keys');
  const user = await connect(server);
  await user.call('AUTH', 't', 'any');
  const replies = (...lines: string[]) => user.pipeline(lines.map((line) => line.split(' ')));
  const allowed = await replies('FT.CREATE i PREFIX 1 own:a TEMPORARY 1000 SCHEMA g TAG', 'FT.ALTER i SCHEMA ADD n NUMERIC', 'FT.ALIASADD mine i');
  const refused = await replies(
    'FT.CREATE k PREFIX 1 ow SCHEMA g TAG', '_FT._CREATEIFNX k TEMPORARY 1 SCHEMA g TAG', 'FT.ALTER other SCHEMA ADD n NUMERIC', 'FT.DROPINDEX theirs',
    '_FT._DROPINDEXIFX other', 'FT.ALIASADD new other', 'FT.ALIASUPDATE mine other', 'FT.ALIASUPDATE theirs i', 'FT.ALIASDEL theirs',
  );
  expect([...allowed, ...await replies('FT.DROPINDEX mine DD')]).toEqual(['OK', 'OK', 'OK', 'OK']);
  expect(refused).toMatchObject(refused.map(() => ({ text: 'NOPERM No permissions to access a key' })));
  await call('ACL SETUSER default +@all');
  user.close();
});

test('an index counts as used memory, follows eviction, and gives all memory back', async () => {
  const empty = await infoOf('used_memory_dataset');
  await client.pipeline(documents(4000));
  const plain = await infoOf('used_memory');
  await call('FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC');
  expect(await keys('i', 'common')).toHaveLength(4000);
  const indexBytes = Number(await figure('i', 'total_index_memory_sz_mb')) * 2 ** 20;
  expect(indexBytes).toBeGreaterThan(500_000);
  expect(await infoOf('used_memory') - plain).toBeGreaterThan(indexBytes * 0.9);
  await call('CONFIG SET value-compression no');
  await call(`CONFIG SET maxmemory-policy allkeys-random maxmemory ${Math.floor(plain + indexBytes * 0.8)}`);
  await until('keys are evicted', async () => await infoOf('evicted_keys') > 0);
  await call('CONFIG SET maxmemory-policy noeviction maxmemory 1');
  expect(await call('FT.CREATE k SCHEMA t TEXT')).toMatchObject({ text: expect.stringMatching(/^OOM/) });
  await call('CONFIG SET maxmemory 0');
  expect(await keys('i', '*')).toEqual((await call('KEYS *') as string[]).toSorted());
  await call('FLUSHALL');
  await until('the memory is free', async () => await infoOf('used_memory_dataset') <= empty);
});

const textOf = (i: number): string => `word${i} ${'is one of many '.repeat(10 + i)}`;

test.each(['HASH', 'JSON'])('a %s stays compressed when indexed, and is plain while it is searched', async (type) => {
  const count = 200;
  const compressedCount = async () => Number(/^compressed_keys:(\d+)/m.exec(String(await call('INFO')))?.[1] ?? 0);
  const passes = async (ms: number) => await pass(client, ms).then(compressedCount);
  await freeze(client);
  onTestFinished(() => unfreeze(client));
  await call('CONFIG SET value-compression yes value-compression-idle 10');
  await client.pipeline(Array.from({ length: count }, (_, i) => (type === 'HASH'
    ? ['HSET', `d:${i}`, 't', textOf(i)]
    : ['JSON.SET', `d:${i}`, '$', JSON.stringify({ t: textOf(i) })])));
  await until('all are compressed', async () => await passes(120_000) === count);
  await call(`FT.CREATE i ON ${type} SCHEMA ${type === 'HASH' ? 't' : '$.t AS t'} TEXT`);
  const search = () => call('FT.SEARCH i * LIMIT 0', count);
  const [first, idleSeconds] = [await search(), await call('OBJECT IDLETIME d:0')];
  expect([first, await compressedCount()]).toEqual([expect.arrayContaining([count, 'd:0']), count]);
  await until('all are plain', async () => await search().then(compressedCount) === 0);
  expect([await search(), await call('OBJECT IDLETIME d:0')]).toEqual([first, idleSeconds]);
  const compressions = await infoOf('compressions');
  // The sweep moves every 2.5 seconds, and then passes so few keys once.
  for (let turn = 0; turn < 5; turn++) await pass(client, 2600).then(() => delay(120)).then(search);
  expect(await infoOf('compressions') - compressions).toBeLessThan(count / 2);
  await until('all are compressed again', async () => await passes(2600) === count);
});

test('definitions are written to RDB files as Redis writes them', async () => {
  await loadRecordedFile(server, 'redis-8.0-search');
  expect(await call('FT.SYNDUMP odd')).not.toEqual([]);
  await call('CONFIG SET rdbcompression no');
  await call('SAVE');
  // The indexes `hash` and `json` follow each other, from the first one's name to the end of the module's data.
  const recorded = readFileSync(`${import.meta.dirname}/../recordings/redis-8.0-search.rdb`, 'latin1');
  const from = recorded.indexOf('hash\0');
  const both = recorded.slice(from, recorded.indexOf('\0\xfe\0', from));
  expect(both.length).toBeGreaterThan(600);
  expect(readFileSync(`${server.dir}/dump.rdb`, 'latin1').includes(both)).toBe(true);
  await call('DEBUG RELOAD');
  expect([await call('FT._LIST'), await keys('other', 'green'), await keys('json', '@tags:{hat}')]).toEqual([['odd', 'hash', 'json'], ['H:2'], ['J:2', 'J:4']]);
});

test('a definition that Redis has serialized is restored once', async () => {
  // Redis serializes an index as it writes it to an RDB file. The recorded one has `hash` before `json`, each behind the mark and the length of its name.
  const recorded = readFileSync(`${import.meta.dirname}/../recordings/redis-8.0-search.rdb`);
  const payload = recorded.subarray(recorded.indexOf('hash\0') - 2, recorded.indexOf('json\0') - 2);
  await loadRecordedFile(server, 'redis-8.0-search');
  const attributes = await figure('hash', 'attributes');
  await call('FT.DROPINDEX hash');
  expect([await call('_FT._RESTOREIFNX SCHEMA 24', payload.subarray(0, 100)), await call('_FT._RESTOREIFNX SCHEMA 99', payload)])
    .toMatchObject([
      { text: 'ERR The schema cannot be read' },
      { text: 'ERR Only the versions 20 to 29 of a schema can be read' },
    ]);
  expect([await call('_FT._RESTOREIFNX SCHEMA 24', payload), await call('FT._RESTOREIFNX SCHEMA 24', payload), await call('FT._LIST')]).toEqual(['OK', 'OK', ['odd', 'json', 'hash']]);
  expect([await figure('hash', 'attributes'), await keys('other', 'green')]).toEqual([attributes, ['H:2']]);
});

test.each([
  ['FLOAT64', Float64Array], ['FLOAT16', Float16Array], ['INT8', Int8Array], ['UINT8', Uint8Array],
] as const)('vectors of %s have their distances', async (type, Elements) => {
  const blob = (...elements: number[]) => Buffer.from(new Elements(elements).buffer);
  await call(`FT.CREATE i SCHEMA v VECTOR HNSW 6 TYPE ${type} DIM 3 DISTANCE_METRIC IP`);
  await client.pipeline([['HSET', 'a', 'v', blob(1, 2, 3)], ['HSET', 'b', 'v', blob(4, 0, 1)], ['HSET', 'short', 'v', blob(1)]]);
  expect(await call('FT.SEARCH i', '*=>[KNN 5 @v $v AS d]', 'PARAMS', 2, 'v', blob(1, 1, 2), 'SORTBY', 'd', 'RETURN', 1, 'd', 'DIALECT', 2))
    .toEqual([2, 'a', ['d', '-8'], 'b', ['d', '-5']]);
});

test.each<[string, number]>([...longOnly<[string, number]>(['COSINE', 128]), ['L2', 8]])(`a graph by %s finds the nearest, after changes and from its file (TEST_SEED=${seed})`, async (metric, dimension) => {
  const random = new Random(seed);
  const directions = Array.from({ length: 8 }, () => Float32Array.from({ length: dimension }, () => random.float() - 0.5));
  const draw = () => {
    const shares = directions.map(() => random.float() - 0.5);
    return Buffer.from(Float32Array.from({ length: dimension }, (_, i) => directions.reduce((sum, direction, j) => sum + direction[i]! * shares[j]!, 0)).buffer);
  };
  const write = (from: number, count: number) => client.pipeline(Array.from({ length: count }, (_, i) => ['HSET', `d:${from + i}`, 'v', draw(), 'g', i % 3]));
  const expectRecall = async () => {
    let [found, wanted] = [0, 0];
    for (let i = 0; i < 30; i++) {
      const vector = draw();
      const ask = (query: string) => client.call('FT.SEARCH', 'i', query, 'PARAMS', 2, 'v', vector, 'SORTBY', 'd', 'RETURN', 1, 'd', 'LIMIT', 0, 20, 'DIALECT', 2) as Promise<any[]>;
      const filter = i % 2 === 0 ? '*' : '(-@g:{0})';
      const exact = await ask(`${filter === '*' ? '(@g:{0|1|2})' : filter}=>[KNN 11 @v $v HYBRID_POLICY ADHOC_BF AS d]`);
      const radius = (Number(exact[20][1]) + Number(exact[22][1])) / 2;
      const nearest = exact.slice(1, 21).filter((key) => typeof key === 'string');
      for (const reply of [await ask(`${filter}=>[KNN 10 @v $v AS d]`), await ask(`${filter === '*' ? '' : filter} @v:[VECTOR_RANGE ${radius} $v]=>{$YIELD_DISTANCE_AS: d}`)]) {
        expect(reply[0]).toBeLessThanOrEqual(10);
        found += nearest.filter((key) => reply.includes(key)).length;
        wanted += 10;
      }
    }
    expect(found / wanted).toBeGreaterThan(0.97);
  };
  const linked = () => until('all vectors are linked', async () => await figure('i', 'unlinked_vectors') === 0);
  await call(`FT.CREATE i SCHEMA g TAG v VECTOR HNSW 8 TYPE FLOAT32 DIM ${dimension} DISTANCE_METRIC ${metric} EF_CONSTRUCTION 40`);
  await write(0, 3000);
  await write(2500, 700);
  await client.pipeline(Array.from({ length: 100 }, (_, i) => ['DEL', `d:${i}`]));
  await linked();
  await expectRecall();

  await until('both shards have saved their graphs', async () => await figure('i', 'unsaved_vectors') as number < 512);
  // A later save could replace the files that are damaged below.
  await call('CONFIG SET save', '');
  onTestFinished(async () => { await call('CONFIG SET save', '3600 1000000'); });
  await write(100, 50);
  await call('DEBUG RELOAD');
  await keys('i', '@g:{0}');
  await linked();
  expect(await figure('i', 'restored_vectors')).toBeGreaterThan(2400);
  await expectRecall();

  for (const path of files()) writeFileSync(path, readFileSync(path).fill(7, 30_000, 30_004));
  await call('DEBUG RELOAD');
  await keys('i', '@g:{0}');
  await linked();
  expect(await figure('i', 'restored_vectors')).toBe(0);
});

test('the largest definition survives a rewrite of the AOF, and a reload', async () => {
  const fields = Array.from({ length: 1024 }, (_, i) => [`${'long'.repeat(20)}${i}`, 'AS', `f${i}`, 'TAG', 'SORTABLE']).flat();
  await call('CONFIG SET appendonly yes');
  expect(await call('FT.CREATE i SCHEMA', ...fields)).toBe('OK');
  await client.pipeline([['HSET', 'k', fields.at(-5)!, 'x'], ['BGREWRITEAOF']]);
  await until('the AOF is rewritten', async () => await infoOf('aof_rewrites') > 0 && await infoOf('aof_rewrite_in_progress') === 0);
  for (const reload of ['DEBUG LOADAOF', 'DEBUG RELOAD']) expect([await call(reload), await keys('i', '@f1023:{x}')]).toEqual(['OK', ['k']]);
  await call('CONFIG SET appendonly no');
});

test('while an index is being built no reply lacks keys unsaid, and nothing waits for it but its own queries and a drop with documents', async () => {
  const [waiting, dropping, third] = [await connect(server), await connect(server), await connect(server)];
  const text = 'thoroughly characteristic psychological straightforwardness '.repeat(25);
  const notYet = 'Timeout limit was reached while keys were still being indexed';
  await client.pipeline(Array.from({ length: 1500 }, (_, i) => ['HSET', `d:${i}`, 't', text]));
  await third.call('HELLO', 3);
  await call('FT.CREATE other PREFIX 1 o: SCHEMA t TEXT');
  await keys('other', '*');
  await call('FT.CREATE i PREFIX 1 d: SCHEMA t TEXT PHONETIC dm:en v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2');
  await call('FT.SYNUPDATE i group a b');
  const whole = waiting.call('FT.SEARCH', 'i', '*', 'LIMIT', 0, 0);
  for (const query of ['SEARCH i *', 'SEARCH i thoroughly', 'AGGREGATE i * WITHCURSOR']) expect(await call(`FT.${query} TIMEOUT 1`)).toMatchObject({ text: notYet });
  expect(await third.call('FT.SEARCH', 'i', '*', 'TIMEOUT', 1)).toMatchObject({ text: notYet });
  await call('CONFIG SET search-on-timeout return');
  expect(await call('FT.SEARCH i * TIMEOUT 1')).toMatchObject({ text: notYet });
  expect(asMap(await third.call('FT.SEARCH', 'i', '*', 'NOCONTENT', 'TIMEOUT', 1)).get('warning')).toEqual(['Timeout limit was reached', notYet]);
  expect(asMap(await call('FT.HYBRID i SEARCH * VSIM @v $v TIMEOUT 1 PARAMS 2 v abcd')).get('warnings'))
    .toEqual(expect.arrayContaining(['Timeout limit was reached (SEARCH)', 'Timeout limit was reached (VSIM)']));
  await call('CONFIG SET search-on-timeout fail');
  const dropped = dropping.call('FT.DROPINDEX', 'i', 'DD');
  expect([await keys('other', '*'), await call('FT.SYNUPDATE other group a b'), await call('FT.ALIASADD alias other')]).toEqual([[], 'OK', 'OK']);
  expect(await call('FT.SEARCH i * TIMEOUT 1')).toMatchObject({ text: notYet });
  expect([await whole, await dropped, await call('DBSIZE')]).toEqual([[1500], 'OK', 0]);
  for (const each of [waiting, dropping, third]) each.close();
});
