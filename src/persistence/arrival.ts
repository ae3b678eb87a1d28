/**
 * A file that is read while it is still being written, as the data set of a primary is while it arrives. The writer says how many
 * bytes are there; readers stay some megabytes behind, so that they hardly ever meet a value whose end has not arrived.
 */
import type { Files } from './files.ts';
import { PersistenceError } from './persistence-error.ts';

const arrivedWord = 0;
const wholeWord = 1;
/** Readers stay this far behind the writer. Within a larger value they wait `patienceMs` for more, so many times, and then give up. */
const distanceBytes = 8 * 2 ** 20;
const patienceMs = 20;
const waitsMax = 8;

export class Arrival {
  readonly buffer: SharedArrayBuffer;
  readonly #words: BigInt64Array;

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(2 * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.buffer = buffer;
    this.#words = new BigInt64Array(buffer);
  }

  // What the writer calls.

  note(arrivedBytes: number): void {
    Atomics.store(this.#words, arrivedWord, BigInt(arrivedBytes));
    Atomics.notify(this.#words, arrivedWord);
  }

  end(): void {
    Atomics.store(this.#words, wholeWord, 1n);
    Atomics.notify(this.#words, arrivedWord);
  }

  // What readers call.

  get isWhole(): boolean {
    return Atomics.load(this.#words, wholeWord) === 1n;
  }

  get arrivedBytes(): number {
    return Number(Atomics.load(this.#words, arrivedWord));
  }

  /** Whether `offset` is too near to the end of what has arrived for reading on. */
  isNear(offset: number): boolean {
    return !this.isWhole && this.arrivedBytes - offset < distanceBytes;
  }

  /** Blocks the thread until there are bytes at `position`. Throws PersistenceError if nothing arrives. */
  awaitBytesAt(position: number): void {
    const isThere = (): boolean => this.isWhole || this.arrivedBytes > position;
    while (!isThere()) {
      const outcome = Atomics.wait(this.#words, arrivedWord, BigInt(this.arrivedBytes), patienceMs);
      if (outcome === 'timed-out' && !isThere()) throw notYet();
    }
  }
}

/**
 * Returns `files` with `sizeBytes` and `read` changed so that they wait for the file that `arrival` is about. Only that file may
 * be read through them.
 */
export function filesWith(arrival: Arrival, files: Files): Files {
  let waitCount = 0;
  return {
    ...files,
    sizeBytes: (file) => (arrival.isWhole ? files.sizeBytes(file) : Infinity),
    read(file, target, offset, length, position) {
      if (arrival.isWhole) return files.read(file, target, offset, length, position);
      if (!arrival.isNear(position)) waitCount = 0;
      // Clients that read the old data wait as long as the shard does.
      if (arrival.arrivedBytes <= position && ++waitCount > waitsMax) throw notYet();
      arrival.awaitBytesAt(position);
      const there = arrival.isWhole ? length : Math.min(length, arrival.arrivedBytes - position);
      return files.read(file, target, offset, there, position);
    },
  };
}

function notYet(): PersistenceError {
  return new PersistenceError('the rest of a value has not come yet');
}
