/** While a slot moves key by key, a query over all primaries cannot count each key once, and so fails. */
import { afterAll, expect, test } from 'vitest';
import { agreed } from '../cluster/migration-support.ts';
import { type ClusterMember, MixedCluster } from '../cluster/mixed-cluster.ts';
import { ReplyError } from '../support/resp-reply.ts';

const run = ({ client }: ClusterMember, ...lines: string[]) => client.pipeline(lines.map((line) => line.split(' ')));
const queries = ['FT.SEARCH index word LIMIT 0 0', 'TS.QUERYINDEX kind=load'];

let cluster: MixedCluster;
afterAll(() => cluster.stop());

test('searches and queries by label get TRYAGAIN from the first MIGRATE until the slot has its new owner', async () => {
  cluster = await MixedCluster.start(['tessera', 'tessera'], {}, { shards: 1 });
  const [source, target] = cluster.members as [ClusterMember, ClusterMember];
  await run(source, 'CLUSTER ADDSLOTSRANGE 0 8191');
  await run(target, 'CLUSTER ADDSLOTSRANGE 8192 16383');
  await run(source, `CLUSTER MEET 127.0.0.1 ${target.port} ${target.options.config!['cluster-port']}`);
  await agreed(cluster);
  for (const member of [source, target]) await member.isUp();
  await run(
    source,
    'FT.CREATE index SCHEMA text TEXT',
    'HSET {b}doc text word',
    'TS.CREATE {b}series LABELS kind load',
  );
  const answers = [[1], ['{b}series']];
  expect(await run(target, ...queries)).toEqual(answers);

  const [slot] = await run(source, 'CLUSTER KEYSLOT b');
  await run(target, `CLUSTER SETSLOT ${slot} IMPORTING ${await source.id()}`);
  await run(source, `CLUSTER SETSLOT ${slot} MIGRATING ${await target.id()}`);
  // A slot that is only open has each key in one place, also one that a client has since created on the target.
  for (const member of [source, target]) expect(await run(member, ...queries)).toEqual(answers);
  await run(target, 'ASKING', 'HSET {b}new text word');
  expect(await run(source, queries[0]!)).toEqual([[2]]);
  await run(target, 'ASKING', 'DEL {b}new');
  // COPY leaves the keys on both nodes, where they are for a moment in each MIGRATE.
  const migrate = (option: string) =>
    source.client.call('MIGRATE', '127.0.0.1', target.port, '', 0, 60_000, option, 'KEYS', '{b}doc', '{b}series');
  expect(await migrate('COPY')).toBe('OK');
  const refusals = ['search', 'query'].map((name) => new ReplyError(`TRYAGAIN Slots have moved during the ${name}`));
  expect(await Promise.all([source, target].map((member) => run(member, ...queries)))).toEqual([refusals, refusals]);

  expect(await migrate('REPLACE')).toBe('OK');
  // The source refuses by itself, since the target may have done its part before the keys came.
  await run(target, `CLUSTER SETSLOT ${slot} STABLE`);
  expect(await run(source, ...queries)).toEqual(refusals);
  await run(target, `CLUSTER SETSLOT ${slot} IMPORTING ${await source.id()}`);
  for (const member of [target, source]) await run(member, `CLUSTER SETSLOT ${slot} NODE ${await target.id()}`);
  await agreed(cluster);
  for (const member of [source, target]) expect(await run(member, ...queries)).toEqual(answers);
});
