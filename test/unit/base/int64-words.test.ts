/** Integers in two words against bigints. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Int64Words } from '../../../src/base/int64-words.ts';
import { roundsOf } from '../../support/long-run.ts';
import { seed } from './seed.ts';

/** Integers of up to 65 bits, many of them near a multiple of 10^8 or 2^32, where parts carry. */
const integers = fc
  .tuple(fc.bigInt(-(2n ** 64n), 2n ** 64n), fc.constantFrom(1n, 10n ** 8n, 2n ** 32n, 2n ** 53n, 2n ** 63n), fc.nat(4))
  .map(([integer, unit, near]) => integer - (integer % unit) + BigInt(near - 2));
const fits = (integer: bigint): boolean => BigInt.asIntN(64, integer) === integer;

function read(integer: bigint): Int64Words | undefined {
  const words = new Int64Words();
  return words.setText(Buffer.from(`1${integer}1`), 1, String(integer).length) ? words : undefined;
}

function print(words: Int64Words): [string, number] {
  const bytes = Buffer.alloc(24);
  return [bytes.toString('latin1', 2, words.writeText(bytes, 2)), words.textLength()];
}

test('integers are read, printed and added as bigints are', () => {
  const property = fc.property(integers, integers, (a, b) => {
    const [first, second] = [read(a), read(b)];
    expect(first && BigInt(first.toInt64())).toBe(fits(a) ? a : undefined);
    if (first === undefined || second === undefined) return;
    expect(print(first)).toEqual([String(a), String(a).length]);
    expect(first.add(second)).toBe(fits(a + b));
    expect(BigInt(first.toInt64())).toBe(BigInt.asIntN(64, a + b));
  });
  fc.assert(property, { seed, numRuns: roundsOf(5000) });
});
