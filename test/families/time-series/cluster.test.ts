/** Any node of a cluster answers a query by label as one server with all series would. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { agreed, beginMigration, whenIdle } from '../../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../../cluster/mixed-cluster.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { ReplyError } from '../../support/resp-reply.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const queries = [
  'TS.QUERYINDEX kind=load',
  'TS.QUERYLABELS LABELS',
  'TS.QUERYLABELS VALUES room FILTER kind=load',
  'TS.MGET FILTER kind=(load,empty)',
  'TS.MGET SELECTED_LABELS room none FILTER kind=load room!=1',
  'TS.MRANGE - + WITHLABELS FILTER kind=(load,empty)',
  'TS.MRANGE - + EXCLUDEEMPTY FILTER kind=(load,empty)',
  'TS.MREVRANGE - + COUNT 2 AGGREGATION min,max 20 EMPTY FILTER kind=load',
  'TS.MRANGE - + WITHLABELS FILTER kind=(load,empty) GROUPBY room REDUCE avg',
  'TS.MREVRANGE - + COUNT 3 AGGREGATION sum 20 FILTER kind=load GROUPBY kind REDUCE std.p',
  'TS.MGET FILTER kind=none',
  'TS.MGET FILTER kind!=load',
  'TS.MGET LATEST WITHLABELS',
  'TS.MRANGE - + FILTER kind=load GROUPBY room REDUCE first',
].map((line) => line.split(' '));

let cluster: MixedCluster;
let first: ClusterMember, second: ClusterMember, replica: ClusterMember;
let single: RespClient;
const answersOf = async (client: RespClient) =>
  (await client.pipelineRaw(queries)).map((reply) => reply.toString('latin1'));

beforeAll(async () => {
  single = await connect(await startTessera({ shards: 1 }));
  cluster = await MixedCluster.start(['tessera', 'tessera', 'tessera'], { 'io-threads': '2' }, { shards: 2 });
  [first, second, replica] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  for (const [i, { client }] of [first, second].entries())
    await client.call('CLUSTER', 'ADDSLOTSRANGE', i * 8192, i * 8192 + 8191);
  for (const { port, options } of [second, replica])
    await first.client.call('CLUSTER', 'MEET', '127.0.0.1', port, String(options.config!['cluster-port']));
  await agreed(cluster);
  const id = await first.id();
  await until('the replica follows', async () => (await replica.client.call('CLUSTER', 'REPLICATE', id)) === 'OK');
  for (const member of [first, second, replica]) await member.isUp();
  const writes = Array.from({ length: 20 }, (_, i) => [
    ['TS.CREATE', `s\u00e9ries:${i}`, 'LABELS', 'kind', 'load', 'room', i % 3],
    ...[0.1, -0, 1e300, 'nan'].map((value, n) => [
      'TS.ADD',
      `s\u00e9ries:${i}`,
      n * 30 + (i % 4),
      n === 0 ? i / 7 : value,
    ]),
  ]).flat();
  // A node refuses the keys of the other one.
  for (const client of [single, first.client, second.client])
    await client.pipeline([...writes, ['TS.CREATE', 'e', 'LABELS', 'kind', 'empty']]);
});
afterAll(() => cluster.stop());

test.each([3, 2])('in RESP%i, at primaries and replicas', async (protocol) => {
  for (const { client } of [first, second]) expect(await client.call('DBSIZE')).toBeGreaterThan(5);
  await single.call('HELLO', protocol);
  const wanted = await answersOf(single);
  for (const { server } of [first, second, replica]) {
    const client = await connect(server);
    await client.call('HELLO', protocol);
    expect(await answersOf(client)).toEqual(wanted);
    client.close();
  }
});

test('a transaction or script gets an error, and so does a bad question of a peer', async () => {
  const refusal = { text: expect.stringContaining('not allowed in a transaction or script') };
  expect((await first.client.pipeline([['MULTI'], queries[0]!, ['EXEC']])).at(-1)).toMatchObject([refusal]);
  expect(await first.client.call('EVAL', "return redis.call('TS.QUERYINDEX', 'a=b')", 0)).toMatchObject(refusal);
  expect(await first.client.call('_TS.PEER', 'a=b', 'ts.queryindex', 99, '0-8191')).toMatchObject({
    text: 'ERR syntax error',
  });
  expect(await first.client.call('_TS.PEER', 'a=b', 'get', 0, '0-8191')).toContain('syntax error');
  expect(await first.client.call('_TS.PEER', 'a=b', 'ts.queryindex', 0, '0-5')).toContain('TRYAGAIN');
});

test('while slots move, each series is found once', async () => {
  const wanted = await single.call(...queries[0]!);
  const clients = await Promise.all([first, second, replica].map(({ server }) => connect(server)));
  await beginMigration(first, second, 0, 4000);
  const move = { isOver: false };
  const moved = whenIdle(first, second).finally(() => (move.isOver = true));
  do {
    for (const client of clients) {
      const reply = await client.call(...queries[0]!);
      expect(reply).toEqual(
        reply instanceof ReplyError ? new ReplyError('TRYAGAIN Slots have moved during the query') : wanted,
      );
    }
  } while (!move.isOver);
  await moved;
  await agreed(cluster);
  expect(await answersOf(first.client)).toEqual(await answersOf(single));
});

test('without one of the primaries there is an error, and no part', async () => {
  await second.server.kill();
  expect(await first.client.call(...queries[0]!)).toBeInstanceOf(ReplyError);
});
