/**
 * Has the batches of one snapshot packed, and keeps their order. Whole batches are compressed by other threads, once
 * there are any. The snapshot's own thread packs the rest when their turn comes.
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { PiecePacker, type TakeBytes } from '../rdb/piece-packer.ts';
import type { Packing } from '../rdb/snapshot-encoder.ts';
import type { PackingThreads } from './packing-threads.ts';

/** A thread has one batch in hand, and one waiting. */
const batchesPerThread = 2;
/** A batch's memory holds its pieces, and their packed form, which may be a little longer. */
const roomFactor = 2.25;

export interface PackingHost {
  /** Whether the next batch is to be compressed. */
  compresses(): boolean;
  /** The number of cores that background work may keep busy. */
  cores(): number;
  onRoom(): void;
}

export class PackingQueue implements Packing {
  /** Resolves when all batches so far are handed on. */
  packed: Promise<void> = Promise.resolve();
  readonly #failure = Promise.withResolvers<never>();
  readonly #threads: PackingThreads;
  readonly #host: PackingHost;
  readonly #packer = new PiecePacker();
  readonly #spares: Buffer<SharedArrayBuffer>[] = [];
  #waitingCount = 0;
  #isAbandoned = false;

  constructor(threads: PackingThreads, host: PackingHost) {
    this.#threads = threads;
    this.#host = host;
    this.failed.catch(() => undefined);
  }

  /** Rejects if a thread fails. */
  get failed(): Promise<never> {
    return this.#failure.promise;
  }

  get hasRoom(): boolean {
    return this.#waitingCount <= this.#threads.readyCount * batchesPerThread;
  }

  pack(pieces: Buffer, take: TakeBytes, isWhole: boolean): void {
    const { length } = pieces;
    const compresses = this.#host.compresses();
    if (compresses && isWhole) this.#threads.noteWork(length, this.#host.cores());
    const isPassedOn = compresses && isWhole && this.#threads.readyCount > 0;
    if (!isPassedOn && this.#waitingCount === 0) {
      this.#packer.pack(pieces, take, compresses);
      return;
    }
    const copy = this.#copy(pieces);
    const elsewhere = isPassedOn ? this.#threads.pack({ memory: copy.buffer, length }) : undefined;
    const handOn = (packedBytes: number | undefined): void => {
      if (this.#isAbandoned) return;
      if (packedBytes === undefined) this.#packer.pack(copy.subarray(0, length), take, compresses);
      else take(copy.subarray(length, length + packedBytes));
      this.#spares.push(copy);
      this.#waitingCount--;
      this.#host.onRoom();
    };
    this.#waitingCount++;
    this.packed = Promise.all([elsewhere, this.packed]).then(([packedBytes]) => handOn(packedBytes));
    this.packed.catch(this.#failure.reject);
  }

  /** Hands nothing more on. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  #copy(pieces: Buffer): Buffer<SharedArrayBuffer> {
    const roomBytes = Math.ceil(pieces.length * roomFactor);
    let copy = this.#spares.pop();
    // Pages that are not touched take no memory.
    if (copy === undefined || copy.length < roomBytes) copy = Buffer.from(new SharedArrayBuffer(2 * roomBytes));
    copyBytes(copy, 0, pieces, 0, pieces.length);
    return copy;
  }
}
