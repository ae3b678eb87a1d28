/**
 * The size classes of blocks. A slab is one page or a few, with blocks of one class. There is a class for every 8 bytes from 16 to 256, then eight
 * for each doubling up to 4 KiB (288, 320, 352, ...), and from there on sizes that divide a slab without a rest. So from 64 bytes on at most an
 * eighth of a block is unused, which also holds for the runs of whole pages that follow the last class. A granule has 8 bytes.
 */
import { PAGE_BYTES, PAGE_GRANULES } from './layout.ts';

/** A larger block counts as large: copying it is no short work. */
export const MAX_BLOCK_BYTES = 32768;

const REGULAR_BYTES_MAX = 4096;
const REGULAR_COUNT = 63;
/** The slabs of the classes above 4 KiB. They are as short as can be, since each class has one that is only partly filled. */
const slabs: readonly (readonly [pages: number, blocks: number])[] = [
  [1, 15], [1, 14], [1, 13], [1, 12], [1, 11], [1, 10], [1, 9], [1, 8],
  [1, 7], [2, 13], [1, 6], [2, 11], [1, 5], [2, 9], [1, 4],
  [2, 7], [3, 10], [1, 3], [3, 8], [2, 5], [4, 9], [1, 2],
  [4, 7], [3, 5], [2, 3], [3, 4], [5, 6], [7, 8], [1, 1],
  [8, 7], [5, 4], [4, 3], [3, 2], [5, 3], [7, 4], [2, 1],
  [9, 4], [5, 2], [8, 3], [3, 1], [10, 3], [7, 2], [4, 1],
  [9, 2], [5, 1], [11, 2], [6, 1], [13, 2],
];
/** Their blocks are whole cache lines. */
const slabBlockBytes = Int32Array.from(slabs, ([pages, blocks]) => ((pages * PAGE_BYTES) / blocks) & -64);

export const CLASS_COUNT = REGULAR_COUNT + slabs.length;
export const MAX_CLASS_BYTES = slabBlockBytes.at(-1)!;

/** Returns the smallest class whose blocks hold `bytes`, which are 0 to MAX_CLASS_BYTES. */
export function sizeClassOf(bytes: number): number {
  const granules = (bytes + 7) >>> 3;
  if (granules <= 32) return granules <= 2 ? 0 : granules - 2;
  if (bytes > REGULAR_BYTES_MAX) return listedClassOf(bytes);
  const last = granules - 1;
  const exponent = 31 - Math.clz32(last);
  return exponent * 8 + (last >>> (exponent - 3)) - 17;
}

function listedClassOf(bytes: number): number {
  let index = 0;
  while (slabBlockBytes[index]! < bytes) index++;
  return REGULAR_COUNT + index;
}

/** Returns the size of a class's blocks in granules. */
export function granulesOfClass(sizeClass: number): number {
  if (sizeClass < 31) return sizeClass + 2;
  if (sizeClass >= REGULAR_COUNT) return slabBlockBytes[sizeClass - REGULAR_COUNT]! >> 3;
  const step = sizeClass - 31;
  return (9 + (step & 7)) << ((step >> 3) + 2);
}

export function pagesOfSlab(sizeClass: number): number {
  return sizeClass < REGULAR_COUNT ? 1 : slabs[sizeClass - REGULAR_COUNT]![0];
}

export function blocksOfSlab(sizeClass: number): number {
  return Math.floor((pagesOfSlab(sizeClass) * PAGE_GRANULES) / granulesOfClass(sizeClass));
}

export const BIN_COUNT = 88;

/** Returns the bin of a free run. Each length up to 32 pages has its own bin; beyond that there are four for each doubling. */
export function binOf(pages: number): number {
  if (pages <= 32) return pages - 1;
  const exponent = 31 - Math.clz32(pages);
  return 8 + exponent * 4 + (pages >>> (exponent - 2));
}
