/** Small text files that are read whole and replaced atomically. */
import { dirname } from 'node:path';
import { replaceFile } from '../base/durable-file.ts';
import { errnoOf } from './errno-of.ts';
import { type FileJob, runBlocking, succeeds, syncingDirectory } from './file-job.ts';
import type { Files } from './files.ts';
import { withFile } from './with-file.ts';
import { writeFully } from './write-fully.ts';

/** The codes with which the system says that there is no such file, or that its directory is not a directory. */
const absent = ['ENOENT', 'ENOTDIR'];

/**
 * Returns the file's text, or undefined if there is no such file. Whoever replaced it may have died before syncing the directory, and a power loss
 * would bring the old text back after the caller has relied on the new one. So the directory is synced here.
 */
export function readTextFile(files: Files, path: string): string | undefined {
  return runBlocking(files, readingTextFile(files, path));
}

export function* readingTextFile(files: Files, path: string): FileJob<string | undefined> {
  let file: number;
  try {
    file = files.open(path, 'read');
  } catch (error) {
    if (absent.includes((error as NodeJS.ErrnoException).code!)) return undefined;
    throw error;
  }
  try {
    // A failing disk can still be read, and takes no writes that would rely on the text.
    yield* succeeds(syncingDirectory(dirname(path)));
    const bytes = Buffer.alloc(files.sizeBytes(file));
    let length = 0;
    while (length < bytes.length) {
      const count = files.read(file, bytes, length, bytes.length - length, length);
      if (count === 0) break;
      length += count;
    }
    return bytes.toString('utf8', 0, length);
  } finally {
    files.close(file);
  }
}

/**
 * Replaces the file's text. After a crash, or if this throws, the file has either the old text or the new one. `temporary` is a
 * path in the same directory.
 */
export function replaceTextFile(files: Files, path: string, temporary: string, text: string): void {
  try {
    withFile(files, temporary, 'create', (file) => {
      writeFully(files, file, Buffer.from(text, 'utf8'), 0);
      files.sync(file);
    });
    files.rename(temporary, path);
  } catch (error) {
    errnoOf(() => files.remove(temporary));
    throw error;
  }
  files.syncDirectory(dirname(path));
}

export function* replacingTextFile(files: Files, path: string, temporary: string, text: string): FileJob {
  yield {
    blocking: () => replaceTextFile(files, path, temporary, text),
    inBackground: () => replaceFile(path, text, { temporary }),
  };
}
