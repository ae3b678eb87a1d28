/**
 * A value as it lies in a file.
 *
 *   record     checksum of the value, hash of the key, slot, length of the value: 4 bytes each; the value
 */
import { crc32 } from 'node:zlib';

export const headerBytes = 16;

/** The place of a value: bytes from `offset` on in a segment. */
export interface ColdPlace {
  segment: number;
  offset: number;
  /** The length of the value; its record is longer. */
  length: number;
}

/** A record of a segment that is compacted. */
export interface ColdRecord extends Readonly<ColdPlace> {
  readonly hash: number;
  readonly slot: number;
  readonly checksum: number;
}

/** Whether the value of a record is what was written there. */
export function isIntact({ hash, checksum }: ColdRecord, value: Buffer): boolean {
  return checksumOf(value, hash) === checksum;
}

/** The checksum depends on the key, so that no other key's value is taken for this one's. */
export function checksumOf(value: Buffer, hash: number): number {
  return crc32(value, hash >>> 0) | 0;
}

export function writeHeader(header: Buffer, checksum: number, hash: number, slot: number, length: number): void {
  header.writeInt32LE(checksum, 0);
  header.writeInt32LE(hash, 4);
  header.writeInt32LE(slot, 8);
  header.writeInt32LE(length, 12);
}

/** Writes the header of a record whose `length` bytes mean nothing. It has no slot, and its length vouches for itself. */
export function writeGapMark(header: Buffer, length: number): void {
  writeHeader(header, ~length, 0, -1, length);
}

export function isGapMark({ checksum, slot, length }: ColdRecord): boolean {
  return slot === -1 && checksum === ~length;
}
