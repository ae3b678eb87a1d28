import { expect, test } from 'vitest';
import { canKeep, fitsBeside, restartBacklogBytes } from '../../../src/replication/sync-memory.ts';

const mib = 2 ** 20;

test.each([
  [1000, 1000, 0, 1400, true],
  [1000, 1000, 0, 1100, false],
  [1000, 1000, 900, 300, true],
  [1000, 1000, 1500, 50, false],
  [1, 1000, 0, 10, true],
])('beside %i MB, %i MB of which %i are loaded fit into %i more: %s', (old, coming, loaded, available, fits) => {
  const copies = { oldBytes: old * mib, newBytes: coming * mib, loadedBytes: loaded * mib };
  expect(fitsBeside({ ...copies, availableBytes: available * mib })).toBe(fits);
});

test.each([
  [0, 0, 65_536, 64],
  [8192, 0, 65_536, 1088],
  [8192, 0, 16_384, 1024],
  [1306, 1306, 2048, 121],
  [0, 2000, 2048, 1],
])('with %i MB of data, maxmemory %i and a limit of %i, the backlog has %i', (used, maxmemory, limit, backlog) => {
  expect(restartBacklogBytes(used * mib, maxmemory * mib, limit * mib)).toBe(backlog * mib);
});

test('the lag of a replica takes neither the last memory nor over a quarter of the limit', () => {
  expect([canKeep(400, 200, 2048), canKeep(400, 90, 2048), canKeep(600, 1000, 2048)]).toEqual([true, false, false]);
});
