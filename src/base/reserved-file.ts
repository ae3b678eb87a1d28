/**
 * A small file that can be replaced durably even when the disk is full, or the process has no descriptors left.
 *
 * Two spare files lie beside it, with room for twice its content, and stay open. If no new file can be written, the
 * spare that is not the file itself is overwritten and synced, and a hard link to it is renamed over the file. The
 * content then ends with spaces. Nothing ever reads a spare.
 *
 * That needs no new block, except on a copy-on-write file system, where the replacement fails as it does without links.
 */
import type { FileHandle } from 'node:fs/promises';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import { ignoreSystemError, replaceFile } from './durable-file.ts';
import { fileSystem } from './lazy-modules.ts';
import { OneAtATime } from './one-at-a-time.ts';
import { cannotSyncDirectories } from './sync-directory.ts';

interface Spare {
  readonly path: string;
  readonly file: FileHandle;
  readonly inode: number;
  bytes: number;
  /** False while it may hold an earlier content, which may have passwords. */
  isBlank: boolean;
}

const { ENOSPC, EDQUOT, EMFILE, ENFILE } = constants.errno;
const blockBytes = 4096;

/** Whether an error says that there is no room or no descriptor for a new file. */
export function isShortage(error: unknown): boolean {
  return [ENOSPC, EDQUOT, EMFILE, ENFILE].includes(-(error as NodeJS.ErrnoException).errno!);
}

export class ReservedFile {
  readonly path: string;
  readonly #mode: number;
  readonly #changes = new OneAtATime();
  #spares: Spare[] = [];
  #directory: FileHandle | undefined;

  constructor(path: string, mode: number) {
    this.path = path;
    this.#mode = mode;
  }

  /** After a crash or a failure, the file has either its old content or the new one. Rejects with errors of the system. */
  replace(text: string): Promise<void> {
    const content = Buffer.from(text);
    return this.#changes.use(async () => {
      try {
        await replaceFile(this.path, content, { mode: this.#mode });
      } catch (error) {
        if (isShortage(error) && (await this.#useSpare(content).catch(ignoreSystemError))) return;
        throw error;
      }
      await this.#reserve(Math.ceil((2 * content.length) / blockBytes) * blockBytes).catch(ignoreSystemError);
    });
  }

  /** Called when the file is durably none of the spares. */
  async #reserve(bytes: number): Promise<void> {
    for (const spare of await this.#open()) {
      if (spare.isBlank && spare.bytes >= bytes) continue;
      await overwrite(spare, Buffer.alloc(bytes, ' '));
      spare.isBlank = true;
    }
  }

  /** Resolves with false if there is no spare that is large enough. */
  async #useSpare(content: Buffer): Promise<boolean> {
    const inode = await inodeOf(this.path);
    const spare = (await this.#open()).find((each) => each.inode !== inode && each.bytes >= content.length);
    if (spare === undefined) return false;
    // Until the last renaming is durable, a power loss may make this spare the file again.
    await this.#syncNames();
    spare.isBlank = false;
    await overwrite(spare, content);
    await spare.file.sync();
    const temporary = `${this.path}.link`;
    await fileSystem().rm(temporary, { force: true });
    await fileSystem().link(spare.path, temporary);
    await fileSystem().rename(temporary, this.path);
    await this.#syncNames();
    return true;
  }

  /** Returns the spares, which are opened anew if they have been deleted or replaced. */
  async #open(): Promise<readonly Spare[]> {
    const inodes = await Promise.all(this.#spares.map(({ path }) => inodeOf(path)));
    if (inodes.length === 2 && this.#spares.every(({ inode }, i) => inode === inodes[i])) return this.#spares;
    await Promise.all([this.#directory?.close(), ...this.#spares.splice(0).map(({ file }) => file.close())]);
    this.#directory = undefined;
    this.#directory = await fileSystem().open(dirname(this.path), 'r');
    for (const path of [`${this.path}.spare1`, `${this.path}.spare2`]) {
      await (await fileSystem().open(path, 'a', this.#mode)).close();
      const file = await fileSystem().open(path, 'r+');
      const { ino, size } = await file.stat();
      this.#spares.push({ path, file, inode: ino, bytes: size, isBlank: false });
    }
    return this.#spares;
  }

  async #syncNames(): Promise<void> {
    await this.#directory!.sync().catch((error: unknown) => {
      if (!cannotSyncDirectories(error)) throw error;
    });
  }
}

/** Fills the rest of the spare with spaces. */
async function overwrite(spare: Spare, content: Buffer): Promise<void> {
  const bytes = Buffer.alloc(Math.max(spare.bytes, content.length), ' ');
  bytes.set(content);
  for (let done = 0; done < bytes.length;) {
    done += (await spare.file.write(bytes, done, bytes.length - done, done)).bytesWritten;
    spare.bytes = Math.max(spare.bytes, done);
  }
}

async function inodeOf(path: string): Promise<number | undefined> {
  try {
    return (await fileSystem().stat(path)).ino;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
