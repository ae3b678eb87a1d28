/** What has changed in a member's files takes effect in its group, and nothing else. */
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { digestsOf, hashesOf } from '../../../src/server/settings/items.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { PlayedSettings, serverWith } from './played-settings.ts';

const anybody = undefined as never;

function fileWith(text: string) {
  const path = join(makeTempDir(), 'file');
  writeFileSync(path, text);
  return path;
}

test('a change counts once, with the first member that has it, and so does its rollback', async () => {
  const group = await PlayedSettings.with('timeout 1');
  await group.start(2, 'timeout 2');
  await group.start(1, 'timeout 1');
  expect([group.get('timeout'), await group.diff(1), await group.diff(2)]).toEqual(['2', ['apply timeout'], []]);
  await group.start(2, 'timeout 1');
  expect(group.get('timeout')).toBe('1');
  await group.start(2, 'timeout 2');
  await group.set({ timeout: '3' });
  await group.roll('timeout 2');
  expect(group.get('timeout')).toBe('3');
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

test('a higher maxmemory waits for the member with the least memory, and a lower one does not', async () => {
  const group = await PlayedSettings.with('maxmemory 75');
  for (const i of [2, 1, 0]) {
    expect(group.get('maxmemory')).toBe('75');
    await group.start(i, 'maxmemory 300', undefined, { memoryBytes: 400 });
  }
  expect(group.get('maxmemory')).toBe('300');
  await group.start(2, 'maxmemory 75', undefined, { memoryBytes: 800 });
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

test('an upgrade keeps what runs, and under an earlier primary only the password changes', async () => {
  const group = await PlayedSettings.with('requirepass old\ntimeout 1');
  await group.set({ timeout: '2' });
  Object.assign(group, { hasEarlierPrimary: true, stored: { ...group.stored, declared: undefined } });
  const rest = `timeout 1\nrole r +get\nuser app on role=r\nuser-password-file app ${fileWith('pw')}`;
  await group.roll(`requirepass old\n${rest}`, makeTempDir);
  await group.roll(`requirepass new\ngroup-name shop\n${rest}`);
  expect([group.get('requirepass'), group.get('group-name')]).toEqual(['new', 'mymaster']);
  group.hasEarlierPrimary = false;
  await group.passSeconds(2);
  expect([await group.diff(), group.accepts('app', 'pw')]).toEqual([['apply timeout'], ['pw']]);
});

test('a file that is two changes behind brings no password back, and a rollback of all files does', async () => {
  const group = await PlayedSettings.with('requirepass one');
  for (const word of ['two', 'three']) await group.start(0, `requirepass ${word}`);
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

test('a new group whose first primary has an empty aclfile gets the users of another member', async () => {
  const group = new PlayedSettings();
  for (const i of [0, 1, 2]) await group.start(i, `aclfile ${fileWith(i === 0 ? '' : 'user default on >pw')}`);
  expect(group.accepts('default', 'pw', 'any')).toEqual(['pw']);
});

test('the primary refuses a lockout that a member of an earlier release sends', async () => {
  const group = await PlayedSettings.with('user default off\nuser admin on >pw');
  const declaration = JSON.stringify({ mode: 'changed', names: ['user admin', 'passwords admin'], files: {} });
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

test("a rotation that a member of an earlier release brings wins over its aclfile's line", async () => {
  const group = await PlayedSettings.with('requirepass old');
  const files = { requirepass: 'new', 'passwords default': hashesOf(['old']) };
  await group.members[0]!.files.take(anybody, JSON.stringify({ mode: 'changed', names: ['requirepass'], files }));
  expect(group.accepts('default', 'old', 'new')).toEqual(['new']);
});
