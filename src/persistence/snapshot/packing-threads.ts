/**
 * The threads that compress for a snapshot's thread. It starts them itself, which costs no door any time.
 * A snapshot does without those that cannot start.
 */
import type { Piscina } from 'piscina';
import { bytesPerPackingThread } from '../../base/capacities.ts';
import { copyBytes } from '../../base/copy-bytes.ts';
import { hostLimits } from '../../base/host-limits.ts';
import { PiecePacker } from '../rdb/piece-packer.ts';

/** The snapshot's thread could not keep more of them busy. */
const threadsMax = 8;

type Thread = Pick<Piscina, 'run' | 'destroy'>;

/** `length` bytes of pieces at the beginning of `memory`. What is made of them goes behind them. */
export interface Batch {
  readonly memory: SharedArrayBuffer;
  readonly length: number;
}

export class PackingThreads {
  readonly #start: () => Thread;
  readonly #started = new Set<Thread>();
  #ready: { readonly thread: Thread; batchCount: number }[] = [];
  #bytesSinceStart = 0;

  constructor(start: () => Thread) {
    this.#start = start;
  }

  get readyCount(): number {
    return this.#ready.length;
  }

  /** Counts bytes to compress. Starts a thread if all are busy, and background work has `cores` for it. */
  noteWork(bytes: number, cores: number): void {
    this.#bytesSinceStart += bytes;
    if (this.#bytesSinceStart < bytesPerPackingThread || this.#ready.some(({ batchCount }) => batchCount === 0)) return;
    this.#bytesSinceStart = 0;
    const most = Math.min(threadsMax, Math.round(cores));
    // Under `ulimit -v` no room is kept for these threads (server/address-space.ts).
    if (most > Math.max(1, this.#started.size) && hostLimits().addressSpaceBytes === Infinity) {
      this.#add().catch(() => undefined);
    }
  }

  /** Resolves with the length of the packed bytes. A thread has to be ready. */
  async pack(batch: Batch): Promise<number> {
    const chosen = this.#ready.reduce((best, next) => (next.batchCount < best.batchCount ? next : best));
    chosen.batchCount++;
    try {
      return (await chosen.thread.run(batch, { name: 'packBatch' })) as number;
    } finally {
      chosen.batchCount--;
    }
  }

  end(): void {
    for (const thread of this.#started) thread.destroy().catch(() => undefined);
    this.#started.clear();
    this.#ready = [];
    this.#bytesSinceStart = 0;
  }

  async #add(): Promise<void> {
    const thread = this.#start();
    this.#started.add(thread);
    await thread.run(undefined, { name: 'preparePacking' });
    if (this.#started.has(thread)) this.#ready.push({ thread, batchCount: 0 });
  }
}

let packer: PiecePacker | undefined;

/** What such a thread does with a whole batch. */
export function packBatch({ memory, length }: Batch): number {
  const bytes = Buffer.from(memory);
  let end = length;
  const append = (packed: Uint8Array): void => {
    copyBytes(bytes, end, packed, 0, packed.length);
    end += packed.length;
  };
  (packer ??= new PiecePacker()).pack(bytes.subarray(0, length), append, true);
  return end - length;
}
