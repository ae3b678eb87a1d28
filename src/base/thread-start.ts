/**
 * Frees what the start of a thread has left behind: the garbage, and the room for young objects, which has grown meanwhile. What stays is old
 * afterwards, so the first busy moment has nothing to copy. It takes some 50 ms, so a thread does it before it serves anybody.
 *
 * Node must have been started with `--expose-gc`, as src/launch.sh does. Otherwise nothing happens.
 */
export function freeStartGarbage(): void {
  // Only this flavor gives pages back to the system.
  globalThis.gc?.({ type: 'major', execution: 'sync', flavor: 'last-resort' });
}
