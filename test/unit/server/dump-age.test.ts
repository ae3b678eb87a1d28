/** Which of dump.rdb and the append-only files is called newer does not depend on the times of the files. */
import { appendFileSync, globSync, mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Logger } from '../../../src/base/logger.ts';
import { noteVerdict, noteWrittenMs } from '../../../src/server/persistence/dump-age.ts';
import { isDumpNewer } from '../../../src/server/persistence/ignored-dump.ts';
import { moveOutdatedLogs, refuseNewerLogs } from '../../../src/server/persistence/unloaded-files.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const secondOf = (day: number): number => 1_700_000_000 + day * 86_400;
const setDay = (path: string, day: number): void => utimesSync(path, secondOf(day), secondOf(day));

/** A directory whose append-only files were begun on day 2, and last written on day 4. */
class Directory {
  readonly dir = makeTempDir('age');
  readonly root = join(this.dir, 'appendonlydir');
  readonly dumpPath = join(this.dir, 'dump.rdb');
  readonly logs: string[];
  readonly warnings: string[] = [];
  readonly #logger = { notice: () => {}, warning: (text: string) => this.warnings.push(text) } as unknown as Logger;

  constructor(writer: 'tessera' | 'redis', dumpDay: number, contents = 'commands') {
    const folder = writer === 'redis' ? this.root : join(this.root, 'gen-1/shard-0');
    this.logs = ['base', 'incr'].map((kind) => join(folder, `appendonly.aof.1.${kind}.aof`));
    for (const [index, path] of this.logs.entries()) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, contents);
      setDay(path, 2 + 2 * index);
    }
    if (writer === 'tessera') writeFileSync(join(this.root, 'tessera.layout'), '');
    this.save(dumpDay);
  }

  save(day: number): void {
    const time = Buffer.alloc(4);
    time.writeInt32LE(secondOf(day));
    writeFileSync(this.dumpPath, `REDIS0011\xfa\x05ctime\xc2${time.toString('latin1')}\xff`, 'latin1');
    setDay(this.dumpPath, day);
  }

  /** Gives all files new times, as `cp -r` does. */
  copy(dumpComes: string): void {
    for (const name of globSync('**', { cwd: this.dir })) setDay(join(this.dir, name), 10);
    setDay(this.dumpPath, dumpComes === 'first' ? 9 : 11);
  }

  isDumpNewer(): Promise<boolean> {
    return isDumpNewer(this.#logger, this.dumpPath, this.root, this.logs);
  }

  async areLogsNewer(): Promise<boolean> {
    return /start it with appendonly yes/.test(await refuseNewerLogs(this.#files).then(() => '', String));
  }

  moveOutdated(): Promise<boolean> {
    return moveOutdatedLogs(this.#logger, this.#files);
  }

  get #files() {
    return { root: this.root, dumpPath: this.dumpPath, appendFilename: 'appendonly.aof' };
  }
}

describe.each(['first', 'last'])('after a copy in which the snapshot comes %s', (order) => {
  test.each([1, 3, 5])('a snapshot of day %d is compared with files that were closed on day 4', async (day) => {
    const files = new Directory('tessera', day);
    await noteWrittenMs(files.root, secondOf(4) * 1000);
    files.copy(order);
    expect([await files.areLogsNewer(), await files.isDumpNewer()]).toEqual([day < 4, day > 4]);
  });

  test.each([false, true])('nothing warns of one that an earlier release took over (marked: %s)', async (isMarked) => {
    const files = new Directory('tessera', 1);
    if (isMarked) await noteVerdict(files.root, files.dumpPath, 'newer');
    files.copy(order);
    expect(await files.isDumpNewer()).toBe(false);
    await noteWrittenMs(files.root, secondOf(12) * 1000);
    expect([await files.isDumpNewer(), files.warnings, await files.areLogsNewer()]).toEqual([false, [], true]);
  });

  test('one that rc.5 found newer stays so when the files have been written again', async () => {
    const files = new Directory('tessera', 5);
    await noteVerdict(files.root, files.dumpPath, 'newer');
    await noteWrittenMs(files.root, secondOf(6) * 1000);
    files.copy(order);
    expect([await files.isDumpNewer(), await files.areLogsNewer()]).toEqual([true, true]);
  });

  test.each(['tessera', 'redis'] as const)('files of %s that a later snapshot has left behind stay old', async (by) => {
    const files = new Directory(by, 3);
    expect(await files.areLogsNewer()).toBe(true);
    files.save(5);
    files.copy(order);
    expect(await files.areLogsNewer()).toBe(false);
  });
});

test('the mark of an earlier release holds for a snapshot that is later than the base', async () => {
  const files = new Directory('tessera', 3);
  await noteVerdict(files.root, files.dumpPath, 'newer');
  expect(await files.isDumpNewer()).toBe(true);
});

test('files that Redis has gone on to write are newer again', async () => {
  const files = new Directory('redis', 5);
  expect(await files.areLogsNewer()).toBe(false);
  appendFileSync(files.logs[1]!, 'more');
  setDay(files.logs[1]!, 6);
  expect(await files.areLogsNewer()).toBe(true);
});

describe('a member whose AOF is on by default', () => {
  test.each([
    ['tessera', 3],
    ['tessera', 5],
    ['redis', 3],
    ['redis', 5],
  ] as const)('moves files of %s away only if a snapshot of day %d is newer', async (writer, day) => {
    const files = new Directory(writer, day);
    expect(await files.moveOutdated()).toBe(day > 4);
    expect(globSync('appendonlydir*', { cwd: files.dir })).toEqual([
      day > 4 ? `appendonlydir.outdated-${secondOf(day)}` : 'appendonlydir',
    ]);
  });

  test.each([3, 5])('moves empty files away only if a snapshot of day %d is newer', async (day) => {
    const files = new Directory('tessera', day, '');
    await noteWrittenMs(files.root, secondOf(4) * 1000);
    expect(await files.moveOutdated()).toBe(day > 4);
  });

  test('keeps its files after a crash, and does not guess if that came before the note of a snapshot', async () => {
    const files = new Directory('tessera', 3);
    await noteWrittenMs(files.root, secondOf(2) * 1000);
    await expect(files.moveOutdated()).rejects.toThrow('may have the newer data');
    await noteVerdict(files.root, files.dumpPath, 'covered');
    expect(await files.moveOutdated()).toBe(false);
  });
});
