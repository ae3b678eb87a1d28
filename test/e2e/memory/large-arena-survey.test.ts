import { expect, test } from 'vitest';
import { connect, startTessera } from '../../support/start-server.ts';

test('MEMORY PREFIXES counts the keys whose tables lie beyond 8 GiB of their arena', async () => {
  const client = await connect(await startTessera({ shards: 16, environment: { TESSERA_HEAD_START: '23' } }));
  await client.pipeline(Array.from({ length: 1000 }, (_, i) => ['SET', `cache:${i}`, 'x'.repeat(100)]));
  const report = JSON.parse(String(await client.call('MEMORY', 'PREFIXES')));
  expect(report).toMatchObject({ keyCount: 1000, persistentKeyCount: 1000 });
  client.close();
});
