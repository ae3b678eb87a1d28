/**
 * A command must not run out of stack in the middle of a change. So a script that may have gone deep shows first that
 * there is room for one: if not, it gets the error before anything has begun.
 */
import { countdown } from '../lua/countdown.ts';

/** The depth that has to be left on the stack: so many of the largest calls, and a command behind them. */
const levels = 2000;
const callsBetween = 32;

/** The calls that may be within each other at the last look. */
let lookedAt = 0;

/** Notes that there is room for now: when a script begins too, since scripts are called from places where the stack is nearly empty. */
export function noteRoom(): void {
  lookedAt = countdown[2]!;
}

/**
 * Makes sure that a command has room on the stack. Functions that may be called again before they end count their calls, so the
 * script cannot have gone deeper since the last look than that tells.
 */
export function reserveStack(): void {
  if (((countdown[2]! - lookedAt) | 0) < callsBetween) return;
  descend(levels);
  noteRoom();
}

function descend(left: number): number {
  return left === 0 ? 0 : descend(left - 1) + 1;
}
