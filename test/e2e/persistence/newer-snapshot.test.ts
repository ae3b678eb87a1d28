/** A start with `appendonly yes` never serves an AOF that lacks writes of the snapshot beside it. */
import { cpSync, globSync, mkdirSync, readFileSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { refusalOf } from '../../group/members.ts';
import { encodeCommand } from '../../support/resp-client.ts';
import { connect, startTessera } from '../../support/start-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const config = { appendonly: 'yes' };
const refusal = /dump\.rdb is newer than the append only files.*move .*appendonly.* away to load the snapshot/;

async function start(dir: string, appendonly = 'yes') {
  const server = await startTessera({ dir, shards: 1, config: { appendonly } });
  onTestFinished(() => server.kill());
  return { server, client: await connect(server) };
}

test('after the AOF was turned off, the start refuses until one of the two files is moved away', async () => {
  const [dir, copy] = [makeTempDir('newer'), makeTempDir('copy')];
  const { server, client } = await start(dir);
  await client.call('SET', 'a', 'old');
  await client.call('CONFIG', 'SET', 'appendonly', 'no');
  await client.pipeline([['SET', 'a', 'new'], ['SAVE']]);
  await server.stop();
  expect(await refusalOf({ dir, config })).toMatch(refusal);
  cpSync(dir, copy, { recursive: true });
  expect(await refusalOf({ dir: copy, config })).toMatch(refusal);

  renameSync(join(dir, 'appendonlydir'), join(dir, 'away'));
  expect(await (await start(dir)).client.call('GET', 'a')).toBe('new');
  renameSync(join(copy, 'dump.rdb'), join(copy, 'away'));
  expect(await (await start(copy)).client.call('GET', 'a')).toBe('old');
});

test.each([true, false])('a crash before the note of a snapshot stops no start (start noted: %s)', async (isNoted) => {
  const dir = makeTempDir('unnoted');
  let { server, client } = await start(dir);
  await client.call('SAVE');
  if (!isNoted) {
    await server.kill();
    // The note's temporary file cannot be written, as on a full disk.
    mkdirSync(join(dir, 'appendonlydir/tessera.written.new'));
    ({ server, client } = await start(dir));
  }
  const notes = globSync(join(dir, 'appendonlydir/tessera.{snapshot,written}'));
  const before = notes.map((path) => readFileSync(path));
  await client.pipeline([['SET', 'a', 'saved'], ['SAVE'], ['SET', 'a', 'logged']]);
  await server.kill();
  notes.forEach((path, index) => writeFileSync(path, before[index]!));
  expect(notes).toHaveLength(2);
  expect(await (await start(dir)).client.call('GET', 'a')).toBe('logged');
});

test('the AOF of a Redis is taken over beside a later snapshot only if both have the same data', async () => {
  const dir = makeTempDir('foreign');
  const { server, client } = await start(dir, 'no');
  await client.pipeline([
    ['DEBUG', 'SET-ACTIVE-EXPIRE', 0],
    ['SET', 'a', 'new'],
    ['SET', 'brief', 1, 'PX', 1],
    ['SAVE'],
  ]);
  await server.kill();
  const writeAof = (value: string): void => {
    const commands = [
      ['SET', 'a', value],
      ['SET', 'brief', 1, 'PXAT', 1000],
    ];
    writeFileSync(join(dir, 'appendonly.aof'), Buffer.concat(commands.map(encodeCommand)));
    utimesSync(join(dir, 'appendonly.aof'), 1_700_000_000, 1_700_000_000);
  };
  writeAof('old');
  expect(await refusalOf({ dir, config })).toMatch(refusal);
  writeAof('new');
  const taken = await startTessera({ dir, shards: 2, config: { ...config, 'enable-debug-command': 'no' } });
  onTestFinished(() => taken.kill());
  expect(await (await connect(taken)).call('MGET', 'a', 'brief')).toEqual(['new', null]);
  expect(taken.log).not.toContain('WARNING');
});
