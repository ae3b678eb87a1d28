/** Where the system lays the arenas of several shards. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { arenaBytesMax } from '../../../src/base/capacities.ts';

const source = new URL('../../../src/memory/arena.ts', import.meta.url).href;
const arenaCount = 8;

it.runIf(process.platform === 'linux')('arenas differ in the low bits of their addresses', () => {
  // This needs a process of its own: V8 unmaps the arenas of other tests at any time, and new ones take their places.
  const program = `
    const { Arena } = await import('${source}');
    const size = { initialBytes: 0, maxBytes: ${arenaBytesMax} };
    globalThis.arenas = Array.from({ length: ${arenaCount} }, () => Arena.create(size));
    console.log((await import('node:fs')).readFileSync('/proc/self/maps', 'latin1'));`;
  const flags = ['--no-warnings', '--input-type=module'];
  const maps = execFileSync(process.execPath, [...flags, '--eval', program], { encoding: 'latin1' });
  const reserveEnds = [...maps.matchAll(/^(\w+)-(\w+) ---p/gm)]
    .map(([, start, end]) => [BigInt(`0x${start}`), BigInt(`0x${end}`)] as const)
    .filter(([start, end]) => end - start > arenaBytesMax * 0.9)
    .map(([, end]) => end);
  expect(reserveEnds).toHaveLength(arenaCount);
  expect(new Set(reserveEnds.map((end) => end % 2n ** 28n)).size).toBe(arenaCount);
});
