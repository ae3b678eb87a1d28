/** A value that is read a window at a time is the one that its whole payload makes, wherever the windows end. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../../src/base/crc16.ts';
import { Sha1Digest } from '../../../../src/base/sha1-digest.ts';
import { addValue } from '../../../../src/commands/server/debug/value-digest.ts';
import { payer } from '../../../../src/keyspace/accounts.ts';
import { FileWindow } from '../../../../src/persistence/file-window.ts';
import { diskFiles } from '../../../../src/persistence/files.ts';
import { BadFormatError } from '../../../../src/persistence/rdb/bad-format.ts';
import { FoundKey } from '../../../../src/persistence/rdb/found-key.ts';
import { RdbFile, type RdbKey } from '../../../../src/persistence/rdb/rdb-file.ts';
import { RdbReader } from '../../../../src/persistence/rdb/rdb-reader.ts';
import { restoreFromFile } from '../../../../src/persistence/rdb/restore-from-file.ts';
import {
  isCoreType,
  readValue,
  restorePayload,
  type RestoreTarget,
} from '../../../../src/persistence/rdb/value-codec.ts';
import { CommandBench } from '../../commands/command-bench.ts';
import { FaultyFiles } from '../faulty-files.ts';

type Restore = (payload: Buffer, target: RestoreTarget) => unknown;

function keysOf(name: string): RdbKey[] {
  const window = new FileWindow(diskFiles, new URL(`../../../formats/${name}/dump.rdb`, import.meta.url).pathname);
  const file = new RdbFile(window, 'dump');
  const keys: RdbKey[] = [];
  for (let key = file.next(); key !== undefined; key = file.next()) keys.push(key);
  window.close();
  return keys;
}

function targetIn({ keyspaces }: CommandBench, db: number, key: Uint8Array): RestoreTarget {
  payer.db = db;
  const place = { keyspace: keyspaces[0]!, db, slot: keySlot(key, 0, key.length) };
  return { ...place, key, keyAt: 0, keyBytes: key.length, expiry: 'none', old: 0, isStored: true };
}

function contents(keys: readonly RdbKey[], restore: Restore): unknown[] {
  const bench = new CommandBench();
  for (const { db, key, payload } of keys) restore(payload, targetIn(bench, db, key));
  bench.keyspaces[0]!.arena.open(0);
  const streams = keys.filter(({ db, key }) => db === 0 && bench.read(['TYPE', key]) === 'stream');
  const found = [
    bench.dataset((keyspace, entry) => addValue(new Sha1Digest(), keyspace, entry).hex()),
    streams.map(({ key }) => bench.read(['XINFO', 'STREAM', key, 'FULL'])),
  ];
  bench.checkAndFlush();
  return found;
}

const whole: Restore = (payload, target) => restorePayload(payload, 0, payload.length, target);

/** Each window has only the bytes that were asked for. */
const inNarrowWindows: Restore = (payload, target) => {
  const found = new FoundKey();
  found.take({ payload, key: target.key, expiresAt: 0n } as RdbKey);
  if (!isCoreType(found.rdbType)) return whole(payload, target);
  const value = payload.subarray(found.valueAt, found.end);
  const read = (offset: number, count: number): Uint8Array => Uint8Array.from(value.subarray(offset, offset + count));
  return readValue(RdbReader.from({ length: value.length, read }), found.rdbType, target);
};

const fromFile: Restore = (payload, target) => {
  const files = new FaultyFiles(1);
  files.put('/data/log', Buffer.concat([Buffer.from('head'), payload, Buffer.from('tail')]));
  return restoreFromFile(files, { path: '/data/log', offset: 4, length: payload.length, form: 'payload' }, 0, target);
};

test.each(['redis-7.0', 'redis-8.6', 'valkey-9.1', 'active-times'])('the values of %s', (name) => {
  const keys = keysOf(name);
  const expected = contents(keys, whole);
  expect(expected[0]).toHaveLength(keys.length);
  expect(contents(keys, inNarrowWindows)).toEqual(expected);
  expect(contents(keys, fromFile)).toEqual(expected);
});

test('a payload that is cut or has a wrong checksum is refused, and leaves nothing behind', () => {
  const bench = new CommandBench();
  for (const { key, payload } of keysOf('redis-7.0').filter((each) => each.payload.length > 30)) {
    const cut = Buffer.concat([payload.subarray(0, -12), payload.subarray(-10, -8), Buffer.alloc(8)]);
    const changed = Buffer.concat([payload.subarray(0, -1), Buffer.of(payload.at(-1)! ^ 1)]);
    for (const bad of [cut, changed]) expect(() => fromFile(bad, targetIn(bench, 0, key))).toThrow(BadFormatError);
  }
  expect(bench.read('DBSIZE')).toBe(0);
  bench.checkAndFlush();
});
