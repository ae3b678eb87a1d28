/** Where the system lays the arenas of several shards. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { arenaBytesMax } from '../../../src/base/capacities.ts';
import { Arena } from '../../../src/memory/arena.ts';

/** Returns the ends of the mappings that are mostly an arena's unused reserve. */
function reserveEnds(): bigint[] {
  const ranges = readFileSync('/proc/self/maps', 'latin1').matchAll(/^(\w+)-(\w+) ---p/gm);
  return [...ranges]
    .map(([, start, end]) => [BigInt(`0x${start}`), BigInt(`0x${end}`)] as const)
    .filter(([start, end]) => end - start > arenaBytesMax * 0.9)
    .map(([, end]) => end);
}

it.runIf(process.platform === 'linux')('arenas differ in the low bits of their addresses', () => {
  const before = reserveEnds();
  const arenas = Array.from({ length: 8 }, () => Arena.create({ initialBytes: 0, maxBytes: arenaBytesMax }));
  const ends = reserveEnds().filter((end) => !before.includes(end));
  expect(new Set(ends.map((end) => end % 2n ** 28n)).size).toBe(arenas.length);
});
