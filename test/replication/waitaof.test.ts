/** Replicas sync their files when a client of the primary waits for that. With `appendfsync no` nothing else does. */
import { expect, onTestFinished, test } from 'vitest';
import { connect, startTessera } from '../support/start-server.ts';

const config = { appendonly: 'yes', appendfsync: 'no' };

test('WAITAOF is confirmed without a sync of every second, also while others write', async () => {
  const primary = await startTessera({ shards: 2, config });
  const replica = await startTessera({
    shards: 3,
    config: { ...config, replicaof: `127.0.0.1 ${primary.address.port}` },
  });
  onTestFinished(async () => void (await Promise.all([primary.kill(), replica.kill()])));
  const [client, other] = await Promise.all([connect(primary), connect(primary)]);
  expect(
    await client.pipeline([
      ['SET', 'lock', 0],
      ['WAIT', 1, 0],
    ]),
  ).toEqual(['OK', 1]);
  const load = { isOn: true };
  const written = (async () => {
    for (let i = 0; load.isOn; i++) await other.call('SET', `key:${i % 100}`, i);
  })();
  for (let i = 1; i <= 10; i++) {
    expect(
      await client.pipeline([
        ['SET', 'lock', i],
        ['WAITAOF', 1, 1, 0],
      ]),
    ).toEqual(['OK', [1, 1]]);
  }
  load.isOn = false;
  await written;
  // WAIT asks for no sync, and neither does a WAITAOF that counts on no replica.
  expect(
    await client.pipeline([
      ['SET', 'lock', 0],
      ['WAIT', 1, 0],
      ['WAITAOF', 1, 0, 0],
    ]),
  ).toEqual(['OK', 1, [1, 0]]);
});
