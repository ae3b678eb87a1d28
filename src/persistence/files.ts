/**
 * The few file operations that persistence needs, thin over node:fs, so that tests can put a failing disk or a crash in their
 * place. All are synchronous: they run in the log thread, or at start.
 *
 * Errors are those of node:fs: `code` names them ('ENOSPC') and `errno` is the negative number.
 * A new or renamed name is durable only after `syncDirectory`, content only after `sync`.
 */
import * as fs from 'node:fs';
import { makeDirectory } from '../base/make-directory.ts';
import { syncDirectory } from '../base/sync-directory.ts';

export interface Files {
  /** Returns a descriptor. With `read` and `write` the file must exist and keeps its content; with `create` it is made, or emptied. */
  open(path: string, mode: OpenMode): number;
  close(file: number): void;
  /** Returns the bytes read, 0 at the end of the file. */
  read(file: number, target: Uint8Array, offset: number, length: number, position: number): number;
  /** Returns the bytes written, which may be fewer than `length`. */
  write(file: number, source: Uint8Array, offset: number, length: number, position: number): number;
  sync(file: number): void;
  truncate(file: number, sizeBytes: number): void;
  sizeBytes(file: number): number;
  rename(from: string, to: string): void;
  /** Removes a file, or a directory with all it holds. Does nothing if there is none. */
  remove(path: string): void;
  /** Creates a directory. Does nothing if it exists. */
  makeDirectory(path: string): void;
  /** Returns the names in a directory, sorted, or undefined if it does not exist. */
  list(path: string): string[] | undefined;
  syncDirectory(path: string): void;
}

/** `readDirect` bypasses the page cache where the system can, and needs aligned reads. */
export type OpenMode = 'read' | 'readDirect' | 'write' | 'create';

const flags = { read: 'r', readDirect: fs.constants.O_RDONLY | fs.constants.O_DIRECT, write: 'r+', create: 'w' } as const;

export const diskFiles: Files = {
  open: (path, mode) => fs.openSync(path, flags[mode], 0o640),
  close: (file) => fs.closeSync(file),
  read: (file, target, offset, length, position) => fs.readSync(file, target, offset, length, position),
  write: (file, source, offset, length, position) => fs.writeSync(file, source, offset, length, position),
  sync: (file) => fs.fdatasyncSync(file),
  truncate: (file, sizeBytes) => fs.ftruncateSync(file, sizeBytes),
  sizeBytes: (file) => fs.fstatSync(file).size,
  rename: (from, to) => fs.renameSync(from, to),
  remove: (path) => fs.rmSync(path, { recursive: true, force: true }),
  makeDirectory: (path) => void makeDirectory(path),
  list: (path) => {
    try {
      return fs.readdirSync(path).toSorted();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  },
  syncDirectory,
};
