/** The files of a running group: restarts, `tessera group diff` and `apply`, and the warning. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { tessera } from '../archive/support.ts';
import { say } from '../forward/support.ts';
import { open } from '../group-clients/support.ts';
import { isLong } from '../support/long-run.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { ask, killMembers, nameOf, restart, settled, startMembers } from './members.ts';

afterEach(killMembers);

test('edited files are a warning until apply or the restart of a majority puts them in force', async () => {
  const include = join(makeTempDir(), 'shared.conf');
  writeFileSync(include, 'maxmemory 1gb\narchive-retention 7d\n');
  const [primary, replica, witness] = await startMembers({ include, shards: '1' }, { witness: 'yes' });
  const setting = async (name: string) => (await ask(primary, 'CONFIG', 'GET', name) as string[])[1];

  writeFileSync(include, 'maxmemory 2gb\narchive-retention 90d\nuser gone on\n');
  await replica.kill();
  const restarted = await restart(replica);
  await until('the change waits', () => restarted.log.includes('is held back'));
  expect([await setting('archive-retention'), await setting('maxmemory')]).toEqual(['7d', '1073741824']);
  await witness.kill();
  await restart(witness);
  await until('the group has the new retention', async () => await setting('archive-retention') === '90d');
  // A witness leaves a higher maxmemory to the members with data, so that change may come second.
  await until('the group has the new limit', async () => await setting('maxmemory') === '2147483648');

  await settled([primary, restarted]);
  writeFileSync(include, 'user app on sesame\n');
  expect(await tessera('group', 'restart', nameOf(primary), '--dry-run'))
    .toEqual({ code: 1, text: expect.stringMatching(/would not start again: .* line 1 .* the rule 's\.\.\.'/) });
  for (const line of ['new-directive 1', 'user app +newcommand', 'appendfsync sometimes']) {
    writeFileSync(include, line);
    expect(await tessera('group', 'restart', nameOf(primary), '--dry-run')).toEqual({ code: 0, text: expect.stringContaining('starts again only if') });
  }

  writeFileSync(include, 'maxmemory 2gb\narchive-retention 30d\nuser äpp on >word +get\nrequirepass sesame\n');
  const diff = await tessera('group', 'diff', nameOf(primary));
  expect(diff).toEqual({ code: 1, text: expect.stringContaining('  archive-retention\n    running: 90d\n    files:   30d\n') });
  expect(diff.text).not.toContain('sesame');
  await settled([primary, restarted]);
  expect(await tessera('group', 'status', nameOf(primary))).toEqual({ code: 0, text: expect.stringMatching(/Warning: .* files differ from what runs/) });
  expect(await tessera('group', 'apply', nameOf(restarted))).toEqual({ code: 0, text: expect.stringContaining('archive-retention: 90d → 30d') });
  expect(await say(await open(primary), 'AUTH sesame', 'INFO group', 'ACL GETUSER gone', 'AUTH äpp word'))
    .toEqual(['+OK', expect.stringContaining('group_files_differences:0'), '$-1', '+OK']);
});

test.runIf(isLong)("apply succeeds while other members' files differ, and says where a wrong user is", async () => {
  const include = join(makeTempDir(), 'own.conf');
  writeFileSync(include, 'maxmemory 2gb\n');
  const stale = join(makeTempDir(), 'stale.conf');
  writeFileSync(stale, 'maxmemory 2gb\n');
  const [primary] = await startMembers({ include, shards: '1' }, { include: stale, witness: 'yes' });
  writeFileSync(include, 'maxmemory 1gb\nuser x on +nonsense\n');
  expect(await tessera('group', 'apply', nameOf(primary))).toEqual({ code: 1, text: expect.stringContaining(`user 'x' at line 2 of ${include}`) });
  writeFileSync(include, 'maxmemory 1gb\nuser x on +get\n');
  const applied = await tessera('group', 'apply', nameOf(primary));
  expect(applied).toEqual({ code: 0, text: expect.stringContaining("Other members' files still differ") });
  expect(applied.text).not.toContain('tessera group apply');
  writeFileSync(include, 'maxmemory 2gb\nuser x on +get\n');
  expect((await tessera('group', 'apply', nameOf(primary))).text).not.toContain('is in force');
});
