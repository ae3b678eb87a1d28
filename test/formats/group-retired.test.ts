/** The files of a member whose group has the password `b`, and has retired `c`. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeTempDir } from '../support/temp-dir.ts';
import { PlayedSettings, serverWith } from '../unit/server/played-settings.ts';

test.each(['group-6379.json', 'group-6379.applied'])('%s has the users and the retired passwords', async (name) => {
  const [dir, group] = [makeTempDir(), new PlayedSettings()];
  copyFileSync(join(import.meta.dirname, 'group-retired', name), join(dir, name));
  const member = serverWith('', dir);
  await member.recall();
  await group.join(0, member);
  for (const i of [1, 2]) await group.start(i, 'requirepass b');
  await group.start(1, 'requirepass c');
  expect([group.accepts('default', 'b', 'c'), group.accepts('app', 'x')]).toEqual([['b'], ['x']]);
});
