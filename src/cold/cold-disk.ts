/**
 * The files that cold values lie in, as the operating system has them. A file loses its name as soon as it is open: nobody but this
 * process has a use for it, and its room comes back when the process ends, however that happens.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { readAtHand } from './read-at-hand.ts';

export interface ColdDisk {
  /** Creates an empty file without a name in `directory`, and returns its descriptor, which holds in all threads. */
  create(directory: string, name: string): number;
  close(file: number): void;
  /** Gives back the room behind the first `length` bytes of a file, which stays open. */
  truncate(file: number, length: number): void;
  /** Returns the bytes read, 0 at the end of the file. */
  read(file: number, target: Uint8Array, offset: number, length: number, position: number): number;
  /** Reads so many bytes if the system has them in memory; false if not, or if it cannot tell. */
  readAtHand(file: number, target: Uint8Array, length: number, position: number): boolean;
  /** Returns the bytes written, which may be fewer than `length`. */
  write(file: number, source: Uint8Array, offset: number, length: number, position: number): number;
}

const nameEnding = '.tessera-cold';

export const coldDisk: ColdDisk = {
  create: (directory, name) => {
    const path = join(directory, name + nameEnding);
    const file = fs.openSync(path, 'wx+', 0o600);
    fs.rmSync(path, { force: true });
    return file;
  },
  close: (file) => fs.closeSync(file),
  truncate: (file, length) => fs.ftruncateSync(file, length),
  read: (file, target, offset, length, position) => fs.readSync(file, target, offset, length, position),
  readAtHand,
  write: (file, source, offset, length, position) => fs.writeSync(file, source, offset, length, position),
};

/**
 * Makes sure that cold values can be written into `directory`, which is made if need be, and removes what a process has left there that
 * died between two steps of `create`. Throws what the file system throws.
 */
export function prepareColdDirectory(directory: string): void {
  fs.mkdirSync(directory, { recursive: true });
  for (const name of fs.readdirSync(directory)) if (name.endsWith(nameEnding)) fs.rmSync(join(directory, name), { force: true });
  coldDisk.close(coldDisk.create(directory, `trial-${process.pid}`));
}
