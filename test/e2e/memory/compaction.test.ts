/** A server compacts its memory. */
import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const fill = "for i = 1, 40000 do redis.call('SET', 'key:' .. i, i .. ARGV[1]) end";
const thinOut = "for i = 1, 40000 do if math.random(10) > 1 then redis.call('DEL', 'key:' .. i) end end";

test('the arenas follow the data after nine keys of ten are deleted, and a snapshot beside that is whole', async () => {
  const server = await startTessera({ shards: 2, config: { activedefrag: 'no', 'value-compression': 'no' } });
  const client = await connect(server);
  const figure = async (name: string): Promise<number> => Number(new RegExp(`^${name}:(.+)`, 'm').exec(String(await client.call('INFO')))![1]);
  await client.pipeline([['EVAL', fill, 0, 'x'.repeat(1900)], ['EVAL', thinOut, 0]]);
  const digest = await client.call('DEBUG', 'DIGEST');
  expect(await figure('allocator_frag_ratio')).toBeGreaterThan(5);
  expect(await figure('active_defrag_hits')).toBe(0);

  await client.pipeline([['CONFIG', 'SET', 'activedefrag', 'yes'], ['BGSAVE']]);
  await until('the arenas are compact', async () => await figure('allocator_frag_ratio') < 1.25 && await figure('active_defrag_running') === 0);
  expect(await figure('active_defrag_key_hits')).toBeGreaterThan(2000);
  expect(await figure('total_active_defrag_time')).toBeGreaterThan(0);
  expect(await client.call('DEBUG', 'DIGEST')).toBe(digest);
  await until('the snapshot is saved', async () => await figure('rdb_bgsave_in_progress') === 0);
  expect(await client.pipeline([['DEBUG', 'RELOAD', 'NOSAVE'], ['DEBUG', 'DIGEST']])).toEqual(['OK', digest]);
  client.close();
  await server.stop();
});
