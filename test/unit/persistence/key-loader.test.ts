/** Strings that are found without taking records apart are those that the slower way gives, wherever a chunk ends. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FileWindow } from '../../../src/persistence/file-window.ts';
import { KeyLoader } from '../../../src/persistence/key-loader.ts';
import { PersistenceError } from '../../../src/persistence/persistence-error.ts';
import { BadFormatError } from '../../../src/persistence/rdb/bad-format.ts';
import { RdbFile, type RdbKey } from '../../../src/persistence/rdb/rdb-file.ts';
import { RdbReader } from '../../../src/persistence/rdb/rdb-reader.ts';
import { RdbWriter } from '../../../src/persistence/rdb/rdb-writer.ts';
import { FaultyFiles } from './faulty-files.ts';

const path = '/data/dump.rdb';
const recorded = readFileSync(new URL('../../formats/redis-7.0/appendonlydir/appendonly.aof.2.base.rdb', import.meta.url));

/** Strings of every form and of lengths around the bounds, some with an expiry. */
function stringsOnly(): Buffer {
  const writer = new RdbWriter();
  writer.bytes = Buffer.alloc(1 << 20);
  const raw = (...bytes: number[]): void => bytes.forEach((byte) => writer.byte(byte));
  raw(...Buffer.from('REDIS0010'), 254, 3);
  const values = ['', '0', '-129', '32768', '-2147483648', '2147483648', '007', 'text', 'ab'.repeat(31), 'x'.repeat(64), 'y'.repeat(5000), 'z'.repeat(20_000)];
  for (const [i, value] of values.entries()) {
    if (i % 3 === 0) raw(252, i, 0, 0, 0, i % 2, 0, 0, 0);
    if (i % 4 === 1) raw(249, i);
    if (i === 2) raw(248, 60);
    if (i === 3) raw(248, 0x41, 7);
    if (i === 4) raw(248, 0x80, 0, 1, 2, 3);
    if (i === 6) raw(248, 0x81, 0, 0, 0, 0, 0, 0, 1, 0);
    raw(0);
    for (const text of [`key ${i} ${'k'.repeat(i * 9)}`, value]) writer.string(Buffer.from(text), 0, text.length);
  }
  // Compressed: a literal and a long reference to it.
  raw(0, 1, 99, 0xc3, 6, 0x40, 0x40, 1, 120, 120, 0xe0, 53, 0);
  raw(255);
  return Buffer.concat([writer.view(), Buffer.alloc(8)]);
}

function open(content: Uint8Array, chunkBytes: number | undefined): [RdbFile, FileWindow] {
  const files = new FaultyFiles(1);
  files.put(path, content);
  const window = new FileWindow(files, path, chunkBytes);
  return [new RdbFile(window, 'dump'), window];
}

type Found = [db: number, key: string, value: string, expiresAt: number, idleSeconds: number | undefined, frequency: number | undefined];

function oneByOne(content: Uint8Array): Found[] {
  const [file] = open(content, undefined);
  const found: Found[] = [];
  for (let key = file.next(); key !== undefined; key = file.next()) found.push(foundOf(key));
  return found;
}

function foundOf({ db, key, payload, expiresAt, idleSeconds, frequency }: RdbKey): Found {
  return [db, latin1(key), valueOf(payload), Number(expiresAt), idleSeconds, frequency];
}

function loaded(content: Uint8Array, chunkBytes?: number): Found[] {
  const [file, window] = open(content, chunkBytes);
  const found: Found[] = [];
  const loader = new KeyLoader(file, window, {
    isWanted: () => true, nowMs: 0, target: {
      putString: ({ db, key, keyAt, keyBytes, value, valueAt, valueBytes, expiry }, { idleSeconds, frequency }) => {
        found.push([db, latin1(key.subarray(keyAt, keyAt + keyBytes)), latin1(value.subarray(valueAt, valueAt + valueBytes)), typeof expiry === 'string' ? 0 : Number(expiry), idleSeconds, frequency]);
      },
      putValue: (key) => found.push(foundOf(key)) > 0,
    },
  });
  while (loader.step(3));
  expect(loader.keyCount).toBe(found.length);
  return found;
}

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

function valueOf(payload: Uint8Array): string {
  return payload[0] === 0 ? latin1(new RdbReader(payload, 1, payload.length - 1).string()) : latin1(payload.subarray(0, payload.length - 8));
}

function outcomeOf(read: (damaged: Uint8Array) => Found[], damaged: Uint8Array): Found[] | 'refused' {
  try {
    return read(damaged);
  } catch (error) {
    if (error instanceof PersistenceError || error instanceof BadFormatError) return 'refused';
    throw error;
  }
}

test.each([['strings of every form', stringsOnly()], ['a base of redis-server', recorded]])('%s', (_, content) => {
  const expected = oneByOne(content);
  expect(expected.length).toBeGreaterThan(12);
  for (const chunkBytes of [undefined, 4096, 300, 57]) expect(loaded(content, chunkBytes)).toEqual(expected);
});

test('a file that is damaged anywhere is refused both ways, or gives the same keys', () => {
  const content = stringsOnly();
  let refusedCount = 0;
  for (let at = 9; at < 1400; at++) {
    const damaged = Buffer.from(content);
    damaged[at]! ^= 0xc7;
    const outcome = outcomeOf(oneByOne, damaged);
    if (outcome === 'refused') refusedCount++;
    expect(outcomeOf(loaded, damaged)).toEqual(outcome);
  }
  expect(refusedCount).toBeGreaterThan(30);
});
