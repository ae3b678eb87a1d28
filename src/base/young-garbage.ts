/**
 * Keeps the room for a thread's young objects as small as its work allows. V8 doubles that room when it is full and enough objects have survived
 * since the last time, however long ago that was. So a trickle of garbage brings it to its limit in the end, which is 32 MB in a worker
 * (thread-limits.ts). If it is emptied before it is full, it grows only for work that fills it between two calls, such as a large script.
 *
 * Node must have been started with `--expose-gc`, as src/launch.sh does. Otherwise nothing happens.
 */
import { v8 } from './lazy-modules.ts';
import { oldGarbage } from './old-garbage.ts';

const garbageBytesMin = 1024 * 1024;

/** Collects the young objects if there are enough, and watches what has survived. A thread that has work calls this several times a second. */
export function collectYoungGarbage(): void {
  if (globalThis.gc === undefined) return;
  const spaces = v8().getHeapSpaceStatistics();
  const young = spaces.find((space) => space.space_name === 'new_space');
  if (young !== undefined && young.space_used_size >= garbageBytesMin) globalThis.gc({ type: 'minor' });
  oldGarbage.note(spaces.reduce((sum, space) => sum + (space.space_name.startsWith('new_') ? 0 : space.space_used_size), 0));
}
