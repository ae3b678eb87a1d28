/** How large sketches may become. */
import { hostLimits } from '../../base/host-limits.ts';
import { Setting } from '../../channel/control.ts';
import type { Call } from '../../commands/call/call.ts';

/** Redis's bounds for the capacity of a filter, and for the factor by which it grows. */
export const maxCapacity: number = 2 ** 30;
export const maxExpansion = 32_768;
/** Each item takes a hash for each line of a count-min or top-k sketch, so this bounds an item's time to about a millisecond. */
export const maxDepth = 65_536;
const maxSketchBytes = 2 ** 32;

/** Whether the command may repeat what has been decided already, by a primary or before a restart. No directive may refuse it then. */
export function isRepeated(call: Call): boolean {
  return call.nowMs === 0 || call.control.settings[Setting.followsPrimary] === 1;
}

/**
 * Returns the most bytes with which a command may leave a sketch. One above `maxmemory` would evict all other keys, and one near the
 * host's memory would have the process killed.
 */
export function maxBytes(call: Call): number {
  if (isRepeated(call)) return maxSketchBytes;
  return Math.min(maxSketchBytes, call.control.settings[Setting.maxmemory] || hostLimits().memoryBytes / 2);
}
