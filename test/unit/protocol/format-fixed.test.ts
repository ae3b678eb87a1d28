import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { formatFixed, writeFixed } from '../../../src/protocol/format-fixed.ts';

// Numbers, each with a count of decimals and what C's printf("%.*f") prints.
test.each([
  [0, 4, '0.0000'], [-0, 4, '-0.0000'], [1.5, 0, '2'], [2.5, 0, '2'], [3.5, 0, '4'], [0.5, 0, '0'], [-2.5, 0, '-2'],
  [0.125, 2, '0.12'], [0.375, 2, '0.38'], [0.03125, 4, '0.0312'], [0.09375, 4, '0.0938'], [0.1, 4, '0.1000'], [1.00005, 4, '1.0001'],
  [200.0078125, 6, '200.007812'], [200.0234375, 6, '200.023438'], [-0.0000001, 6, '-0.000000'],
  [166274.15156960033, 4, '166274.1516'], [13.361389338970184, 17, '13.36138933897018433'], [1e21, 2, '1000000000000000000000.00'],
  [-1e22, 6, '-10000000000000000000000.000000'], [123456789012345680000, 1, '123456789012345683968.0'],
  [Infinity, 4, 'inf'], [-Infinity, 4, '-inf'], [NaN, 4, '-nan'],
] as const)('%d with %i decimals is %s', (value, decimals, text) => {
  expect(formatFixed(value, decimals)).toBe(text);
});

test('digits without a string are those of the string, also beside ties', () => {
  const [random, bytes] = [new Random(1), Buffer.alloc(32)];
  const near = (): number => (random.below(10 ** random.below(13)) + random.below(3) / 2) / 1e4;
  const values = Array.from({ length: 5000 }, (_, i) => near() + (i % 2) * random.float() * 10 ** -random.below(12));
  const written = values.filter((value) => writeFixed(bytes, value, 4) >= 0);
  expect(written.length).toBeGreaterThan(3000);
  const texts = written.map((value) => bytes.toString('latin1', 0, writeFixed(bytes, value, 4)));
  expect(texts).toEqual(written.map((value) => formatFixed(value, 4)));
});
