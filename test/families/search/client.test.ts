/** @redis/search uses hybrid queries, suggestions, spelling and shapes through its own calls. Results are compared with a scan. */
import { createClient } from '@redis/client';
import search from '@redis/search';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import type { Server } from '../../support/server.ts';
import { startTessera } from '../../support/start-server.ts';
import { seed } from '../../unit/base/seed.ts';

const random = new Random(seed);
const documents = Array.from({ length: 300 }, (_, i) => ({ key: `d:${i}`, x: (i * 7 % 300) + 0.5, y: random.below(100) + 0.5, g: `g${random.below(4)}`, isRed: random.below(5) === 0 }));
const blob = (x: number): Buffer => Buffer.from(Float32Array.of(x, 0).buffer);
const open = (server: Server, RESP: 2 | 3) => createClient({ RESP: RESP as 3, socket: { host: '127.0.0.1', port: server.address.port }, modules: { ft: search.default ?? search } }).connect();

describe.each([[2, 1], [3, 2]] as const)(`in RESP%i with %i shards (TEST_SEED=${seed})`, (resp, shards) => {
  let server: Server;
  let client: Awaited<ReturnType<typeof open>>;
  const ids = async (query: string, PARAMS?: Record<string, string>) =>
    (await client.ft.search('i', query, { LIMIT: { from: 0, size: 300 }, DIALECT: 2, ...(PARAMS && { PARAMS }) })).documents.map(({ id }) => id);

  beforeAll(async () => {
    client = await open(server = await startTessera({ shards }), resp);
    await client.ft.create('i', {
      t: { type: 'TEXT', WITHSUFFIXTRIE: true }, g: 'TAG', y: 'NUMERIC', at: { type: 'GEOSHAPE', COORD_SYSTEM: 'FLAT' },
      v: { type: 'VECTOR', ALGORITHM: 'SVS-VAMANA', TYPE: 'FLOAT32', DIM: 2, DISTANCE_METRIC: 'L2' },
    }, { PREFIX: 'd:' });
    for (const { key, x, y, g, isRed } of documents) await client.hSet(key, { t: `${isRed ? 'red' : 'tan'} item${key.slice(2)}`, g, y, at: `POINT (${x} ${y})`, v: blob(x) });
  });
  afterAll(() => {
    client.destroy();
    return server.kill();
  });

  test('ties come in the order of writing', async () => {
    expect(await ids('red')).toEqual(documents.filter(({ isRed }) => isRed).map(({ key }) => key));
  });

  test('FT.HYBRID fuses both rankings', async () => {
    const rankings = [documents.filter(({ isRed }) => isRed).slice(0, 20), documents.filter(({ g }) => g === 'g1').toSorted((a, b) => a.x - b.x).slice(0, 10)];
    const scoreOf = (key: string): number => rankings.reduce((sum, ranking) => sum + 1 / (60 + (ranking.findIndex((each) => each.key === key) + 1 || Infinity)), 0);
    const both = { SEARCH: { query: 'red' }, VSIM: { field: '@v', vector: '$v', FILTER: '@g:{g1}' }, PARAMS: { v: blob(0) } };
    const { results } = await client.ft.hybrid('i', { ...both, LIMIT: { offset: 0, count: 50 }, COMBINE: { method: { type: 'RRF', WINDOW: 20 }, YIELD_SCORE_AS: 's' } });
    expect(Object.fromEntries(results.map(({ __key: key, s }) => [key, Number(s)]))).toEqual(Object.fromEntries(rankings.flat().map(({ key }) => [key, expect.closeTo(scoreOf(key), 8)])));
    const explained = await client.ft.hybrid('i', { ...both, EXPLAINSCORE: true, LOAD: '@g', FILTER: '@g == "g1"' });
    const inGroup = [...new Set(rankings.flat())].filter(({ g }) => g === 'g1').map(({ key }) => scoreOf(key));
    expect([explained.totalResults, explained.results[0]!['score']]).toEqual([inGroup.length, expect.closeTo(Math.max(...inGroup), 8)]);
    const linear = await client.ft.hybrid('i', { ...both, COMBINE: { method: { type: 'LINEAR', ALPHA: 0, BETA: 1 } } });
    expect(linear.results.map(({ __key: key }) => key)).toEqual(rankings[1]!.map(({ key }) => key));
  });

  test('shapes, suffixes, fuzzy words and groups', async () => {
    expect((await ids('@at:[WITHIN $s]', { s: 'POLYGON ((0 0, 100.2 0, 0 100.2, 0 0))' })).toSorted()).toEqual(documents.filter(({ x, y }) => x + y < 100.2).map(({ key }) => key).toSorted());
    expect([await ids('*m299'), await ids('%itex299%')]).toEqual([['d:299'], ['d:299']]);
    for (const reducer of [{ type: 'SUM', property: '@y', AS: 'r' }, { type: 'COLLECT', FIELDS: '@y', AS: 'r' }] as const) {
      const { results: [group] } = await client.ft.aggregate('i', '@g:{g2}', { STEPS: [{ type: 'GROUPBY', properties: '@g', REDUCE: reducer }] });
      const members = documents.filter(({ g }) => g === 'g2');
      expect(reducer.type === 'SUM' ? Number(group!['r']) : group!['r']!.length).toBe(reducer.type === 'SUM' ? members.reduce((sum, { y }) => sum + y, 0) : members.length);
    }
  });

  test('a prefix finds all its terms, unless FT.CONFIG sets a limit, which warns', async () => {
    expect([(await ids('ite*')).length, (await ids('i*')).length]).toEqual([300, 300]);
    await client.ft.configSet('MAXPREFIXEXPANSIONS', '200');
    expect((await ids('ite*')).length).toBe(200);
    expect(JSON.stringify(await client.sendCommand(['FT.SEARCH', 'i', 'ite*', 'NOCONTENT'])).includes('Max prefix expansions')).toBe(resp === 3);
    await client.ft.configSet('MAXPREFIXEXPANSIONS', '1000');
    expect([(await ids('ite*')).length, (await client.ft.configGet('MAXPREFIXEXPANSIONS'))['MAXPREFIXEXPANSIONS']]).toEqual([300, '1000']);
  });

  test('suggestions, synonyms and dictionaries outlast a reload', async () => {
    await client.ft.sugAdd('s', 'Berlin', 3, { PAYLOAD: 'de' });
    await client.ft.sugAdd('s', 'Bern', 1);
    expect([await client.ft.sugAdd('s', 'b'.repeat(256), 1), await client.ft.sugDel('s', 'b'.repeat(1e6))]).toEqual([2, 0]);
    await client.ft.synUpdate('i', 'colours', ['red', 'crimson']);
    await client.ft.dictAdd('words', ['rex', 'gone']);
    await client.ft.dictDel('words', 'gone');
    await client.ft.aliasAdd('other', 'i');
    await client.sendCommand(['DEBUG', 'RELOAD']);
    expect([await client.ft.sugGet('s', 'ber'), await client.ft.sugGet('s', 'bwrl', { FUZZY: true }), (await client.ft.sugGetWithPayloads('s', 'berl'))![0]])
      .toEqual([['Berlin', 'Bern'], ['Berlin'], { suggestion: 'Berlin', payload: 'de' }]);
    expect([await client.ft.sugGetWithScores('s', 'berlin'), await client.ft.sugGetWithScoresWithPayloads('s', 'berlin')])
      .toEqual([[{ suggestion: 'Berlin', score: expect.any(Number) }], [{ suggestion: 'Berlin', score: expect.any(Number), payload: 'de' }]]);
    expect([await client.ft.sugDel('s', 'Bern'), await client.ft.sugLen('s'), await client.ft.dictDump('words'), await client.ft.aliasList('i')]).toEqual([1, 1, ['rex'], ['other']]);
    expect((await ids('crimson')).length).toBe(documents.filter(({ isRed }) => isRed).length);
    expect((await client.ft.synDump('i'))['crimson']).toEqual(['colours']);
    const [correction] = await client.ft.spellCheck('i', 'rez', { TERMS: { mode: 'INCLUDE', dictionary: 'words' } });
    expect(correction!.suggestions.map(({ suggestion }) => suggestion)).toEqual(['red', 'rex']);
  });

  test('profiles, summaries, scorers and Chinese', async () => {
    expect(await client.ft.profileSearch('i', 'item7')).toMatchObject({ results: { total: 1 }, profile: expect.anything() });
    expect(JSON.stringify((await client.ft.profileAggregate('i', 'item7')).profile)).toContain('Iterators profile');
    expect((await client.ft.search('i', 'item7', { SUMMARIZE: { LEN: 1 } })).documents[0]!.value['t']).toBe('item7... ');
    await client.hSet('d:long', 't', ' . old maps of lost towns');
    expect((await client.ft.search('i', 'maps', { SUMMARIZE: true })).documents[0]!.value['t']).toBe('old maps of lost... ');
    await expect(client.ft.explain('i', '(*)', { DIALECT: 1 })).rejects.toThrow('Syntax error');
    expect(JSON.stringify(await client.sendCommand('FT.SEARCH i item7 NOCONTENT WITHSCORES EXPLAINSCORE SCORER BM25STD.TANH'.split(' ')))).toContain('tanh');
    await client.ft.create('c', { t: 'TEXT' }, { PREFIX: 'c:', LANGUAGE: 'Chinese' });
    await client.hSet('c:1', 't', '我们喜欢北京的大学');
    expect([(await client.ft.search('c', '北京')).total, Number((await client.ft.info('c')).num_docs)]).toEqual([1, 1]);
    expect(await client.info('search')).toContain('search_number_of_indexes:2');
  });
});
