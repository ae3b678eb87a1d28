/**
 * Estimates how many elements the registers of a HyperLogLog stand for, from the number of registers with each value: Otmar Ertl,
 * "New cardinality estimation algorithms for HyperLogLog sketches" (2017, arXiv:1702.01284), algorithm 6. The operations are in
 * the same order as in Redis, so that results are equal.
 */
import { Encoding, encodingAt, HEADER_BYTES, REGISTER_COUNT, REGISTER_MAX, RUN_BITS } from './hyperloglog-format.ts';
import type { Registers } from './hyperloglog-registers.ts';
import { countSparse } from './hyperloglog-sparse.ts';
import { countPacked, countRegisters } from './kernels/register-kernels.ts';

/** The constant 1 / (2 ln 2). */
const ALPHA = 0.7213475204444817;
const histogram = new Int32Array(REGISTER_MAX + 1);

/** Returns the estimate for the HyperLogLog of `length` bytes at `offset`, or NaN if it is corrupt. It may be Infinity. */
export function estimateCount(u8: Uint8Array, offset: number, length: number): number {
  if (encodingAt(u8, offset) === Encoding.sparse) {
    histogram.fill(0);
    if (!countSparse(histogram, u8, offset + HEADER_BYTES, offset + length)) return Number.NaN;
  } else {
    countPacked(histogram, u8, offset + HEADER_BYTES);
  }
  return estimate();
}

/** Returns the estimate for registers of a byte each. */
export function estimateRegisters({ bytes }: Registers): number {
  countRegisters(histogram, bytes);
  return estimate();
}

function estimate(): number {
  let z = REGISTER_COUNT * tau((REGISTER_COUNT - histogram[RUN_BITS + 1]!) / REGISTER_COUNT);
  for (let value = RUN_BITS; value >= 1; value--) {
    z += histogram[value]!;
    z *= 0.5;
  }
  z += REGISTER_COUNT * sigma(histogram[0]! / REGISTER_COUNT);
  return Math.round((ALPHA * REGISTER_COUNT * REGISTER_COUNT) / z);
}

/** Computes the part of the estimate for the registers that are full. */
function tau(share: number): number {
  if (share === 0 || share === 1) return 0;
  let x = share;
  let weight = 1;
  let sum = 1 - x;
  for (let before = Number.NaN; before !== sum;) {
    x = Math.sqrt(x);
    before = sum;
    weight *= 0.5;
    sum -= (1 - x) * (1 - x) * weight;
  }
  return sum / 3;
}

/** Computes the part of the estimate for the registers that are empty. */
function sigma(share: number): number {
  if (share === 1) return Infinity;
  let x = share;
  let weight = 1;
  let sum = x;
  for (let before = Number.NaN; before !== sum;) {
    x *= x;
    before = sum;
    sum += x * weight;
    weight += weight;
  }
  return sum;
}
