/** Large values that are copied, combined or fed from one key to another: they arrive whole, in tables as good as any. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { keySlot } from '../../../../src/base/crc16.ts';
import { valueAddress } from '../../../../src/keyspace/entry.ts';
import { halfOf, sized } from '../../../support/long-run.ts';
import { passedPerEntry } from '../../structures/table-fixture.ts';
import { CommandBench, type CommandLine } from '../command-bench.ts';
import { limitAllocations } from '../scarce-memory.ts';

const memberCount = sized(1500, 20_000);
const names = Array.from({ length: memberCount }, (_, index) => `m${index}`);
let bench: CommandBench;

afterEach(() => bench.checkAndFlush());

describe('a set, hash or sorted set that is filled from another', () => {
  beforeEach(() => {
    bench = new CommandBench({ shards: 3 });
    bench.run(['SADD', 'set', ...names]);
    bench.run(['HSET', 'hash', ...names.flatMap((name) => [name, 'v'])]);
    bench.run(['ZADD', 'zset', ...names.flatMap((name, index) => [String(index), name])]);
  });

  test.each([
    'COPY set target', 'COPY hash target', 'COPY zset target', 'SUNIONSTORE target few set',
    'SINTERSTORE target set set', 'SDIFFSTORE target set few', 'ZUNIONSTORE target 2 zset set',
  ])('by %s finds its members at once', (command) => {
    bench.run(command);
    expect(countIn('target')).toBe(memberCount);
    expect(passedIn('target')).toBeLessThan(1);
  });

  test.each([['SADD', 'SMEMBERS set', 1], ['HSET', 'HGETALL hash', 2], ['SADD', 'SUNION set few', 1], ['SADD', 'HKEYS hash', 1]])(
    'by %s of half of what %s returns finds them soon', (write, read, width) => {
      const words = bench.read(read) as string[];
      bench.run([write, 'target', ...words.slice(0, (memberCount / 2) * width)]);
      expect(countIn('target')).toBe(memberCount / 2);
      expect(passedIn('target')).toBeLessThan(10);
    });
});

describe.each([1, 3])('a list on %i shards', (shards) => {
  const lists: Record<string, CommandLine> = {
    'a short one': 'RPUSH source a 1 -5',
    'one of several nodes': ['RPUSH', 'source', ...names.slice(0, 5000)],
    'one with elements that are nodes of their own': ['RPUSH', 'source', 'first', 'x'.repeat(20_000), '77', 'y'.repeat(9000)],
  };

  test.each(halfOf(Object.entries(lists)))('%s is copied or renamed whole, or not at all', (_, command) => {
    for (const [change, keepsSource] of [['COPY source target', true], ['RENAME source target', false]] as const) {
      let isDone = false;
      for (let allowed = 0; !isDone; allowed++) {
        bench = new CommandBench({ shards });
        bench.run(command);
        const elements = bench.read('LRANGE source 0 -1');
        limitAllocations(bench, allowed);
        isDone = !bench.run(change).startsWith('-OOM');
        const after = [bench.read('LRANGE source 0 -1'), bench.read('LRANGE target 0 -1')];
        expect(after).toEqual([isDone && !keepsSource ? [] : elements, isDone ? elements : []]);
        bench.checkAndFlush();
      }
    }
  });
});

function entryOf(key: string): { i32: Int32Array; root: number } {
  const bytes = Buffer.from(key);
  const slot = keySlot(bytes, 0, bytes.length);
  const keyspace = bench.keyspaces[slot % bench.keyspaces.length]!;
  const entry = keyspace.find(0, slot, bytes, 0, bytes.length);
  return { i32: keyspace.arena.i32, root: valueAddress(keyspace.arena, entry) * 2 };
}

/** Returns `passedPerEntry` of the table that the value of a key begins with. */
function passedIn(key: string): number {
  const { i32, root } = entryOf(key);
  return passedPerEntry(i32, root);
}

function countIn(key: string): number {
  const { i32, root } = entryOf(key);
  return i32[root + 1]!;
}
