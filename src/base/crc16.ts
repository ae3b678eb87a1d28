/**
 * Computes the hash slot of a key as Redis Cluster defines it: the CRC16 of the key, or of its hash tag, mod 16384.
 *
 * The hash tag is the text between the first `{` and the first `}` after it. If that is empty, or either brace is missing, the
 * whole key counts. The CRC is that of XMODEM: polynomial 0x1021, start 0, no reflection, no final xor.
 *
 * Four bytes are processed at a time (slicing-by-4), and the brace is searched for in the same pass. Entry `n * 256 + byte` of
 * `tables` is what a byte contributes if n bytes follow it. Indexes are masked even where they are always in range, so that V8
 * knows it too.
 */
import { requestViews } from './byte-views.ts';

export const SLOT_COUNT = 16_384;

const POLYNOMIAL = 0x1021;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
/** A brace in each byte of a word. */
const OPEN_BRACES = 0x7b7b7b7b;
const tables = makeTables();

/** Returns the hash slot, 0 to 16383, of the key in `length` bytes from `offset`. O(length), allocates nothing. */
export function keySlot(bytes: Uint8Array, offset: number, length: number): number {
  const view = requestViews.of(bytes);
  const end = offset + length;
  let crc = 0;
  let at = offset;
  for (const last = end - 4; at <= last; at += 4) {
    const word = view.getInt32(at, true);
    const others = word ^ OPEN_BRACES;
    // This finds whether a byte of `others` is 0.
    if (((others - 0x01010101) & ~others & 0x80808080) !== 0) return bracedKeySlot(bytes, offset, at, end);
    crc = tables[768 + (((crc >> 8) ^ word) & 0xff)]! ^ tables[512 + ((crc ^ (word >> 8)) & 0xff)]! ^
      tables[256 + ((word >> 16) & 0xff)]! ^ tables[word >>> 24]!;
  }
  for (; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === OPEN_BRACE) return bracedKeySlot(bytes, offset, at, end);
    crc = followedBy(crc, byte);
  }
  return crc & (SLOT_COUNT - 1);
}

/** Whether a key has a hash tag, so that its slot is that of the tag. */
export function hasHashTag(bytes: Uint8Array, offset: number, length: number): boolean {
  const end = offset + length;
  const open = indexOfByte(bytes, OPEN_BRACE, offset, end);
  return open >= 0 && indexOfByte(bytes, CLOSE_BRACE, open + 1, end) > open + 1;
}

/** Returns the slot of a key whose first `{` is at `searchFrom` or soon after. */
function bracedKeySlot(bytes: Uint8Array, start: number, searchFrom: number, end: number): number {
  const open = indexOfByte(bytes, OPEN_BRACE, searchFrom, end);
  const close = indexOfByte(bytes, CLOSE_BRACE, open + 1, end);
  const tagged = close > open + 1;
  let crc = 0;
  for (let at = tagged ? open + 1 : start; at < (tagged ? close : end); at++) crc = followedBy(crc, bytes[at]!);
  return crc & (SLOT_COUNT - 1);
}

function indexOfByte(bytes: Uint8Array, byte: number, start: number, end: number): number {
  for (let at = start; at < end; at++) if (bytes[at] === byte) return at;
  return -1;
}

function followedBy(crc: number, byte: number): number {
  return ((crc & 0xff) << 8) ^ tables[((crc >> 8) ^ byte) & 0xff]!;
}

function makeTables(): Int32Array {
  const made = new Int32Array(4 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte << 8;
    for (let followed = 0; followed < 4; followed++) {
      for (let bit = 0; bit < 8; bit++) crc = ((crc << 1) ^ (crc & 0x8000 ? POLYNOMIAL : 0)) & 0xffff;
      made[followed * 256 + byte] = crc;
    }
  }
  return made;
}
