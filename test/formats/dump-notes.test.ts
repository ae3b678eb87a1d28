/** `tessera.snapshot` and `tessera.written` are read as they were meant, whatever the times of the files are. */
import { appendFileSync, cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Logger } from '../../src/base/logger.ts';
import { notedVerdict, notedWrittenMs } from '../../src/server/persistence/dump-age.ts';
import { isDumpNewer } from '../../src/server/persistence/ignored-dump.ts';
import { refuseNewerLogs } from '../../src/server/persistence/unloaded-files.ts';
import { makeTempDir } from '../support/temp-dir.ts';

function copyOf(folder: string) {
  const dir = makeTempDir('notes');
  cpSync(join(import.meta.dirname, 'dump-notes'), dir, { recursive: true });
  const [root, dumpPath] = [join(dir, folder), join(dir, 'dump.rdb')];
  const logPath = join(root, 'appendonly.aof.1.incr.aof');
  const logger = { notice() {}, warning: expect.unreachable } as unknown as Logger;
  return {
    root,
    dumpPath,
    logPath,
    isNewer: () => isDumpNewer(logger, dumpPath, root, [logPath]),
    startWithoutAof: () => refuseNewerLogs({ root, dumpPath, appendFilename: 'appendonly.aof' }).then(() => '', String),
  };
}

test.each(['covered', 'newer'])('the notes of a snapshot that is %s', async (verdict) => {
  const { root, dumpPath, logPath, isNewer, startWithoutAof } = copyOf(verdict);
  for (const path of [logPath, join(root, 'tessera.layout')]) writeFileSync(path, 'not read');
  expect([notedVerdict(root, dumpPath), notedWrittenMs(root)]).toEqual([verdict, 1_700_086_400_000]);
  expect(await isNewer()).toBe(verdict === 'newer');
  expect(await startWithoutAof()).toContain('were in use at 2023-11-15T22:13:20.000Z');
});

test('the note beside the files of Redis holds until they grow', async () => {
  const { root, logPath, startWithoutAof } = copyOf('redis');
  expect(await startWithoutAof()).toBe('');
  expect(notedWrittenMs(root, 'redis/appendonly.aof.1.incr.aof 27\n')).toBe(1_699_913_600_000);
  appendFileSync(logPath, '*1\r\n$8\r\nFLUSHALL\r\n');
  expect(await startWithoutAof()).toContain('would serve the older dump.rdb');
});

test('a snapshot with `aof-noted` is covered for as long as the note has that time', () => {
  const dir = makeTempDir('notes');
  cpSync(join(import.meta.dirname, 'aof-noted'), dir, { recursive: true });
  expect(notedVerdict(dir, join(dir, 'dump.rdb'))).toBe('covered');
  writeFileSync(join(dir, 'tessera.written'), '1799510348860\n');
  expect(notedVerdict(dir, join(dir, 'dump.rdb'))).toBeUndefined();
});
