/** Compares the page cache with the disk. After a failed sync, ext4 may go on reading zeros from blocks that have been overwritten and synced since. */
import type { FileJob } from './file-job.ts';
import type { Files } from './files.ts';
import { chunkBytes, chunksOf, withFile } from './with-file.ts';

/** Direct reads have to be aligned to the device's blocks, of which this is a multiple. */
const alignmentBytes = 1 << 16;

/** Whether the disk has a synced file from `from` on. That is taken on trust where the file system has no direct reads. */
export function* isOnDisk(files: Files, path: string, from: number): FileJob<boolean> {
  // Only memory that can grow is aligned to a page.
  const stored = Buffer.from(new SharedArrayBuffer(chunkBytes, { maxByteLength: chunkBytes }), 0, chunkBytes);
  try {
    for (const { offset, bytes } of chunksOf(files, path, from - (from % alignmentBytes))) {
      const length = Math.ceil(bytes.length / alignmentBytes) * alignmentBytes;
      const count = withFile(files, path, 'readDirect', (file) => files.read(file, stored, 0, length, offset));
      if (!bytes.equals(stored.subarray(0, count))) return false;
      yield 'pause';
    }
    return true;
  } catch (error) {
    const { code, errno } = error as NodeJS.ErrnoException;
    if (errno === undefined) throw error;
    return code === 'EINVAL' || code === 'ENOTSUP';
  }
}
