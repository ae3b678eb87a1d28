/**
 * Tables that are filled in an order of their hashes, as by whoever reads one table and writes another. What is measured
 * are steps and bytes, not time: buckets that an entry has passed are read by every look-up of it, and buckets that were
 * allocated have been filled from others.
 */
import { describe, expect, test } from 'vitest';
import { Purpose } from '../../../src/memory/arena.ts';
import { isLong, longOnly, sized } from '../../support/long-run.ts';
import { passedPerEntry, TableFixture } from './table-fixture.ts';

const orders: readonly (readonly [string, (ascending: readonly Buffer[]) => Buffer[]])[] = [
  ['ascending', (keys) => [...keys]],
  ['descending', (keys) => keys.toReversed()],
  ['interleaved from both ends', (keys) => keys.map((_, index) => keys.at(index % 2 === 0 ? index >> 1 : -1 - (index >> 1))!)],
  ['interleaved halves', (keys) => keys.map((_, index) => keys[(index >> 1) + (index % 2) * (keys.length >> 1)]!)],
  ['ascending behind one key of the other end', (keys) => [keys.at(-1)!, ...keys.slice(0, -1)]],
];

describe.each(orders)('a table filled in %s order', (_, orderOf) => {
  test.each([500, 5000, ...longOnly(100_000)])('takes steps and memory in proportion to %i entries', (count) => {
    const fixture = new TableFixture();
    const { passed, copiedBytes } = fill(fixture, orderOf(inScanOrder(count)));
    expect(passed).toBeLessThan(4);
    expect(copiedBytes).toBeLessThan(60);
    expect(fixture.table.usedBytes(fixture.root) / count).toBeLessThan(10);
    fixture.compare();
    expect(fixture.drain()).toBe(0);
  });
});

describe('of 300 000 keys in scan order', () => {
  // The small size takes its first keys from fewer.
  const keys = inScanOrder(sized(30_000, 300_000));

  test.runIf(isLong)('all, which are more than one bucket array takes, lie near their homes', () => {
    const fixture = new TableFixture();
    for (const key of keys) fixture.insert(key);
    expect(fixture.table.count(fixture.root)).toBe(keys.length);
    expect(passedPerEntry(fixture.arena.i32, fixture.root)).toBeLessThan(1);
  });

  test.each([1000, 3000, ...longOnly(30_000)])('the first %i make a table of their own', (count) => {
    const fixture = new TableFixture();
    const { passed, copiedBytes } = fill(fixture, keys.slice(0, count));
    expect(passed).toBeLessThan(20);
    expect(copiedBytes).toBeLessThan(100);
    expect(fixture.table.usedBytes(fixture.root) / count).toBeLessThan(14);
    fixture.compare();
    expect(fixture.drain()).toBe(0);
  });
});

describe('room that is reserved', () => {
  test.each([1, 11, 560, 561, 5000, ...longOnly(100_000)])('is enough for %i entries in scan order, and takes no more than they need', (count) => {
    const fixture = new TableFixture();
    fixture.table.reserve(fixture.root, count);
    fixture.check();
    const { passed, copiedBytes } = fill(fixture, inScanOrder(count));
    expect(passed).toBeLessThan(1);
    expect(copiedBytes).toBeLessThan(2);
    expect(fixture.table.usedBytes(fixture.root)).toBeLessThanOrEqual(64 + count * 10);
    fixture.compare();
    expect(fixture.drain()).toBe(0);
  });

  test('is none where there is no memory for it', () => {
    const fixture = new TableFixture(undefined, 2 ** 23);
    fixture.table.reserve(fixture.root, 5_000_000);
    expect(fixture.expectNothingLeft()).toBe(0);
    fixture.insert(Buffer.from('key'));
    fixture.compare();
  });
});

/** Returns `count` keys in the order in which the scan of a table returns them. */
function inScanOrder(count: number): Buffer[] {
  const { keyHash } = new TableFixture();
  const keys = Array.from({ length: count }, (_, index) => Buffer.from(`key:${index}`));
  const hashes = Float64Array.from(keys, (key, index) => (keyHash.hash(key, 0, key.length) >>> 0) * 2 ** 20 + index);
  return Array.from(hashes.toSorted(), (hash) => keys[hash % 2 ** 20]!);
}

/** Inserts keys, and returns how many full buckets an entry had passed on average over that time, and what was copied for it. */
function fill(fixture: TableFixture, keys: readonly Buffer[]): { passed: number; copiedBytes: number } {
  const moments = 50;
  const { arena } = fixture;
  const tryAlloc = arena.tryAlloc.bind(arena);
  let bytes = 0;
  arena.tryAlloc = (size, purpose) => {
    if (purpose === Purpose.table) bytes += size;
    return tryAlloc(size, purpose);
  };
  let passed = 0;
  for (const [index, key] of keys.entries()) {
    fixture.insert(key);
    if ((index + 1) % Math.ceil(keys.length / moments) === 0) passed += passedPerEntry(arena.i32, fixture.root) / moments;
  }
  return { passed, copiedBytes: bytes / keys.length };
}
