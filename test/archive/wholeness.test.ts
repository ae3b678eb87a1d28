/** Archives whose objects are lost, whose server's clock jumps, or one of whose shards uploads no more. */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { Catalog } from '../../src/archive/catalog.ts';
import { FileStore } from '../../src/archive/file-store.ts';
import { heartbeatName } from '../../src/archive/objects.ts';
import { vaultOn } from '../../src/archive/open-vault.ts';
import { ask } from '../group/members.ts';
import { isLong } from '../support/long-run.ts';
import type { Server } from '../support/server.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import { until } from '../support/until.ts';
import { type Bucket, makeDirectoryBucket } from './buckets.ts';
import { infoOf, momentNow, type Outcome, startCluster, startWith, tessera, uploaded, write } from './support.ts';

const restore = ({ url }: Bucket, ...words: string[]): Promise<Outcome> => tessera('restore', url, '--output', 'unused', '--dry-run', ...words);
const outcome = (code: number, text: RegExp): Outcome => ({ code, text: expect.stringMatching(text) });

/** `aheadOf` says which clocks are an hour ahead while `setAhead(true)` holds. A directory on the same host has the host's clock. */
async function startWithClock(bucket: Bucket, aheadOf: 'host' | 'host and bucket', config = {}) {
  const folder = makeTempDir('clock');
  writeFileSync(join(folder, 'clock.cjs'), `
    const fs = require('fs'), { now } = Date, { statSync } = fs;
    const aheadMs = () => (fs.existsSync(__dirname + '/ahead') ? 3600e3 : 0);
    Date.now = () => now() + aheadMs();
    if (${aheadOf !== 'host'}) fs.statSync = (...words) => {
      const stats = statSync(...words);
      if (String(words[0]).includes('/terms/')) stats.mtimeMs += aheadMs();
      return stats;
    };
    require('module').syncBuiltinESMExports();`);
  vi.stubEnv('NODE_OPTIONS', `--require ${join(folder, 'clock.cjs')}`);
  const server = await startWith(bucket, config).finally(() => vi.unstubAllEnvs());
  return { server, setAhead: (isAhead: boolean) => (isAhead ? writeFileSync(join(folder, 'ahead'), '') : rmSync(join(folder, 'ahead'))) };
}

test('a restore notices the loss of the last upload before a crash, also together with the heartbeat', async () => {
  const bucket = makeDirectoryBucket();
  const server = await startWith(bucket);
  await write(server, 'SET', 'a', 1);
  const before = await momentNow();
  const catalog = new Catalog(vaultOn(new FileStore(bucket.directory), undefined));
  const term = async () => (await catalog.line('main')).terms[0]!;
  // The next heartbeat comes after a minute, and the stop of the server writes none.
  await ask(server, 'CONFIG', 'SET', 'archive-interval', 20);
  await until('the heartbeat has the new interval', async () => (await term()).heartbeat!.intervalMs === 20_000);
  const { atMs, offset } = (await term()).heartbeat!;
  await ask(server, 'CONFIG', 'SET', 'archive-interval', 1);
  await write(server, 'SET', 'a', 2);
  await until('the heartbeat has the new offset', async () => (await term()).heartbeat!.offset > offset);
  await server.kill();
  expect((await term()).heartbeat!.atMs).toBe(atMs);
  const changes = join(bucket.directory, 'changes');
  rmSync(join(changes, readdirSync(changes).toSorted().at(-1)!));
  expect(await restore(bucket)).toEqual(outcome(1, /the object changes.* is missing/));
  rmSync(join(bucket.directory, heartbeatName((await term()).id)));
  const lost = await restore(bucket);
  expect(lost).toEqual(outcome(1, /\.alive is missing, and perhaps the writes after/));
  const last = /writes after (\S+Z)/.exec(lost.text)![1]!;
  expect([last < before, (await restore(bucket, '--at', last)).code]).toEqual([true, 0]);
});

test("writes have the right time while the host's clock is ahead, and afterwards", async () => {
  const bucket = makeDirectoryBucket();
  const { server, setAhead } = await startWithClock(bucket, 'host');
  await uploaded(server);
  setAhead(true);
  await until('the jump is logged', () => server.log.includes('The clock of this host differs by 3600 s'));
  expect((await infoOf(server)).get('archive_clock_skew_seconds')).toBe('3600');
  await ask(server, 'SET', 'during', 1);
  setAhead(false);
  await until('the clock is right', async () => (await infoOf(server)).get('archive_clock_skew_seconds') === '0');
  await write(server, 'SET', 'after', 1);
  const moment = await momentNow();
  await ask(server, 'FLUSHALL');
  await server.stop();
  expect(await restore(bucket, '--at', moment)).toEqual(outcome(0, /: 2 keys/));
});

test.runIf(isLong)('a jump that the bucket shares leaves a gap, and retention deletes nothing', async () => {
  const bucket = makeDirectoryBucket();
  const { server, setAhead } = await startWithClock(bucket, 'host and bucket', { 'archive-retention': '10m', 'archive-snapshot-interval': '1s' });
  const countOf = (pattern: RegExp): number => server.log.match(pattern)?.length ?? 0;
  await write(server, 'SET', 'before', 1);
  const before = JSON.parse((await tessera('archive', 'list', bucket.url, '--json')).text).lines[0].spans[0].to;
  const moments = [];
  for (const [index, isAhead] of [true, false].entries()) {
    setAhead(isAhead);
    await until('a new term has begun', () => countOf(/goes on/g) > index);
    await write(server, 'SET', `key${index}`, 1);
    moments.push(await momentNow());
  }
  await ask(server, 'FLUSHALL');
  await server.stop();
  expect(await restore(bucket, '--at', before)).toEqual(outcome(0, /: 1 key/));
  expect(await restore(bucket, '--at', moments[0]!)).toEqual(outcome(1, /is in a gap/));
  expect(await restore(bucket, '--at', moments[1]!)).toEqual(outcome(0, /: 3 keys/));
});

test('a lost term is written again, and a snapshot that has lost a part is replaced', async () => {
  const bucket = makeDirectoryBucket();
  const firstIn = (folder: string): string => join(bucket.directory, folder, readdirSync(join(bucket.directory, folder)).toSorted()[0]!);
  const server = await startWith(bucket, { 'archive-snapshot-interval': '1s' });
  await uploaded(server);
  const [term, part, manifest] = [firstIn('terms'), firstIn('parts'), firstIn('snapshots')];
  for (const path of [term, part]) rmSync(path);
  await until('both are mended', () => existsSync(term) && !existsSync(manifest));
  await write(server, 'SET', 'a', 1);
  await server.stop();
  expect(server.log).toMatch(/gets a new snapshot, since the object parts\S+ is missing/);
  rmSync(term);
  expect(await tessera('archive', 'verify', bucket.url)).toEqual(outcome(0, /: 1 key/));
});

test.runIf(isLong)('the restore of a cluster tells a shard that uploads no more from an idle one', async () => {
  const bucket = makeDirectoryBucket();
  const [one, two] = await startCluster(2, bucket.config) as [Server, Server];
  await write(two, 'SET', 'a', 1);
  await write(one, 'SET', 'b', 1);
  expect(await restore(bucket)).toEqual(outcome(0, /^As of .*: 2 keys/));
  await two.kill();
  await write(one, 'SET', 'c', 1);
  const lack = /\(slots 8192-16383\) is known to be whole only up to ([\dT:.-]+Z)/;
  const refused = await restore(bucket);
  expect(refused).toEqual(outcome(1, lack));
  for (const action of ['list', 'verify']) expect(await tessera('archive', action, bucket.url)).toEqual(outcome(1, lack));
  expect(await restore(bucket, '--partial')).toEqual(outcome(0, /^WARNING[^]*: 3 keys/));
  expect(await restore(bucket, '--at', lack.exec(refused.text)![1]!)).toEqual(outcome(0, /^As of .*: 2 keys/));
  await one.kill();
});
