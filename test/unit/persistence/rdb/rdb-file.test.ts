/** The keys of RDB files, and that damaged ones are refused with a sentence. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { FileWindow } from '../../../../src/persistence/file-window.ts';
import { PersistenceError } from '../../../../src/persistence/persistence-error.ts';
import { moduleId } from '../../../../src/persistence/rdb/module-data.ts';
import { LeftOut } from '../../../../src/persistence/rdb/left-out.ts';
import { RdbFile, type RdbKey } from '../../../../src/persistence/rdb/rdb-file.ts';
import { hasValidFooter } from '../../../../src/persistence/rdb/value-codec.ts';
import { FaultyFiles } from '../faulty-files.ts';

const path = '/data/base.rdb';
const recorded = readFileSync(new URL('../../../formats/redis-7.0/appendonlydir/appendonly.aof.2.base.rdb', import.meta.url));

function keysOf(content: Uint8Array, chunkBytes?: number): RdbKey[] {
  const files = new FaultyFiles(1);
  files.put(path, content);
  const window = new FileWindow(files, path, chunkBytes);
  const rdb = new RdbFile(window, 'log');
  const keys: RdbKey[] = [];
  for (let key = rdb.next(); key !== undefined; key = rdb.next()) keys.push(key);
  return keys;
}

/** The id of QeJSON-RL, version 3. */
const rejson = '41e25238df912c03';

/** Text in latin1 as the bytes of a file without a checksum. */
function file(records: string, header = 'REDIS0003'): Buffer {
  return Buffer.from(`${header}${records}\xff`, 'latin1');
}

describe('an RDB file', () => {
  test('gives its keys with payloads of RESTORE, whatever the size of its chunks', () => {
    const keys = keysOf(recorded);
    expect(new Set(keys.map(({ db }) => db))).toEqual(new Set([0, 3, 15]));
    expect(keys.length).toBeGreaterThan(25);
    for (const { payload } of keys) expect(hasValidFooter(payload, 0, payload.length)).toBe(true);
    expect(keysOf(recorded, 100)).toEqual(keys);
  });

  test('tells databases and expiries in seconds and milliseconds', () => {
    const keys = keysOf(file('\xfe\x02\xfb\x03\x01\xfd\x10\x00\x00\x00\x00\x01a\x011\xfc\xff\xff\xff\xff\xff\xff\xff\xff\x00\x01b\x012\x00\xc0\x07\x013'));
    expect(keys.map(({ db, key, expiresAt }) => [db, Buffer.from(key).toString(), expiresAt])).toEqual([[2, 'a', 16_000n], [2, 'b', 1n], [2, '7', 0n]]);
  });

  test('may hold compressed keys', () => {
    // The compressed key has only literals: five runs of 32 bytes and one of 25.
    const runs = `${`\x1f${'k'.repeat(32)}`.repeat(5)}\x18${'k'.repeat(25)}`;
    const [found] = keysOf(file(`\x00\xc3\x40${String.fromCharCode(runs.length)}\x40\xb9${runs}\x01v`));
    expect(Buffer.from(found!.key).toString()).toBe('k'.repeat(185));
  });

  test('that ends anywhere too early is refused', () => {
    for (let end = 0; end < recorded.length; end += 1 + (end % 97)) expect(() => keysOf(recorded.subarray(0, end))).toThrow('it ends too early');
  });

  test('with a damaged byte is refused, whatever that makes of it', () => {
    for (let at = 9; at < recorded.length; at += 61) {
      const damaged = Buffer.from(recorded);
      damaged[at]! ^= 0x55;
      expect(() => keysOf(damaged)).toThrow(PersistenceError);
    }
  });

  test('is refused with what is not known here', () => {
    expect(() => keysOf(file('\xf6\x03lib'))).toThrow(`${path} cannot be loaded: at byte 10 it holds functions`);
    expect(() => keysOf(file('\x06\x01k'))).toThrow('the key "k" of database 0 has a type that this version does not know (6)');
    expect(() => keysOf(file('\x18\x01k\x00', 'VALKEY080'))).toThrow('has a type that this version does not know (24)');
    expect(() => keysOf(file('\xf3\x03job\x01\x00\x07', 'VALKEY080'))).toThrow('it was made while slots came to its server');
    expect(() => keysOf(file('\xf0'))).toThrow('it holds something that is not known here (240)');
    expect(() => keysOf(file('', 'REDISabcd'))).toThrow('it does not begin with REDIS or VALKEY and a version');
    expect(() => keysOf(file('', '\x1f\x8b\x08abcdef'))).toThrow('it is compressed with gzip');
    expect(() => keysOf(file('', '(\xb5/\xfdabcde'))).toThrow('it is compressed with zstd');
    expect(() => keysOf(file('', 'VCS\x01\x01\x00\x01ab'))).toThrow('it is compressed as a whole');
    expect(() => keysOf(file('\xef\xff\xff'))).toThrow('it holds something that is not known here (239)');
    expect(() => keysOf(file('\xf1\x00\x01a\x011', 'VALKEY081'))).toThrow('not known here (241)');
    expect(() => keysOf(file('\x00\x01a\xc4', 'REDIS0017'))).toThrow('The file is damaged');
    expect(() => keysOf(file('\x00\x01a\xc4', 'REDIS0018'))).toThrow(/newer than this server(?!.*damaged)/);
    expect(() => keysOf(file('', 'REDIS0083'))).toThrow('it has version 83 of the format');
  });

  test('of a primary is refused with advice for that', () => {
    const files = new FaultyFiles(1);
    files.put(path, file(`\x07\x03doc\x81${Buffer.from(rejson, 'hex').toString('latin1')}\0`));
    const rdb = new RdbFile(new FileWindow(files, path), 'primary');
    expect(() => rdb.next()).toThrow(/the type QeJSON-RL of a module, which this version cannot read\. On the primary, delete such keys\. Or set skip-unreadable-keys to yes, and the rest is loaded without them$/);
  });

  test('is read without the keys that nobody can read here, if that is wanted', () => {
    const files = new FaultyFiles(1);
    files.put(path, file(`\x07\x03doc\x81${Buffer.from(rejson, 'hex').toString('latin1')}\x02\x09\x05\x03abc\x00\x00\x01a\x011`));
    const rdb = new RdbFile(new FileWindow(files, path), 'dump', new LeftOut(true));
    expect(Buffer.from(rdb.next()!.key).toString()).toBe('a');
    expect(rdb.next()).toBe(undefined);
    expect([...rdb.leftOut.keys]).toEqual([['the type QeJSON-RL of a module', 1]]);
  });

  test('of Redis 8.12 may mark keys that are never evicted, and hold what modules have attached to keys', () => {
    // The class KMT1, version 1, with the integer 5 and the text ab.
    const metadata = `\xf3\x01${Buffer.from([0x08, 0xf5, 0xc4, 0x28]).toString('latin1')}\x02\x05\x05\x02ab\x00`;
    const files = new FaultyFiles(1);
    files.put(path, file(`\xf1\x00\x01a\x011${metadata}\x00\x01b\x012`, 'REDIS0017'));
    expect(() => keysOf(file(metadata, 'REDIS0017'))).toThrow('it holds data of the module KMT1, which this version');
    const rdb = new RdbFile(new FileWindow(files, path), 'dump', new LeftOut(true));
    expect([rdb.next()!, rdb.next()!].map(({ key }) => Buffer.from(key).toString())).toEqual(['a', 'b']);
    expect([...rdb.leftOut.modules]).toEqual(['KMT1']);
  });

  test('needs nothing of the numbers that the search module has given to documents', () => {
    // The class D-ID, version 1, with the integer 5.
    const keys = keysOf(file('\xf3\x01\x08\x03\xe2\x0f\x02\x05\x00\x00\x01a\x011', 'REDIS0004'));
    expect(keys.map(({ key }) => Buffer.from(key).toString())).toEqual(['a']);
  });

  test('with indexes of a newer version is refused, and the version is named', () => {
    const id = Buffer.alloc(8);
    id.writeBigUInt64BE(moduleId('ft_index0', 30));
    const indexes = file(`\xf7\x81${id.toString('latin1')}\x02\x01\x02\x01\x05\x01i\x00`);
    expect(() => keysOf(indexes)).toThrow('data of the module ft_index0 in version 30, which this version cannot read');
  });

  test('of Valkey stops at commands between the keys, and goes on behind them', () => {
    const files = new FaultyFiles(1);
    files.put(path, Buffer.concat([file('\x00\x01a\x011\xf2*1\r\n$4\r\nPING\r\n\x00\x01b\x012', 'VALKEY081'), Buffer.alloc(8)]));
    const window = new FileWindow(files, path);
    const rdb = new RdbFile(window, 'dump');
    expect([rdb.next()?.key.length, rdb.next(), rdb.isAtCommand]).toEqual([1, undefined, true]);
    window.skip(14);
    expect(Buffer.from(rdb.next()!.key).toString()).toBe('b');
    expect([rdb.next(), rdb.isAtCommand]).toEqual([undefined, false]);
  });

  test('is refused with what modules have left beside keys, unless that may be left out', () => {
    const files = new FaultyFiles(1);
    const id = `\x81${Buffer.from(rejson, 'hex').toString('latin1')}`;
    files.put(path, file(`\xf7${id}\x02\x01\x05\x03abc\x01\x07\x04${'\0'.repeat(8)}\x00\x00\x01a\x011`));
    const strict = new RdbFile(new FileWindow(files, path), 'dump');
    expect(() => strict.next())
      .toThrow(/data of the module QeJSON-RL, which this version cannot read.*skip-unreadable/);
    const rdb = new RdbFile(new FileWindow(files, path), 'dump', new LeftOut(true));
    expect(Buffer.from(rdb.next()!.key).toString()).toBe('a');
    expect([...rdb.leftOut.modules]).toEqual(['QeJSON-RL']);
  });

  test.each([
    ['nothing', '', []], ['a count of 0', '\x02\x00', []], ['a count of 1', '\x02\x01', ['QeJSON-RL']], ['more behind a 0', '\x02\x00\x05\x01x', ['QeJSON-RL']],
  ])('tells of a module only if it has kept something: %s', (_, items, modules) => {
    const files = new FaultyFiles(1);
    files.put(path, file(`\xf7\x81${Buffer.from(rejson, 'hex').toString('latin1')}\x02\x02${items}\x00\x00\x01a\x011`));
    const rdb = new RdbFile(new FileWindow(files, path), 'dump', new LeftOut(true));
    expect([Buffer.from(rdb.next()!.key).toString(), [...rdb.leftOut.modules]]).toEqual(['a', modules]);
  });

  test('of Redis 8.10 gives hashes with the names of their fields, which it keeps apart', () => {
    const names = '\x02\x01f\x02gg';
    const listpack = '\x0e\0\0\0\x03\0\x07\x01\x811\x02\x05\x01\xff';
    const [packed, strings] = keysOf(file(`\xf2\x07${names}\x1e\x01p\x0e${listpack}\x20\x01s\x07\x01x\xc0\x05`));
    expect(packed!.payload.subarray(0, -10).toString('latin1')).toBe(`\x1d\x01${names}\x0e${listpack}`);
    expect(strings!.payload.subarray(0, -10).toString('latin1')).toBe(`\x1f\x01${names}\x01x\xc0\x05`);
    expect(() => keysOf(file('\x20\x01s\x07'))).toThrow('it breaks the rule that the names of fields stand before their values');
  });
});
