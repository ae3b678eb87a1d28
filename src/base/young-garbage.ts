/**
 * Keeps the room for a thread's young objects as small as its work allows. V8 doubles that room when it is full and enough objects have survived
 * since the last time, however long ago that was. So a trickle of garbage brings it to its limit in the end, which is 32 MB in a worker
 * (thread-limits.ts). If it is emptied before it is full, it grows only for work that fills it between two calls, such as a large script.
 *
 * Node must have been started with `--expose-gc`, as src/launch.sh does. Otherwise nothing happens.
 */
import { constants, PerformanceObserver, type PerformanceEntry } from 'node:perf_hooks';
import type { HeapSpaceInfo } from 'node:v8';
import { v8 } from './lazy-modules.ts';

const garbageBytesMin = 512 * 1024;
/** V8 would let tens of megabytes of dead buffers gather in one command or load, beyond the process's reserve. */
const notedBytesMax = 4 * 2 ** 20;
const usualRoomBytes = 2 * 1024 * 1024;

let observer: PerformanceObserver | undefined;
let isMarking = false;
let notedBytes = 0;
/** The size of the old objects at the last look. */
let oldBytes = 0;

/** Collects the young objects if there are enough. A thread that has work calls this several times a second. */
export function collectYoungGarbage(): void {
  if (globalThis.gc === undefined) return;
  followMarking();
  const spaces = v8().getHeapSpaceStatistics();
  const formerBytes = oldBytes;
  oldBytes = spaces.reduce((sum, space) => sum + (space.space_name.startsWith('new_') ? 0 : space.space_used_size), 0);
  // Only the end of marking frees old objects. Node reports that end in a turn, which a worker has once a second.
  if (oldBytes <= formerBytes - garbageBytesMin) isMarking = false;
  if ((youngSpace(spaces)?.space_used_size ?? 0) >= garbageBytesMin) scavenge();
}

/** Has to be called before a buffer is made that will soon be dropped. It collects the earlier ones now and then. */
export function noteShortLived(bytes: number): void {
  if (notedBytes >= notedBytesMax) {
    notedBytes = 0;
    scavenge();
  }
  notedBytes += bytes;
}

/** Lets V8 shrink a room that has grown, which it does in a collection that follows a calm time. */
export function shrinkYoungRoom(): void {
  if (globalThis.gc !== undefined && (youngSpace()?.physical_space_size ?? 0) > usualRoomBytes) scavenge();
}

function youngSpace(spaces = v8().getHeapSpaceStatistics()): HeapSpaceInfo | undefined {
  return spaces.find((space) => space.space_name === 'new_space');
}

/** Collects the young objects, unless V8 is marking old ones in the background: it would finish that in one pause. */
export function scavenge(): void {
  followMarking();
  if (!isMarking) globalThis.gc?.({ type: 'minor' });
}

/** Brings `isMarking` up to the last turn of the event loop. In a door, the start of marking causes a turn. */
function followMarking(): void {
  if (observer === undefined) {
    observer = new PerformanceObserver((list) => list.getEntries().forEach(noteCollection));
    observer.observe({ entryTypes: ['gc'] });
  }
  observer.takeRecords().forEach(noteCollection);
}

function noteCollection(entry: PerformanceEntry): void {
  const { kind } = (entry as PerformanceEntry & { detail: { kind: number } }).detail;
  if (kind !== constants.NODE_PERFORMANCE_GC_WEAKCB) isMarking = kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL;
}
