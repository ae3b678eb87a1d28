/** Keys that are found in place and pass through a chunk are those that the slower way gives, wherever a read ends. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FileWindow } from '../../../src/persistence/file-window.ts';
import { KeyLoader } from '../../../src/persistence/key-loader.ts';
import { ChunkReader, ChunkWriter, slackBytes } from '../../../src/persistence/load-chunk.ts';
import type { ReplayTarget } from '../../../src/persistence/recovery.ts';
import { PersistenceError } from '../../../src/persistence/persistence-error.ts';
import { BadFormatError } from '../../../src/persistence/rdb/bad-format.ts';
import { RdbFile, type RdbKey } from '../../../src/persistence/rdb/rdb-file.ts';
import { RdbWriter } from '../../../src/persistence/rdb/rdb-writer.ts';
import { roundsOf, sized } from '../../support/long-run.ts';
import { FaultyFiles } from './faulty-files.ts';

const path = '/data/dump.rdb';
const memory = new SharedArrayBuffer(2 * slackBytes);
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
  // A key that is an integer, with an expiry that no double holds.
  raw(252, 1, 0, 0, 0, 0, 0, 0, 0x70, 0, 0xc0, 7, 1, 120);
  raw(0, 0xc0, 8, 0xc0, 9);
  raw(255);
  return Buffer.concat([writer.view(), Buffer.alloc(8)]);
}

function open(content: Uint8Array, chunkBytes: number | undefined): [RdbFile, FileWindow] {
  const files = new FaultyFiles(1);
  files.put(path, content);
  const window = new FileWindow(files, path, chunkBytes);
  return [new RdbFile(window, 'dump'), window];
}

type Found = [db: number, key: string, value: string, expiresAt: bigint, idleSeconds: number | undefined, frequency: number | undefined];

function oneByOne(content: Uint8Array): Found[] {
  const [file] = open(content, undefined);
  const found: Found[] = [];
  for (let key = file.next(); key !== undefined; key = file.next()) found.push(foundOf(key));
  return found;
}

function foundOf({ db, key, payload, expiresAt, idleSeconds, frequency }: RdbKey): Found {
  return [db, latin1(key), latin1(payload.subarray(1, -10)), expiresAt, idleSeconds, frequency];
}

function loaded(content: Uint8Array, chunkBytes?: number): Found[] {
  const [file, window] = open(content, chunkBytes);
  const found: Found[] = [];
  const writer = new ChunkWriter(1);
  writer.begin(memory);
  for (const loader = new KeyLoader(file, window, writer); loader.step(););
  const put: ReplayTarget['put'] = ({ db, key, keyAt, keyBytes, value, valueAt, end, expiresAt, idleSeconds, frequency }) => {
    found.push([db, latin1(key.subarray(keyAt, keyAt + keyBytes)), latin1(value.subarray(valueAt, end)), BigInt(expiresAt), idleSeconds, frequency]);
  };
  const chunk = new ChunkReader(memory, writer.end().sections[0]!.firsts[0]!);
  while (chunk.next !== 0) chunk.step({ put } as ReplayTarget, { add: () => undefined, run: () => undefined });
  return found;
}

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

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
  for (let at = 9; at < 1400; at += sized(5, 1)) {
    const damaged = Buffer.from(content);
    damaged[at]! ^= 0xc7;
    const outcome = outcomeOf(oneByOne, damaged);
    if (outcome === 'refused') refusedCount++;
    expect(outcomeOf(loaded, damaged)).toEqual(outcome);
  }
  expect(refusedCount).toBeGreaterThan(roundsOf(30));
});
