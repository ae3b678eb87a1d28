/** Divides work of a few milliseconds into slices, between which the event loop has a turn. */
import type { Clock } from './clock.ts';

const sliceMs = 0.2;

/** Returns a function that the work awaits after each of its steps. */
export function timeSlices(clock: Pick<Clock, 'uptimeMs'>): () => Promise<void> {
  let fromMs = clock.uptimeMs();
  return async () => {
    if (clock.uptimeMs() - fromMs < sliceMs) return;
    await new Promise((resolve) => { setImmediate(resolve); });
    fromMs = clock.uptimeMs();
  };
}
