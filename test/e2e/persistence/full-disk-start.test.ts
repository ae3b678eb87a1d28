/** A node starts on a full disk with all that it has acknowledged, serves reads, and accepts writes when there is room again. */
import { appendFileSync, globSync, readdirSync, readFileSync, rmSync, statfsSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { longOnly } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { smallDisk } from '../../support/small-disk.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const disk = smallDisk(2);

/** Neither a write nor a rewrite may touch files that are to be begun anew. */
async function expectRefusals(server: Server, client: RespClient): Promise<void> {
  expect(String(await client.callRaw('SET', 'c', '1'))).toBe('-MISCONF Errors writing to the AOF file: No space left on device\r\n');
  await client.call('BGREWRITEAOF');
  await until('the rewrite has failed', () => server.log.includes('Could not rewrite the append only files, which stay as they are: MISCONF'));
}

describe.skipIf(disk === undefined)('a start on a full disk', () => {
  const dir = disk!;
  const root = join(dir, 'appendonlydir');
  const config = { appendonly: 'yes' };
  /** The keys a and b belong to different shards of two. */
  const value = 'v'.repeat(20_000);
  const increment = (shard: number): string => globSync(`${root}/gen-*/shard-${shard}/*.incr.aof`)[0]!;

  beforeEach(() => {
    for (const name of readdirSync(dir)) rmSync(join(dir, name), { recursive: true });
  });

  function fill(): void {
    const { bavail, bsize } = statfsSync(dir);
    appendFileSync(join(dir, 'ballast'), Buffer.alloc(bavail * bsize));
  }

  function loseTransaction(): void {
    truncateSync(increment(1), statSync(increment(1)).size - value.length);
  }

  function interruptGeneration(): void {
    const path = join(root, 'tessera.layout');
    writeFileSync(path, readFileSync(path, 'utf8').replace(/# checksum.*/, 'preparing 2'));
  }

  test.each([
    { what: 'a generation of files that was only begun', shards: 2, damage: interruptGeneration, needsNewFiles: false },
    ...longOnly(
      { what: 'whole logs', shards: 2, damage: () => undefined, needsNewFiles: false },
      { what: 'a log that lacks a transaction', shards: 2, damage: loseTransaction, needsNewFiles: false },
      { what: 'another number of shards', shards: 3, damage: () => undefined, needsNewFiles: true },
    ),
  ])('with $what', async ({ shards, damage, needsNewFiles }) => {
    const kept = damage === loseTransaction ? [null, null] : [value, value];
    const first = await startTessera({ dir, shards: 2, config });
    await (await connect(first)).call('MSET', 'a', value, 'b', value);
    await first.kill();
    damage();
    // Whatever a start could remove to make room is not there.
    rmSync(join(root, 'tessera.pid'));
    fill();

    const second = await startTessera({ dir, shards, config });
    const client = await connect(second);
    expect(await client.call('MGET', 'a', 'b')).toEqual(kept);
    if (needsNewFiles) await expectRefusals(second, client);
    rmSync(join(dir, 'ballast'));
    await until('writes are accepted', async () => String(await client.callRaw('SET', 'c', '2')) === '+OK\r\n');
    await second.kill();

    const third = await startTessera({ dir, shards, config });
    expect(await (await connect(third)).call('MGET', 'a', 'b', 'c')).toEqual([...kept, '2']);
    await third.kill();
  });
});
