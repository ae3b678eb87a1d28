/** Snapshots that Valkey has compressed as a whole. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, zstdCompressSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { decompressDump } from '../../../../src/persistence/rdb/compressed-dump.ts';

const text = Array.from({ length: 8000 }, (_, i) => `line ${i % 7} of the text\n`).join('');
/** The text as `lz4 -B4 -BD -BX` compresses it: in linked blocks of 64 KB, with all checksums. */
const lz4 = Buffer.from(
  'BCJNGFRArjkBAADxBGxpbmUgMCBvZiB0aGUgdGV4dAoTAB4xEwAeMhMAHjMTAB40EwAeNRMAHjYTAA+FAP//////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////////////////////////////' +
    '//////////////////////////////////////////////////////////////////////////////////////9eUGxpbmUgZ0g0xg4BAAAeNYn/' +
    'D5z/////////////////////////////////////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////////////////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////////////////////////////' +
    '/////////9VQMyBvZiAhTnsyigAAAPoEdGhlIHRleHQKbGluZSA0IG9mIBMAHjUTAB42EwAeMBMAHjETAB4yEwAeMxMAD4UA////////////////' +
    '////////////////////////////////////////////////////////////////////////////////////////////ZlB0ZXh0CvvrxBwAAAAA' +
    'nFh9xw==',
  'base64',
);
const zstd = zstdCompressSync(text, { params: { [constants.ZSTD_c_checksumFlag]: 1 } });

async function unpack(codec: number, frame: Buffer, chunkBytes = 100): Promise<string> {
  const file = Buffer.concat([Buffer.from('VCS'), Buffer.of(1, codec, 0, 1), frame]);
  const chunks = Array.from({ length: Math.ceil(file.length / chunkBytes) }, (_, i) =>
    file.subarray(i * chunkBytes, (i + 1) * chunkBytes),
  );
  return String(await buffer(decompressDump(Readable.from(chunks)[Symbol.asyncIterator](), 'dump.rdb')));
}

describe.each([
  ['LZ4', 1, lz4],
  ['zstd', 2, zstd],
] as const)('%s', (_, codec, frame) => {
  test.each([1, 100, 100_000])('is read in chunks of %i bytes', async (chunkBytes) => {
    expect(await unpack(codec, frame, chunkBytes)).toBe(text);
  });

  test('is damaged if a byte has changed, or the end is missing', async () => {
    for (let at = 20; at < frame.length; at += 13) {
      const changed = Buffer.from(frame);
      changed[at]! ^= 0x55;
      await expect(unpack(codec, changed)).rejects.toThrow('The file is damaged');
      await expect(unpack(codec, frame.subarray(0, at))).rejects.toThrow('The file is damaged');
    }
  });
});

test('an LZ4 block may be stored as it is', async () => {
  expect(await unpack(1, Buffer.from('04224d186040820300008061626300000000', 'hex'))).toBe('abc');
});

test('another codec is not called damage', async () => {
  await expect(unpack(3, lz4)).rejects.toThrow(/a way that is not known here.*set rdbcompression to yes/);
});
