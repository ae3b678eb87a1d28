/** What an earlier chart has left on the volume of pod 0 tells which values the upgrade from it changes. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chart } from '../deploy/tools.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { PlayedSettings } from '../unit/server/played-settings.ts';

const sample = readFileSync(join(import.meta.dirname, 'chart-settings/chart-settings.json'), 'utf8');
const startLine = /.* mv \/data\/.*/.exec(readFileSync(join(chart, 'templates/config.yaml'), 'utf8'))![0];

/** Pod 0 comes last, when an upgraded primary has already recorded the new files as applied. */
async function upgraded(byCommands: Record<string, string>, text: string, record = sample) {
  const [group, dir] = [await PlayedSettings.with('maxmemory 1306mb\nmaxmemory-policy volatile-lru'), makeTempDir()];
  await group.set(byCommands);
  Object.assign(group, { hasEarlierPrimary: true, stored: { ...group.stored, declared: undefined } });
  await group.start(2, text, makeTempDir());
  group.hasEarlierPrimary = false;
  await group.start(1, text, makeTempDir());
  expect(group.get('maxmemory')).toBe(byCommands['maxmemory'] ?? `${1306 * 2 ** 20}`);
  writeFileSync(join(dir, 'chart-settings.json'), record);
  execFileSync('sh', ['-c', startLine.replaceAll('/data/', './')], { cwd: dir });
  await group.start(0, text, dir);
  return group;
}

test('changed and new values take effect, once', async () => {
  const text = 'maxmemory 2gb\nmaxmemory-policy volatile-lru\ntimeout 5\narchive-retention 90d';
  const group = await upgraded({ 'maxmemory-policy': 'allkeys-lfu' }, text);
  expect(await group.diff()).toEqual(['apply maxmemory-policy']);
  await group.set({ timeout: '6' });
  await group.start(0, text);
  expect(group.get('timeout')).toBe('6');
});

test('a removed value gets its default, and neither an unchanged one nor a shorter retention takes CONFIG SET back', async () => {
  const group = await upgraded({ maxmemory: '1000', 'archive-retention': '90d' }, 'maxmemory 1306mb\narchive-retention 7d');
  expect(['maxmemory-policy', 'maxmemory', 'archive-retention'].map((name) => group.get(name))).toEqual(['noeviction', '1000', '90d']);
});

test('a record that is cut leaves the warning', async () => {
  expect(await (await upgraded({}, 'maxmemory 2gb', sample.slice(0, 20))).diff()).toContain('apply maxmemory');
});
