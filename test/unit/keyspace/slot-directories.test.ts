import { expect, it } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { List, Rule } from '../../../src/keyspace/candidates.ts';
import { keyLength, keyOffset } from '../../../src/keyspace/entry.ts';
import { AddressList } from '../../../src/structures/address-list.ts';
import { seed } from '../base/seed.ts';
import { CommandBench } from '../commands/command-bench.ts';

const usedBytes = ({ keyspaces }: CommandBench): number =>
  keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);

const stateOf = (bench: CommandBench): unknown => [
  bench.run('KEYS *'),
  bench.keyspaces.map(({ dueTimes }) => [dueTimes.earliestMs(bench.db), dueTimes.firstSlot(bench.db)]),
];

it.each([1, 16])('a small database takes little memory beside its keys, with %i shards', (shards) => {
  const bench = new CommandBench({ shards });
  const emptyBytes = usedBytes(bench);
  bench.db = 3;
  bench.run('SET key:0 v EX 100');
  expect(usedBytes(bench) - emptyBytes).toBeLessThan(500);
  for (let i = 1; i < 1000; i++) bench.run(`SET key:${i} v EX 100`);
  expect(usedBytes(bench) - emptyBytes).toBeLessThan(170_000);
  bench.run('FLUSHDB ASYNC');
  bench.checkAndFlush();
});

it('a database keeps its keys, their order and their due times while its directory grows until it is dense', () => {
  const [dense, growing] = [0, 1].map((db) => Object.assign(new CommandBench({ shards: 3 }), { db }));
  for (let i = 1; i <= 8192; i++) {
    for (const bench of [dense!, growing!]) bench.run(`SET key:${i} v EX ${(i * 7919) % 10_007}`);
    if (i < 16 || (i & (i - 1)) !== 0) continue;
    expect(stateOf(growing!)).toEqual(stateOf(dense!));
    growing!.check();
  }
  expect(usedBytes(growing!)).toBe(usedBytes(dense!));
  growing!.checkAndFlush();
});

it.each([0, 1])('walks and draws in database %i find the slots with keys, whichever groups are empty', (db) => {
  const bench = Object.assign(new CommandBench({ shards: 3 }), { db });
  const random = new Random(seed);
  const keys = Array.from({ length: 6000 }, (_, i) => `key:${i}`);
  for (const key of keys) bench.run(`SET ${key} v`);
  for (const keptCount of [6000, 300, 9, 0]) {
    while (keys.length > keptCount) bench.run(`DEL ${keys.splice(random.below(keys.length), 1)[0]}`);
    const slots = keys.map((key) => keySlot(Buffer.from(key), 0, key.length)).toSorted((a, b) => a - b);
    for (const keyspace of bench.keyspaces) {
      const own = slots.filter((slot) => slot % 3 === keyspace.shard);
      for (const from of [0, 16_383, 16_384, ...Array.from({ length: 50 }, () => random.below(16_384))]) {
        expect(keyspace.nextUsedSlot(db, from)).toBe(own.find((slot) => slot >= from) ?? -1);
      }
      const { arena } = keyspace;
      const drawn = own.map((_, rank) => keyspace.random(db, new FirstDraw(rank)));
      expect(drawn.map((entry) => keySlot(arena.u8, keyOffset(arena, entry), keyLength(arena, entry)))).toEqual(own);
    }
  }
});

/** Draws a given rank first. */
class FirstDraw extends Random {
  #rank: number | undefined;

  constructor(rank: number) {
    super(rank);
    this.#rank = rank;
  }

  override below(end: number): number {
    const drawn = this.#rank ?? super.below(end);
    this.#rank = undefined;
    return drawn;
  }
}

it('a sample for eviction has keys of a crowded slot and of lonely ones with the same chance', () => {
  const bench = new CommandBench({ shards: 16 });
  const keyspace = bench.keyspaces[keySlot(Buffer.from('tag'), 0, 3) % 16]!;
  const { arena, candidates } = keyspace;
  candidates.setRules(new Uint8Array(2 * keyspace.databaseCount).fill(Rule.evict), 1);
  for (let i = 0; i < 8000; i++) bench.run(`SET key:${i} v`);
  const lonelyCount = keyspace.keyCount(0);
  for (let i = 0; i < 3 * lonelyCount; i++) bench.run(`SET {tag}${i} v`);
  const [random, found, counts] = [new Random(seed), new AddressList(), new Map<number, number>()];
  for (let round = 0; round < 2000; round++) {
    candidates.sample(0, List.evict, 40, random, found);
    for (let i = 0; i < found.length; i++) counts.set(found.at(i), (counts.get(found.at(i)) ?? 0) + 1);
  }
  const ofLonely = [...counts].filter(([entry]) => arena.u8[keyOffset(arena, entry)] !== '{'.charCodeAt(0));
  expect(counts.size).toBe(4 * lonelyCount);
  expect(ofLonely.reduce((sum, [, count]) => sum + count, 0) / (2000 * 40)).toBeCloseTo(1 / 4, 1);
});
