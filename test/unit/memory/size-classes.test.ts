import { expect, test } from 'vitest';
import { assert } from '../../../src/base/assert.ts';
import { PAGE_BYTES } from '../../../src/memory/layout.ts';
import { BIN_COUNT, binOf, blocksOfSlab, CLASS_COUNT, granulesOfClass, MAX_CLASS_BYTES, pagesOfSlab, sizeClassOf } from '../../../src/memory/size-classes.ts';

test('every size gets the smallest class that holds it', () => {
  let sizeClass = 0;
  for (let bytes = 0; bytes <= MAX_CLASS_BYTES; bytes++) {
    if (bytes > granulesOfClass(sizeClass) * 8) sizeClass++;
    assert(sizeClassOf(bytes) === sizeClass, `${bytes} bytes belong in class ${sizeClass}`);
  }
  expect(sizeClass).toBe(CLASS_COUNT - 1);
});

test('classes are steps of 8 bytes to 256 and then eight per doubling', () => {
  const sizes = Array.from({ length: CLASS_COUNT }, (_, index) => granulesOfClass(index) * 8);
  expect(sizes.slice(0, 31)).toEqual(Array.from({ length: 31 }, (_, index) => 16 + index * 8));
  expect(sizes.slice(31, 40)).toEqual([288, 320, 352, 384, 416, 448, 480, 512, 576]);
});

test('no size from 100 bytes on wastes more than 15%, the rest of its slab included', () => {
  for (let sizeClass = sizeClassOf(100); sizeClass < CLASS_COUNT; sizeClass++) {
    const leastBytes = granulesOfClass(sizeClass - 1) * 8 + 1;
    expect((leastBytes * blocksOfSlab(sizeClass)) / (pagesOfSlab(sizeClass) * PAGE_BYTES)).toBeGreaterThan(0.87);
  }
  for (let bytes = MAX_CLASS_BYTES + 1; bytes < 10_000_000; bytes += PAGE_BYTES / 2) {
    expect(bytes / PAGE_BYTES / Math.ceil(bytes / PAGE_BYTES)).toBeGreaterThan(0.87);
  }
});

test('a longer run never has a lower bin, and every bin above a length\'s own holds longer runs', () => {
  let bin = 0;
  for (let pages = 1; pages <= 262_144; pages++) {
    const next = binOf(pages);
    assert(next === bin || next === bin + 1, `${pages} pages follow bin ${bin}`);
    bin = next;
  }
  expect(bin).toBeLessThan(BIN_COUNT);
});
