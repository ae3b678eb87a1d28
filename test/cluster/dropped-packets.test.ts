/** What public test suites for clusters ask DEBUG for: a node that does not get packets of a type, and links that end. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { hasRedis } from '../support/redis-binary.ts';
import { MixedCluster } from './mixed-cluster.ts';
import type { ClusterMember } from './mixed-cluster.ts';

const everyType = '-2';
let cluster: MixedCluster;
let node: ClusterMember;
let other: ClusterMember;

beforeAll(async () => {
  cluster = await MixedCluster.start(['tessera', 'tessera', hasRedis() ? 'redis' : 'tessera'], { 'enable-debug-command': 'yes' });
  await cluster.create();
  [node, other] = cluster.members as [ClusterMember, ClusterMember];
}, 120_000);

afterAll(async () => {
  await cluster.stop();
});

test('a node that is denied all packets suspects the others, until it gets them again', async () => {
  await cluster.detectingFailures(async () => {
    expect(String(await node.client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', everyType))).toBe('OK');
    await node.sees(other.port, /fail/);
    expect(String(await node.client.call('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', '-1'))).toBe('OK');
    await node.sees(other.port, /^master$/);
  }, 2000);
});

test('a link can be ended, and a new one takes its place', async () => {
  const linkTo = async (id: string): Promise<string> => {
    const links = (await node.client.call('CLUSTER', 'LINKS')) as unknown[][];
    return String(links.map((fields) => fields.map(String)).find((fields) => fields[1] === 'to' && fields[3] === id)?.[5]);
  };
  const id = await other.id();
  const before = await linkTo(id);
  expect((await node.client.callRaw('DEBUG', 'CLUSTERLINK', 'KILL', 'to', 'x')).toString()).toBe('-ERR Unknown node x\r\n');
  expect(String(await node.client.call('DEBUG', 'CLUSTERLINK', 'KILL', 'to', id))).toBe('OK');
  await node.when('there is a new link', async () => !['undefined', before].includes(await linkTo(id)));
});
