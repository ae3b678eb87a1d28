/** Writes a part of the stream to a file while it comes. Nothing but this waits for the disk. */
import type { FileHandle } from 'node:fs/promises';
import { streamFilePieceBytes } from '../../base/capacities.ts';
import { fileSystem } from '../../base/lazy-modules.ts';
import { encodeRequest } from '../../protocol/encode-request.ts';
import type { Backlog } from '../../replication/backlog.ts';
import type { StreamReader } from './stream-source.ts';

/** If more bytes than this are waiting, the disk is too slow for what clients write. */
const owedBytesMax = 256 * 2 ** 20;
/** More bytes than this come at once only with a large command or transaction, which says nothing about the disk. */
const burstBytes = 16 * 2 ** 20;

export class StreamFile implements StreamReader {
  /** Rejects with the error if writing fails, at any time. */
  readonly failed: Promise<never>;
  position = -1;
  /** The database that is selected at the first position. */
  db = 0;
  #endPosition = Infinity;
  #backlog: Backlog | undefined;
  /** The end of the stream when it was last looked at, and how many of the bytes that wait have come in bursts. */
  #seenEnd = 0;
  #burstBytes = 0;
  #fail!: (error: Error) => void;
  #isAbandoned = false;
  #wake: () => void = () => undefined;
  readonly #file: Promise<FileHandle>;
  readonly #written: Promise<void>;

  constructor(path: string) {
    this.failed = new Promise((_, reject) => { this.#fail = reject; });
    this.failed.catch(() => undefined);
    this.#file = fileSystem().open(path, 'w', 0o640);
    this.#written = this.#write();
    this.#written.catch((error: Error) => this.#fail(error));
  }

  onProgress(backlog: Backlog): void {
    this.#backlog = backlog;
    const [owedBytes, newBytes] = [backlog.end - this.position, backlog.end - this.#seenEnd];
    this.#seenEnd = backlog.end;
    this.#burstBytes = Math.min(owedBytes, this.#burstBytes + (newBytes > burstBytes ? newBytes : 0));
    if (owedBytes - this.#burstBytes > owedBytesMax) this.#fail(new Error('the disk is too slow for what clients write'));
    this.#wake();
  }

  onEnd(): void {
    this.#fail(new Error('the data set was replaced by another'));
  }

  /** Sets the position at which the file ends. Called before the stream has come that far. */
  endAt(position: number): void {
    this.#endPosition = position;
    this.#wake();
  }

  /** Resolves when everything up to the end is on the disk. */
  async end(): Promise<void> {
    await Promise.race([this.#written, this.failed]);
    await (await this.#file).sync();
    await this.#close();
  }

  async abandon(): Promise<void> {
    this.#isAbandoned = true;
    this.#wake();
    await this.#written.catch(() => undefined);
    await this.#close();
  }

  async #close(): Promise<void> {
    const file = await this.#file.catch(() => undefined);
    await file?.close().catch(() => undefined);
  }

  async #write(): Promise<void> {
    const file = await this.#file;
    for (let hasBegun = false; !this.#isAbandoned;) {
      const end = Math.min(this.#endPosition, this.#backlog?.end ?? 0);
      if (this.position < 0 || this.position >= end) {
        if (this.position >= this.#endPosition) return;
        await new Promise<void>((resolve) => { this.#wake = resolve; });
        continue;
      }
      if (!hasBegun) await file.writeFile(encodeRequest('SELECT', String(this.db)));
      hasBegun = true;
      const piece = this.#backlog!.read(this.position, Math.min(streamFilePieceBytes, end - this.position));
      await file.writeFile(piece);
      this.position += piece.length;
    }
  }
}
