/** Steps of background work for tests. */
import type { Step } from '../../../src/base/step.ts';

/** Lets a job do one piece. */
export const onePiece: Step = { isOver: true };

export function stepOf(clock: { uptimeMs(): number }, ms: number): Step {
  const endMs = clock.uptimeMs() + ms;
  return {
    get isOver() {
      return clock.uptimeMs() >= endMs;
    },
  };
}

/** Is over once it has been asked so often. */
export function piecesOf(count: number): Step {
  let asked = 0;
  return stepOf({ uptimeMs: () => asked++ }, count);
}
