/**
 * Parts of files that the front door is to have read (door/shards/cold-reads.ts), so that the system has them in memory when a shard reads
 * them. Nothing else comes of it: whatever happens to a value meanwhile, nobody is ever given old bytes. It also has files closed, since the
 * system takes its time to free the room of large ones.
 *
 * Whoever has the shard asks, and the door takes in that order. Positions count on and wrap as int32.
 *
 *   words      see `Word`; then what was asked for: file, offset, length and client
 */
import { coldQueueLength } from '../base/capacities.ts';

const Word = { asked: 0, taken: 16 } as const;
const firstEntry = 32;
const entryWords = 4;

export interface ReadRequest {
  file: number;
  offset: number;
  length: number;
  /** The position of the client that waits for the bytes (door/prefetch.ts), or `noRun`. */
  number: number;
}

export const noRun = -1;
/** Stands for a length where the file is to be closed. */
export const toClose = -1;

export class ReadQueue {
  readonly #words: Int32Array;
  readonly #wake: () => void;
  /** The number of reads that are over, how long they took together, and the longest of them. Only the door's thread knows these. */
  readCount = 0;
  readMs = 0;
  longestReadMs = 0;

  static memory(): SharedArrayBuffer {
    return new SharedArrayBuffer((firstEntry + coldQueueLength * entryWords) * 4);
  }

  /** `wake` is called behind each request, for the door to see it. */
  constructor(buffer: SharedArrayBuffer, wake: () => void) {
    this.#words = new Int32Array(buffer);
    this.#wake = wake;
  }

  /** Returns false if too much has been asked for already. */
  ask({ file, offset, length, number }: Readonly<ReadRequest>): boolean {
    const words = this.#words;
    const asked = words[Word.asked]!;
    // Half of the entries are kept for files to be closed.
    const entriesMax = length === toClose ? coldQueueLength : coldQueueLength / 2;
    if (((asked - Atomics.load(words, Word.taken)) | 0) >= entriesMax) return false;
    const at = entryAt(asked);
    words[at] = file;
    words[at + 1] = offset;
    words[at + 2] = length;
    words[at + 3] = number;
    Atomics.store(words, Word.asked, (asked + 1) | 0);
    this.#wake();
    return true;
  }

  /** Whether there is something to take. */
  get hasAny(): boolean {
    return this.#words[Word.taken] !== Atomics.load(this.#words, Word.asked);
  }

  /** Takes the next request; false if there is none. Only one thread may do so. */
  take(request: ReadRequest): boolean {
    if (!this.hasAny) return false;
    const words = this.#words;
    const taken = words[Word.taken]!;
    const at = entryAt(taken);
    request.file = words[at]!;
    request.offset = words[at + 1]!;
    request.length = words[at + 2]!;
    request.number = words[at + 3]!;
    Atomics.store(words, Word.taken, (taken + 1) | 0);
    return true;
  }

  noteRead(tookMs: number): void {
    this.readCount++;
    this.readMs += tookMs;
    this.longestReadMs = Math.max(this.longestReadMs, tookMs);
  }
}

function entryAt(position: number): number {
  return firstEntry + (position & (coldQueueLength - 1)) * entryWords;
}
