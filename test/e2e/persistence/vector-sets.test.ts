/** Vector sets survive restarts from every kind of file, and are the same on replicas, with their links. */
import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { isLong, sized } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const patienceMs = 60_000;
const keys = ['bytes', 'floats', 'bits', 'reduced'];
const names = Array.from({ length: sized(32, 80) }, (_, i) => `element ${i}`);

/** Sends some additions, changes and removals. */
async function change(client: RespClient, random: Random): Promise<void> {
  const vector = (): (string | number)[] => ['VALUES', 8, ...Array.from({ length: 8 }, () => random.below(200) - 100)];
  const name = (): string => names[random.below(names.length)]!;
  const commands = Array.from({ length: sized(60, 150) }, (_, i) => [
    ['VADD', 'bytes', ...vector(), name(), 'SETATTR', `{"n":${i}}`],
    ['VADD', 'floats', ...vector(), name(), 'NOQUANT', 'M', 6],
    ['VADD', 'bits', ...vector(), name(), 'BIN'],
    ['VADD', 'reduced', 'REDUCE', 4, ...vector(), name()],
    ['VREM', keys[i % keys.length]!, name()],
  ]).flat();
  for (const reply of await client.pipelineRaw(commands)) expect(reply.toString()).toMatch(/^:/);
}

async function everythingOf(client: RespClient): Promise<unknown[]> {
  const questions = keys.flatMap((key) => names.flatMap((name) => [['VEMB', key, name, 'RAW'], ['VGETATTR', key, name], ['VLINKS', key, name]]));
  return (await client.pipelineRaw(questions)).map((reply) => reply.toString('latin1'));
}

test.runIf(isLong)('vector sets are the same after restarts and on replicas', async () => {
  const random = new Random(1);
  const config = { appendonly: 'yes' };
  const server = await startTessera({ shards: 2, config, readyTimeoutMs: patienceMs });
  const client = await connect(server, 'tcp', patienceMs);
  await change(client, random);

  const replica = await startTessera({ shards: 3, readyTimeoutMs: patienceMs });
  const theirs = await connect(replica, 'tcp', patienceMs);
  await theirs.call('REPLICAOF', server.address.host, server.address.port);
  await until('the replica is up', async () => String(await theirs.call('INFO', 'replication')).includes('master_link_status:up'), patienceMs);
  await client.call('SET', 'last', 1);
  await until('the replica has all changes', async () => (await theirs.call('GET', 'last')) === '1', patienceMs);
  expect(await everythingOf(theirs)).toEqual(await everythingOf(client));
  theirs.close();
  await replica.stop();

  await client.call('SAVE');
  const saved = await everythingOf(client);
  client.close();
  await server.stop();
  for (const shards of [1, 2]) {
    const again = await startTessera({ dir: server.dir, shards, config, readyTimeoutMs: patienceMs });
    const other = await connect(again, 'tcp', patienceMs);
    expect(await everythingOf(other)).toEqual(saved);
    await other.call('BGREWRITEAOF');
    await until('the log is written anew', async () => String(await other.call('INFO', 'persistence')).includes('aof_rewrite_in_progress:0'), patienceMs);
    other.close();
    await again.stop();
  }
});
