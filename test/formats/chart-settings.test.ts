/** The chart's hook reads what an earlier chart has left on the volume of pod 0, and sets only the directives that differ from that. */
import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { chart } from '../deploy/tools.ts';
import { claimPort } from '../support/free-port.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

test('an upgrade sets what has changed since chart-settings.json, and nothing else', async () => {
  const [port, dir] = [await claimPort(), makeTempDir('hook')];
  const [hook, sharedFile, passwordFile] = [join(dir, 'hooks.mjs'), join(dir, 'chart-settings.json'), join(dir, 'password')];
  const server = await startTessera({ shards: 1, config: { 'http-port': String(port), 'maxmemory-policy': 'allkeys-lfu' } });
  const settings = [['maxmemory', '2gb'], ['maxmemory-policy', 'volatile-lru'], ['save', '3600 1'], ['save', '300 100']];
  copyFileSync(join(chart, 'files/hooks.mjs'), hook);
  copyFileSync(join(import.meta.dirname, 'chart-settings/chart-settings.json'), sharedFile);
  writeFileSync(passwordFile, 'any');
  writeFileSync(join(dir, 'hooks.json'), JSON.stringify({ scheme: 'http', port, passwordFile, sharedFile, settings }));
  expect(await promisify(execFile)(process.execPath, [hook, 'share-settings'], { timeout: 20_000 })).toEqual({ stdout: 'The chart has set maxmemory\n', stderr: '' });
  expect(String(await (await connect(server)).call('INFO', 'memory'))).toMatch(/maxmemory:2147483648\r[^]*maxmemory_policy:allkeys-lfu/);
  expect(JSON.parse(readFileSync(sharedFile, 'utf8'))).toEqual({ maxmemory: '2gb', 'maxmemory-policy': 'volatile-lru', save: '3600 1 300 100' });
  await server.kill();
});
