import { expect, test } from 'vitest';
import { copyAligned, copyBytes, zeroBytes } from '../../../src/base/copy-bytes.ts';
import { Arena } from '../../../src/memory/arena.ts';

test.each([copyBytes, copyAligned])('%o copies to and from offsets around 4 GiB', (copy) => {
  const { u8 } = Arena.create({ initialBytes: 2 ** 20, maxBytes: 2 ** 21, firstByte: 2 ** 32 });
  for (const length of [20, 100, 3000]) {
    for (const offset of [2 ** 32 - 16, 2 ** 32 + 4096]) {
      const source = Uint8Array.from({ length: length + 16 }, (_, i) => i + length);
      const back = new Uint8Array(length);
      copy(u8, offset, source, 8, length);
      copy(back, 0, u8, offset, length);
      expect([...u8.subarray(offset, offset + length)]).toEqual([...source.subarray(8, -8)]);
      expect(back).toEqual(source.subarray(8, -8));
    }
  }
});

test.each([0, 1, 96, 97, 4096, 10_001])('%d bytes are set to 0, and no others', (length) => {
  const bytes = new Uint8Array(new SharedArrayBuffer(length + 8)).fill(7);
  zeroBytes(bytes, 3, 3 + length);
  expect(bytes.every((byte, at) => byte === (at >= 3 && at < 3 + length ? 0 : 7))).toBe(true);
});
