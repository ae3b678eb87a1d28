/** The commands on real nodes of which some are dead or replaced, and the way back to a healthy cluster. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { viewCluster } from '../../src/cli/cluster/cluster-view.ts';
import { collectCluster } from '../../src/cli/cluster/collect-cluster.ts';
import { Side } from '../../src/cli/move/side.ts';
import { parseNodeLines } from '../../src/cli/replies.ts';
import { newRoot, tessera } from '../support/cluster-command.ts';
import { claimPortRow } from '../support/free-port.ts';
import { isLong } from '../support/long-run.ts';
import { commandOf, newestOf } from '../support/redis-binary.ts';
import { RespClient } from '../support/resp-client.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { fill, form, missing, Node, refusal, succeeds } from './support.ts';

const others = isLong ? [commandOf('8.6.3'), newestOf('valkey')?.command] : [];
const programs = ['Tessera', ...others.filter((command) => command !== undefined)];

test.each(programs)('a cluster of %s is repaired after each kind of loss', async (program) => {
  const config = { 'repl-diskless-sync-delay': '0' };
  const start = (place?: Node): Promise<Node> =>
    Node.start({
      config,
      ...(program === 'Tessera' ? {} : { program }),
      ...(place && { port: place.port, busPort: place.busPort }),
    });
  const [a, b, c, heir] = await Promise.all([start(), start(), start(), start()]);
  await form([a, b, c, heir], 3);
  const [idOfA, idOfC] = [(await a.line()).id.slice(0, 8), (await c.line()).id];
  const server = { name: b.name, address: { host: b.host, port: b.port }, access: {}, db: undefined };
  const problems = async (): Promise<string> => viewCluster(await collectCluster([server])).problems.join('\n');
  const keys = await fill(a, 'key', 300);
  await until('the replica has all keys', async () => (await heir.call('DBSIZE')) === (await a.call('DBSIZE')));

  // A primary dies, its replica takes over, and an empty node gets its address.
  await a.end();
  if ((await heir.info('role')) === 'slave') await heir.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
  const newA = await start(a);
  expect(await problems()).toContain('another node');
  expect(await succeeds('backup', [`${newA.name},${b.name}`, makeTempDir('backup')])).toContain('Saved 300 keys');
  await succeeds('remove', [b.name, idOfA]);
  await succeeds('add', [b.name, '--replica', newA.name, '--of', b.name]);
  expect([await problems(), await missing(b, keys)]).toEqual(['', []]);

  // An empty node gets the address of a primary without a replica.
  const lostCount = Number(await c.call('DBSIZE'));
  await c.end();
  const newC = await start(c);
  const path = join(makeTempDir('backup'), 'new');
  expect(await problems()).toContain('another node');
  expect(await refusal('backup', [b.name, path])).toContain(`CLUSTER FORGET ${idOfC}`);
  await expect(Side.open(server, { patienceMs: 0 })).rejects.toThrow('another node');
  expect(await refusal('backup', [newC.name, path])).toContain('is in no cluster');
  expect(existsSync(path)).toBe(false);
  await giveUp(idOfC, [b.port, heir.port, newA.port]);
  await succeeds('add', [b.name, newC.name]);
  expect([await problems(), (await missing(b, keys)).length]).toEqual(['', lostCount]);

  // A primary leaves together with the dead replica of another, which gets some of its slots.
  await newA.end();
  await succeeds('remove', [b.name, heir.name, newA.name, newC.name]);
  expect([await problems(), await b.call('DBSIZE')]).toEqual(['', 300 - lostCount]);
  await Promise.all([b, heir, newC].map((node) => node.end()));
});

test('a synchronous cluster of a directory starts although a node has lost its files, and is repaired', async () => {
  const [dir, port] = [newRoot(), await claimPortRow(2)];
  const create = ['create', '--dir', dir, '--nodes', '2', '--shards', '1', '--base-port', String(port)];
  expect(await tessera([...create, '--', '--sync-replication', 'yes'])).toMatchObject({ code: 0 });
  const lost = { address: { host: '127.0.0.1', port }, access: {} };
  const { id } = viewCluster(await collectCluster([lost])).nodes[0]!;
  await tessera(['stop', '--dir', dir]);
  const own = join(dir, String(port));
  for (const name of readdirSync(own)) if (name !== 'node.conf') rmSync(join(own, name), { recursive: true });
  expect(await tessera(['start', '--dir', dir])).toMatchObject({ code: 0, output: expect.stringContaining('WARNING') });
  await giveUp(id, [port + 1]);
  await succeeds('add', ['--dir', dir, `127.0.0.1:${port}`]);
  expect(await tessera(['status', '--dir', dir])).toMatchObject({ code: 0 });
});

/** Gives up the keys of a primary as the refusals advise. The node on the first port gets its slots. */
async function giveUp(id: string, ports: readonly number[]): Promise<void> {
  const clients = await Promise.all(ports.map((port) => RespClient.connect({ host: '127.0.0.1', port })));
  const { slots } = parseNodeLines(String(await clients[0]!.call('CLUSTER', 'NODES'))).find((line) => line.id === id)!;
  // Gossip may tell a node first.
  for (const client of clients)
    expect(String(await client.callRaw('CLUSTER', 'FORGET', id))).toMatch(/OK|Unknown node/);
  const bounds = slots.flatMap(({ start, end }) => [start, end]);
  expect(await clients[0]!.call('CLUSTER', 'ADDSLOTSRANGE', ...bounds)).toBe('OK');
  for (const client of clients) {
    await until('all slots are served', async () =>
      String(await client.call('CLUSTER', 'INFO')).includes('slots_ok:16384'),
    );
    client.close();
  }
}
