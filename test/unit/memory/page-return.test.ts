import * as fc from 'fast-check';
import { beforeEach, expect, test } from 'vitest';
import { Arena, Purpose } from '../../../src/memory/arena.ts';
import { PAGE_BYTES } from '../../../src/memory/layout.ts';
import { PageReturn } from '../../../src/memory/page-return.ts';
import { roundsOf } from '../../support/long-run.ts';

const mebibyte = 2 ** 20;
const given = { bytes: 0, isRefused: false };
beforeEach(() => void (given.isRefused = false));

/** Stands for the system, which clears what it is given. */
const system = () => (buffer: SharedArrayBuffer, offset: number, bytes: number): boolean => {
  if (given.isRefused) return false;
  Buffer.from(buffer, offset, bytes).fill(0);
  given.bytes += bytes;
  return true;
};

test('gives back free pages only, however blocks come and go in between, and each of them', () => {
  const step = fc.record({ bytes: fc.nat({ max: 400_000 }), frees: fc.option(fc.nat(), { nil: -1 }), returns: fc.nat({ max: 6 }) });
  fc.assert(fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
    const arena = Arena.create({ initialBytes: 0, maxBytes: 64 * mebibyte });
    const zero = (offset: number, bytes: number): boolean => {
      Buffer.from(arena.buffer, offset, bytes).fill(0);
      return true;
    };
    const live: { addr: number; bytes: number; mark: number }[] = [];
    const free = ({ addr, bytes, mark }: (typeof live)[number]): void => {
      expect(Buffer.from(arena.buffer, addr * 8, bytes).equals(Buffer.alloc(bytes, mark))).toBe(true);
      arena.free(addr, Purpose.value);
    };
    for (const [index, { bytes, frees, returns }] of steps.entries()) {
      const mark = (index % 255) + 1;
      const addr = arena.alloc(bytes, Purpose.value);
      arena.u8.fill(mark, addr * 8, addr * 8 + bytes);
      live.push({ addr, bytes, mark });
      if (frees >= 0) free(live.splice(frees % live.length, 1)[0]!);
      const before = arena.heldFreePages;
      const returned = returns === 0 ? 0 : arena.returnFree(returns, zero);
      expect(returned).toBeLessThanOrEqual(returns);
      expect(arena.heldFreePages).toBe(before - returned);
      if (returns === 1) arena.eachUnusedEnd(zero);
      arena.check();
    }
    live.forEach(free);
    while (arena.returnFree(7, zero) > 0);
    expect(arena.heldFreePages).toBe(0);
    arena.check();
  }), { numRuns: roundsOf(30), seed: 1 });
});

test('waits until pages have been free for five seconds, and goes in small steps', () => {
  const arena = Arena.create({ initialBytes: 0, maxBytes: 64 * mebibyte });
  const pages = new PageReturn(arena, system);
  const addr = arena.alloc(20 * mebibyte, Purpose.value);
  expect(pages.step(0)).toBe(false);
  arena.free(addr, Purpose.value);
  expect(pages.step(5000)).toBe(false);
  expect(pages.step(9999)).toBe(false);
  expect(given.bytes).toBe(0);
  expect(pages.step(10_000)).toBe(true);
  expect(given.bytes).toBeLessThanOrEqual(4 * mebibyte);
  while (pages.step(10_001));
  expect(given.bytes).toBe(20 * mebibyte);
  expect(arena.heldFreePages).toBe(0);
});

test('keeps pages that are used again and again, though they are free each time it looks', () => {
  const arena = Arena.create({ initialBytes: 0, maxBytes: 64 * mebibyte });
  const pages = new PageReturn(arena, system);
  given.bytes = 0;
  for (let ms = 0; ms <= 100_000; ms += 2500) {
    arena.free(arena.alloc(20 * mebibyte, Purpose.value), Purpose.value);
    while (pages.step(ms));
  }
  expect([given.bytes, arena.heldFreePages]).toEqual([0, 320]);
});

test('goes on when the system refuses', () => {
  const arena = Arena.create({ initialBytes: 0, maxBytes: 64 * mebibyte });
  const pages = new PageReturn(arena, system);
  arena.free(arena.alloc(PAGE_BYTES * 3, Purpose.value), Purpose.value);
  given.isRefused = true;
  pages.step(0);
  pages.step(5000);
  expect(pages.step(10_000)).toBe(false);
  expect(arena.heldFreePages).toBe(3);
});

test('gives back pages that have only just come free once all are planned', () => {
  const arena = Arena.create({ initialBytes: 0, maxBytes: 64 * mebibyte });
  const pages = new PageReturn(arena, system);
  const block = arena.alloc(16 * mebibyte, Purpose.value);
  pages.step(0);
  arena.free(block, Purpose.value);
  expect([pages.step(1), arena.heldFreePages]).toEqual([false, (16 * mebibyte) / PAGE_BYTES]);
  pages.planAll();
  while (pages.step(5000));
  expect(arena.heldFreePages).toBe(0);
});
