/** Real nodes that form a cluster by their seeds. Loopback addresses stand for hosts. The decisions themselves are tested in test/unit/cluster/forming. */
import { afterAll, expect, test } from 'vitest';
import { password, plainClient, say } from '../forward/support.ts';
import { claimPort } from '../support/free-port.ts';
import type { RespClient } from '../support/resp-client.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

interface Node {
  host: string;
  readonly port: number;
  server?: Server;
  client?: RespClient;
}

const isLinux = process.platform === 'linux';
const nodes: Node[] = [];

async function start(node: Node): Promise<void> {
  const { host, port, server } = node;
  node.server = await startTessera({
    port, ...(server === undefined ? {} : { dir: server.dir }),
    config: {
      // The test itself connects to 127.0.0.1.
      bind: `${host} 127.0.0.1`, 'bind-source-addr': host, requirepass: password, masterauth: password, appendonly: 'yes',
      'cluster-enabled': 'yes', 'cluster-node-timeout': '3000',
      'cluster-seeds': nodes.slice(0, 3).map((seed) => `${seed.host}:${seed.port}`).join(), 'cluster-primaries': '3', 'cluster-replicas': '1', 'cluster-forward': 'yes',
    },
  });
  node.client = await plainClient({ server: node.server });
}

const info = async ({ client }: Node): Promise<string> => String(await client!.call('CLUSTER', 'INFO'));

/** Returns the members as a node sees them. */
async function membersOf({ client }: Node) {
  return String(await client!.call('CLUSTER', 'NODES')).trim().split('\n').map((line) => {
    const [id, address, flags, primaryId, , , , , ...slots] = line.split(' ');
    return { id, address: address!.split('@')[0]!, host: address!.split(':')[0], flags, primaryId, slots: slots.join() };
  });
}

async function agree(all: readonly Node[]): Promise<void> {
  const addresses = all.map(({ host, port }) => `${host}:${port}`).toSorted().join();
  for (const node of all) {
    await until(`node ${node.port} knows all others and serves`, async () => {
      const members = (await membersOf(node)).filter(({ flags }) => !/fail|noaddr/.test(flags!));
      return members.map(({ address }) => address).toSorted().join() === addresses && (await info(node)).includes('cluster_state:ok');
    });
  }
}

afterAll(() => Promise.all(nodes.map(({ server }) => server?.kill())));

test.runIf(isLinux)('nodes form a cluster, take in another, meet at new addresses, and serve plain clients through a failover', async () => {
  for (const host of [2, 3, 4, 2, 3, 4, 2]) nodes.push({ host: `127.0.0.${host}`, port: await claimPort() });
  const [first, later, six] = [nodes[0]!, nodes[6]!, nodes.slice(0, 6)];
  await Promise.all(six.slice(1).map(start));
  await until('the last seed is missed', async () => (await info(nodes[5]!)).includes(`status:waiting for the seeds ${first.host}:${first.port} (no answer)\r`));
  await start(first);
  await agree(six);
  const members = (await Promise.all(six.map(membersOf))).flat().filter(({ flags }) => flags!.includes('myself'));
  const primaries = members.filter(({ slots }) => slots !== '');
  expect(primaries.map(({ slots }) => slots).toSorted()).toEqual(['0-5460', '10923-16383', '5461-10922']);
  expect(new Set(primaries.map(({ host }) => host)).size).toBe(3);
  for (const { id, host } of primaries) expect(members.filter(({ primaryId }) => primaryId === id).map((replica) => replica.host === host)).toEqual([false]);

  await start(later);
  await agree(nodes);
  expect((await membersOf(later)).find(({ flags }) => flags!.includes('myself'))).toMatchObject({ primaryId: '-', slots: '' });
  expect(await say(later.client!, 'MSET a 1 b 2 c 3', 'DBSIZE')).toEqual(['+OK', ':3']);
  await until('the writes are with the replicas, although one primary has none', async () => await later.client!.call('WAIT', 1, 100) === 1);
  const laterId = String(await later.client!.call('CLUSTER', 'MYID'));
  for (const { client } of six) await client!.call('CLUSTER', 'FORGET', laterId);
  await later.client!.call('CLUSTER', 'RESET', 'HARD');
  expect(await info(later)).not.toContain('cluster_forming');

  await Promise.all(six.map(({ server }) => server!.kill()));
  for (const node of six) node.host = node.host.replace('0.0.', '0.1.');
  await Promise.all(six.map(start));
  await agree(six);
  expect(await membersOf(later)).toHaveLength(1);
  await later.server!.kill();
  for (const { client } of six) expect(await say(client!, 'MGET a b c')).toEqual(['*3 $1 1 $1 2 $1 3']);

  const { address } = (await membersOf(first)).find(({ slots }) => slots === '0-5460')!;
  const owner = six.find(({ port }) => address.endsWith(`:${port}`))!;
  const { client } = six.find((node) => node !== owner)!;
  await until('all primaries have their replicas up to date', async () => await client!.call('WAIT', 1, 100) === 1);
  process.kill(owner.server!.pid, 'SIGSTOP');
  expect(await say(client!, 'GET b')).toEqual([expect.stringMatching(/^-(TRYAGAIN|CLUSTERDOWN) /)]);
  await until('the replica serves the slot', async () => (await say(client!, 'INCR b'))[0] === ':3');
});
