/** aof-timestamp-enabled: files that tell the time can be cut at a moment. */
import { execFileSync } from 'node:child_process';
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { tessera } from '../../archive/support.ts';
import { longOnly } from '../../support/long-run.ts';
import { hasRedis } from '../../support/redis-binary.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

test.each([...longOnly('1'), '2'])('a write after a quiet time has the timestamp of its own second, with io-threads %s', async (doors) => {
  const dir = makeTempDir('timestamps');
  const server = await startTessera({ dir, shards: 1, config: { appendonly: 'yes', 'aof-timestamp-enabled': 'yes', 'io-threads': doors } });
  const client = await connect(server);
  for (let i = 0; i < 2; i++) {
    await delay(1020 - (Date.now() % 1000));
    // A thread's clock may be a few milliseconds behind the system's.
    await client.call('SET', 'sent', Math.floor((Date.now() - 10) / 1000));
  }
  client.close();
  await server.stop();
  const [path] = globSync(join(dir, '**/*.incr.aof'));
  const text = readFileSync(path!, 'latin1');
  const stampBefore = (index: number) => Number.parseInt(text.slice(text.lastIndexOf('#TS:', index) + 4), 10);
  expect([...text.matchAll(/sent\r\n\$10\r\n(\d+)/g)].map(({ index, 1: sent }) => stampBefore(index) >= Number(sent))).toEqual([true, true]);
});

test.runIf(hasRedis())('redis-check-aof takes the files back to a moment', async () => {
  const dir = makeTempDir('timestamps');
  const config = { appendonly: 'yes', 'aof-timestamp-enabled': 'yes' };
  const first = await startTessera({ dir, shards: 2, config });
  const client = await connect(first);
  const keys = Array.from({ length: 20 }, (_, i) => [`key:${i}`, 'early']);
  await client.pipeline([...keys.map((pair) => ['SET', ...pair]), ['MSET', ...keys.flat()], ['DEBUG', 'ADVANCE-TIME', 100_000]]);
  const [seconds] = await client.call('TIME') as string[];
  await client.pipeline([['MULTI'], ['SET', 'key:0', 'late'], ['SET', 'key:1', 'late'], ['EXEC'], ...keys.map(([key]) => ['APPEND', key!, ' and late'])]);
  client.close();
  await first.stop();
  const generation = join(dir, 'appendonlydir/gen-1');
  for (const shard of readdirSync(generation)) {
    expect(readFileSync(join(generation, shard, 'appendonly.aof.1.incr.aof'), 'latin1').match(/^#TS:\d+\r$/gm)!.length).toBeGreaterThanOrEqual(2);
    execFileSync('redis-check-aof', ['--truncate-to-timestamp', String(Number(seconds) - 50), join(generation, shard, 'appendonly.aof.manifest')]);
  }
  const second = await startTessera({ dir, shards: 2, config });
  const again = await connect(second);
  expect(await again.call('MGET', ...keys.map(([key]) => key!))).toEqual(keys.map(() => 'early'));
  again.close();
  await second.kill();
});

test('tessera rewind takes back shards that were idle since a rewrite, but not beyond that', async () => {
  const config = { appendonly: 'yes', 'aof-timestamp-enabled': 'yes', 'aof-use-rdb-preamble': 'no' };
  const options = { dir: makeTempDir('rewind'), shards: 4, config };
  const rewind = (second: number) => tessera('rewind', options.dir, '--at', String(second));
  const startSecond = Math.floor(Date.now() / 1000);
  const first = await startTessera(options);
  const increments = globSync(join(options.dir, '**/*.incr.aof'));
  await until('all files are dated', () => increments.every((path) => readFileSync(path, 'latin1').startsWith('#TS:')));
  const client = await connect(first);
  await client.pipeline([...Array.from({ length: 20 }, (_, i) => ['SET', `key:${i}`, 'v']), ['BGREWRITEAOF']]);
  await until('the rewrite is done', async () => String(await client.call('INFO')).includes('aof_rewrites:1'));
  const moment = Math.floor(Date.now() / 1000) + 1;
  await client.call('DEBUG', 'ADVANCE-TIME', 5000);
  await client.call('FLUSHALL');
  client.close();
  expect(await rewind(startSecond)).toEqual({ code: 1, text: expect.stringContaining('stop its server') });
  await first.stop();
  expect(await rewind(startSecond)).toEqual({ code: 1, text: expect.stringContaining('go back only to') });
  await until('the moment is in the past', () => Date.now() > moment * 1000 + 10);
  expect(await rewind(moment)).toMatchObject({ code: 0 });
  const again = await connect(await startTessera(options));
  expect(await again.call('DBSIZE')).toBe(20);
  again.close();
});
