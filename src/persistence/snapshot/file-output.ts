/**
 * Writes a snapshot to the disk, under another name first: an earlier file stays until the new one is complete and synced.
 * Nothing waits for the disk here, so the shards can go on while it takes its time.
 */
import type { FileHandle } from 'node:fs/promises';
import { renameFile } from '../../base/durable-file.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import type { SnapshotOutput } from './snapshot-thread.ts';

export interface FilePlace {
  readonly path: string;
  /** The name under which the file is written first. It lies in the same directory. */
  readonly temporaryPath: string;
  /**
   * The number of bytes after which the system is told to write them to the disk, so that it does not have to write everything at
   * the end. 0 means never.
   */
  readonly syncEveryBytes: number;
  /** Whether the caller syncs the complete file and its directory. Only for a file that replaces none. */
  readonly isSyncedLater?: boolean;
}

export class FileOutput implements SnapshotOutput {
  readonly failed: Promise<never>;
  pendingBytes = 0;
  readonly #place: FilePlace;
  readonly #blocks: Buffer[] = [];
  /** Blocks that have been written, at their full size, to be used again. */
  readonly #written: Buffer[] = [];
  #fail!: (error: unknown) => void;
  #file: FileHandle | undefined;
  #unsyncedBytes = 0;
  #isEnding = false;
  #wake: () => void = () => undefined;
  readonly #writing: Promise<void>;

  constructor(place: FilePlace) {
    this.#place = place;
    this.failed = new Promise((_, reject) => { this.#fail = reject; });
    this.failed.catch(() => undefined);
    this.#writing = this.#write();
    this.#writing.catch((error: unknown) => this.#fail(error));
  }

  put(block: Buffer): Buffer | undefined {
    this.pendingBytes += block.length;
    this.#blocks.push(block);
    this.#wake();
    return this.#written.pop();
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#wake();
    await this.#writing;
    const syncs = this.#place.isSyncedLater !== true;
    if (syncs) await this.#file!.sync();
    await this.#close();
    await (syncs ? renameFile : fileSystem().rename)(this.#place.temporaryPath, this.#place.path);
  }

  async abandon(): Promise<void> {
    this.#isEnding = true;
    this.#blocks.length = 0;
    this.#wake();
    await this.#writing.catch(() => undefined);
    await this.#close().catch(() => undefined);
    await fileSystem().rm(this.#place.temporaryPath, { force: true }).catch(() => undefined);
  }

  async #write(): Promise<void> {
    const file = await fileSystem().open(this.#place.temporaryPath, 'w', await modeOf(this.#place.path));
    this.#file = file;
    for (;;) {
      const block = this.#blocks.shift();
      if (block === undefined) {
        if (this.#isEnding) return;
        await new Promise<void>((resolve) => { this.#wake = resolve; });
        continue;
      }
      for (let done = 0; done < block.length;) done += (await file.write(block, done)).bytesWritten;
      this.pendingBytes -= block.length;
      this.#written.push(Buffer.from(block.buffer));
      this.#unsyncedBytes += block.length;
      if (this.#place.syncEveryBytes === 0 || this.#unsyncedBytes < this.#place.syncEveryBytes) continue;
      await file.datasync();
      this.#unsyncedBytes = 0;
    }
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }
}

/** The group may read the file, unless it could not read the one that is replaced. The umask applies as well. */
function modeOf(path: string): Promise<number> {
  return fileSystem().stat(path).then(({ mode }) => 0o600 | (mode & 0o040), () => 0o640);
}
