/** Lines of waiting clients against a naive model, and the memory they take. */
import { isDeepStrictEqual } from 'node:util';
import { describe, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { WaitWord } from '../../../src/keyspace/wait-records.ts';
import { Waits } from '../../../src/keyspace/waits.ts';
import { Arena, ArenaFullError } from '../../../src/memory/arena.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from '../base/seed.ts';

class Bench {
  readonly arena: Arena;
  readonly waits: Waits;

  constructor(maxBytes = 1 << 26) {
    this.arena = Arena.create({ initialBytes: 1 << 20, maxBytes, firstByte: 2 ** 32 });
    this.waits = new Waits(this.arena);
  }

  add(
    client: number,
    key: string,
    { db = 0, words = ['blpop', key, '0'], anyChange = false, claim = 1, kind = '', keepsOrder = false } = {},
  ): void {
    // The key is the only argument that is taken from where it lies.
    const from = { bytes: Buffer.from(`>${key}`), offset: () => 1, length: () => key.length };
    this.waits.add(db, hashOf(key), 7, {
      client,
      claim,
      run: client * 10,
      context: 5,
      type: 1,
      target: -1,
      anyChange,
      rank: 0,
      spans: false,
      id: 3,
      words: words.map((word) => (word === key ? 7 : Buffer.from(word))),
      from,
      kind: kind === '' ? undefined : { bytes: Buffer.from(kind), offset: 0, length: kind.length, hash: 7, keepsOrder },
    });
  }

  line(key: string, db = 0): number {
    const bytes = Buffer.from(`>${key}`);
    return this.waits.find(db, hashOf(key), bytes, 1, bytes.length - 1);
  }

  clients(key: string, db = 0): number[] {
    const line = this.line(key, db);
    const clients: number[] = [];
    for (let wait = line === 0 ? 0 : this.waits.first(line); wait !== 0; wait = this.waits.word(wait, WaitWord.next)) {
      clients.push(this.waits.word(wait, WaitWord.client));
    }
    return clients;
  }

  /** Returns the keys of the lines in the queue, which is empty then. Lines without anybody are closed. */
  takeReady(): string[] {
    const keys: string[] = [];
    for (let line = this.waits.takeReady(); line !== 0; line = this.waits.takeReady()) {
      const offset = this.waits.keyOffset(line);
      keys.push(Buffer.from(this.arena.u8.slice(offset, offset + this.waits.keyBytes(line))).toString());
      if (this.waits.first(line) === 0) this.waits.close(line);
    }
    return keys;
  }
}

/** Returns a hash of a key that often collides. */
function hashOf(key: string): number {
  return key.length % 3;
}

describe('clients that wait for a key', () => {
  test('stand in line in the order in which they came, by database', () => {
    const bench = new Bench();
    for (const client of [4, 2, 9]) bench.add(client, 'a');
    bench.add(7, 'a', { db: 1 });
    bench.add(8, 'b');
    expect(bench.clients('a')).toEqual([4, 2, 9]);
    expect(bench.clients('a', 1)).toEqual([7]);
    expect(bench.clients('b')).toEqual([8]);
    expect(bench.clients('c')).toEqual([]);
    expect(bench.waits.count).toBe(5);
  });

  test('keep their command', () => {
    const bench = new Bench();
    bench.add(1, 'a', { words: ['blmpop', '0', '', 'left'] });
    const wait = bench.waits.first(bench.line('a'));
    const [{ i32 }, u8] = [bench.arena, bench.waits.bytesOf(wait)];
    expect(bench.waits.word(wait, WaitWord.argc)).toBe(4);
    const args = Array.from({ length: 4 }, (_, i) => {
      const at = wait * 2 + WaitWord.args + i * 2;
      return Buffer.from(u8.slice(i32[at]!, i32[at]! + i32[at + 1]!)).toString();
    });
    expect(args).toEqual(['blmpop', '0', '', 'left']);
  });

  test('are all gone with one call when the client has been served', () => {
    const bench = new Bench();
    for (const key of ['a', 'b', 'c']) bench.add(1, key);
    bench.add(2, 'b');
    bench.waits.release(1);
    expect([bench.clients('a'), bench.clients('b'), bench.clients('c')]).toEqual([[], [2], []]);
    expect(bench.takeReady().toSorted()).toEqual(['a', 'c']);
    expect(bench.line('a')).toBe(0);
  });
});

describe('lines whose key may be ready', () => {
  test('are taken once, in the order in which they became so', () => {
    const bench = new Bench();
    for (const [i, key] of ['a', 'bb', 'c', 'dd'].entries()) bench.add(i, key);
    for (const key of ['c', 'a', 'c', 'dd']) bench.waits.markReady(bench.line(key));
    expect(bench.takeReady()).toEqual(['c', 'a', 'dd']);
    expect(bench.waits.hasReady).toBe(false);
    bench.waits.markReady(bench.line('c'));
    expect(bench.takeReady()).toEqual(['c']);
    bench.waits.markAllReady();
    expect(bench.takeReady().toSorted()).toEqual(['a', 'bb', 'c', 'dd']);
  });

  test('are those of a client whose wait is over', () => {
    const bench = new Bench();
    bench.add(1, 'a', { claim: 5 });
    bench.add(1, 'b', { claim: 7 });
    bench.add(2, 'a');
    bench.waits.settle(1, (claim) => claim === 5);
    expect([bench.clients('a'), bench.clients('b')]).toEqual([[2], [1]]);
    expect(bench.takeReady().toSorted()).toEqual(['a', 'b']);
  });
});

test('a line knows whether somebody wants to hear of any change', () => {
  const bench = new Bench();
  bench.add(1, 'a');
  expect(bench.waits.wantsAnyChange(bench.line('a'))).toBe(false);
  bench.add(2, 'a', { anyChange: true });
  expect(bench.waits.wantsAnyChange(bench.line('a'))).toBe(true);
  bench.waits.release(2);
  expect(bench.waits.wantsAnyChange(bench.line('a'))).toBe(false);
});

test('thousands come and go as in a model, and leave no memory behind', () => {
  const bench = new Bench();
  const before = bench.arena.usedBytes;
  const random = new Random(seed);
  const model = new Map<string, number[]>();
  const keysOf = new Map<number, string[]>();
  for (let round = 0; round < roundsOf(20_000); round++) {
    const client = random.below(400);
    if (keysOf.has(client)) {
      bench.waits.release(client);
      for (const key of keysOf.get(client)!) model.set(key, model.get(key)!.filter((other) => other !== client));
      keysOf.delete(client);
    } else {
      const keys = [...new Set(Array.from({ length: 1 + random.below(3) }, () => 'k'.repeat(1 + random.below(5)) + random.below(30)))];
      for (const key of keys) {
        bench.add(client, key);
        model.set(key, [...(model.get(key) ?? []), client]);
      }
      keysOf.set(client, keys);
    }
    if (round % 100 > 0) continue;
    bench.takeReady();
    const found = new Map(Array.from(model.keys(), (key) => [key, bench.clients(key)]));
    if (!isDeepStrictEqual(found, model)) throw new Error(`seed ${seed}, round ${round}: other clients stand in line than should`);
  }
  for (const client of keysOf.keys()) bench.waits.release(client);
  bench.takeReady();
  expect(bench.waits.count).toBe(0);
  expect(bench.arena.usedBytes).toBe(before);
  bench.arena.check();
});

test('when memory runs out, those who stand in line stay', () => {
  const bench = new Bench(1 << 20);
  let added = 0;
  expect(() => { for (;; added++) bench.add(added, 'a', { words: ['blpop', 'x'.repeat(5000), '0'] }); }).toThrow(ArenaFullError);
  expect(bench.clients('a')).toEqual(Array.from({ length: added }, (_, i) => i));
  expect(bench.waits.count).toBe(added);
  bench.arena.check();
});

/** Returns the first client of each stretch that is skipped as one. */
function firstsOf({ waits }: Bench, line: number): number[] {
  const firsts: number[] = [];
  for (let wait = waits.first(line); wait !== 0; wait = waits.nextOfOtherKind(wait))
    firsts.push(waits.word(wait, WaitWord.client));
  return firsts;
}

describe('kinds of waits', () => {
  test('stand together in the order in which they came, and leave no memory behind', () => {
    const bench = new Bench();
    const random = new Random(seed);
    const { usedBytes } = bench.arena;
    const model = new Map<string, number[]>();
    for (let step = 0; step < 600; step++) {
      const client = 1 + random.below(40);
      const kind = `group${client % 5}`;
      const clients = model.get(kind) ?? [];
      if (clients.includes(client)) bench.waits.release(client);
      else bench.add(client, 'k', { kind });
      model.set(kind, clients.includes(client) ? clients.filter((other) => other !== client) : [...clients, client]);
      if (model.get(kind)!.length === 0) model.delete(kind);
      bench.waits.markAllReady();
      expect(bench.takeReady()).toEqual(['k']);
      expect(bench.clients('k')).toEqual([...model.values()].flat());
      expect(model.size === 0 ? [] : firstsOf(bench, bench.line('k'))).toEqual(
        [...model.values()].map(([first]) => first),
      );
    }
    for (const client of [...model.values()].flat()) bench.waits.release(client);
    bench.takeReady();
    expect(bench.arena.usedBytes).toBe(usedBytes);
  });

  test('that compete pass nobody, and a key that is named twice is waited for once', () => {
    const bench = new Bench();
    for (const [client, kind] of ['a', 'a', '', 'a'].entries()) bench.add(client, 'k', { kind, keepsOrder: true });
    bench.add(3, 'k', { kind: 'b' });
    expect([bench.clients('k'), firstsOf(bench, bench.line('k'))]).toEqual([[0, 1, 2, 3], [0, 2, 3]]);
  });
});
