import { expect, test } from 'vitest';
import { ProgramPages, unchangedRanges } from '../../../src/base/program-pages.ts';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { residentFileBytes } from '../../../src/base/system-memory.ts';

function mapping(range: string, rights: string, offset: string, path: string, anonymousKb = 0, swapKb = 0): string {
  const figures = `Rss: 8 kB\nAnonymous: ${anonymousKb} kB\nSwap: ${swapKb} kB\n`;
  return `${range} ${rights} ${offset} fe:00 77     ${path}\n${figures}`;
}

test('only pages that the file has as they are count, and none that a thread takes along at its end', () => {
  const smaps = [
    mapping('0a00-0b00', 'r-xp', '0190', '/my apps/node'),
    mapping('1000-2000', 'r--p', '0000', '/my apps/node'),
    mapping('2000-3000', 'r-xp', '1000', '/my apps/node'),
    mapping('3000-4000', 'r--p', '2000', '/my apps/node', 4),
    mapping('4000-5000', 'r--p', '3000', '/my apps/node', 0, 4),
    mapping('5000-6000', 'rw-p', '4000', '/my apps/node'),
    mapping('6000-7000', 'r--p', '0000', '/lib/libc.so'),
    mapping('f000-ff00', 'r-xp', '0190', '/my apps/node'),
  ].join('');
  expect(unchangedRanges(smaps, '/my apps/node')).toEqual([
    [0x1000n, 0x2000n],
    [0x2000n, 0x3000n],
  ]);
});

test.runIf(linuxFfi() !== undefined)('the pages that Node has needed to start are released', () => {
  const pages = new ProgramPages();
  const before = residentFileBytes()!;
  pages.release();
  expect(residentFileBytes()).toBeLessThan(before - 2 ** 20);
});
