/** Work on a file that is open only meanwhile. */
import type { Files, OpenMode } from './files.ts';

/** Opens a file for the time of `use`. */
export function withFile<T>(files: Files, path: string, mode: OpenMode, use: (file: number) => T): T {
  const file = files.open(path, mode);
  try {
    return use(file);
  } finally {
    files.close(file);
  }
}

export function sizeOfFile(files: Files, path: string): number {
  return withFile(files, path, 'read', (file) => files.sizeBytes(file));
}
