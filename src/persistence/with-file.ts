/** Work on a file that is open only meanwhile. */
import { noteShortLived } from '../base/young-garbage.ts';
import type { Files, OpenMode } from './files.ts';

export const chunkBytes = 1 << 20;

/** Opens a file for the time of `use`. */
export function withFile<T>(files: Files, path: string, mode: OpenMode, use: (file: number) => T): T {
  const file = files.open(path, mode);
  try {
    return use(file);
  } finally {
    files.close(file);
  }
}

/** Reads a file from `start` to `end`, or to its own end. Each chunk is valid until the next. */
export function* chunksOf(files: Files, path: string, start: number, end = Infinity): Generator<{ offset: number; bytes: Buffer }> {
  const file = files.open(path, 'read');
  try {
    const endOffset = Math.min(end, files.sizeBytes(file));
    const bufferBytes = Math.max(0, Math.min(chunkBytes, endOffset - start));
    noteShortLived(bufferBytes);
    const buffer = Buffer.allocUnsafe(bufferBytes);
    for (let offset = start; offset < endOffset;) {
      const count = files.read(file, buffer, 0, Math.min(buffer.length, endOffset - offset), offset);
      if (count === 0) return;
      yield { offset, bytes: buffer.subarray(0, count) };
      offset += count;
    }
  } finally {
    files.close(file);
  }
}

export function sizeOfFile(files: Files, path: string): number {
  return withFile(files, path, 'read', (file) => files.sizeBytes(file));
}
