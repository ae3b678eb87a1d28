/** Redis and Valkey tell their replicas of slots that move whole. A Tessera among these follows without an error. */
import { expect, test } from 'vitest';
import { claimPort } from '../support/free-port.ts';
import { commandOf, REFERENCE_VERSION } from '../support/redis-binary.ts';
import type { RespClient, Word } from '../support/resp-client.ts';
import { connect, type StartOptions, startProgram, startTessera } from '../support/start-server.ts';
import { until } from '../support/until.ts';

const waitMs = 60_000;
/** The slot of the key `b`. */
const slot = 3300;
type Move = (from: RespClient, to: RespClient) => Promise<unknown>;

const servers: readonly (readonly [command: string | undefined, move: Move])[] = [
  [commandOf(REFERENCE_VERSION), (_, to) => to.call('CLUSTER', 'MIGRATION', 'IMPORT', slot, slot)],
  [commandOf('9.1.2'), async (from, to) => await from.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', await idOf(to))],
];

async function options(): Promise<StartOptions> {
  return { shards: 2, config: { 'cluster-enabled': 'yes', 'cluster-port': String(await claimPort()), 'repl-diskless-sync-delay': '0' } };
}

async function idOf(node: RespClient): Promise<Word> {
  return String(await node.call('CLUSTER', 'MYID'));
}

async function says(node: RespClient, text: string, ...words: Word[]): Promise<boolean> {
  return String(await node.call(...words)).includes(text);
}

for (const [command, move] of servers) {
  test.runIf(command !== undefined)(`a replica of ${command} follows while a slot comes to its primary and leaves again`, async () => {
    const nodes = [await startProgram(command!, await options()), await startProgram(command!, await options()), await startTessera(await options())];
    const [other, primary, replica] = await Promise.all(nodes.map((node) => connect(node))) as [RespClient, RespClient, RespClient];
    await other.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_000);
    await primary.call('CLUSTER', 'ADDSLOTSRANGE', 16_001, 16_383);
    const [, port, busPort] = /:(\d+)@(\d+)/.exec(String(await primary.call('CLUSTER', 'NODES')))!;
    for (const node of [other, replica]) await node.call('CLUSTER', 'MEET', '127.0.0.1', port!, busPort!);
    await until('the replica knows its primary', async () => await replica.call('CLUSTER', 'REPLICATE', await idOf(primary)) === 'OK', waitMs);
    await until('it follows', () => says(replica, 'master_link_status:up', 'INFO', 'replication'), waitMs);
    for (const node of [other, primary]) await until('the cluster is up', () => says(node, 'cluster_state:ok', 'CLUSTER', 'INFO'), waitMs);
    await other.call('SET', 'b', 'value');
    for (const [from, to, keyCount] of [[other, primary, 1], [primary, other, 0]] as const) {
      await move(from, to);
      await until('the slot has moved', async () => await says(to, 'value', 'GET', 'b') && await from.call('DBSIZE') === 0, waitMs);
      await until('the replica has followed', async () => await replica.call('DBSIZE') === keyCount, waitMs);
    }
    expect(await says(replica, 'cmdstat_cluster|syncslots', 'INFO', 'commandstats')).toBe(true);
    expect(nodes[2]!.log).not.toContain('the data may differ');
    for (const node of nodes) await node.kill();
  });
}
