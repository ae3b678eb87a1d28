/** An archive has one owner, and a start never goes back. The tests mostly wait for heartbeats, so they run side by side. */
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { placeOf, readOwnership } from '../../src/server/archive/owner-file.ts';
import { ask, startMember, startMembers } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { makeBucket, makeDirectoryBucket } from './buckets.ts';
import { infoOf, inState, startWith, tessera, uploaded, write } from './support.ts';

const healing = { 'archive-restore-if-empty': 'yes' };

function copyOf(server: Server): string {
  const dir = makeTempDir('copy');
  cpSync(server.dir, dir, { recursive: true });
  return dir;
}

const keptAside = ({ dir }: Server): string[] => readdirSync(dir).filter((name) => name.startsWith('replaced-'));

describe.concurrent('beside an owner that is alive', () => {
  test('a copy of its directory and an empty server are refused, also once it has stopped', async () => {
    const bucket = isLong ? await makeBucket() : makeDirectoryBucket();
    const owner = await startWith(bucket);
    await write(owner, 'SET', 'a', 1);
    await ask(owner, 'SAVE');
    const [copy, empty] = await Promise.all([startWith(bucket, {}, copyOf(owner)), startWith(bucket, healing)]);
    for (const other of [copy, empty]) expect((await inState(other, 'refused')).get('archive_error')).toContain('the data here is a copy');
    await write(owner, 'INCR', 'a');
    await Promise.all([owner.stop(), copy.kill(), empty.kill()]);
    const again = await startWith(bucket, {}, copy.dir);
    await inState(again, 'refused');
    await tessera('archive', 'release', ...bucket.words);
    await uploaded(again);
    await again.kill();
  });

  test.runIf(isLong)('a copy of a cluster is refused', async () => {
    const [bucket, config] = [makeDirectoryBucket(), { 'cluster-enabled': 'yes' }];
    const owner = await startWith(bucket, config);
    await ask(owner, 'CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    await until('it takes writes', async () => await ask(owner, 'SET', 'a', 1) === 'OK');
    await uploaded(owner);
    await ask(owner, 'SAVE');
    const copy = await startWith(bucket, config, copyOf(owner));
    expect((await inState(copy, 'refused')).get('archive_error')).toContain('the data here is a copy');
    await write(owner, 'INCR', 'a');
    await Promise.all([owner.kill(), copy.kill()]);
  });
});

describe.concurrent('while the owner is down', () => {
  test('a copy of its directory or its snapshot is refused, and the owner goes on', async () => {
    const bucket = makeDirectoryBucket();
    const owner = await startWith(bucket, { save: '3600 1' });
    await write(owner, 'SET', 'a', 1);
    await owner.stop();
    const bare = makeTempDir('copy');
    cpSync(join(owner.dir, 'dump.rdb'), join(bare, 'dump.rdb'));
    for (const dir of [copyOf(owner), bare]) {
      for (const config of [{}, healing]) {
        const copy = await startWith(bucket, config, dir);
        expect((await inState(copy, 'refused')).get('archive_error')).toContain('the data here is a copy');
        await copy.kill();
      }
    }
    const again = await startWith(bucket, {}, owner.dir);
    await write(again, 'INCR', 'a');
    await again.kill();
  });

  test('a replica whose directory has moved takes over, since it has followed the owner', async () => {
    const bucket = makeDirectoryBucket();
    const owner = await startWith(bucket, { 'repl-diskless-sync-delay': '0' });
    await write(owner, 'SET', 'a', 1);
    await ask(owner, 'SAVE');
    const dir = copyOf(owner);
    const replica = await startWith(bucket, { replicaof: `127.0.0.1 ${owner.address.port}`, save: '3600 1' }, dir);
    await until('it knows that it follows the owner', () => readOwnership(dir)!.flags.includes(placeOf(dir)));
    await owner.stop();
    await replica.stop();
    const moved = await startWith(bucket, {}, dir);
    await write(moved, 'INCR', 'a');
    expect((await infoOf(moved)).get('archive_state')).toBe('uploading');
    await moved.kill();
  });

  test('a copy of all members of a group is refused, also after a failover', async () => {
    const config = { ...makeDirectoryBucket().config, appendonly: 'yes', shards: '1' };
    const members = await startMembers(config);
    await write(members[0], 'SET', 'a', 1);
    await Promise.all(members.map((member) => member.kill()));
    const ports = members.map(({ address }) => address.port);
    const copies = await Promise.all(members.map((each, i) => startMember(ports[i]!, ports, config, { dir: copyOf(each) })));
    const refused = async (other?: Server) => await until('a primary is refused', async () => {
      const states = await Promise.all(copies.map(async (copy) => (await infoOf(copy)).get('archive_state')));
      return copies.find((copy, i) => copy !== other && states[i] === 'refused');
    });
    const first = await refused();
    await until('it hands over', async () => await ask(first, 'GROUP', 'FAILOVER') === 'OK');
    expect((await infoOf(await refused(first))).get('archive_error')).toContain('the data here is a copy');
    await Promise.all(copies.map((copy) => copy.kill()));
  });
});

describe.concurrent('a start', () => {
  test('rolls an older dump forward, and a promoted standby starts as a primary with its writes', async () => {
    const bucket = makeDirectoryBucket();
    const first = await startWith(bucket, healing);
    await write(first, 'INCR', 'n');
    await ask(first, 'SAVE');
    await write(first, 'INCR', 'n');
    await first.kill();
    const config = { 'archive-standby': 'yes', appendonly: 'yes' };
    const [second, standby] = await Promise.all([startWith(bucket, healing, first.dir), startWith(bucket, config)]);
    expect([await ask(second, 'INCR', 'n'), keptAside(second)]).toEqual([3, []]);
    await second.stop();
    await until('the standby has all writes', async () => await ask(standby, 'GET', 'n') === '3');

    bucket.setDown(true);
    expect([await ask(standby, 'REPLICAOF', 'NO', 'ONE'), await ask(standby, 'INCR', 'n')]).toEqual(['OK', 4]);
    await standby.kill();
    bucket.setDown(false);
    const promoted = await startWith(bucket, config, standby.dir);
    expect(await ask(promoted, 'INCR', 'n')).toBe(5);
    await uploaded(promoted);
    await promoted.kill();
  });

  test.runIf(isLong)('of a promoted standby without files takes its writes from the archive', async () => {
    const [bucket, config] = [makeDirectoryBucket(), { 'archive-standby': 'yes' }];
    const first = await startWith(bucket);
    await write(first, 'INCR', 'n');
    const standby = await startWith(bucket, config);
    await ask(standby, 'REPLICAOF', 'NO', 'ONE');
    await write(standby, 'INCR', 'n');
    expect((await inState(first, 'refused')).get('archive_error')).toContain('another server has taken it over');
    await Promise.all([first.kill(), standby.stop()]);
    const promoted = await startWith(bucket, config, standby.dir);
    expect(await ask(promoted, 'INCR', 'n')).toBe(3);
    await uploaded(promoted);
    expect(promoted.log).not.toContain('Uploads wait');
    await promoted.kill();
  });

  test('keeps an AOF that is as new as the archive or newer, and rolls an older one forward', async () => {
    const [bucket, config] = [makeDirectoryBucket(), { ...healing, appendonly: 'yes' }];
    const first = await startWith(bucket, config);
    await write(first, 'INCR', 'n');
    const older = copyOf(first);
    await write(first, 'INCR', 'n');
    const equal = copyOf(first);
    await ask(first, 'CONFIG', 'SET', 'archive-interval', 3600);
    await ask(first, 'INCR', 'n');
    await first.kill();
    const found = [];
    for (const dir of [older, equal, first.dir]) {
      const place = makeDirectoryBucket();
      cpSync(bucket.directory, place.directory, { recursive: true });
      const server = await startWith(place, config, dir);
      found.push([await ask(server, 'GET', 'n'), keptAside(server).length]);
      await server.kill();
    }
    expect(found).toEqual([['2', 1], ['2', 0], ['3', 0]]);
  });

  test.runIf(isLong)('rolls a dump from before the archive forward, or uploads nothing if it could not read the archive', async () => {
    const [bucket, plain] = [makeDirectoryBucket(), await startTessera({ shards: 1 })];
    await ask(plain, 'INCR', 'n');
    await ask(plain, 'SAVE');
    const savedMs = Date.now();
    await plain.kill();
    const first = await startWith(bucket, healing, plain.dir);
    await until('the second of the dump is over', () => Date.now() > savedMs + 1000);
    await write(first, 'INCR', 'n');
    await first.stop();
    bucket.setDown(true);
    const blind = await startWith(bucket, healing, copyOf(first));
    bucket.setDown(false);
    await inState(blind, 'refused');
    const second = await startWith(bucket, healing, first.dir);
    expect([await ask(blind, 'GET', 'n'), await ask(second, 'GET', 'n')]).toEqual(['1', '2']);
    await Promise.all([blind.kill(), second.kill()]);
  });
});
