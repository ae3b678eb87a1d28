/** While snapshots fail, `stop-writes-on-bgsave-error` stops the writes of scripts too. */
import { mkdirSync, rmdirSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { hasReference } from '../../support/redis-binary.ts';
import type { Word } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { connect, startReference, startTessera } from '../../support/start-server.ts';
import { until } from '../../support/until.ts';

const config = { save: '3600 1' };
const increment = "return redis.call('INCR', KEYS[1])";
const library = `#!lua name=counters\nredis.register_function('increment', function(KEYS) ${increment} end)`;
const writes: Word[][] = [
  ['EVAL', increment, 1, 'n'],
  ['EVAL', increment, 3, 'n', '{mail}', '{image}'],
  ['EVAL', `for i = 1, 1e6 do end ${increment}`, 1, 'n'],
  ['EVAL', increment.replace('call', 'pcall'), 1, 'n'],
  ['EVAL', `#!lua\n${increment}`, 1, 'n'],
  ['FCALL', 'increment', 1, 'n'],
];

/** Returns the errors. */
async function writeWhileSnapshotsFail(server: Server): Promise<string[]> {
  onTestFinished(() => server.kill());
  const client = await connect(server);
  await client.call('FUNCTION', 'LOAD', library);
  // Doors execute the scripts that have proved short.
  for (let i = 0; i < 200; i++) await client.call(...writes[0]!);
  mkdirSync(`${server.dir}/dump.rdb`);
  await client.call('BGSAVE');
  await until('the snapshot has failed', async () =>
    String(await client.call('INFO', 'persistence')).includes('rdb_last_bgsave_status:err'),
  );

  const errors: string[] = [];
  for (const write of writes) errors.push(String(await client.callRaw(...write)));
  errors.push(String((await client.pipelineRaw([['MULTI'], writes[0]!, ['EXEC']]))[2]));
  expect(await client.call('EVAL', "return redis.call('GET', KEYS[1])", 1, 'n')).toBe('200');

  await client.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
  expect(await client.call(...writes[0]!)).toBe(201);
  await client.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'yes');
  expect(String(await client.callRaw(...writes[0]!))).toBe(errors[0]);
  rmdirSync(`${server.dir}/dump.rdb`);
  await client.call('SAVE');
  expect(await client.pipeline(writes)).toEqual([202, 203, 204, 205, 206, 207]);
  return errors;
}

test('scripts may read but not write until a snapshot succeeds', async () => {
  const errors = await writeWhileSnapshotsFail(await startTessera({ shards: 3, config }));
  for (const error of errors) expect(error).toContain('-MISCONF Redis is configured to save RDB snapshots');
  if (!hasReference()) return;
  expect(errors).toEqual(await writeWhileSnapshotsFail(await startReference({ config })));
});
