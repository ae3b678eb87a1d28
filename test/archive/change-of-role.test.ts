/** The archive of a node whose role changes while it opens its stream for the first term. */
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';

test('uploads once the node leads again', async () => {
  const volume = join(makeTempDir('archive'), 'volume');
  const server = await startTessera({ shards: 2, config: { 'archive-url': `file://${volume}/archive`, 'archive-restore-if-empty': 'no', 'busy-reply-threshold': '0' } });
  onTestFinished(() => server.kill());
  const primary = await startTessera({ shards: 1 });
  onTestFinished(() => primary.kill());
  const [client, looper, operator] = [await connect(server), await connect(server), await connect(server)];
  const has = async (text: string): Promise<boolean> => String(await client.call('INFO', 'all')).includes(text);

  // The stream cannot be opened while a script holds a shard.
  const ended = looper.callRaw('EVAL', 'while true do end', 0);
  await until('the script is on its way', async () => String(await client.call('CLIENT', 'LIST')).includes('cmd=eval'));
  mkdirSync(volume);
  await until('the archive is probed', () => existsSync(join(volume, 'archive/terms')));
  await delay(300);
  const changed = operator.call('REPLICAOF', '127.0.0.1', primary.address.port);
  await until('the node is a replica', () => has('role:slave'));
  await until('the script is killed', async () => await client.call('SCRIPT', 'KILL') === 'OK');
  await Promise.all([ended, changed]);

  expect(await client.call('REPLICAOF', 'NO', 'ONE')).toBe('OK');
  await until('the archive is uploaded', () => has('archive_state:uploading'));
  for (const each of [client, looper, operator]) each.close();
});
