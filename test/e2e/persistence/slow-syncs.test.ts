/** Who waits for a sync that does not end. There are more shards than Node has threads for file calls by itself. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';
import { canInjectFaults, faultEnvironment, inject } from '../../support/system-faults.ts';
import { until } from '../../support/until.ts';
import { keyOf } from '../../unit/persistence/batch-history.ts';

const shards = 8;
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

  test('under everysec, WAITAOF and a rewrite hold no other client up, and a kill loses nothing', async () => {
    const config = { appendonly: 'yes' };
    const server = await startTessera({ shards, environment: faultEnvironment(), config });
    const [client, waiter] = await Promise.all([connect(server), connect(server)]);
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
    await until('the new base is written', () => existsSync(join(server.dir, 'appendonlydir/gen-1/shard-0/appendonly.aof.2.base.rdb')));
    await writeToAll();
    await server.kill();
    const again = await connect(await startTessera({ shards, dir: server.dir, config }));
    expect(await again.call('MGET', ...keys)).toEqual(keys.map(() => `${count}`));
  });
});
