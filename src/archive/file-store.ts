/** Keeps an archive in a directory. That is made if need be, but not the one above it, which may be a volume that is not mounted. */
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { syncDirectory } from '../base/sync-directory.ts';
import { systemReason } from '../config/system-reason.ts';
import { ArchiveError, type Entry, isInRange, type NameRange, type Store } from './store.ts';

export class FileStore implements Store {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    const path = join(this.#root, name);
    this.#attempt('write to', () => {
      for (const directory of [this.#root, dirname(path)]) {
        if (existsSync(directory)) continue;
        mkdirSync(directory, { recursive: true, mode: 0o700 });
        syncDirectory(dirname(directory));
      }
      writeWhole(path, bytes);
    });
  }

  async get(name: string): Promise<Buffer | undefined> {
    return this.#attempt('read', () => unlessMissing(() => readFileSync(join(this.#root, name))));
  }

  async list(range: NameRange): Promise<Entry[]> {
    const [folder] = range.prefix.split('/') as [string];
    return this.#attempt('list', () => (unlessMissing(() => readdirSync(join(this.#root, folder))) ?? [])
      .map((file) => `${folder}/${file}`).filter((name) => isInRange(name, range)).toSorted()
      .flatMap((name) => unlessMissing(() => this.#entry(name)) ?? []));
  }

  async remove(name: string): Promise<void> {
    this.#attempt('delete in', () => rmSync(join(this.#root, name), { force: true }));
  }

  #entry(name: string): Entry {
    const { size, mtimeMs } = statSync(join(this.#root, name));
    return { name, bytes: size, storedAtMs: mtimeMs };
  }

  #attempt<T>(what: string, action: () => T): T {
    if (!existsSync(dirname(this.#root))) throw new ArchiveError(`there is no directory ${dirname(this.#root)}`);
    try {
      return action();
    } catch (error) {
      throw new ArchiveError(`cannot ${what} ${this.#root}: ${systemReason(error)}`, { cause: error });
    }
  }
}

function writeWhole(path: string, bytes: Uint8Array): void {
  const temporary = `${path}.${process.pid}.part`;
  const descriptor = openSync(temporary, 'w', 0o600);
  try {
    writeFileSync(descriptor, bytes);
    fsyncSync(descriptor);
    renameSync(temporary, path);
    syncDirectory(dirname(path));
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  } finally {
    closeSync(descriptor);
  }
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
