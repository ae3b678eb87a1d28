/** A server says when its directory has newer data than it loads, or no longer has its data, and a stop loses none. */
import { cpSync, globSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { healthOf } from '../../../src/health/health.ts';
import { reasonToStay } from '../../../src/health/reason-to-stay.ts';
import { refusalOf } from '../../group/members.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const refusal = '-ERR Errors trying to SHUTDOWN. Check logs.\r\n';

async function start(dir: string, appendonly: string, save = '') {
  const server = await startTessera({ dir, shards: 2, config: { appendonly, save } });
  onTestFinished(() => server.kill());
  const client = await connect(server);
  const facts = async () => ({ info: String(await client.call('INFO', 'persistence')) });
  const problems = async () => healthOf(await facts()).problems.map(({ level, code }) => `${level} ${code}`);
  return { server, client, facts, problems };
}

test('a start refuses a snapshot that is older than the AOF, and the reverse', async () => {
  const dir = makeTempDir('newer');
  const moved = await start(dir, 'yes');
  await moved.client.pipeline([['SET', 'a', 'old'], ['SAVE']]);
  await until('the clock of files has moved on', async () => {
    await moved.client.call('SET', 'a', 'new');
    const timeOf = (name: string) => statSync(join(dir, name)).mtimeMs;
    return globSync('**/*.incr.aof', { cwd: dir }).some((name) => timeOf(name) > timeOf('dump.rdb'));
  });
  // The AOF of a running server is not that of its neighbour.
  await (await start(dir, 'no')).server.kill();
  await moved.server.stop();

  expect(await refusalOf({ dir })).toMatch(/appendonlydir .* would serve the older dump.rdb: .*appendonly yes/);
  const [root, away] = [join(dir, 'appendonlydir'), join(dir, 'away')];
  renameSync(root, away);
  const old = await start(dir, 'no');
  expect([await old.client.call('GET', 'a'), await old.problems()]).toEqual(['old', []]);
  await old.client.call('SAVE');
  await old.server.stop();
  renameSync(away, root);

  // As after a copy that came to the snapshot first.
  utimesSync(join(dir, 'dump.rdb'), 1, 1);
  expect(await refusalOf({ dir, config: { appendonly: 'yes' } })).toContain('is newer than the append only files');
  rmSync(join(dir, 'dump.rdb'));
  const logged = await start(dir, 'yes', '3600 1');
  expect([await logged.client.call('GET', 'a'), await logged.problems()]).toEqual(['new', []]);
  await logged.client.call('SET', 'a', 'last');
  await logged.server.stop();

  const saved = await start(dir, 'no');
  expect([await saved.client.call('GET', 'a'), await saved.problems()]).toEqual(['last', []]);
  await saved.server.stop();

  rmSync(join(dir, 'dump.rdb'));
  expect(await refusalOf({ dir })).toContain('with appendonly no the server would start empty');
});

test('a snapshot that was taken over is not called newer after a copy of the directory', async () => {
  const [dir, copy] = [makeTempDir('taken'), makeTempDir('copy')];
  const first = await start(dir, 'no');
  await first.client.pipeline([['SET', 'a', 'old'], ['SAVE']]);
  await first.server.kill();
  const second = await start(dir, 'yes');
  await second.client.call('SET', 'a', 'new');
  await second.server.kill();
  for (const name of ['appendonlydir', 'dump.rdb']) cpSync(join(dir, name), join(copy, name), { recursive: true });
  const { server, client, problems } = await start(copy, 'yes');
  expect([await client.call('GET', 'a'), await problems()]).toEqual(['new', []]);
  expect(server.log).not.toContain('dump.rdb');
});

test.each([
  ['yes', ''],
  ['no', '3600 1'],
])(
  'with appendonly %s, a server whose directory is deleted refuses writes, and stops only once it has saved',
  async (appendonly, save) => {
    const dir = makeTempDir('deleted');
    const { server, client, facts, problems } = await start(dir, appendonly, save);
    await client.call('SET', 'before', 1);
    rmSync(dir, { recursive: true });
    await until('it has noticed', async () => (await problems()).includes('error directory-missing'));
    expect(reasonToStay(await facts())).toMatch(/^the data is only in memory: .* is gone$/);
    expect(String(await client.callRaw('SET', 'after', 2))).toMatch(/^-MISCONF/);
    expect(String(await client.callRaw('EVAL', "redis.call('SET', 'after', 2)", 0))).toMatch(/^-MISCONF/);
    expect(await client.call('GET', 'before')).toBe('1');
    expect(String(await client.callRaw('SHUTDOWN'))).toBe(refusal);
    mkdirSync(dir);
    process.kill(server.pid, 'SIGTERM');
    expect(await server.exited).toBe(0);
    expect(await (await start(dir, appendonly)).client.call('MGET', 'before', 'after')).toEqual(['1', null]);
  },
);

test.each(['yes', 'no'])(
  'with appendonly %s, a directory that is created again can be used at once',
  async (appendonly) => {
    const dir = makeTempDir('again');
    const { server, client, facts } = await start(dir, appendonly);
    const lastStatus = async (job: string) => {
      await client.call(job);
      await until('the job has ended', async () => !/in_progress:1|scheduled:1/.test((await facts()).info));
      return new RegExp(`last_${job.toLowerCase().replace('aof', '')}_status:(\\w+)`).exec((await facts()).info)![1];
    };
    await client.call('SET', 'a', 1);
    rmSync(dir, { recursive: true });
    expect(await lastStatus('BGSAVE')).toBe('err');
    mkdirSync(dir);
    for (const value of ['no', appendonly]) await client.call('CONFIG', 'SET', 'appendonly', value);
    expect([await lastStatus('BGREWRITEAOF'), await lastStatus('BGSAVE')]).toEqual(['ok', 'ok']);
    await server.stop();
    expect(await (await start(dir, appendonly)).client.call('GET', 'a')).toBe('1');
  },
);

test('files that were put in place of its own are not written to, and its own can be made anew', async () => {
  const dir = makeTempDir('replaced');
  const root = join(dir, 'appendonlydir');
  const { server, client, problems } = await start(dir, 'yes');
  cpSync(root, `${root}.copy`, { recursive: true });
  await client.call('SET', 'a', 1);
  rmSync(root, { recursive: true });
  renameSync(`${root}.copy`, root);
  const contents = () =>
    globSync('gen-*/*/*', { cwd: root }).map((name) => [name, readFileSync(join(root, name), 'latin1')]);
  const before = contents();
  await client.call('BGREWRITEAOF');
  await until('the rewrite has failed', () => /Could not rewrite .*gen-1 has been replaced/.test(server.log));
  expect(String(await client.callRaw('SHUTDOWN'))).toBe(refusal);
  expect(contents()).toEqual(before);
  rmSync(root, { recursive: true });
  for (const value of ['no', 'yes']) expect(await client.call('CONFIG', 'SET', 'appendonly', value)).toBe('OK');
  expect(await problems()).not.toContain('error directory-missing');
  expect(await client.call('SET', 'b', 2)).toBe('OK');
  await server.kill();
  expect(await (await start(dir, 'yes')).client.call('MGET', 'a', 'b')).toEqual(['1', '2']);
});

test('WAITAOF confirms no write while the files are lost', async () => {
  const dir = makeTempDir('deleted');
  const { client, problems } = await start(dir, 'yes');
  await client.call('SET', 'a', 1);
  rmSync(dir, { recursive: true });
  await until('it has noticed', async () => (await problems()).includes('error directory-missing'));
  expect(await client.call('WAITAOF', 1, 0, 200)).toEqual([0, 0]);
});

test('a server goes on if its directory is deleted while threads start', async () => {
  const dir = makeTempDir('deleted');
  const config = { 'io-threads': '4', 'io-threads-always-active': 'no', 'enable-debug-command': 'yes' };
  const server = await startTessera({ dir, shards: 8, config });
  onTestFinished(() => server.kill());
  const [client, other] = [await connect(server), await connect(server)];
  await client.call('SET', 'a', 1);
  const started = other.call('DEBUG', 'THREADS', 4, 8);
  // The main thread answers this once it has made the new threads, which take longer to come up.
  await client.call('CONFIG', 'GET', 'dir');
  rmSync(dir, { recursive: true });
  await started;
  expect(await client.call('GET', 'a')).toBe('1');
});

test('a stop replaces single files that were deleted', async () => {
  const dir = makeTempDir('deleted');
  const { server, client } = await start(dir, 'yes');
  await client.call('MSET', 'a', 1, 'b', 2);
  for (const name of globSync('**/*.incr.aof', { cwd: dir })) rmSync(join(dir, name));
  await server.stop();
  expect(await (await start(dir, 'yes')).client.call('MGET', 'a', 'b')).toEqual(['1', '2']);
});

test('without an AOF, BGSAVE into a new directory lets writes in again', async () => {
  const dir = makeTempDir('deleted');
  const { client } = await start(dir, 'no', '3600 1');
  const isRefused = async () => String(await client.callRaw('SET', 'a', 1)).startsWith('-MISCONF');
  rmSync(dir, { recursive: true });
  await until('writes are refused', isRefused);
  mkdirSync(dir);
  await client.call('BGSAVE');
  await until('writes are accepted', async () => !(await isRefused()));
  expect(await client.call('GET', 'a')).toBe('1');
});

test('what BGREWRITEAOF writes without an AOF keeps no server from starting', async () => {
  const dir = makeTempDir('export');
  const { server, client, facts } = await start(dir, 'no');
  await client.pipeline([['SET', 'a', 'saved'], ['SAVE'], ['SET', 'a', 'exported'], ['BGREWRITEAOF']]);
  await until('the files are written', async () => (await facts()).info.includes('aof_rewrite_in_progress:0'));
  await server.kill();
  expect(await (await start(dir, 'no')).client.call('GET', 'a')).toBe('saved');
});
