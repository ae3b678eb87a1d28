/** The times at which consumers were last active are read from the field before a stream, and from behind a payload. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

test.each([
  ['dump.rdb', 'no', ['s']],
  ['appendonlydir', 'yes', ['s', 'copy']],
])('%s opens with the active times', async (name, appendonly, keys) => {
  const dir = makeTempDir();
  cpSync(join(import.meta.dirname, 'active-times', name), join(dir, name), { recursive: true });
  const server = await startTessera({ shards: 1, dir, config: { appendonly } });
  onTestFinished(() => server.kill());
  const client = await connect(server);
  for (const key of keys) {
    expect(
      String(await client.call('XINFO', 'STREAM', key, 'FULL')).match(/\w+,seen-time,\d+,active-time,-?\d+/g),
    ).toEqual([
      'reader,seen-time,1799176019350,active-time,1799176018736',
      'waiter,seen-time,1799176019681,active-time,-1',
    ]);
  }
});
