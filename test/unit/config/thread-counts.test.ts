/** Tests how many doors and shards a host gets. */
import { describe, expect, it } from 'vitest';
import { shardsToHold, thisHost, usualDoors, usualShards } from '../../../src/config/thread-counts.ts';

const gib = 2 ** 30;
const shardsOf = (cores: number, sizes: readonly number[]): number[] =>
  sizes.map((size) => usualShards({ cores, memoryBytes: size * gib }, false));

describe('the usual numbers of threads', () => {
  it.each([
    [1, 1, 1], [2, 1, 1], [3, 1, 2], [4, 4, 4], [16, 16, 16], [64, 64, 32], [192, 128, 32],
  ])('on %i cores are %i doors and %i shards', (cores, doors, shards) => {
    const host = { cores, memoryBytes: 16 * gib };
    expect([usualDoors(host), usualShards(host, false)]).toEqual([doors, shards]);
  });

  it('leave shards enough to hold what the memory holds', () => {
    expect(shardsOf(64, [256, 512, 1024, 4096])).toEqual([32, 43, 86, 128]);
    expect(shardsOf(4, [32, 128])).toEqual([4, 11]);
    expect(shardsOf(2, [8, 16, 24, 64])).toEqual([1, 1, 2, 6]);
  });

  it('leave shards enough for maxmemory, as far as the host has that much', () => {
    expect([0, 12, 25, 1024].map((size) => shardsToHold(size * gib, { cores: 2, memoryBytes: 64 * gib }))).toEqual([0, 1, 3, 6]);
  });

  it.each([
    [64 * gib, Infinity, 32], [gib, Infinity, 4], [gib / 16, Infinity, 1], [64 * gib, 8 * gib, 4],
  ])('with %d bytes of memory and %d of address space are those of %i cores of 32', (memoryBytes, addressSpaceBytes, cores) => {
    expect(thisHost({ cores: 32, coreQuota: 32, memoryBytes, addressSpaceBytes }).cores).toBe(cores);
  });
});
