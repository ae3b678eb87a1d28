/** The users and settings that a roster, a snapshot and an archive of an earlier release have. */
import { copyFileSync, cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { readStateFile } from '../../src/server/group/state-file.ts';
import { digestsOf } from '../../src/server/settings/items.ts';
import { ask, claimPorts, killMembers, restart, settled, startMember } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';

afterEach(killMembers);

const folder = join(import.meta.dirname, 'group-declared');

test('a roster says what was taken from files', () => {
  const { declared, revision } = readStateFile(join(folder, 'group-6379.json'))!.roster.settings!;
  expect([declared!['timeout'], revision]).toEqual([digestsOf(new Map([['timeout', '1']])).get('timeout'), 2]);
});

test.each(['snapshot', 'archive'])('a new group gets them from the %s', async (source) => {
  const [ports, dir, archive] = [await claimPorts(1), makeTempDir(), makeTempDir()];
  if (source === 'snapshot') copyFileSync(join(folder, 'dump.rdb'), join(dir, 'dump.rdb'));
  else cpSync(join(folder, 'archive'), archive, { recursive: true });
  const config = { requirepass: 'old', 'archive-url': `file://${archive}`, 'archive-restore-if-empty': 'yes' };
  const member = await startMember(ports[0]!, ports, config, { dir, shards: 1 });
  await settled([member]);
  expect([await ask(member, 'GET', 'a'), await ask(member, 'CONFIG', 'GET', 'archive-retention'), await ask(member, 'AUTH', 'app', 'word')])
    .toEqual(['1', ['archive-retention', '90d'], 'OK']);
});

test.runIf(isLong).each(['yes', 'no'])('they outlast a restart before the group has formed, with appendonly %s', async (appendonly) => {
  const [ports, dir] = [await claimPorts(2), makeTempDir()];
  const kept = join(dir, 'appendonlydir', 'tessera.settings');
  copyFileSync(join(folder, 'dump.rdb'), join(dir, 'dump.rdb'));
  const config = { appendonly };
  const first = await startMember(ports[0]!, ports, { ...config, save: '3600 1' }, { dir, shards: 1 });
  await first.stop();
  expect(existsSync(kept) && readFileSync(kept, 'latin1')).toBe(appendonly === 'yes' && readFileSync(join(folder, 'tessera.settings'), 'latin1'));
  const [primary] = await settled(await Promise.all([restart(first), startMember(ports[1]!, ports, config, { shards: 1 })]));
  expect([await ask(primary!, 'GET', 'a'), await ask(primary!, 'AUTH', 'app', 'word'), existsSync(kept)]).toEqual(['1', 'OK', false]);
});
