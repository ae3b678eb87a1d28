/** Checksums of files that are written once: of a base or a backup's increment, which its manifest has, and of small text files. */
import { crc32 } from 'node:zlib';
import { editedLines } from './edited-lines.ts';
import type { Files } from './files.ts';
import { DamageError } from './persistence-error.ts';
import { Crc64 } from './rdb/crc64.ts';
import { chunksOf, sizeOfFile } from './with-file.ts';

const lastLine = /# checksum (\S*)\s*$/;

/** What a manifest says of one of its files. Plain data. */
export interface FileChecksum {
  readonly path: string;
  readonly manifestPath: string;
  /** `<length>:<CRC-32>`. What Redis has appended behind that length is not covered. */
  readonly checksum: string;
}

export function checksumOfFile(files: Files, path: string, length = sizeOfFile(files, path)): string {
  return `${length}:${hex(crcOfRange(files, path, 0, length))}`;
}

export function crcOfRange(files: Files, path: string, start: number, end: number): number {
  let crc = 0;
  for (const { bytes } of chunksOf(files, path, start, end)) crc = crc32(bytes, crc);
  return crc;
}

/** Throws DamageError. */
export function checkFile(files: Files, { path, manifestPath, checksum }: FileChecksum): void {
  const length = Number.parseInt(checksum, 10);
  const sizeBytes = sizeOfFile(files, path);
  if (checksumOfFile(files, path, length) === checksum) return;
  const reason = sizeBytes < length ? `it ends at byte ${sizeBytes} of ${length}` : `the checksum from byte 0 to byte ${length} is wrong`;
  throw new DamageError(`${path} is damaged: ${reason}`, `Bring it back from a copy. To load it as it is, delete the last line of ${manifestPath}`);
}

/** Whether an RDB file, or a payload at `start` of a file, ends with a checksum that is not its own. */
export function hasWrongRdbChecksum(files: Files, path: string, start = 0, length = sizeOfFile(files, path)): boolean {
  const end = start + length - 8;
  if (end < start) return true;
  const crc = new Crc64();
  for (const { bytes } of chunksOf(files, path, start, end)) crc.update(bytes, 0, bytes.length);
  const stated = Buffer.concat(Array.from(chunksOf(files, path, end, end + 8), ({ bytes }) => Buffer.from(bytes)));
  return stated.readBigInt64LE() !== 0n && (stated.readInt32LE(0) !== crc.low || stated.readInt32LE(4) !== crc.high);
}

/** Comments, line ends, empty lines and a byte order mark do not count, since people and their editors change them. */
export function checksumOfText(text: string): string {
  return hex(crc32(editedLines(text).map(([, line]) => line.trim()).filter((line) => !line.startsWith('#')).join('\n')));
}

/** Adds a last line with the checksum to a text that ends with a line end. */
export function withChecksum(text: string): string {
  return `${text}# checksum ${checksumOfText(text)}\n`;
}

/** Returns the text before its checksum line, or undefined if that is wrong. A text without one was edited, or is of an earlier release. */
export function withoutChecksum(text: string): string | undefined {
  const match = lastLine.exec(text);
  if (match === null) return text;
  const content = text.slice(0, match.index);
  return checksumOfText(content) === match[1] ? content : undefined;
}

export function refuseDamagedText(path: string): never {
  throw new DamageError(`${path} is damaged: its checksum is wrong`, 'Bring it back from a copy. If you have edited it, delete its last line');
}

function hex(crc: number): string {
  return crc.toString(16).padStart(8, '0');
}
