/** What the main thread sends to a client whose socket is a front door's. The door keeps what the client has not taken. */
import type { Output } from '../../socket/connection.ts';
import { progressWords, type ToDoor, type ToMain } from './letters.ts';
import type { Mailbox } from './mailbox.ts';

export class RemoteOutput implements Output {
  readonly chunkBytes = 0;
  readonly queuedChunks = 0;
  collectedBytes = 0;
  writtenBytes = 0;

  readonly #client: number;
  readonly #mailbox: Mailbox<ToDoor, ToMain>;
  readonly #progress: Float64Array;
  #at = 0;
  /** The bytes that this thread has sent. `writtenBytes` also has those of the door. */
  #sentBytes = 0;
  #peakBytes = 0;
  #earlierPeakBytes = 0;

  constructor(client: number, mailbox: Mailbox<ToDoor, ToMain>, progress: Float64Array) {
    this.#client = client;
    this.#mailbox = mailbox;
    this.#progress = progress;
  }

  /** Begins for the session at a position. */
  begin(position: number): void {
    this.#at = position * progressWords;
    this.#progress.fill(0, this.#at, this.#at + progressWords);
  }

  append(source: Uint8Array, offset: number, length: number): void {
    this.collectedBytes += length;
    this.writtenBytes += length;
    this.#sentBytes += length;
    this.#mailbox.postBytes(this.#client, source, offset, length);
  }

  /** The mailbox sends everything at the end of the turn by itself. */
  flush(): void {
    this.#peakBytes = Math.max(this.#peakBytes, this.collectedBytes);
    this.collectedBytes = 0;
  }

  get hasNews(): boolean {
    return this.collectedBytes > 0;
  }

  get isEmpty(): boolean {
    return this.collectedBytes === 0;
  }

  get pendingBytes(): number {
    return this.#sentBytes - this.#progress[this.#at]!;
  }

  get backlogBytes(): number {
    return this.pendingBytes + this.#progress[this.#at + 1]!;
  }

  get takenBytes(): number {
    return this.writtenBytes - this.backlogBytes;
  }

  get queuedBytes(): number {
    return Math.max(0, this.pendingBytes - this.collectedBytes);
  }

  get recentPeakBytes(): number {
    return Math.max(this.#peakBytes, this.#earlierPeakBytes);
  }

  agePeak(): void {
    this.#earlierPeakBytes = this.#peakBytes;
    this.#peakBytes = 0;
  }
}
