/**
 * Computes zlib's CRC-32 of a range of memory. A call of zlib needs a new view and leaves JavaScript, so short ranges,
 * such as the effects of most commands, are done here, four bytes at a time as in crc16.ts.
 */
import { crc32 } from 'node:zlib';

const polynomial = 0xedb88320 | 0;
/** Beyond this length zlib is faster in spite of the call. */
const shortBytesMax = 256;
const tables = makeTables();

/** Continues a CRC-32, which is an int32, with `length` bytes from `offset`. */
export function crc32Of(view: DataView, offset: number, length: number, former: number): number {
  if (length > shortBytesMax)
    return crc32(new Uint8Array(view.buffer, view.byteOffset + offset, length), former >>> 0) | 0;
  const end = offset + length;
  let crc = ~former;
  let at = offset;
  for (const last = end - 4; at <= last; at += 4) {
    crc ^= view.getInt32(at, true);
    const ofFirst = tables[768 + (crc & 0xff)]! ^ tables[512 + ((crc >> 8) & 0xff)]!;
    crc = ofFirst ^ tables[256 + ((crc >> 16) & 0xff)]! ^ tables[crc >>> 24]!;
  }
  for (; at < end; at++) crc = tables[(crc ^ view.getUint8(at)) & 0xff]! ^ (crc >>> 8);
  return ~crc;
}

/** Entry `n * 256 + byte` is what a byte contributes if n bytes follow it. */
function makeTables(): Int32Array {
  const made = new Int32Array(4 * 256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (polynomial & -(crc & 1));
    made[byte] = crc;
  }
  for (let i = 256; i < made.length; i++) made[i] = (made[i - 256]! >>> 8) ^ made[made[i - 256]! & 0xff]!;
  return made;
}
