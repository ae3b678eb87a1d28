/**
 * The heaps of the threads for files, snapshots, searches and the archive, which have no counters to publish them in.
 */
import type { Worker } from 'node:worker_threads';

interface Pool {
  readonly threads: readonly Worker[];
}

interface Sizes {
  heapBytes: number;
  bufferBytes: number;
}

const pools = new Set<WeakRef<Pool>>();
const known = new WeakMap<Worker, Sizes>();
/** The threads that have yet to answer, as one in a call of the system does not. */
const asked = new WeakSet<Worker>();

export function countHeapsOf(pool: Pool): void {
  pools.add(new WeakRef(pool));
}

/** Has the threads tell their sizes, which interrupts each for some microseconds. */
export function askHelperHeaps(): void {
  for (const thread of threads()) {
    if (asked.has(thread)) continue;
    asked.add(thread);
    thread.getHeapStatistics().then(
      (heap) => {
        known.set(thread, { heapBytes: heap.total_physical_size, bufferBytes: heap.external_memory });
        return asked.delete(thread);
      },
      () => asked.delete(thread),
    );
  }
}

/** Returns the sum of what they have told last. */
export function helperHeaps(part: keyof Sizes): number {
  return threads().reduce((sum, thread) => sum + (known.get(thread)?.[part] ?? 0), 0);
}

function threads(): Worker[] {
  for (const pool of pools) if (pool.deref() === undefined) pools.delete(pool);
  return [...pools].flatMap((pool) => pool.deref()?.threads ?? []);
}
