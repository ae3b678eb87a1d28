import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Layout } from '../../../src/channel/layout.ts';
import { MemoryCeilings } from '../../../src/channel/memory-ceilings.ts';

const limitBytes = 2 ** 30;
const open = (): MemoryCeilings => new MemoryCeilings(new Layout(new SharedArrayBuffer(1024)), 1);

it.each([100, 3000, 4096, 10_000])('writes the sum for few of the values of %d bytes that are added', (bytes) => {
  const ceilings = open();
  let moves = 0;
  for (let i = 0; i < 1000; i++) if (ceilings.note(0, i * bytes, limitBytes)) moves++;
  expect(moves).toBeLessThan(250);
});

it('stays above the use by no more than it says, and never rises when memory is freed', () => {
  const ceilings = open();
  const random = new Random(1);
  let usedBytes = limitBytes / 2;
  ceilings.note(0, usedBytes, limitBytes);
  for (let i = 0; i < 2000; i++) {
    const change = (random.below(2001) - 1000) * 10 ** random.below(3);
    const before = ceilings.sumBytes;
    usedBytes += change;
    ceilings.note(0, usedBytes, limitBytes);
    expect(ceilings.note(0, usedBytes, limitBytes)).toBe(false);
    expect(ceilings.sumBytes).toBeGreaterThan(usedBytes);
    expect(ceilings.sumBytes).toBeLessThanOrEqual(Math.min(change < 0 ? before : Infinity, usedBytes + ceilings.excessBytes(limitBytes)));
  }
});
