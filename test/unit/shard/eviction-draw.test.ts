/** Tests that each key is as likely to be sampled as any other, whatever slots they lie in. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { keyLength, keyOffset } from '../../../src/keyspace/entry.ts';
import { EvictionDraw } from '../../../src/eviction/eviction-draw.ts';
import { CommandBench } from '../commands/command-bench.ts';

const drawsPerKey = 200;
const sampleSize = 5;

/** Returns how often each key is drawn. */
function drawCounts(bench: CommandBench, keyCount: number, onlyVolatile = false, draws = drawsPerKey): number[] {
  const keyspace = bench.keyspaces[0]!;
  const { arena } = keyspace;
  const draw = new EvictionDraw(keyspace, bench.control, new Random(3));
  const counts = new Map<string, number>();
  for (let i = 0; i < (keyCount * draws) / sampleSize; i++) {
    draw.sample(sampleSize, onlyVolatile, (db, _, entry) => {
      const at = keyOffset(arena, entry);
      const name = `${db} ${Buffer.from(arena.u8.slice(at, at + keyLength(arena, entry))).toString()}`;
      counts.set(name, (counts.get(name) ?? 0) + 1);
    });
  }
  expect(counts.size).toBe(keyCount);
  return [...counts.values()];
}

it('draws keys of crowded and of lonely slots, and of several databases, alike', () => {
  const bench = new CommandBench();
  for (let i = 0; i < 300; i++) bench.run(`SET {one}${i} v`);
  for (let i = 0; i < 200; i++) bench.run(`SET key:${i} v`);
  bench.db = 5;
  for (let i = 0; i < 100; i++) bench.run(`SET key:${i} v`);
  // The limit is five standard deviations.
  for (const count of drawCounts(bench, 600)) expect(Math.abs(count - drawsPerKey)).toBeLessThan(5 * Math.sqrt(drawsPerKey));
});

it('finds the few keys with an expiry among many without', () => {
  const bench = new CommandBench();
  for (let i = 0; i < 20_000; i++) bench.run(`SET {one}${i} v`);
  for (let i = 0; i < 10; i++) bench.run(`EXPIRE {one}${i * 1000} 100`);
  const counts = drawCounts(bench, 10, true);
  expect(counts.reduce((sum, count) => sum + count, 0)).toBeGreaterThan(10);
});

it('misses none of many keys, and prefers none by much', () => {
  const bench = new CommandBench();
  for (let i = 0; i < 12_000; i++) bench.run(`SET ${i % 2 === 0 ? 'key:' : '{one}'}${i} v`);
  const counts = drawCounts(bench, 12_000, false, 20);
  expect(Math.max(...counts)).toBeLessThan(4 * (counts.reduce((sum, count) => sum + count, 0) / counts.length));
});
