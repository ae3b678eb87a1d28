/** Who waits for a sync that does not end. There are more shards than Node has threads for file calls by itself. */
import { appendFileSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { sized } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { until } from '../../support/until.ts';
import { keyOf } from '../../unit/persistence/batch-history.ts';

const shards = 8;
const slotOf = (key: string): number => keySlot(Buffer.from(key), 0, key.length);
const keys = Array.from({ length: shards }, (_, shard) => keyOf(shard, shards));

describe.runIf(canInjectFaults)('while syncs hang', () => {
  test('under always, the clients of the one shard whose file is synced are answered, and no others', async () => {
    const server = await startTessera({ shards, environment: faultEnvironment(), config: { appendonly: 'yes', appendfsync: 'always' } });
    const [first, ...others] = await Promise.all(keys.map(() => connect(server)));
    const end = inject(server, 'syncs-beyond-shard-0-hang');
    let answeredCount = 0;
    const waiting = others.map((client, i) => client.call('SET', keys[i + 1]!, 'v').then(() => answeredCount++));
    for (let count = 1; count <= 20; count++) expect(await first!.call('INCR', keys[0]!)).toBe(count);
    expect(answeredCount).toBe(0);
    end();
    await Promise.all(waiting);
  });

  test('under everysec, a read waits only for writes to its own slot that the file lacks', async () => {
    const server = await startTessera({ shards, environment: faultEnvironment(), config: { appendonly: 'yes' } });
    const [reader, writer, witness] = await Promise.all([connect(server), connect(server), connect(server)]);
    const inShard = Array.from({ length: 200 }, (_, i) => `key${i}`).filter((key) => slotOf(key) % shards === 0);
    const [constant, written] = inShard as [string, string];
    await writer.call('SET', constant, 'same');
    await writer.call('SET', written, 'old');
    inject(server, 'increment-syncs-hang');
    expect(await writer.call('WAITAOF', 1, 0, 100)).toEqual([0, 0]);
    const end = inject(server, 'writes-hang');
    const write = writer.call('SET', written, 'new');
    await until('it is executed', async () => String(await reader.call('INFO', 'all')).includes('stat_set:calls=3'));
    let seen: unknown;
    const read = witness.call('GET', written).then((value) => (seen = value));
    for (let count = 0; count < 20; count++) expect(await reader.call('GET', constant)).toBe('same');
    expect(await reader.call('MGET', constant, keys[1]!)).toEqual(['same', null]);
    expect(seen).toBeUndefined();
    end();
    expect(await Promise.all([write, read])).toEqual(['OK', 'new']);
  });

  test('under everysec, WAITAOF and a rewrite hold no other client up, and a kill loses nothing', async () => {
    const config = { appendonly: 'yes' };
    const server = await startTessera({ shards, environment: faultEnvironment(), config });
    const [client, waiter] = await Promise.all([connect(server), connect(server)]);
    // A rewrite that fails in shard 0 leaves an unused increment in each other shard.
    const obstacle = join(server.dir, 'appendonlydir/gen-1/shard-0/temp-appendonly.aof.manifest');
    mkdirSync(obstacle);
    expect(await rewrite(client)).toBe('err');
    inject(server, 'increment-syncs-hang');
    await waiter.call('SET', `${keys[0]}-awaited`, 'v');
    expect(await waiter.call('WAITAOF', 1, 0, 20)).toEqual([0, 0]);
    let count = 0;
    const writeToAll = async (): Promise<void> => {
      count++;
      for (const key of keys) expect(await client.call('INCR', key)).toBe(count);
    };
    await writeToAll();
    await client.call('BGREWRITEAOF');
    await until('the new base is written', () => existsSync(join(server.dir, 'appendonlydir/gen-1/shard-7/appendonly.aof.2.base.rdb')));
    await writeToAll();
    await server.kill();
    const again = await connect(await startTessera({ shards, dir: server.dir, config }));
    expect(await again.call('MGET', ...keys)).toEqual(keys.map(() => `${count}`));
  });
});

test.runIf(canInjectFaults)('new files, a rewrite, a start with torn ends and a stop sync the files of all shards at once', async () => {
  const environment = faultEnvironment();
  const server = await startTessera({ shards, environment, config: { appendonly: 'no', appendfsync: 'no' } });
  const { dir } = server;
  const client = await connect(server);
  inject(server, 'shard-syncs-meet');
  await client.call('CONFIG', 'SET', 'appendonly', 'yes');
  // However large the bases are, none comes into force before the last is written.
  await client.call('CONFIG', 'SET', 'rdbcompression', 'no', 'aof-rewrite-incremental-fsync', 'no', 'auto-aof-rewrite-percentage', 0);
  for (const key of keys) await client.call('SETRANGE', `{${key}}large`, sized(1000, 10 * 2 ** 20), 'x');
  expect(await rewrite(client)).toBe('ok');
  for (const key of keys) await client.call('INCR', key);
  await server.kill();
  for (const shard of keys.keys()) appendFileSync(join(dir, `appendonlydir/gen-1/shard-${shard}/appendonly.aof.2.incr.aof`), '*2\r\n$4\r\nIN');
  const again = await startTessera({ shards, dir, environment, config: { appendonly: 'yes', appendfsync: 'no' } });
  const next = await connect(again);
  for (const key of keys) expect(await next.call('INCR', key)).toBe(2);
  await again.stop();
  expect(existsSync(join(dir, 'shard-syncs-meet'))).toBe(true);
});

async function rewrite(client: RespClient): Promise<string> {
  const info = async (): Promise<string> => String(await client.call('INFO', 'persistence'));
  await client.call('BGREWRITEAOF');
  await until('the rewrite has ended', async () => (await info()).includes('aof_rewrite_in_progress:0'));
  return /aof_last_bgrewrite_status:(\w+)/.exec(await info())![1]!;
}
