import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { dropSpareMemory, dropUnusedMemory } from '../../../src/base/spare-memory.ts';
import { type Chunk, ChunkPool } from '../../../src/socket/chunk-pool.ts';

const socket = (writableLength = 0): { writableLength: number; destroyed: boolean } => ({ writableLength, destroyed: false });
const giveBack = (pool: ChunkPool, chunk: Chunk, to: object): void => pool.giveBack(chunk, to as Socket);

test('a chunk that was written whole is used again', () => {
  const pool = new ChunkPool();
  const chunk = pool.take(64);
  giveBack(pool, chunk, socket());
  expect(pool.take(64)).toBe(chunk);
  expect(pool.take(64)).not.toBe(chunk);
});

test('a chunk that its socket still needs is used again when it is written', () => {
  const pool = new ChunkPool();
  const [slow, slower] = [socket(10), socket(10)];
  const [first, second] = [pool.take(64), pool.take(64)];
  giveBack(pool, first, slow);
  giveBack(pool, second, slower);
  expect([first, second]).not.toContain(pool.take(64));
  slower.writableLength = 0;
  expect(pool.take(64)).toBe(second);
  expect(pool.take(64)).not.toBe(first);
  slow.writableLength = 0;
  expect(pool.take(64)).toBe(first);
});

test('what a closed connection had not written is forgotten', () => {
  const pool = new ChunkPool();
  const closed = socket(10);
  const chunk = pool.take(64);
  giveBack(pool, chunk, closed);
  closed.destroyed = true;
  expect(pool.take(64)).not.toBe(chunk);
  closed.writableLength = 0;
  expect(pool.take(64)).not.toBe(chunk);
});

test('a pool keeps a limited number of chunks, of free ones and of others', () => {
  const pool = new ChunkPool();
  const takeMany = (): Chunk[] => Array.from({ length: 65 }, () => pool.take(100_000));
  const chunks = takeMany();
  for (const chunk of chunks) giveBack(pool, chunk, socket());
  expect(takeMany().filter((chunk) => chunks.includes(chunk))).toHaveLength(64);
  const slow = socket(10);
  for (const chunk of chunks) giveBack(pool, chunk, slow);
  slow.writableLength = 0;
  expect(takeMany().includes(chunks[0]!)).toBe(false);
});

test('equal replies of megabytes share one chunk, which is never written to again', () => {
  const pool = new ChunkPool();
  const reply = (lastByte: number): Chunk => {
    const chunk = pool.take(3_000_000);
    chunk.bytes.fill(7)[2_999_999] = lastByte;
    chunk.used = 3_000_000;
    return pool.share(chunk);
  };
  const [first, equal] = [reply(1), reply(1)];
  pool.giveBack(first);
  const changed = reply(2);
  expect([equal === first, changed === first, first.bytes.at(-1)]).toEqual([true, false, 1]);
});

test('a pool drops the chunks that have not been used between two looks, and keeps the others', () => {
  const pool = new ChunkPool();
  const [idle, busy] = [pool.take(100_000), pool.take(100_000)];
  pool.giveBack(idle);
  pool.giveBack(busy);
  for (let look = 0; look < 3; look++) {
    dropUnusedMemory();
    expect(pool.take(100_000)).toBe(busy);
    busy.used = 1;
    pool.giveBack(busy);
  }
  expect([pool.take(100_000) === busy, pool.take(100_000) === idle]).toEqual([true, false]);
});

test('a purge drops all free chunks, and leaves alone what a socket still needs', () => {
  const pool = new ChunkPool();
  const [free, written, needed] = [pool.take(100_000), pool.take(100_000), pool.take(100_000)];
  const slow = socket(10);
  needed.bytes.fill(7);
  pool.giveBack(free);
  giveBack(pool, written, slow);
  slow.writableLength = 0;
  giveBack(pool, needed, socket(10));
  dropSpareMemory();
  expect([free, written, needed].includes(pool.take(100_000))).toBe(false);
  expect(needed.bytes.includes(0)).toBe(false);
});
