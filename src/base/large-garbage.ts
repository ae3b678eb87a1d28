/**
 * Frees the large buffers that a thread has dropped. V8 collects garbage when the heap fills, which on an idle thread is never, and it
 * does not count shared memory at all. So each thread looks once a second whether it has gone through much memory, and collects when
 * that burst is over. Memory that V8 does not show adds up over any time, so a trickle of it is collected too.
 *
 * Smaller amounts are collected in the background: when the heap has stayed some megabytes above what the last such
 * collection left, or clients hold that much less. Commands that leave no lasting garbage cause no collection.
 *
 * Node must have been started with `--expose-gc`, as src/launch.sh does. Otherwise nothing happens.
 */
import { requestViews } from './byte-views.ts';
import { linuxFfi } from './ffi.ts';
import { v8, vm } from './lazy-modules.ts';
import { shrinkHeap } from './thread-start.ts';
import { scavenge, shrinkYoungRoom } from './young-garbage.ts';

/** A second in which a thread goes through this much memory is part of a burst. It is more than the room for young objects. */
const burstBytes = 24 * 1024 * 1024;
/** A full collection is costly, so it waits for this many quiet seconds, or for the end of a long burst. */
const quietSecondsMin = 2;
const burstSecondsMax = 60;
/** The heap is judged by its smallest size in so many seconds, which leaves out young garbage. */
const lookSeconds = 4;
/** The least garbage that is worth a collection in the background, in bytes and as a share of the heap. */
const lastingBytesMin = 2 * 1024 * 1024;
const lastingShareMin = 1 / 24;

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
  collect(type: 'minor' | 'major' | 'background'): unknown;
  /** Collects all garbage in one pause, and returns the heap's free pages to the system. */
  shrink(): void;
  shrinkYoungRoom(): void;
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
  /** The smallest size of the heap since the last collection, and since the last look. */
  #settledBytes = Infinity;
  #lowBytes = Infinity;
  /** The most that clients have held since the last collection, and since the last look. */
  #heldBytesMax = 0;
  #latelyHeldBytes = 0;
  #seconds = 0;

  constructor(heap: Heap = threadHeap) {
    this.#heap = heap;
  }

  /**
   * `droppedBytes` is memory that was in use for a while, and has been dropped within this second. `heldBytes` is about
   * what the thread's clients hold of its heap.
   */
  everySecond(droppedBytes = 0, heldBytes = 0): void {
    const heap = this.#heap;
    // V8 frees buffers in the background after a collection, so the allocator has them only a moment later.
    if (this.#isTrimDue) heap.trim();
    this.#isTrimDue = false;
    const usedBytes = heap.usedBytes();
    const isBusy = notedBytes >= burstBytes || droppedBytes + Math.max(0, usedBytes - this.#usedBytes) >= burstBytes;
    if (isBusy) notedBytes = 0;
    this.#usedBytes = usedBytes;
    this.#heldBytesMax = Math.max(this.#heldBytesMax, heldBytes);
    if (!isBusy && this.#burstSeconds === 0) return this.#collectLasting(usedBytes, heldBytes);
    this.#burstSeconds++;
    this.#quietSeconds = isBusy ? 0 : this.#quietSeconds + 1;
    if (this.#quietSeconds >= quietSecondsMin || this.#burstSeconds >= burstSecondsMax) {
      this.#burstSeconds = 0;
      this.#collect('major');
    } else if (isBusy) {
      // Most buffers of a burst die young, and those are cheap to collect.
      heap.collect('minor');
    }
    this.#usedBytes = heap.usedBytes();
  }

  /** Frees all garbage at once, and the heap's free pages. The thread stands still for some tens of milliseconds. */
  giveBack(): void {
    requestViews.clear();
    notedBytes = this.#burstSeconds = 0;
    this.#heap.shrink();
    this.#usedBytes = this.#heap.usedBytes();
    this.#afterCollection();
  }

  #collectLasting(usedBytes: number, heldBytes: number): void {
    this.#lowBytes = Math.min(this.#lowBytes, usedBytes);
    this.#settledBytes = Math.min(this.#settledBytes, usedBytes);
    this.#latelyHeldBytes = Math.max(this.#latelyHeldBytes, heldBytes);
    if (++this.#seconds % lookSeconds !== 0) return;
    const garbageBytes = this.#lowBytes - this.#settledBytes + Math.max(0, this.#heldBytesMax - this.#latelyHeldBytes);
    if (garbageBytes >= Math.max(lastingBytesMin, this.#settledBytes * lastingShareMin)) {
      this.#heldBytesMax = heldBytes;
      this.#collect('background');
    } else {
      this.#heap.shrinkYoungRoom();
    }
    this.#lowBytes = Infinity;
    this.#latelyHeldBytes = 0;
  }

  #collect(type: 'major' | 'background'): void {
    requestViews.clear();
    const collection = this.#heap.collect(type);
    if (collection instanceof Promise) collection.then(this.#afterCollection, this.#afterCollection);
    else this.#afterCollection();
  }

  readonly #afterCollection = (): void => {
    this.#settledBytes = this.#lowBytes = Infinity;
    this.#isTrimDue = true;
  };
}

const threadHeap: Heap = {
  usedBytes() {
    // process.memoryUsage() opens a file, which fails when the process has no descriptor left.
    const heap = v8().getHeapStatistics();
    return heap.used_heap_size + heap.external_memory;
  },
  collect: (type) => (type === 'major' ? globalThis.gc?.({ type }) : collectWithoutPause(type)),
  shrink: shrinkHeap,
  shrinkYoungRoom,
  trim: trimAllocator,
};

/** For a thread with clients. */
export const doorHeap: Heap = { ...threadHeap, collect: collectWithoutPause };

function collectWithoutPause(type: Parameters<Heap['collect']>[0]): unknown {
  return type === 'minor' ? scavenge() : globalThis.gc && collectInBackground();
}

/**
 * A measurement of memory has V8 mark in the background, which needs turns of the event loop. V8 empties pages that are
 * mostly in use only in its mode of saving memory. That mode holds for all threads, and makes other collections pause.
 * Where the launcher has not set its option, V8's options are left alone.
 */
async function collectInBackground(): Promise<void> {
  const hasOption = process.execArgv.includes('--no-memory-saver-mode');
  if (hasOption) v8().setFlagsFromString('--memory-saver-mode');
  try {
    await vm().measureMemory({ execution: 'eager' });
  } finally {
    if (hasOption) v8().setFlagsFromString('--no-memory-saver-mode');
  }
}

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
