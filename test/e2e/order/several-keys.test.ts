/** Commands whose keys are looked up together see what they, and those just before them, have changed. */
import { expect, onTestFinished, test } from 'vitest';
import { knownArgumentsMax } from '../../../src/keyspace/keys-ahead.ts';
import { borrowTessera } from '../../support/server-pool.ts';
import { connect } from '../../support/start-server.ts';

test.each([1, 16])('with %d shards, for few keys and for more than are looked up together', async (shards) => {
  const server = await borrowTessera({ shards });
  const client = await connect(server);
  onTestFinished(async () => {
    client.close();
    await server.stop();
  });
  for (const count of [1, 2, 10, knownArgumentsMax / 2, knownArgumentsMax - 1, knownArgumentsMax, knownArgumentsMax + 1]) {
    const keys = Array.from({ length: count }, (_, i) => `key:${i}`);
    const values = keys.map((key) => key.repeat(20));
    expect(await client.pipeline([
      ['FLUSHALL'],
      ['MSET', ...keys.flatMap((key, i) => [key, 'short', key, values[i]!])],
      ['MGET', ...keys],
      ['EXISTS', ...keys, ...keys],
      ['DEL', 'key:0'],
      ['EXISTS', 'key:0'],
      ['DEL', ...keys.flatMap((key) => [key, key])],
      ['MGET', ...keys],
    ])).toEqual(['OK', 'OK', values, 2 * count, 1, 0, count - 1, keys.map(() => null)]);
  }
});
