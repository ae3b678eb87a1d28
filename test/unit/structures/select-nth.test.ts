import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { selectNth } from '../../../src/structures/select-nth.ts';
import { seed } from '../base/seed.ts';

test('the number at an index is that of the sorted numbers, and those behind the length do not count', () => {
  const property = fc.property(fc.array(fc.nat(20), { minLength: 1, maxLength: 60 }), fc.nat(), (numbers, draw) => {
    const nth = draw % numbers.length;
    const sorted = numbers.toSorted((a, b) => a - b);
    expect(selectNth(Float64Array.of(...numbers, -1), numbers.length, nth)).toBe(sorted[nth]);
  });
  fc.assert(property, { seed, numRuns: 500 });
});
