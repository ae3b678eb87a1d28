/** Which users and settings come back with the data. */
import { expect, test } from 'vitest';
import { PlayedSettings, serverWith } from './played-settings.ts';

const files = 'requirepass first-word\ntimeout 1\ngroup-name shop\nuser filed on >pw';

async function savedAfter(items: Record<string, string | undefined>) {
  const group = await PlayedSettings.with(files);
  await group.set({ timeout: '2', 'user made': 'on +get', ...items });
  return { group, text: group.members[0]!.backup.text() };
}

test.each([
  ['the same files', files, true, ['2', 'shop', true, ['second-word']]],
  ['changed files', 'requirepass third-word\ntimeout 3', true, ['3', 'mymaster', false, ['third-word']]],
  ['files without the password', '', true, ['0', 'mymaster', true, ['second-word']]],
  ['the files of another deployment', 'requirepass first-word\ngroup-name test', false, ['2', 'test', true, ['first-word']]],
])('a new group with %s', async (_, own, isOwn, expected) => {
  const { text } = await savedAfter({ requirepass: 'second-word' });
  expect(text).not.toContain('-word');
  const group = await PlayedSettings.with(own);
  await group.members[0]!.backup.restore(text, isOwn);
  await group.roll(own);
  const passwords = group.accepts('default', 'first-word', 'second-word', 'third-word');
  expect([group.get('timeout'), group.get('group-name'), group.get('user filed') !== undefined, passwords]).toEqual(expected);
  expect(group.get('user made')).toContain('+get');
});

test('a group that has kept its roster takes the saved settings only if they are newer', async () => {
  const [{ group, text }, { group: older }] = [await savedAfter({}), await savedAfter({})];
  await group.set({ 'user made': undefined });
  await group.members[0]!.backup.restore(text, true);
  await older.members[0]!.backup.restore(group.members[0]!.backup.text(), true);
  expect([group.get('user made'), older.get('user made'), older.get('requirepass')]).toEqual([undefined, undefined, 'first-word']);
});

test('a setting that does not fit is left out with a warning', async () => {
  const [{ text }, group] = [await savedAfter({}), await PlayedSettings.with('')];
  await group.members[0]!.backup.restore(text.replace('"timeout":"2"', '"timeout":"soon"'), false);
  expect(await group.diff()).toEqual(['prune group-name', 'prune user filed', 'prune user made']);
  expect(group.members[0]!.warnings).toEqual([expect.stringMatching(/^Can't restore timeout/)]);
});

test('a standby follows the users that its own files do not name', async () => {
  const { group, text } = await savedAfter({});
  const { backup, access } = serverWith('user filed off');
  const users = () => access.listedUsers().map(({ name, isOn }) => `${name} ${isOn}`);
  await backup.restore(text, false);
  expect([users(), access.needsPassword]).toEqual([['default true', 'filed false', 'made true'], false]);
  await group.set({ 'user made': undefined });
  await backup.restore(group.members[0]!.backup.text(), false);
  expect(users()).toEqual(['default true', 'filed false']);
  expect(serverWith('requirepass pw').backup.text()).toBe('');
});
