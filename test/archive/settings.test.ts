/** Users and a group's settings come back with the data, from the archive and from files. */
import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { ask, claimPorts, killMembers, nameOf, settled, startMember, startMembers } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { makeDirectoryBucket } from './buckets.ts';
import { momentNow, startCluster, startWith, tessera, write } from './support.ts';

afterEach(killMembers);

async function startAlone(config: Record<string, string>, dir = makeTempDir()) {
  const ports = await claimPorts(1);
  return (await settled([await startMember(ports[0]!, ports, config, { shards: 1, dir })]))[0]!;
}

async function settingsOf(server: Server) {
  return [(await ask(server, 'ACL', 'LIST') as string[]).filter((line) => !line.startsWith('user default')), await ask(server, 'CONFIG', 'GET', 'timeout')];
}

async function change(server: Server) {
  await ask(server, 'ACL', 'SETROLE', 'reader', '~é:*', '+get');
  await ask(server, 'ACL', 'SETUSER', 'app', 'on', '>app-word', '(~b +set)', 'role=reader');
  await ask(server, 'CONFIG', 'SET', 'timeout', 700);
  return await settingsOf(server);
}

test('a group that heals itself has what was set after the last write, and so has one that is restored from a backup', async () => {
  const config = { ...makeDirectoryBucket().config, 'archive-restore-if-empty': 'yes', requirepass: 'group-word' };
  const lost = await startAlone(config);
  await write(lost, 'SET', 'a', 1);
  const settings = await change(lost);
  await lost.stop();
  const healed = isLong ? (await startMembers(config))[1] : await startAlone(config);
  expect([await ask(healed, 'GET', 'a'), await settingsOf(healed)]).toEqual(['1', settings]);

  const file = join(makeTempDir(), 'backup.rdb');
  await tessera('group', 'backup', nameOf(healed), file, '--pass', 'group-word');
  expect(readFileSync(file, 'latin1')).not.toContain('-word');
  const other = await startAlone({});
  expect(await tessera('group', 'restore', nameOf(other), file)).toEqual({ code: 0, text: expect.stringContaining('has got role reader, user app') });
  expect(await settingsOf(other)).toEqual(settings);
});

test('only a user who may run ACL LIST gets the users, and another who waits for a snapshot beside it is warned', async () => {
  const server = await startAlone({ 'repl-diskless-sync-delay': '600', 'repl-diskless-sync-max-replicas': '2' });
  const outcomes = await Promise.all(['-acl|list', '+acl|list'].map(async (rule, i) => {
    const [user, path] = [`saver${i}`, join(makeTempDir(), 'backup.rdb')];
    await ask(server, 'ACL', 'SETUSER', user, 'on', '>word', '+sync', '+replconf', rule);
    const { code, text } = await tessera('backup', nameOf(server), path, '--user', user, '--pass', 'word');
    return [code, readFileSync(path).includes('tessera-settings'), /WARNING: (.*)/.exec(text)?.[1]];
  }));
  expect(outcomes).toEqual([[0, false, 'the backup has no users and settings, since the user saver0 lacks +acl|list.'], [0, true, undefined]]);
  await until('the log says so', () => server.log.includes('without the users and settings'));
});

test.runIf((process.umask() & 0o044) === 0)('no file with data is world-readable', async () => {
  const dir = makeTempDir();
  const server = await startTessera({ shards: 1, dir, config: { appendonly: 'yes' } });
  const modeOf = (name: string) => statSync(join(dir, name)).mode & 0o777;
  const savedMode = () => ask(server, 'SAVE').then(() => modeOf('dump.rdb'));
  await ask(server, 'SET', 'key', 'value');
  expect(await savedMode()).toBe(0o640);
  const logs = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.aof'));
  expect(new Set(logs.map(modeOf))).toEqual(new Set([0o640]));
  chmodSync(join(dir, 'dump.rdb'), 0o644);
  expect(await savedMode()).toBe(0o640);
  chmodSync(join(dir, 'dump.rdb'), 0o600);
  expect(await savedMode()).toBe(0o600);
});

test.runIf(isLong)('a moment has the users that it had, in a file, a running group, a standby and each node of a cluster', async () => {
  const bucket = makeDirectoryBucket();
  const source = await startAlone(bucket.config);
  await write(source, 'SET', 'a', 1);
  const standby = await startWith(bucket, { 'archive-standby': 'yes' });
  const settings = await change(source);
  await until('the standby has the user', async () => String(await ask(standby, 'ACL', 'USERS')) === 'app,default');
  const restore = ['restore', ...bucket.words, '--at', await momentNow()];
  await ask(source, 'ACL', 'SETUSER', 'app', 'off');
  await ask(source, 'CONFIG', 'SET', 'timeout', 0);
  await write(source, 'SET', 'a', 2);

  const dir = makeTempDir();
  await tessera(...restore, '--output', join(dir, 'dump.rdb'));
  expect(await settingsOf(await startAlone({ appendonly: 'yes' }, dir))).toEqual(settings);
  expect((await tessera(...restore, '--into', nameOf(source), '--replace')).text).toContain('without --settings replace: user app, timeout');
  await tessera(...restore, '--into', nameOf(source), '--settings', 'replace');
  expect(await settingsOf(source)).toEqual(settings);
  const nodes = await startCluster(2, {});
  await tessera('cluster', 'restore', nameOf(nodes[0]!), join(dir, 'dump.rdb'));
  for (const node of nodes) expect(await settingsOf(node)).toEqual([settings[0], ['timeout', '0']]);
});
