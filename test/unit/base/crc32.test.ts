import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { crc32Of } from '../../../src/base/crc32.ts';

test("continues a checksum as zlib does, for each length and alignment of a view's range", () => {
  const bytes = new Uint8Array(400).map((_, i) => Math.imul(i + 1, 0x9e3779b1) >>> 24);
  const view = new DataView(bytes.buffer, 3);
  for (let length = 0; length <= 300; length++) {
    const offset = length % 7;
    const former = Math.imul(length, 0x85ebca6b);
    const expected = crc32(bytes.subarray(3 + offset, 3 + offset + length), former >>> 0);
    expect(crc32Of(view, offset, length, former), `${length} bytes`).toBe(expected | 0);
  }
});
