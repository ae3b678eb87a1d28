/** Backups and groups: one that is put into a running group is kept aside, and a new group begins with it. */
import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, restart, settled, startMember } from './members.ts';

function dirWith(backup: string) {
  const dir = makeTempDir();
  copyFileSync(backup, join(dir, 'dump.rdb'));
  return dir;
}

const keptBy = ({ dir }: Server) => readdirSync(dir).filter((name) => name.startsWith('replaced-')).map((name) => join(dir, name));

it('keeps a backup aside that is put into one member, and nothing of a member that has only crashed', async () => {
  const single = await startTessera({ shards: 1 });
  await ask(single, 'SET', 'restored', 'yes');
  await ask(single, 'SAVE');
  const backup = join(single.dir, 'dump.rdb');
  const ports = await claimPorts(3);
  const config = { appendonly: 'yes', 'group-timeout': '3000', 'repl-diskless-sync-delay': '0' };
  const [primary, second, third] = await settled(await Promise.all(ports.map((port, i) =>
    startMember(port, ports, config, { shards: 1, ...(i === 2 ? { dir: dirWith(backup) } : {}) })))) as [Server, Server, Server];
  expect(await ask(primary, 'GETDEL', 'restored')).toBe('yes');
  await ask(primary, 'SET', 'later', 'yes');

  await second.kill();
  const crashed = await restart(second);
  await until('it has copied the data', () => crashed.log.includes('Finished with success'));
  await settled([primary, crashed, third]);
  expect(keptBy(crashed)).toEqual([]);

  await third.kill();
  const restored = await restart(third, { dir: dirWith(backup) });
  await until('it has copied the data', () => restored.log.includes('Finished with success'));
  expect(restored.log).toContain("The keys of dump.rdb do not become the group's data");
  const [kept] = keptBy(restored) as [string];
  expect(restored.log).toContain(kept);
  await ask(single, 'FLUSHALL');
  copyFileSync(kept, backup);
  await ask(single, 'DEBUG', 'RELOAD', 'NOSAVE');
  expect(await ask(single, 'KEYS', '*')).toEqual(['restored']);
});
