/** How much commands are going to read, by which the door decides whether to execute them itself. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../../src/base/crc16.ts';
import type { Call } from '../../../../src/commands/call/call.ts';
import { elementsToRead } from '../../../../src/commands/call/extent.ts';
import { Extent } from '../../../../src/commands/call/extent-kinds.ts';
import { CommandBench } from '../command-bench.ts';

/** More than the door executes at once. */
const tooMany = 32_768;

function elementsOf(bench: CommandBench, extent: Extent, ...words: readonly string[]): number {
  const args = words.map((word) => Buffer.from(word));
  const bytes = Buffer.concat(args);
  const offset = (i: number): number => args.slice(0, i).reduce((sum, { length }) => sum + length, 0);
  const call = {
    db: 0, bytes, argc: args.length, offset, length: (i: number) => args[i]!.length,
    int: (i: number) => Number(words[i]), is: (i: number, word: Uint8Array) => words[i]!.toLowerCase() === Buffer.from(word).toString(),
    slotOf: () => keySlot(args[1]!, 0, args[1]!.length), keyspaceOf: () => bench.keyspaces[0],
    findToWeigh: () => bench.keyspaces[0]!.find(0, keySlot(args[1]!, 0, args[1]!.length), args[1]!, 0, args[1]!.length),
  };
  return elementsToRead(call as unknown as Call, extent);
}

test('a DUMP counts by the bytes of the value', () => {
  const bench = new CommandBench();
  bench.run(['SET', 'text', 'v'.repeat(100)]);
  bench.run(['SET', 'large', 'v'.repeat(1_000_000)]);
  bench.run(['HSET', 'hash', ...Array.from({ length: 20 }, (_, i) => `${i}`.padStart(8, 'x'))]);
  for (let i = 0; i < 100; i++) bench.run(['RPUSH', 'list', 'v'.repeat(10_000)]);
  const count = (key: string): number => elementsOf(bench, Extent.bytes, 'DUMP', key);
  expect(count('missing')).toBe(0);
  expect(count('text')).toBeLessThan(30);
  expect(count('hash')).toBeLessThan(100);
  expect(count('large')).toBeGreaterThan(tooMany);
  expect(count('list')).toBeGreaterThan(tooMany);
});

test('an RPOPLPUSH counts by the elements at the ends, whatever is between them', () => {
  const bench = new CommandBench();
  bench.run(['RPUSH', 'small', ...Array.from({ length: 10_000 }, (_, i) => `${i}`.padStart(8, 'x'))]);
  bench.run(['RPUSH', 'large', 'a', 'v'.repeat(1_000_000)]);
  bench.run(['SET', 'text', 'v'.repeat(1_000_000)]);
  const count = (key: string): number => elementsOf(bench, Extent.end, 'RPOPLPUSH', key, 'other');
  expect(['missing', 'small', 'text'].map(count)).toEqual([0, 1, 0]);
  expect(count('large')).toBeGreaterThan(tooMany);
});

test('an XTRIM counts by the entries that have to go', () => {
  const bench = new CommandBench();
  for (let i = 1; i <= 100; i++) bench.run(['XADD', 'events', `${i}-0`, 'f', 'v']);
  const count = (...options: readonly string[]): number => elementsOf(bench, Extent.excess, 'XTRIM', 'events', ...options);
  expect(count('MAXLEN', '~', '90')).toBe(10);
  expect(count('maxlen', '=', '95')).toBe(5);
  expect(count('MAXLEN', '99', 'LIMIT', '7')).toBe(1);
  expect(count('MINID', '~', '90')).toBe(100);
  expect(count('MAXLEN', 'x')).toBe(100);
});
