/** Many registers at a time against one at a time. */
import { expect, test } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { hasSimd } from '../../../../src/memory/wasm-program.ts';
import { REGISTER_COUNT } from '../../../../src/structures/hyperloglog-format.ts';
import { writeRegister } from '../../../../src/structures/hyperloglog-registers.ts';
import {
  countPacked,
  countRegisters,
  loadRegisterKernels,
  mergePacked,
  pack,
} from '../../../../src/structures/kernels/register-kernels.ts';
import { seed } from '../../base/seed.ts';

const random = new Random(seed);

function drawRegisters(usedShare: number): Uint8Array {
  return Uint8Array.from({ length: REGISTER_COUNT }, () => (random.float() < usedShare ? random.below(64) : 0));
}

const cases = [0, 0.01, 0.5, 1].flatMap(
  (usedShare) =>
    [
      [usedShare, false],
      [usedShare, hasSimd],
    ] as const,
);

test.each(cases)(
  'registers of which %d are in use are packed, counted and merged (SIMD: %s)',
  (usedShare, usesSimd) => {
    loadRegisterKernels(usesSimd);
    const [registers, others] = [drawRegisters(usedShare), drawRegisters(0.7)];
    const offset = 1 + random.below(8);
    const packed = new Uint8Array(offset + (REGISTER_COUNT * 6) / 8 + 2).fill(0xee);
    const expected = packed.slice();
    const counts = new Int32Array(64);
    for (const [index, value] of registers.entries()) {
      writeRegister(expected, offset, index, value);
      counts[value]!++;
    }
    pack(registers, packed, offset);
    expect(Buffer.compare(packed, expected)).toBe(0);

    const [ofPacked, ofBytes] = [new Int32Array(64).fill(7), new Int32Array(64).fill(7)];
    countPacked(ofPacked, packed, offset);
    countRegisters(ofBytes, registers);
    expect([ofPacked, ofBytes]).toEqual([counts, counts]);

    const highest = others.map((value, index) => Math.max(value, registers[index]!));
    mergePacked(others, packed, offset);
    expect(Buffer.compare(others, highest)).toBe(0);
  },
);
