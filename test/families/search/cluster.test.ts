/** The definitions of indexes in a cluster whose nodes speak TLS and need a password: stale nodes, FLUSHALL, clients that leave, and a Redis among them. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { agreedDefinitions, type Holding, restoredNames } from '../../../src/families/search/cluster/agreement.ts';
import { parseCreate } from '../../../src/families/search/definitions/parse.ts';
import { after } from '../../../src/families/search/definitions/version.ts';
import { type ClusterMember, MixedCluster } from '../../cluster/mixed-cluster.ts';
import { redisVersion } from '../../support/redis-binary.ts';
import { asMap } from '../../support/resp-reply.ts';
import { pass } from '../../support/server-time.ts';
import { connect } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const run = ({ client }: ClusterMember, ...lines: string[]) => client.pipeline(lines.map((line) => line.split(' ')));
const held = async (member: ClusterMember) => JSON.parse(String((await run(member, '_FT.PEER holding {}'))[0])).value.definitions.map(({ name }: { name: string }) => name);
const noIndex = (name: string) => ({ text: `${name}: no such index` });
/** `indexes` has a letter for each index, in upper case if it has been restored. */
const nodeWith = (indexes: string, changes: Record<string, number>, hasSlots = true): Holding => ({
  dictionaries: [],
  definitions: [...indexes.toLowerCase()].map((name) => parseCreate([name, 'SCHEMA', 't', 'TAG'])),
  version: { changes, restored: [...indexes.replaceAll(/[a-z]/g, '').toLowerCase()] }, hasSlots,
});

describe('the agreement', () => {
  test.each([
    ['a stale node brings nothing back', [nodeWith('ab', { 1: 5 }), nodeWith('bc', { 1: 6 })], 'bc'],
    ['a node without a version brings its indexes along', [nodeWith('a', { 1: 5 }), nodeWith('b', {}, false)], 'ab'],
    ['so does one with another history', [nodeWith('a', { 1: 5 }), nodeWith('b', { 2: 3 }, false)], 'ab'],
    ['but not its stale replica', [nodeWith('a', { 1: 7, 2: 7 }), nodeWith('b', { 2: 3 })], 'a'],
    ['a node without slots outdates nobody', [nodeWith('a', { 1: 5 }), nodeWith('', { 1: 9 }, false)], 'a'],
    ['nor does it keep an index against FLUSHALL', [nodeWith('', { 1: 5 }), nodeWith('a', { 1: 5 }, false)], ''],
    ['one FLUSHALL drops nothing', [nodeWith('', { 1: 5 }), nodeWith('a', { 1: 5 }), nodeWith('A', { 1: 5 })], 'a'],
    ['the last FLUSHALL drops what is older than the first', [nodeWith('Ab', { 1: 5 }), nodeWith('', { 1: 5 })], 'b'],
    ['a restored index outlasts the node that it came from', [nodeWith('A', { 1: 5 }), nodeWith('', {})], 'a'],
  ])('%s', (_, holdings, names) => {
    expect(agreedDefinitions(holdings).map(({ name }) => name).join('')).toBe(names);
  });

  test('only a node that has had an index counts as flushed', () => {
    const holdings = [nodeWith('a', { 1: 5 }), nodeWith('', { 1: 5 }), nodeWith('', { 1: 4 }), nodeWith('', {}), nodeWith('', { 2: 9 })];
    expect(holdings.map((holding) => restoredNames(holding, holdings, holdings[0]!.definitions))).toEqual([[], ['a'], [], [], []]);
  });

  test('a version advances although the clock is behind', () => {
    expect([after([{ 1: 50 }, { 2: 7 }], 10), after([{}], 10)]).toEqual([{ 1: 51, 2: 51 }, { 10: 10 }]);
  });
});

describe('a cluster over TLS', () => {
  let cluster: MixedCluster;
  let first: ClusterMember, second: ClusterMember;
  const meet = ({ server, options }: ClusterMember) => run(first, `CLUSTER MEET 127.0.0.1 ${server.address.tlsPort} ${options.config!['cluster-port']}`);
  /** The keys `b` and `a` are in the first and in the second half of the slots. */
  const write = () => Promise.all([run(first, 'HSET b t word'), run(second, 'HSET a t word')]);

  beforeAll(async () => {
    const kinds = ['tessera', 'tessera', ...(redisVersion() === undefined ? [] : ['redis' as const])] as const;
    cluster = await MixedCluster.start(kinds, { 'tls-cluster': 'yes' }, { shards: 1, tls: true });
    [first, second] = cluster.members as [ClusterMember, ClusterMember];
    for (const [i, member] of [first, second].entries()) await run(member, `CLUSTER ADDSLOTSRANGE ${i * 8192} ${i * 8192 + 8191}`, 'CONFIG SET requirepass secret');
    await meet(second);
    await Promise.all([first.isUp(), second.isUp()]);
  });
  beforeEach(() => Promise.all([run(first, 'FLUSHALL'), run(second, 'FLUSHALL')]));
  afterAll(() => cluster.stop());

  test('searches all primaries over their TLS ports', async () => {
    await write();
    expect(await run(second, 'FT.CREATE i SCHEMA t TEXT', 'FT.SEARCH i word LIMIT 0 0')).toEqual(['OK', [2]]);
    expect((await run(first, 'CLIENT LIST'))[0]).toMatch(new RegExp(`laddr=127.0.0.1:${first.server.address.tlsPort} .*cmd=_ft.peer`));
  });

  test('a change that is sent to every primary, as Jedis does, is accepted once by each', async () => {
    const exists = { text: 'Index already exists' };
    const changes = [
      'FT.CREATE i SCHEMA t TEXT', 'FT.ALTER i SCHEMA ADD n NUMERIC', 'FT.ALIASADD a i', 'FT.ALIASDEL a',
      'FT.DROPINDEX i',
    ];
    for (const line of changes) {
      expect([...await run(second, line), ...await run(first, line)]).toEqual(['OK', 'OK']);
      for (const member of [first, second]) expect((await run(member, line))[0]).toHaveProperty('text');
    }
    await run(first, 'FT.CREATE i SCHEMA t TEXT');
    expect(await run(second, 'FT.CREATE i SCHEMA t TAG')).toMatchObject([exists]);
    await pass(first.client, 11_000);
    expect(await run(second, 'FT.CREATE i SCHEMA t TEXT')).toMatchObject([exists]);
  });

  test.each([0, 1])('primary %i, back at older data, brings back no index, field or alias', async (place) => {
    const [stale, other] = [cluster.members[place]!, cluster.members[1 - place]!];
    await write();
    await run(other, 'FT.CREATE gone SCHEMA t TEXT', 'FT.CREATE anew SCHEMA t TEXT n NUMERIC', 'FT.CREATE kept PREFIX 1 a SCHEMA t TEXT', 'FT.ALIASADD moved kept', 'FT.ALIASADD deleted kept');
    await run(stale, 'SAVE');
    await run(other, 'FT.DROPINDEX gone', 'FT.DROPINDEX anew', 'FT.CREATE anew SCHEMA t TAG', 'FT.ALIASUPDATE moved anew', 'FT.ALIASDEL deleted');
    const asked = { 'FT.SEARCH moved * LIMIT 0 0': [2], 'FT.SEARCH deleted *': noIndex('deleted'), 'FT.SEARCH gone *': noIndex('gone') };
    // FT._LIST waits for an agreement that is under way, which the next reload must not cut in two.
    for (const [line, reply] of Object.entries(asked)) expect(await run(stale, 'DEBUG RELOAD NOSAVE', line, 'FT._LIST')).toMatchObject(['OK', reply, ['kept', 'anew']]);
    await run(stale, 'DEBUG RELOAD NOSAVE');
    await until('the node has caught up unasked', async () => !(await held(stale)).includes('gone'));
    expect(await run(other, 'FT._LIST', 'FT.TAGVALS anew t')).toEqual([['kept', 'anew'], ['word']]);
  });

  test('FLUSHALL drops an index when it has reached the last primary, whatever is asked in between', async () => {
    await run(first, 'FT.CREATE i SCHEMA t TEXT');
    await write();
    expect(await run(first, 'FLUSHALL', 'FT.SEARCH i word LIMIT 0 0', 'DEBUG RELOAD')).toEqual(['OK', [1], 'OK']);
    expect(await run(second, 'FLUSHALL', 'FT._LIST')).toEqual(['OK', []]);
    expect(await held(first)).toEqual([]);
    await run(first, 'FT.CREATE i SCHEMA t TEXT');
    expect(await run(second, 'FLUSHALL', 'FT._LIST')).toEqual(['OK', ['i']]);
  });

  test('a TEMPORARY index goes when it is idle on all primaries', async () => {
    await run(first, 'FT.CREATE i TEMPORARY 1000 SCHEMA t TEXT');
    await write();
    await run(first, 'FT.SEARCH i *');
    const asked = async () => /cmdstat__ft.peer:calls=(\d+)/.exec(String((await run(second, 'INFO commandstats'))[0]))![1];
    const before = await asked();
    await pass(first.client, 1_001_000);
    await until('the first has asked the second', async () => await asked() !== before);
    expect([await run(first, 'DBSIZE'), await held(first)]).toEqual([[1], ['i']]);
    await Promise.all([pass(first.client, 1_001_000), pass(second.client, 1_001_000)]);
    await until('the index is gone', async () => [...await held(first), ...await held(second)].length === 0);
    expect([await run(first, 'DBSIZE'), await run(second, 'DBSIZE')]).toEqual([[0], [0]]);
  });

  test('a query ends on other nodes when its client has gone', async () => {
    await run(first, 'FT.CREATE i SCHEMA t TEXT');
    const words = Array.from({ length: 4000 }, (_, i) => `${'a'.repeat(250)}${i}`);
    await second.client.call('HSET', 'a', 't', words.join(' '));
    const client = await connect(first.server);
    await client.call('AUTH', 'secret');
    const searches = async () => /cmdstat_ft.search:calls=(\d+)/.exec(String((await run(first, 'INFO commandstats'))[0]))?.[1];
    const before = await searches();
    // Each pattern takes 30,000 comparisons for each word, which adds up to minutes.
    void client.call('FT.SEARCH', 'i', Array.from({ length: 100 }, (_, i) => `w'*${'a'.repeat(125)}b${i}'`).join('|'), 'DIALECT', 2).catch(() => undefined);
    await until('the search runs', async () => String((await run(first, 'CLIENT LIST'))[0]).includes('cmd=ft.search'));
    client.close();
    await until('the search has ended', async () => await searches() !== before);
    // A change waits for all searches of its index.
    await run(second, 'DEL a');
    expect(asMap((await run(second, 'FT.INFO i'))[0]!).get('num_docs')).toBe(0);
  });

  test.skipIf(redisVersion() === undefined)('answers with an error that names a primary which is a Redis', async () => {
    const redis = cluster.members[2]!;
    await run(first, 'FT.CREATE i SCHEMA t TEXT');
    await run(redis, 'CONFIG SET requirepass secret');
    await meet(redis);
    const id = await redis.id();
    await first.when('it knows the Redis', async () => (await first.nodes()).some((node) => node.id === id));
    const error = { text: `ERR Search needs all primaries to be Tesseras, and the node at 127.0.0.1:${redis.server.address.tlsPort} is none` };
    const lines = ['FT.SEARCH i *', 'FT.AGGREGATE i *', 'FT.INFO i', 'FT._LIST', 'FT.CREATE k SCHEMA t TEXT', 'FT.DROPINDEX i'];
    expect(await run(first, ...lines)).toMatchObject(lines.map(() => error));
    expect(await held(first)).toEqual(['i']);
  });
});
