/** Backups and groups: one that is put into a running group is kept aside, and a new group begins with it. */
import { randomBytes } from 'node:crypto';
import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { canLimitFiles, limitFiles } from '../support/file-limit.ts';
import { isLong, sized } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { ask, claimPorts, detectsFailures, killMembers, nameAt, restart, settled, startMember } from './members.ts';

afterEach(killMembers);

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
  const config = { appendonly: 'yes', 'repl-diskless-sync-delay': '0' };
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
  await single.kill();
});

it('tells its log once, and its clients, that several members of a new group have keys', async () => {
  const backup = join(import.meta.dirname, '../formats/withheld/dump.rdb');
  const ports = await claimPorts(sized(2, 3));
  const [member] = await Promise.all(ports.map((port) =>
    startMember(port, ports, detectsFailures, { shards: 1, dir: dirWith(backup) }))) as [Server];
  const advice = `${ports.map(nameAt).join(' and ')} have keys. Start all but one on an empty directory`;
  await until('it has logged the advice', () => member.log.includes(advice));
  expect(await ask(member, 'SET', 'a', 1)).toMatchObject({ text: expect.stringContaining(advice) });
  expect(member.log.split(advice)).toHaveLength(2);
});

it.runIf(isLong && canLimitFiles)('does not replace a backup for which the disk has no room, until it has', async () => {
  const single = await startTessera({ shards: 1 });
  await ask(single, 'SET', 'restored', randomBytes(100_000));
  await ask(single, 'SAVE');
  const backup = join(single.dir, 'dump.rdb');
  const ports = await claimPorts(3);
  const config = { 'repl-diskless-sync-delay': '0' };
  const [primary, second, third] = await settled(await Promise.all(ports.map((port) => startMember(port, ports, config, { shards: 1 })))) as [Server, Server, Server];
  await ask(primary, 'MSET', 'a', 1, 'b', 2);

  // The disk is full before the process has got to its sync.
  await third.kill();
  const restored = await restart(third, { dir: dirWith(backup), awaitReady: false });
  limitFiles(restored, 50_000);
  await until('it tells why it does not copy the data', () => /the 1 keys here are from a backup.*cannot be kept in .*Make room/.test(restored.log));
  expect(await ask(restored, 'INFO', 'keyspace')).toContain('db0:keys=1,');
  expect(keptBy(restored)).toEqual([]);

  limitFiles(restored, 'unlimited');
  await settled([primary, second, restored]);
  expect(await ask(restored, 'INFO', 'keyspace')).toContain('db0:keys=2,');
  expect(readdirSync(restored.dir).filter((name) => name.includes('replaced'))).toHaveLength(1);
  copyFileSync(keptBy(restored)[0]!, backup);
  await ask(single, 'FLUSHALL');
  await ask(single, 'DEBUG', 'RELOAD', 'NOSAVE');
  expect(await ask(single, 'KEYS', '*')).toEqual(['restored']);
  await single.kill();
});
