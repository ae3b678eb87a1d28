/** A disk that is full or takes no writes, and a process that is killed, while snapshots and compacted files are written. */
import { globSync, readdirSync, readFileSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, describe, expect, test } from 'vitest';
import { isLong, sized } from '../../support/long-run.ts';
import type { RespClient } from '../../support/resp-client.ts';
import type { Server } from '../../support/server.ts';
import { setWritable, smallDisk } from '../../support/small-disk.ts';
import { connect, startTessera, type StartOptions } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const running: Server[] = [];
afterEach(async () => void (await Promise.all(running.splice(0).map((server) => server.kill()))));

async function start(options: StartOptions): Promise<{ server: Server; client: RespClient }> {
  const server = await startTessera({ shards: 2, ...options });
  running.push(server);
  return { server, client: await connect(server, 'tcp', 60_000) };
}

async function persistenceOf(client: RespClient): Promise<Record<string, string>> {
  const text = String(await client.call('INFO', 'persistence'));
  return Object.fromEntries(text.split('\r\n').map((line) => line.split(':') as [string, string]));
}

/** Fills the disk but for `freeBytes`. */
function fill(dir: string, freeBytes: number): void {
  const { bavail, bsize } = statfsSync(dir);
  writeFileSync(join(dir, 'ballast'), Buffer.alloc(bavail * bsize - freeBytes));
}

/** Begins a snapshot, and looks in each turn whether it is being written. Returns false if it was complete before anybody has looked. */
async function catchSnapshot(dir: string, client: RespClient): Promise<boolean> {
  const former = statSync(join(dir, 'dump.rdb')).ino;
  await client.call('BGSAVE');
  while (statSync(join(dir, 'dump.rdb')).ino === former) {
    if (readdirSync(dir).some((name) => name.startsWith('temp-'))) return true;
    await nextTurn();
  }
  return false;
}

const disk = smallDisk(24);

describe.skipIf(disk === undefined)('on a disk that is full', () => {
  const dir = disk!;

  test.each([
    ['full', /No space left on device/, () => fill(dir, 500_000), () => rmSync(join(dir, 'ballast'))],
    ['read-only', /Read-only file system/, () => setWritable(dir, false), () => setWritable(dir, true)],
  ])('(%s) the last good snapshot and the data stay, and whoever asks is told why', async (_, reason, spoil, mend) => {
    const { server, client } = await start({ dir, config: { save: '3600 1' } });
    await client.pipeline([['CONFIG', 'SET', 'rdbcompression', 'no'], ['DEBUG', 'POPULATE', '2000', 'key', '1000'], ['SAVE'], ['SET', 'later', '1']]);
    const good = readFileSync(join(dir, 'dump.rdb'));
    spoil();
    expect(String(await client.callRaw('SAVE'))).toBe('-ERR\r\n');
    expect(await persistenceOf(client)).toMatchObject({ rdb_last_bgsave_status: 'err' });
    expect(String(await client.callRaw('SET', 'refused', '1'))).toMatch(/^-MISCONF /);
    expect(await client.call('GET', 'later')).toBe('1');
    await expect.poll(() => server.log).toMatch(reason);
    await client.callRaw('BACKUP', 'START');
    await until('the backup has failed', async () => (await persistenceOf(client))['backup_in_progress'] === '0', 20_000);
    expect(await client.call('BACKUP', 'LIST')).toEqual([]);
    expect(readFileSync(join(dir, 'dump.rdb')).equals(good)).toBe(true);
    expect(readdirSync(dir).filter((name) => name.startsWith('temp-'))).toEqual([]);
    mend();
    expect(await client.pipeline([['BACKUP', 'CLEANUP'], ['SAVE'], ['SET', 'accepted', '1']])).toEqual(['OK', 'OK', 'OK']);
    await server.stop();
    rmSync(join(dir, 'dump.rdb'));
  });

  test('an AOF rewrite makes room for its further bases before the disk is full', async () => {
    const { server, client } = await start({ dir, shards: 8, config: { appendonly: 'yes', rdbcompression: 'no' } });
    await client.pipeline(Array.from({ length: 800 }, (_, i) => ['SET', `key:${i}`, 'x'.repeat(20_000)]));
    await client.call('BGREWRITEAOF');
    await until('the rewrite has succeeded', () => server.log.includes('AOF rewrite finished successfully'));
    // A second try would have begun a third increment.
    expect(globSync('appendonlydir/gen-1/*/*.2.incr.aof', { cwd: dir })).toHaveLength(8);
    await server.kill();
    rmSync(join(dir, 'appendonlydir'), { recursive: true });
  });

  test.runIf(isLong)('append only files go on as they are', async () => {
    const config = { appendonly: 'yes', 'auto-aof-rewrite-percentage': '0' };
    const { server, client } = await start({ dir, config });
    const value = 'x'.repeat(1000);
    await client.pipeline(Array.from({ length: 6000 }, (_, i) => ['SET', `key:${i}`, `${i} ${value}`]));
    await client.call('CONFIG', 'SET', 'rdbcompression', 'no');
    fill(dir, 1_000_000);
    await client.call('BGREWRITEAOF');
    await until('it has failed', async () => (await persistenceOf(client))['aof_last_bgrewrite_status'] === 'err', 20_000);
    await expect.poll(() => server.log).toMatch(/Could not rewrite the append only files, which stay as they are: .*No space left on device/);
    expect(await client.call('SET', 'later', '1')).toBe('OK');
    const digest = await client.call('DEBUG', 'DIGEST');
    await server.kill();
    rmSync(join(dir, 'ballast'));
    const again = await start({ dir, config });
    expect(await again.client.call('DEBUG', 'DIGEST')).toBe(digest);
  });
});

test.runIf(isLong)('a process that is killed while it writes a snapshot leaves the one before', async () => {
  const dir = makeTempDir('killed');
  const { server, client } = await start({ dir });
  await client.call('DEBUG', 'POPULATE', sized(10_000, 30_000), 'key', '50');
  let digest: unknown;
  do {
    [digest] = await client.pipeline([['DEBUG', 'DIGEST'], ['SAVE'], ['INCR', 'later']]);
  } while (!await catchSnapshot(dir, client));
  await server.kill();
  const again = await start({ dir });
  expect(await again.client.call('DEBUG', 'DIGEST')).toBe(digest);
});
