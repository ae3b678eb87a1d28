/** How large sketches may become, and how much work a command may be. */
import { hostLimits } from '../../base/host-limits.ts';
import { Setting } from '../../channel/control.ts';
import type { Call } from '../../commands/call/call.ts';
import { tooCostly } from './errors.ts';

/** Redis's bounds for the capacity of a filter, and for the factor by which it grows. */
export const maxCapacity: number = 2 ** 30;
export const maxExpansion = 32_768;
/** Each item takes a hash for each line of a count-min or top-k sketch, so this bounds an item's time to about a millisecond. */
export const maxDepth = 65_536;
const maxSketchBytes = 2 ** 32;
/** A step is about one hash of a short item. A command has so many, and more in proportion to its own size, which is enough for usual shapes. */
const [leastSteps, stepsPerArgument, stepsPerByte] = [2 ** 24, 64, 2];
/** The bytes of an item that take a step to hash. */
export const bytesPerStep = 8;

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

/** Returns how many steps a command may take. What a primary or an earlier run has executed is never refused. */
export function maxSteps(call: Call): number {
  return call.nowMs === 0 ? Infinity : leastSteps + call.argc * stepsPerArgument + call.spanBytes * stepsPerByte;
}

/** Whether a command may take so many steps. If not, the call fails. */
export function mayTake(call: Call, steps: number): boolean {
  if (steps <= leastSteps || steps <= maxSteps(call)) return true;
  call.fail(tooCostly);
  return false;
}
