/** The files of a member whose group has `requirepass` from its file, and `requirepass-second` from CONFIG SET. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { printStateFile, readStateFile } from '../../src/server/group/state-file.ts';
import { ask, claimPorts, killMembers, nameAt, startMember } from '../group/members.ts';
import { makeTempDir } from '../support/temp-dir.ts';

afterEach(killMembers);

const stored = (extension: string) => join(import.meta.dirname, `group-hashes/group-9501.${extension}`);

test('both passwords are in force, although the files have only their hashes', async () => {
  const [[port], dir] = [await claimPorts(1), makeTempDir()];
  const [name, former] = [nameAt(port!), readStateFile(stored('json'))!.roster];
  const roster = { ...former, origin: name, primary: name, members: [name], inSync: [`0@${name}`] };
  writeFileSync(join(dir, `group-${port}.json`), printStateFile(name, { epoch: roster.epoch, votedFor: name, roster }));
  writeFileSync(join(dir, `group-${port}.applied`), readFileSync(stored('applied')));
  const member = await startMember(port!, [port!], { requirepass: 'first-password' }, { dir, shards: 1 });
  const logins = ['first-password', 'second-password', 'another'].map((password) => ask(member, 'AUTH', password));
  expect(await Promise.all(logins)).toEqual(['OK', 'OK', { text: expect.stringContaining('WRONGPASS') }]);
});
