/** The file of a member whose group has changed its password to `u3`. The third member is of an earlier release. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readStateFile } from '../../src/server/group/state-file.ts';
import { serverWith } from '../unit/server/played-settings.ts';

test('a roster with cutoffs opens, and puts them in force', async () => {
  const state = readStateFile(join(import.meta.dirname, 'group-cutoffs/group-21001.json'));
  const { settings, access } = serverWith('');
  await settings.apply(state!.roster.settings);
  expect(access.defaultUser.accepts(Buffer.from('u3'))).toBe(true);
  expect(settings.cutoffs).toEqual({
    revision: 11,
    uptimesMs: { da750d0e0cd4b3184573e6d78f514d690915f514: 81822, '2e1ff8210f753fcacca9d6e5f8434eeff6363d1c': 13734 },
  });
});
