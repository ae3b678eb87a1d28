/** The default user's password need not be that of `requirepass`. Directives must then neither remove it nor bring an older one back. */
import { describe, expect, test } from 'vitest';
import { changeItems, setDirectives } from '../../../src/server/settings/running-items.ts';
import { serverWith } from './played-settings.ts';

type Server = ReturnType<typeof serverWith>;

const accepted = ({ access }: Server) => ['any', 'old', 'own', 'two', 'three'].filter((word) => access.defaultUser.accepts(Buffer.from(word)));

function withOwnPassword(text = '') {
  const server = serverWith(text);
  server.access.setUser('default', ['resetpass', '>own']);
  return server;
}

describe.each([
  ['CONFIG SET', (server: Server, value: string) => setDirectives(server.config, [['requirepass-second', value]])],
  ["a member's files", (server: Server, value: string) => changeItems(server, new Map([['requirepass-second', value]]))],
])('a second password from %s', (_, setSecond) => {
  test.each(['', 'requirepass old', 'requirepass own'])('comes and goes beside the one in force (%j)', async (text) => {
    const server = withOwnPassword(text);
    const seen = [];
    for (const value of ['two', 'three', '', 'own', '']) {
      await setSecond(server, value);
      seen.push(accepted(server).join(' '));
    }
    expect(seen).toEqual(['own two', 'own three', 'own', 'own', 'own']);
  });

  test('locks nobody out of a server without a password', async () => {
    const server = serverWith('');
    await setSecond(server, 'two');
    expect(server.access.needsPassword).toBe(false);
  });
});

test('a start warns of a second password that a line replaces', () => {
  expect(serverWith('user default on >own\nrequirepass-second two').warnings).toEqual([expect.stringContaining('requirepass-second has no effect')]);
  expect(serverWith('requirepass own\nrequirepass-second two').warnings).toEqual([]);
});

test('a second password without a first is refused, at the start and later', async () => {
  const server = serverWith('requirepass own\nrequirepass-second two');
  await expect(setDirectives(server.config, [['requirepass', '']])).rejects.toThrow('would let everybody in');
  expect(accepted(server)).toEqual(['own', 'two']);
  await setDirectives(server.config, [['requirepass', ''], ['requirepass-second', '']]);
  expect(server.access.needsPassword).toBe(false);
  expect(() => serverWith('requirepass-second two')).toThrow('would let everybody in');
});

test('a refused CONFIG SET leaves the password alone', async () => {
  const server = withOwnPassword();
  server.config.onChange(['timeout'], () => Promise.reject(new Error('refused')));
  await expect(setDirectives(server.config, [['requirepass', 'two'], ['timeout', '1']])).rejects.toThrow('refused');
  expect(accepted(server)).toEqual(['own']);
});

test.each(['', ' +unknown'])("a member is never open while it takes a group's hash in the place of requirepass (further rules: %j)", async (rules) => {
  const [member, settings] = [serverWith('requirepass old'), withOwnPassword('user default on >own\nrequirepass-second two').settings.current()];
  const wasClosed: boolean[] = [];
  member.config.onChange(['requirepass', 'requirepass-second'], () => void wasClosed.push(member.access.needsPassword));
  await member.settings.apply({ ...settings, users: settings.users.map((line) => line + rules) });
  expect([wasClosed, accepted(member)]).toEqual([[true, true], ['own']]);
});
