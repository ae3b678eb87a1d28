/** The file of the audit log. All calls go through Node's thread pool, so a disk that hangs holds up only this file. */
import { constants } from 'node:fs';
import { type FileHandle, open, stat } from 'node:fs/promises';

export const newline = 0x0a;

export class AuditFile {
  readonly path: string;
  readonly #handle: FileHandle;
  /** Whether the file ends within a line of an earlier process. */
  #isTorn: boolean;

  private constructor(path: string, handle: FileHandle, isTorn: boolean) {
    this.path = path;
    this.#handle = handle;
    this.#isTorn = isTorn;
  }

  static async open(path: string): Promise<AuditFile> {
    const handle = await open(path, constants.O_RDWR | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK, 0o640);
    try {
      const { size } = await handle.stat();
      return new AuditFile(path, handle, size > 0 && (await handle.read(Buffer.alloc(1), 0, 1, size - 1)).buffer[0] !== newline);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** Resolves with whether the path leads to another file or to none, as after logrotate. */
  async isRotated(): Promise<boolean> {
    const [own, named] = [await this.#handle.stat(), await stat(this.path).catch(() => undefined)];
    return own.ino !== named?.ino || own.dev !== named.dev;
  }

  /** Resolves with the number of bytes written, which is 0 for a full pipe. */
  async append(bytes: Buffer): Promise<number> {
    try {
      if (this.#isTorn) await this.#handle.write('\n');
      this.#isTorn = false;
      return (await this.#handle.write(bytes)).bytesWritten;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return 0;
      throw error;
    }
  }

  async close(): Promise<void> {
    await this.#handle.close().catch(() => undefined);
  }
}
