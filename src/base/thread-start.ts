/** Full collections that return a heap's free pages to the system. */
import { flushCompileCache } from 'node:module';

/**
 * Frees what the start of a thread has left behind: the garbage, and the room for young objects, which has grown meanwhile. What stays is old
 * afterwards, so the first busy moment has nothing to copy. It takes some 50 ms, so a thread does it before it serves anybody.
 *
 * Node must have been started with `--expose-gc`, as src/launch.sh does. Otherwise nothing happens.
 */
export function freeStartGarbage(): void {
  // Node keeps a copy of each module's cached code until then.
  flushCompileCache();
  shrinkHeap();
}

/** Collects all garbage in one pause, and returns the heap's free pages to the system. */
export function shrinkHeap(): void {
  // Only this flavor gives pages back to the system.
  globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}
