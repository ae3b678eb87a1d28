/**
 * Frees the large buffers that a thread has dropped. V8 collects garbage when the heap fills, which on an idle thread is never, and it
 * does not count shared memory at all. So each thread looks once a second whether it has gone through much memory, and collects when
 * that burst is over. Memory that V8 does not show adds up over any time, so a trickle of it is collected too. Ordinary commands never cause
 * a collection.
 *
 * Node must have been started with `--expose-gc`, as src/launch.sh does. Otherwise nothing happens.
 */
import { requestViews } from './byte-views.ts';
import { linuxFfi } from './ffi.ts';
import { v8, vm } from './lazy-modules.ts';
import { scavenge } from './young-garbage.ts';

/** A second in which a thread goes through this much memory is part of a burst. It is more than the room for young objects. */
const burstBytes = 24 * 1024 * 1024;
/** A full collection is costly, so it waits for this many quiet seconds, or for the end of a long burst. */
const quietSecondsMin = 2;
const burstSecondsMax = 60;

let notedBytes = 0;
let isCollectionDue = false;

/** Reports memory that only a full collection frees, and that does not bring one about: shared memory, and buffers that were kept for long. */
export function noteGarbage(bytes: number): void {
  notedBytes += bytes;
}

/** A measurement of memory has V8 collect in the background, 10 to 20 seconds later unless it has by then. */
export function collectSoon(): void {
  if (isCollectionDue) return;
  isCollectionDue = true;
  const end = (): void => void (isCollectionDue = false);
  vm().measureMemory().then(end, end);
}

export interface Heap {
  /** Returns the bytes of the thread's objects and buffers, dead ones included. */
  usedBytes(): number;
  /** Returns a promise if the collection goes on in the background. */
  collect(type: 'minor' | 'major'): unknown;
  /** Has the allocator return its free pages to the system. */
  trim(): void;
}

export class LargeGarbage {
  readonly #heap: Heap;
  #usedBytes = Infinity;
  /** The seconds since the burst began, or 0 without one, and how many of the last ones were quiet. */
  #burstSeconds = 0;
  #quietSeconds = 0;
  #isTrimDue = false;

  constructor(heap: Heap = threadHeap) {
    this.#heap = heap;
  }

  /** `droppedBytes` is memory that was in use for a while, and has been dropped within this second. */
  everySecond(droppedBytes = 0): void {
    const heap = this.#heap;
    // V8 frees buffers in the background after a collection, so the allocator has them only a moment later.
    if (this.#isTrimDue) heap.trim();
    this.#isTrimDue = false;
    const usedBytes = heap.usedBytes();
    const isBusy = notedBytes >= burstBytes || droppedBytes + Math.max(0, usedBytes - this.#usedBytes) >= burstBytes;
    if (isBusy) notedBytes = 0;
    this.#usedBytes = usedBytes;
    if (!isBusy && this.#burstSeconds === 0) return;
    this.#burstSeconds++;
    this.#quietSeconds = isBusy ? 0 : this.#quietSeconds + 1;
    if (this.#quietSeconds >= quietSecondsMin || this.#burstSeconds >= burstSecondsMax) {
      requestViews.clear();
      const collection = heap.collect('major');
      this.#burstSeconds = 0;
      if (collection instanceof Promise) collection.then(this.#planTrim, this.#planTrim);
      else this.#planTrim();
    } else if (isBusy) {
      // Most buffers of a burst die young, and those are cheap to collect.
      heap.collect('minor');
    }
    this.#usedBytes = heap.usedBytes();
  }

  readonly #planTrim = (): void => {
    this.#isTrimDue = true;
  };
}

const threadHeap: Heap = {
  usedBytes() {
    // process.memoryUsage() opens a file, which fails when the process has no descriptor left.
    const heap = v8().getHeapStatistics();
    return heap.used_heap_size + heap.external_memory;
  },
  collect: (type) => (type === 'minor' ? scavenge() : globalThis.gc?.({ type })),
  trim: trimAllocator,
};

/** For a thread with clients. A measurement of memory has V8 mark in the background, which needs an event loop. */
export const doorHeap: Heap = {
  ...threadHeap,
  collect: (type) => (type === 'minor' ? scavenge() : globalThis.gc && vm().measureMemory({ execution: 'eager' })),
};

let trim: (() => void) | undefined;

/** glibc keeps free pages that lie below used ones until it is asked for them. Other C libraries have no such function. */
export function trimAllocator(): void {
  (trim ??= openTrim())();
}

function openTrim(): () => void {
  try {
    const library = linuxFfi()?.dlopen(null, { malloc_trim: { arguments: ['uint64', 'int32', 'int32', 'int32'], return: 'int32' } });
    return () => void library?.functions.malloc_trim(0n, 0, 0, 0);
  } catch {
    // The memory stays with the process, which uses it again.
    return () => undefined;
  }
}
