import { expect, it } from 'vitest';
import { compareWithin } from '../../../src/base/compare-bytes.ts';
import { moveBytes } from '../../../src/base/move-bytes.ts';
import { Random } from '../../../src/base/random.ts';
import { seed } from './seed.ts';

const u8 = Buffer.alloc(1024);
const memory = { u8, view: new DataView(u8.buffer, u8.byteOffset, u8.length) };

it('moves bytes as copyWithin does', () => {
  const random = new Random(seed);
  for (let round = 0; round < 2000; round++) {
    for (let i = 0; i < u8.length; i++) u8[i] = i * 7 + round;
    const [to, from, length] = [random.below(24), random.below(24), random.below(round % 2 === 0 ? 40 : 1000)];
    const wanted = Buffer.from(u8).copyWithin(to, from, from + length);
    moveBytes(memory, to, from, length);
    expect(u8.equals(wanted)).toBe(true);
  }
});

it('compares two ranges of a memory as Buffer.compare does', () => {
  const random = new Random(seed);
  for (let round = 0; round < 2000; round++) {
    const most = round % 2 === 0 ? 12 : 300;
    const [aLength, bLength] = [random.below(most), random.below(most)];
    u8.fill(0x80);
    u8[1 + random.below(most)] = random.below(256);
    u8[502 + random.below(most)] = random.below(256);
    const wanted = Buffer.compare(u8.subarray(1, 1 + aLength), u8.subarray(502, 502 + bLength));
    expect(Math.sign(compareWithin(memory, 1, aLength, 502, bLength))).toBe(wanted);
  }
});
