/**
 * Decompresses an LZ4 frame block by block, so that a file of any size takes a few megabytes. Numbers are
 * little-endian.
 *
 *   magic 4, flags 1, block size 1, [content size 8], header checksum 1
 *   blocks: length 4 (top bit: stored as is), bytes, [checksum 4]
 *   0 as a length, [checksum of the content 4]
 */
import { Xxh32 } from '../../base/xxh32.ts';
import { expectFormat } from './bad-format.ts';

/** Resolves with the next `count` bytes. Rejects if there are fewer. */
export type ReadExactly = (count: number) => Promise<Buffer>;

const magic = 0x184d2204;
const Flag = { dictionary: 1, contentChecksum: 4, contentSize: 8, blockChecksums: 16, version: 0xc0 } as const;
const version1 = 0x40;
const storedBit = 2 ** 31;
/** A match may reach this far back, also into earlier blocks. */
const historyBytes = 64 * 1024;
const matchBytesMin = 4;

/** Throws BadFormatError. */
export async function* decompressLz4(read: ReadExactly): AsyncGenerator<Buffer> {
  const header = await read(6);
  const flags = header[4]!;
  const isKnown = header.readUInt32LE() === magic && (flags & (Flag.version | Flag.dictionary)) === version1;
  expectFormat(isKnown, 'an LZ4 frame has version 1 and no dictionary');
  const blockBytesMax = 2 ** (8 + 2 * ((header[5]! >> 4) & 7));
  await read((flags & Flag.contentSize) === 0 ? 1 : 9);
  const content = new Xxh32();
  const window = Buffer.alloc(historyBytes + blockBytesMax);
  for (let kept = 0, word: number; (word = (await read(4)).readUInt32LE()) !== 0;) {
    expectFormat(word % storedBit <= blockBytesMax, 'a block is no larger than its frame says');
    const block = await read(word % storedBit);
    if ((flags & Flag.blockChecksums) !== 0) expectChecksum(await read(4), new Xxh32().update(block));
    const end = word >= storedBit ? kept + block.copy(window, kept) : expand(block, window, kept);
    const plain = Buffer.from(window.subarray(kept, end));
    content.update(plain);
    yield plain;
    kept = window.copy(window, 0, Math.max(0, end - historyBytes), end);
  }
  if ((flags & Flag.contentChecksum) !== 0) expectChecksum(await read(4), content);
}

function expectChecksum(stated: Buffer, sum: Xxh32): void {
  expectFormat(stated.readUInt32LE() === sum.digest(), 'its checksum is right');
}

/** Writes a block's sequences of literals and matches into `target` from `start` on. Returns where they end. */
function expand(block: Buffer, target: Buffer, start: number): number {
  let [at, end] = [0, start];
  const lengthFrom = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === 15 ? 255 : 0; more === 255; length += more) more = block[at++] ?? 0;
    return length;
  };
  for (;;) {
    const token = block[at++] ?? 0;
    const literalsEnd = lengthFrom(token >> 4) + at;
    expectFormat(literalsEnd <= block.length && end + literalsEnd - at <= target.length, 'literals fit their block');
    while (at < literalsEnd) target[end++] = block[at++]!;
    if (at === block.length) return end;
    const distance = block[at++]! | ((block[at++] ?? 0) << 8);
    const matchEnd = end + lengthFrom(token & 15) + matchBytesMin;
    expectFormat(distance > 0 && distance <= end && matchEnd <= target.length, 'a match lies within the data');
    for (; end < matchEnd; end++) target[end] = target[end - distance]!;
  }
}
