/**
 * A command must not run out of stack in the middle of a change. So a script that may have gone deep shows first that
 * there is room for one: if not, it gets the error before anything has begun.
 */
import { countdown, lookSoon } from '../lua/countdown.ts';

/** The depth that has to be left on the stack: so many of the largest calls, and a command behind them. */
const levels = 2000;
const callsBetween = 32;
/** After so many calls, the stack may overflow in one thread and not in another. */
const replayableCalls = 1000;

/** The calls that may be within each other at the last look. */
let lookedAt = 0;
let beganAt = 0;

/** Has to be called when a script begins, where the stack is nearly empty. */
export function noteRoom(): void {
  beganAt = lookedAt = countdown[2]!;
}

/**
 * Makes sure that a command has room on the stack. Functions that may be called again before they end count their calls, so the
 * script cannot have gone deeper since the last look than that tells.
 */
export function reserveStack(): void {
  if (((countdown[2]! - lookedAt) | 0) < callsBetween) return;
  descend(levels);
  lookedAt = countdown[2]!;
  if (((lookedAt - beganAt) | 0) > replayableCalls) lookSoon();
}

function descend(left: number): number {
  return left === 0 ? 0 : descend(left - 1) + 1;
}
