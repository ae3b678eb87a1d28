/** What has changed in a member's files takes effect in its group, and nothing else. */
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findOption, groupWideNames } from '../../../src/config/options.ts';
import { digestsOf, hashesOf } from '../../../src/server/settings/items.ts';
import { halfOf } from '../../support/long-run.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { mistakes, PlayedSettings, right, serverWith } from './played-settings.ts';

const anybody = undefined as never;

function fileWith(text: string) {
  const path = join(makeTempDir(), 'file');
  writeFileSync(path, text);
  return path;
}

test('a harmless change counts once, with the first member that has it, and so does its rollback', async () => {
  const group = await PlayedSettings.with('lfu-log-factor 1');
  await group.start(2, 'lfu-log-factor 2');
  await group.start(1, 'lfu-log-factor 1');
  expect([group.get('lfu-log-factor'), await group.diff(1), await group.diff(2)])
    .toEqual(['2', ['apply lfu-log-factor'], []]);
  await group.start(2, 'lfu-log-factor 1');
  expect(group.get('lfu-log-factor')).toBe('1');
  await group.start(2, 'lfu-log-factor 2');
  await group.set({ 'lfu-log-factor': '3' });
  await group.roll('lfu-log-factor 2');
  expect(group.get('lfu-log-factor')).toBe('3');
});

test('what is removed from the files goes, and what commands have made stays until it is pruned', async () => {
  const group = await PlayedSettings.with('database-maxmemory 1 1gb noeviction\nrole r +get\nuser é% on >pw role=r');
  await group.set({ timeout: '5', 'user made': 'on +get' });
  await group.roll('');
  expect(await group.diff()).toEqual(['prune timeout', 'prune user made']);
  await group.members[1]!.files.apply(anybody, false);
  expect(group.get('timeout')).toBe('5');
  await group.members[1]!.files.apply(anybody, true);
  expect(await group.diff()).toEqual([]);
});

test('an empty or old volume takes nothing back, and members without volumes count together', async () => {
  const [group, old] = [await PlayedSettings.with('timeout 1'), makeTempDir()];
  cpSync(group.members[1]!.dir, old, { recursive: true });
  await group.roll('timeout 2');
  await group.set({ timeout: '3' });
  await group.start(2, 'timeout 1', makeTempDir());
  await group.start(1, 'timeout 1', old);
  await group.start(1, 'timeout 2', old);
  expect(group.get('timeout')).toBe('3');
  await group.roll('timeout 4', makeTempDir);
  expect(group.get('timeout')).toBe('4');
});

test('a rewritten file is no change, and to undo the rewrite is one', async () => {
  const group = await PlayedSettings.with('timeout 1');
  const { config, configFile } = group.members[1]!;
  await group.set({ timeout: '2' });
  await config.rewrite();
  expect(await group.diff(1)).toEqual([]);
  await group.set({ timeout: '3' });
  await group.start(1, readFileSync(configFile, 'utf8'));
  expect(group.get('timeout')).toBe('3');
  await group.start(1, 'timeout 1');
  expect(group.get('timeout')).toBe('1');
});

test('an edit waits for apply, which changes nothing if a file is wrong', async () => {
  const aclfile = fileWith('user app on >one +get');
  const group = await PlayedSettings.with(`aclfile ${aclfile}`);
  const { files, configFile } = group.members[0]!;
  writeFileSync(configFile, 'timeout 2\nrequirepass open sesame');
  expect(await files.apply(anybody, false)).toMatch(/nothing was applied: .* line 2 \([^ ]+\): wrong number of arguments$/);
  writeFileSync(configFile, `aclfile ${aclfile}\ntimeout 2\nloglevel debug`);
  writeFileSync(aclfile, 'user app on >two +get');
  await group.passSeconds(6);
  expect(await group.diff()).toEqual(['apply passwords app', 'apply timeout', 'restart loglevel']);
  expect(JSON.stringify(files.report())).not.toContain('#');
  await files.apply(anybody, false);
  await group.passSeconds(6);
  expect([group.accepts('app', 'one', 'two'), await group.diff()]).toEqual([['two'], ['restart loglevel']]);
});

test('a pipe is read only once', () => {
  const pipe = join(makeTempDir(), 'pipe');
  execFileSync('mkfifo', [pipe]);
  spawn('sh', ['-c', 'echo timeout 7 > "$0"', pipe], { stdio: 'ignore' });
  const { config } = serverWith(`include ${pipe}`);
  rmSync(pipe);
  expect(config.readAgain().values.timeout).toBe(7);
});

test.each(['requirepass pw', 'user default off nopass'])('only apply opens a group that %j has closed', async (line) => {
  const group = await PlayedSettings.with(`${line}\ntimeout 1`);
  await group.roll('');
  expect([group.accepts('default', 'any'), group.get('timeout')]).toEqual([[], '0']);
  expect(await group.diff()).toContainEqual(expect.stringMatching(/^apply /));
  await group.members[0]!.files.apply(anybody, false);
  expect(group.accepts('default', 'any')).toEqual(['any']);
});

test('diff shows that a user needs no password, but no password that is that word', async () => {
  const group = await PlayedSettings.with('requirepass nopass');
  await group.set({ requirepass: '' });
  expect(group.members[0]!.files.report()!.differences).toMatchObject([{ name: 'requirepass', files: '(secret)', running: '' }]);
  await group.set({ requirepass: 'nopass', 'passwords default': 'nopass' });
  expect(group.members[0]!.files.report()!.differences).toMatchObject([{ name: 'passwords default', running: 'nopass' }]);
});

test('a higher maxmemory waits for the member with the least memory, and a lower one only for a majority', async () => {
  const group = await PlayedSettings.with('maxmemory 75');
  for (const i of [2, 1, 0]) {
    expect(group.get('maxmemory')).toBe('75');
    await group.start(i, 'maxmemory 300', undefined, { memoryBytes: 400 });
  }
  expect(group.get('maxmemory')).toBe('300');
  for (const i of [2, 1]) await group.start(i, 'maxmemory 75', undefined, { memoryBytes: 800 });
  expect(group.get('maxmemory')).toBe('75');
});

test("a user's password follows its files, in a group and outside, also while another change is refused", async () => {
  const [first, second] = [fileWith('old\n'), join(makeTempDir(), 'absent')];
  const text = `user app on >unused +get\nuser-password-file app ${first} ${second}`;
  const [group, single] = [await PlayedSettings.with(`${text}\nrole r +get`), serverWith(text)];
  await group.set({ 'user app': 'on role=r' });
  await group.roll(text);
  expect(group.members[0]!.warnings).toEqual([
    'The password in the line of user app has no effect, since user-password-file overrides it',
    expect.stringContaining('role r is held back'),
    expect.stringMatching(/has not taken .* user app: Error in the rule 'role=r'/),
  ]);
  expect(group.accepts('app', 'old', 'unused')).toEqual(['old']);
  writeFileSync(first, 'néw');
  writeFileSync(second, 'next');
  await group.passSeconds(2);
  expect([group.accepts('app', 'old', 'néw', 'next'), group.get('user app')]).toEqual([['néw', 'next'], expect.stringContaining('role=r')]);
  for (let look = 0; look < 2; look++) await single.watch.everySecond();
  expect(single.access.find('app')!.passwords).toEqual(group.members[0]!.access.find('app')!.passwords);
  expect(() => serverWith(`user-password-file app ${first}`)).toThrow("names 'app', who has no user line");
  rmSync(first);
  expect(() => serverWith(text)).toThrow(`user-password-file ${first} cannot be used`);
});

test('stored settings without a record of the files stay, and get the users with password files', async () => {
  const group = await PlayedSettings.with('requirepass old\ntimeout 1');
  await group.set({ timeout: '2' });
  group.stored = { ...group.stored!, declared: undefined };
  const rest = `timeout 1\nrole r +get\nuser app on role=r\nuser-password-file app ${fileWith('pw')}`;
  await group.roll(`requirepass old\n${rest}`, makeTempDir);
  await group.passSeconds(2);
  expect([await group.diff(), group.accepts('app', 'pw')]).toEqual([['apply timeout'], ['pw']]);
});

test('files that are a change behind bring no password back, and a rollback of all files does', async () => {
  const group = await PlayedSettings.with('requirepass one');
  for (const word of ['two', 'three']) for (const i of [0, 2]) await group.start(i, `requirepass ${word}`);
  await group.start(2, 'requirepass two');
  const { warnings, files } = await group.start(1, 'requirepass two');
  expect(group.accepts('default', 'one', 'two', 'three')).toEqual(['three']);
  expect(warnings).toEqual([expect.stringContaining('requirepass is held back, since it would bring a retired')]);
  expect(files.report()!.ifApplied!.warnings).toEqual(['bring back a retired password of user default']);
  await group.roll('requirepass two');
  expect(group.accepts('default', 'one', 'two', 'three')).toEqual(['two']);
});

test('an empty aclfile deletes no user, and holds up no rotation', async () => {
  const password = fileWith('old');
  const text = (users: string) => `requirepass-file ${password}\naclfile ${fileWith(users)}`;
  const group = await PlayedSettings.with(text('user app on >pw'));
  await group.roll(text(''));
  writeFileSync(password, 'new');
  await group.passSeconds(2);
  expect([group.accepts('app', 'pw'), group.accepts('default', 'old', 'new')]).toEqual([['pw'], ['new']]);
});

test('the primary refuses a lockout that a member with older settings sends', async () => {
  const group = await PlayedSettings.with('user default off\nuser admin on >pw');
  const names = ['user admin', 'passwords admin'];
  const declaration = JSON.stringify({ mode: 'changed', names, files: {}, hasAclFile: false, unanimous: [] });
  expect(await group.members[0]!.files.take(undefined, declaration)).toContain('it would let nobody in');
  expect(group.accepts('admin', 'pw')).toEqual(['pw']);
});

test("an upgrade keeps the password of an aclfile's line that a password file now overrides", async () => {
  const text = `requirepass-file ${fileWith('filed')}\naclfile ${fileWith('user default on >lined')}`;
  const [group, line] = [await PlayedSettings.with(text), { 'passwords default': hashesOf(['lined']) }];
  await group.set(line);
  const declared = { ...group.stored!.declared, ...Object.fromEntries(digestsOf(new Map(Object.entries(line)))) };
  group.stored = { ...group.stored!, declared, retired: undefined };
  await group.roll(text);
  expect([group.accepts('default', 'filed', 'lined'), await group.diff()])
    .toEqual([['lined'], ['apply passwords default']]);
});

test.each(halfOf(mistakes))('%j waits while one member has it, and takes effect with a second', async (changed) => {
  const group = await PlayedSettings.with(right);
  const { users, directives } = group.stored!;
  const { warnings } = await group.start(1, changed);
  await group.passSeconds(2);
  expect(group.stored).toMatchObject({ users, directives });
  expect(warnings).toEqual([expect.stringContaining("no majority of the members' files has it")]);
  const differ = async () => await Promise.all([0, 1, 2].map(async (i) => (await group.diff(i)).length > 0));
  expect(await differ()).toEqual([false, true, false]);
  await group.start(2, changed);
  expect(await differ()).toEqual([true, false, false]);
});

test('the directives that one file may change are those that only tune', () => {
  expect(groupWideNames.filter((name) => findOption(name)!.option.isHarmless).join(' '))
    .toMatch(/^maxmemory-samples( lfu-\S+| active-expire-effort| lazyfree-\S+| active-?defrag\S*)+$/);
});

test('a majority counts for each item, and apply needs none', async () => {
  const group = await PlayedSettings.with('maxmemory 4gb');
  await group.start(0, 'maxmemory 4mb\ntimeout 5');
  await group.start(1, 'maxmemory 3gb\ntimeout 5');
  expect([group.get('maxmemory'), group.get('timeout')]).toEqual([String(4 * 2 ** 30), '5']);
  await group.members[1]!.files.apply(anybody, false);
  await group.passSeconds(2);
  expect(group.get('maxmemory')).toBe(String(3 * 2 ** 30));
});

test("a new user gets neither a password nor a role from one member's file", async () => {
  const group = await PlayedSettings.with('');
  await group.start(0, 'role r +@all\nuser a on >pw role=r\nuser b on >typo +get');
  await group.start(1, 'role r +get\nuser a on >pw role=r\nuser b on >pw +get');
  expect(['role r', 'user a', 'user b'].map((name) => group.get(name))).toEqual([undefined, undefined, undefined]);
});

test('a witness with a short file is no second vote for a removal', async () => {
  const group = new PlayedSettings();
  for (const i of [0, 1, 2]) await group.start(i, i === 2 ? 'witness yes' : 'user app on >pw');
  await group.start(1, '');
  expect(group.accepts('app', 'pw')).toEqual(['pw']);
  await group.start(0, '');
  expect(group.accepts('app', 'pw')).toEqual([]);
});

test("one member's password file changes no login", async () => {
  const [group, paths] = [new PlayedSettings(), [0, 1, 2].map(() => fileWith('old'))];
  for (const i of [0, 1, 2]) await group.start(i, `requirepass-file ${paths[i]}`);
  for (const [i, accepted] of ['old', 'new'].entries()) {
    writeFileSync(paths[i]!, 'new');
    await group.passSeconds(3);
    expect(group.accepts('default', 'old', 'new')).toEqual([accepted]);
  }
});

test('a member with a password closes only its own port of an open group, until a second has it', async () => {
  const group = await PlayedSettings.with('');
  for (const i of [0, 1]) {
    expect(group.accepts('default', 'any')).toEqual(['any']);
    const member = serverWith('requirepass pw', group.members[i]!.dir);
    member.settings.insistOnPassword();
    await group.join(i, member);
    await group.passSeconds(2);
    expect([member.access.needsPassword, (await group.diff(i)).includes('apply requirepass')]).toEqual([true, i === 0]);
  }
  expect(group.accepts('default', 'any', 'pw')).toEqual(['pw']);
});

/** An open group whose primary alone was started with a password. */
async function groupWithClosedPrimary() {
  const group = await PlayedSettings.with('');
  const primary = serverWith('requirepass pw', group.members[0]!.dir);
  primary.settings.insistOnPassword();
  await group.join(0, primary);
  return { group, primary };
}

test("a primary's own password gets into no change of other settings, and into no backup", async () => {
  const { group, primary } = await groupWithClosedPrimary();
  const before = group.stored;
  await group.set({});
  await expect(group.set({ timeout: 'never' })).rejects.toThrow('timeout');
  expect(group.stored).toBe(before);
  await group.set({ timeout: '7', 'user app': 'on', 'passwords app': hashesOf(['pw']) });
  await group.set({ 'requirepass-second': 'second' });
  expect([group.get('timeout'), group.get('requirepass'), group.accepts('app', 'any', 'pw')]).toEqual(['7', '', ['pw']]);
  expect(group.accepts('default', 'any')).toEqual(['any']);
  expect([...primary.access.defaultUser.passwords].map((digest) => `#${digest}`)).toEqual([hashesOf(['pw'])]);
  expect(primary.backup.text()).toContain('user default on nopass');
});

test.each([
  [{ requirepass: 'pw' }, 'pw'],
  [{ requirepass: 'other' }, 'other'],
  [{ 'passwords default': hashesOf(['pw']) }, 'pw'],
])('%j closes the group of a primary that has its own password', async (change, password) => {
  const { group, primary } = await groupWithClosedPrimary();
  await group.set(change);
  expect(group.accepts('default', 'any', 'pw', 'other')).toEqual([password]);
  expect(primary.access.lines()).toEqual(group.members[2]!.access.lines());
});

test("a primary that cannot take a directive of the group does not hand its own value on", async () => {
  const group = await PlayedSettings.with('timeout 5');
  group.stored = { ...group.stored!, directives: { ...group.stored!.directives, timeout: 'of a later release' } };
  await group.members[0]!.settings.apply(group.stored);
  await group.set({ maxmemory: '400' });
  expect(group.stored.directives).toMatchObject({ maxmemory: '400', timeout: 'of a later release' });
});

test.each(['', 'user app on >pw', 'user default on nopass ~* &* +@all'])('the aclfile %j leaves requirepass in force', (text) => {
  const { access } = serverWith(`requirepass pw\naclfile ${fileWith(text)}`);
  const accepted = () => ['any', 'pw'].filter((word) => access.defaultUser.accepts(Buffer.from(word)));
  expect(accepted()).toEqual(['pw']);
  expect(access.load(undefined, access.resolveFile(Buffer.from(text)))).toBeUndefined();
  expect(accepted()).toEqual(['pw']);
});
