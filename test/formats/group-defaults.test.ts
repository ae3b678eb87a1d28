/** Which stored directives follow the defaults of this release, and what a new group or a survivor has stored. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { hasFormerDefaults, withPresentDefaults } from '../../src/server/group/group-settings.ts';
import { printStateFile, readStateFile } from '../../src/server/group/state-file.ts';
import { digestsOf } from '../../src/server/settings/items.ts';
import { ask, claimPorts, killMembers, nameAt, restart, settled, startMember } from '../group/members.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { PlayedSettings, serverFrom } from '../unit/server/played-settings.ts';

afterEach(killMembers);

const rosterIn = (path: string) => readStateFile(join(import.meta.dirname, path))!.roster;

test('the defaults of rc.4 give way once, unless a file names them', async () => {
  const [[port], dir] = [await claimPorts(1), makeTempDir()];
  const [name, former] = [nameAt(port!), rosterIn('group-cutoffs/group-21001.json')];
  const config = { requirepass: 'u3', 'search-min-prefix': '2' };
  const settings = { ...former.settings!, declared: Object.fromEntries(digestsOf(new Map(Object.entries(config)))) };
  const roster = { ...former, origin: name, primary: name, members: [name], inSync: [`0@${name}`], settings };
  writeFileSync(join(dir, `group-${port}.json`), printStateFile(name, { epoch: roster.epoch, votedFor: name, roster }));
  let member = await startMember(port!, [port!], config, { dir, shards: 1 });
  const get = async (directive: string) => ((await ask(member, 'CONFIG', 'GET', directive)) as string[])[1];
  await until('values are compressed', async () => (await get('value-compression')) === 'yes');
  const others = ['value-compression-idle', 'search-on-timeout', 'search-max-prefix-expansions', 'search-min-prefix'];
  expect(await Promise.all(others.map(get))).toEqual(['300', 'fail', '2147483648', '2']);
  await ask(member, 'CONFIG', 'SET', 'value-compression', 'no');
  await member.kill();
  await settled([(member = await restart(member))]);
  await ask(member, 'CONFIG', 'SET', 'timeout', 100);
  expect(await get('value-compression')).toBe('no');
});

test('the idle time of rc.5 gives way once, unless a file names it', () => {
  const stored = rosterIn('group-defaults/group-6379.json').settings!;
  const named = { ...stored, declared: { ...stored.declared, 'value-compression-idle': 'a digest' } };
  const idleTimes = [stored, named].map((each) => withPresentDefaults(each).directives['value-compression-idle']);
  expect(idleTimes).toEqual(['300', '5']);
  expect([stored, withPresentDefaults(stored)].map(hasFormerDefaults)).toEqual([true, false]);
});

test("a new group's file awaits the majority's maxmemory", async () => {
  const group = new PlayedSettings();
  group.stored = rosterIn('group-defaults/group-6379.json').settings!;
  await group.roll('maxmemory 400');
  expect(group.get('maxmemory')).toBe('400');
});

test('the record of a survivor that has run alone lets its file decide', async () => {
  const dir = makeTempDir();
  copyFileSync(join(import.meta.dirname, 'group-defaults/group-6379.applied'), join(dir, 'group-6379.applied'));
  writeFileSync(join(dir, 'tessera.conf'), 'maxmemory 800');
  const server = serverFrom(join(dir, 'tessera.conf'), dir, '');
  await server.recall();
  expect(server.config.values).toMatchObject({ maxmemory: 800, timeout: 7 });
});
