/** Tests how cores are dealt out between sockets and shards. */
import { describe, expect, it } from 'vitest';
import { thisHost, usualShards, usualSocketThreads } from '../../../src/config/thread-counts.ts';

const gib = 2 ** 30;

describe('the usual numbers of threads', () => {
  it.each([
    [1, 1, 1], [2, 1, 1], [3, 1, 2], [4, 2, 2], [6, 4, 2], [8, 6, 2], [16, 13, 3], [32, 16, 16],
  ])('on %i cores are %i for sockets and %i shards', (cores, socketThreads, shards) => {
    const host = { cores, memoryBytes: 16 * gib };
    expect([usualSocketThreads(host), usualShards(host, usualSocketThreads(host))]).toEqual([socketThreads, shards]);
  });

  it('leave shards enough to hold what the memory holds', () => {
    expect([32, 64, 128].map((size) => usualShards({ cores: 16, memoryBytes: size * gib }, 13))).toEqual([3, 6, 11]);
  });

  it.each([
    [64 * gib, Infinity, 32], [gib / 2, Infinity, 4], [gib / 16, Infinity, 1], [64 * gib, 8 * gib, 4],
  ])('with %d bytes of memory and %d of address space are those of %i cores of 32', (memoryBytes, addressSpaceBytes, cores) => {
    expect(thisHost({ cores: 32, memoryBytes, addressSpaceBytes }).cores).toBe(cores);
  });

  it('follow from each other where one is given', () => {
    const host = { cores: 8, memoryBytes: 16 * gib };
    expect([1, 4, 7, 20].map((shards) => usualSocketThreads(host, shards))).toEqual([7, 4, 1, 1]);
    expect([1, 2, 8].map((socketThreads) => usualShards(host, socketThreads))).toEqual([7, 6, 2]);
  });
});
