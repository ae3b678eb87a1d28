/** The records of modules beside the keys: as Redis Stack writes them, and as each release of Tessera has written its dictionaries. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FileWindow } from '../../src/persistence/file-window.ts';
import { diskFiles } from '../../src/persistence/files.ts';
import { moduleId } from '../../src/persistence/rdb/module-data.ts';
import { RdbFile } from '../../src/persistence/rdb/rdb-file.ts';
import { RdbWriter } from '../../src/persistence/rdb/rdb-writer.ts';
import { writeDefinitions } from '../../src/persistence/rdb/index-definitions.ts';
import { connect, startTessera } from '../support/start-server.ts';
import { makeTempDir } from '../support/temp-dir.ts';

const number = (value: number) => `\x02${String.fromCharCode(value)}`;
const name = (text: string) => `\x05${String.fromCharCode(text.length + 1)}${text}\0`;
const [before, behind] = [number(1), number(2)];
const dictionary = { name: 'words', id: 0, prefixes: [], words: ['clog'] };
const dictionaries = `${number(1)}${name('words')}${number(1)}${name('clog')}\x04\0\0\0\0\0\0\xf0\x3f`;

function record(module: string, version: number, items: string): string {
  return `\xf7\x81${Buffer.from(moduleId(module, version).toString(16).padStart(16, '0'), 'hex').toString('latin1')}${items}\0`;
}

/** Returns a directory with a file that has one key, and the records of all modules of Redis Stack. */
function stackFile(file: string, dictionaryItems: string): string {
  const dir = makeTempDir('stack');
  writeFileSync(join(dir, file), [
    'REDIS0011', record('scdtype00', 1, before), record('ft_index0', 23, before + number(0)), record('graphdata', 12, before + number(0)),
    '\xfe\0\0\x01a\x01b', record('scdtype00', 1, behind + dictionaryItems), record('graphdata', 12, behind + number(0)), '\xff', '\0'.repeat(8),
  ].join(''), 'latin1');
  return dir;
}

function read(dir: string) {
  const window = new FileWindow(diskFiles, join(dir, 'dump.rdb'));
  const file = new RdbFile(window, 'dump');
  let keyCount = 0;
  while (file.next() !== undefined) keyCount++;
  window.close();
  return { keyCount, definitions: file.definitions, leftOut: [...file.leftOut.modules] };
}

test('nothing is left out of a dump of Redis Stack without dictionaries', () => {
  expect(read(stackFile('dump.rdb', number(0)))).toEqual({ keyCount: 1, definitions: [], leftOut: [] });
});

test.each([['dump.rdb', 'no'], ['appendonly.aof', 'yes']])('dictionaries behind the keys of %s are loaded and saved', async (file, appendonly) => {
  const server = await startTessera({ shards: 2, dir: stackFile(file, dictionaries), config: { appendonly } });
  const client = await connect(server);
  expect(await client.pipeline([['GET', 'a'], ['FT.DICTDUMP', 'words'], ['SAVE']])).toEqual(['b', ['clog'], 'OK']);
  await server.kill();
  expect(readFileSync(join(server.dir, 'dump.rdb'), 'latin1')).toContain(record('scdtype00', 1, before) + record('scdtype00', 1, behind + dictionaries));
});

test.each(['dictionaries-1', 'dictionaries-2'])('%s opens whole', (folder) => {
  expect(read(join(import.meta.dirname, folder))).toEqual({ keyCount: 1, definitions: [dictionary], leftOut: [] });
});

test("Valkey's dialect, which Tessera's replicas ask for, has the record that earlier releases read", () => {
  const writer = new RdbWriter();
  writer.dialect = 'valkey';
  writeDefinitions(writer, 0xf7, [dictionary]);
  expect(Buffer.from(writer.view()).toString('latin1')).toBe(record('scdtype00', 1, before + dictionaries));
});
