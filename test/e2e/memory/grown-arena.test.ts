/** WebAssembly checks addresses against the size of a memory as its thread knows it. */
import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';

test('a door counts bits in memory that a worker has just added to the arena', async () => {
  const client = await connect(await startTessera({ shards: 1 }));
  expect(
    await client.pipeline([
      ['SET', 'small', 'a'],
      ['BITCOUNT', 'small'],
    ]),
  ).toEqual(['OK', 3]);
  for (const key of ['first', 'second']) {
    await client.call('SETBIT', key, 8 * 60e6, 1);
    expect(await client.call('BITCOUNT', key, -200, -1)).toBe(1);
  }
});
