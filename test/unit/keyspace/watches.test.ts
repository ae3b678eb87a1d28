/** Watches against a naive model, and the memory they take. */
import { describe, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { WatchedKey, Watches } from '../../../src/keyspace/watches.ts';
import { Arena, ArenaFullError } from '../../../src/memory/arena.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';

const watchedKey = new WatchedKey();
const never = (): boolean => false;

class Bench {
  readonly arena = Arena.create({ initialBytes: 1 << 20, maxBytes: 1 << 26 });
  readonly watches = new Watches(this.arena);
  /** The bits of a key's hash that count. A mask with few of them makes collisions. */
  readonly #hashMask: number;

  constructor(hashMask = -1) {
    this.#hashMask = hashMask;
  }

  watch(client: number, key: string, db = 0): void {
    const bytes = Buffer.from(`>${key}`);
    this.watches.add(client, watchedKey.at(db, this.#hash(key), bytes, 1, bytes.length - 1));
  }

  change(key: string, db = 0): void {
    const bytes = Buffer.from(key);
    this.watches.touch(watchedKey.at(db, this.#hash(key), bytes, 0, bytes.length));
  }

  textAt(offset: number, length: number): string {
    return Buffer.from(this.arena.u8.slice(offset, offset + length)).toString();
  }

  #hash(key: string): number {
    let hash = 7;
    for (const character of key) hash = (Math.imul(hash, 31) + character.charCodeAt(0)) | 0;
    return hash & this.#hashMask;
  }
}

describe('a client that watches', () => {
  test('is told once of a change, and only of its keys, in its database', () => {
    const bench = new Bench();
    bench.watch(1, 'a');
    bench.watch(1, 'b', 3);
    bench.watch(2, 'a');
    bench.change('b');
    bench.change('c');
    expect(bench.watches.release(1, never)).toBe(false);
    bench.change('a');
    expect(bench.watches.release(1, never)).toBe(false);
    expect(bench.watches.release(2, never)).toBe(true);
    expect(bench.watches.release(2, never)).toBe(false);
  });

  test('keeps what has been changed when it watches the key again', () => {
    const bench = new Bench();
    bench.watch(1, 'a');
    bench.change('a');
    bench.watch(1, 'a');
    expect(bench.watches.count).toBe(1);
    expect(bench.watches.release(1, never)).toBe(true);
  });

  test('hears of keys that are over, or that all change', () => {
    const bench = new Bench();
    for (const key of ['a', 'b']) for (const client of [1, 2]) bench.watch(client, key);
    bench.watch(3, 'b', 1);
    expect(bench.watches.release(1, (db, offset, length) => db === 0 && bench.textAt(offset, length) === 'b')).toBe(true);
    bench.watches.touchAll((db) => db === 1);
    expect(bench.watches.release(2, never)).toBe(false);
    expect(bench.watches.release(3, never)).toBe(true);
  });
});

test.each([['hashes', -1], ['hashes that collide', 3]])(`is a set of keys by client, with %s (TEST_SEED=${seed})`, (_, mask) => {
  const random = new Random(seed);
  const bench = new Bench(mask);
  const emptyBytes = bench.arena.usedBytes;
  const model = new Map<number, Map<string, boolean>>();
  const wrong: number[] = [];
  for (let step = 0; step < roundsOf(20_000); step++) {
    const client = random.below(40);
    const key = 'x'.repeat(random.below(3)) + random.below(60);
    const db = random.below(2);
    const action = random.below(100);
    const watched = model.get(client) ?? new Map<string, boolean>();
    if (action < 60) {
      bench.watch(client, key, db);
      model.set(client, watched.set(`${db} ${key}`, watched.get(`${db} ${key}`) ?? false));
    } else if (action < 90) {
      bench.change(key, db);
      for (const keys of model.values()) if (keys.has(`${db} ${key}`)) keys.set(`${db} ${key}`, true);
    } else {
      if (bench.watches.release(client, never) !== [...watched.values()].includes(true)) wrong.push(step);
      model.delete(client);
    }
    if (bench.watches.count !== [...model.values()].reduce((sum, { size }) => sum + size, 0)) wrong.push(step);
  }
  expect(wrong).toEqual([]);
  bench.arena.check();
  for (const client of model.keys()) bench.watches.release(client, never);
  expect(bench.arena.usedBytes).toBe(emptyBytes);
});

test('memory that runs out refuses a watch and keeps the others', () => {
  const arena = Arena.create({ initialBytes: 1 << 20, maxBytes: 1 << 20 });
  const watches = new Watches(arena);
  const key = Buffer.alloc(1000);
  const watchAll = (): void => { for (let i = 0; ; i++) watches.add(1, watchedKey.at(0, i, key, 0, key.length)); };
  expect(watchAll).toThrow(ArenaFullError);
  const { count } = watches;
  expect(count).toBeGreaterThan(100);
  watches.touch(watchedKey.at(0, count - 1, key, 0, key.length));
  expect(watches.release(1, never)).toBe(true);
  expect(arena.usedBytes).toBe(0);
});
