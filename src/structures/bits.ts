/**
 * Byte ranges of an arena as sequences of bits. Bit 0 is the highest bit of the first byte, as Redis
 * numbers them. Ranges may begin at any byte.
 */
import type { Arena } from '../memory/arena.ts';
import { bitKernelsOf } from './kernels/bit-kernels.ts';

const pieceBytes = 4096;
const leastPieceBytes = 64;
const zeros = new Uint8Array(pieceBytes);
const fulls = new Uint8Array(pieceBytes).fill(0xff);
const { compare: nativeCompare } = Buffer.prototype;
const bitsOfByte = Uint8Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll('0', '').length);

/** Returns how many bits are set. */
export function countBits(arena: Arena, offset: number, length: number): number {
  return bitKernelsOf(arena).count(offset, length);
}

/** Returns how many of the bits `first` to `last`, counted from `offset`, are set. */
export function countBitsBetween(arena: Arena, offset: number, first: number, last: number): number {
  const from = Math.floor(first / 8);
  const to = Math.floor(last / 8);
  const before = bitsOfByte[arena.u8[offset + from]! & ~(0xff >>> first % 8)]!;
  const behind = bitsOfByte[arena.u8[offset + to]! & (0x7f >>> last % 8)]!;
  return countBits(arena, offset + from, to - from + 1) - before - behind;
}

/** Returns the first of the bits `first` to `last`, counted from `offset`, that is `bit`, or -1. */
export function findBit({ u8 }: Arena, offset: number, first: number, last: number, bit: number): number {
  const otherByte = bit === 1 ? 0 : 0xff;
  const lastByte = offset + Math.floor(last / 8);
  let at = offset + Math.floor(first / 8);
  let found = (u8[at]! ^ otherByte) & (0xff >>> first % 8);
  if (found === 0 && at < lastByte) {
    at = skipBytes(u8, at + 1, lastByte, otherByte);
    found = u8[at]! ^ otherByte;
  }
  const position = (at - offset) * 8 + Math.clz32(found) - 24;
  return found === 0 || position > last ? -1 : position;
}

/**
 * Returns the first position from `start` on whose byte is not `byte` (0 or 255), or `end`. Long stretches are skipped with
 * native comparisons.
 */
function skipBytes(u8: Uint8Array, start: number, end: number, byte: number): number {
  if (start === end || u8[start] !== byte) return start;
  const piece = byte === 0 ? zeros : fulls;
  let at = start;
  for (let bytes = pieceBytes; bytes >= leastPieceBytes; bytes /= 8) {
    while (at + bytes <= end && nativeCompare.call(u8, piece, 0, bytes, at, at + bytes) === 0) at += bytes;
  }
  while (at < end && u8[at] === byte) at++;
  return at;
}
