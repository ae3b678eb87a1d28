/**
 * Writes a dictionary in zstd's format (RFC 8878, section 5), which Node's binary has no function for:
 *
 *   magic | id | Huffman table of literals | tables of offsets, match lengths and literal lengths | 3 offsets | content
 *
 * A small value cannot pay for tables of its own, so these take a further fifth off it.
 */
import { constants, zstdCompressSync } from 'node:zlib';
import type { SharedPieces } from './shared-pieces.ts';

const magic = [0x37, 0xa4, 0x30, 0xec];
/** Frames name no dictionary whose id is 0. */
const id = [0, 0, 0, 0];
const firstOffsets = [1, 0, 0, 0, 4, 0, 0, 0, 8, 0, 0, 0];
/** The content is at least as long as those offsets. */
const contentBytesMin = 8;
const tableLog = 8;
const literalTextBytes = 8192;

/** Returns undefined if the literals are so even that no table helps. */
export function formatDictionary({ content, literalCounts }: SharedPieces): Uint8Array | undefined {
  const huffmanTable = huffmanTableOf(literalCounts);
  if (huffmanTable === undefined) return undefined;
  const contentLog = Math.log2(content.length + 512);
  const header = [
    ...magic,
    ...id,
    ...huffmanTable,
    // Most matches reach into the content. The codes are logarithms of offsets, and about the lengths themselves.
    ...codeTable(19, (code) => (code > contentLog ? 0 : code < 5 ? 1 : Math.min(2 ** (code - 5), 8))),
    ...codeTable(53, (code) => (code === 0 || code > 42 ? 0 : 1 / (code + 6))),
    ...codeTable(36, (code) => (code > 25 ? 0 : 1 / (Math.min(code, 12) + 1))),
    ...firstOffsets,
  ];
  return Buffer.concat([Buffer.from(header), Buffer.alloc(Math.max(0, contentBytesMin - content.length)), content]);
}

/** Has zstd make the table, for a shuffled text with those frequencies and every byte, and cuts it from the frame. */
function huffmanTableOf(counts: Int32Array): Uint8Array | undefined {
  const total = counts.reduce((sum, count) => sum + count, 1);
  const text: number[] = [];
  for (let byte = 0, random = 1; byte < 256; byte++) {
    for (let left = 1 + Math.floor((counts[byte]! * literalTextBytes) / total); left > 0; left--) {
      random = (random * 48_271) % 0x7fffffff;
      const at = random % (text.length + 1);
      text.push(text[at] ?? byte);
      text[at] = byte;
    }
  }
  const frame = zstdCompressSync(Buffer.from(text), { params: { [constants.ZSTD_c_contentSizeFlag]: 0 } });
  const [blockAt, literalsAt] = [6, 9];
  const isCompressed = (frame[blockAt]! & 6) === 4 && (frame[literalsAt]! & 3) === 2;
  if (!isCompressed) return undefined;
  const tableAt = literalsAt + [3, 3, 4, 5][(frame[literalsAt]! >> 2) & 3]!;
  const first = frame[tableAt]!;
  return frame.subarray(tableAt, tableAt + 1 + (first < 128 ? first : (first - 126) >> 1));
}

/** Returns the description of an FSE table (section 4.1.1) in which each code has a share by its weight. */
function codeTable(codeCount: number, weightOf: (code: number) => number): number[] {
  const weights = Array.from({ length: codeCount }, (_, code) => weightOf(code));
  const total = weights.reduce((sum, weight) => sum + weight);
  const shares = weights.map((weight) => 1 + Math.floor((weight / total) * (2 ** tableLog - codeCount)));
  shares[1]! += 2 ** tableLog - shares.reduce((sum, share) => sum + share);
  let [bits, bitCount, left] = [BigInt(tableLog - 5), 4, 2 ** tableLog + 1];
  for (const share of shares) {
    const width = 32 - Math.clz32(left);
    const shortEnd = 2 ** width - 1 - left;
    const value = share + 1;
    bits |= BigInt(value >= 2 ** (width - 1) ? value + shortEnd : value) << BigInt(bitCount);
    bitCount += value < shortEnd ? width - 1 : width;
    left -= share;
  }
  return Array.from({ length: Math.ceil(bitCount / 8) }, (_, i) => Number((bits >> BigInt(8 * i)) & 0xffn));
}
