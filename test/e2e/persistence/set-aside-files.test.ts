/** Health names the copies of data that nothing deletes, before they fill the disk. */
import { mkdirSync, rmSync, statfsSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

test('copies that are large beside the free space are a problem until they are deleted', async () => {
  const dir = makeTempDir('aside');
  const { bavail, bsize } = statfsSync(dir);
  const copies = ['replaced-20270101T000000000Z.rdb', 'appendonlydir/damaged-20270101T000000000Z'];
  // These files are sparse, and take no room.
  for (const name of [copies[0]!, `${copies[1]}/gen-1/shard-0/log.aof`, 'backup.rdb']) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), '');
    truncateSync(join(dir, name), Math.floor((bavail * bsize) / 8));
  }
  const server = await startTessera({ dir, shards: 1, config: { appendonly: 'yes' } });
  onTestFinished(() => server.kill());
  const client = await connect(server);
  const problem = async () => healthOf({ info: String(await client.call('INFO', 'persistence')) }).problems[0];

  const { level, code, detail } = await until('health has a problem', problem);
  expect([level, code]).toEqual(['advice', 'files-set-aside']);
  expect([...copies, 'backup.rdb'].filter((name) => detail.includes(name))).toEqual(copies);
  for (const name of copies) rmSync(join(dir, name), { recursive: true });
  await until('health has none', async () => (await problem()) === undefined);
});
