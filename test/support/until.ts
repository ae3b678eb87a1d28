/**
 * Bounded waits by condition. A test never sleeps for "long enough": it asks again until the
 * condition holds, and fails with the condition's words when the deadline passes (deadline.ts).
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Deadline, patienceMs } from './deadline.ts';

export { patienceMs };

const pauseMinMs = 5;
const pauseMaxMs = 50;
/** The share of the time waited so far that passes until the next question. */
const pauseShare = 0.1;

/**
 * Resolves with the first value of `probe` that is not undefined, null or false. The longer it waits, the less often it asks, since
 * questions take processor time from what is waited for.
 */
export async function until<T>(
  what: string,
  probe: () => T | Promise<T>,
  timeoutMs = patienceMs,
): Promise<Exclude<T, undefined | null | false>> {
  const startMs = performance.now();
  const deadline = new Deadline(timeoutMs);
  for (;;) {
    const value = await probe();
    if (value !== undefined && value !== null && value !== false) {
      return value as Exclude<T, undefined | null | false>;
    }
    if (deadline.check() <= 0) throw new Error(`not within ${timeoutMs} ms: ${what}`);
    const waitedMs = performance.now() - startMs;
    await delay(Math.min(pauseMaxMs, Math.max(pauseMinMs, waitedMs * pauseShare)));
  }
}

/** Settles as `promise` does, or rejects after `timeoutMs` with the words of `what`. */
export async function within<T>(what: string, promise: Promise<T>, timeoutMs = patienceMs): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const deadline = new Deadline(timeoutMs);
    const check = (): void => {
      const againMs = deadline.check();
      if (againMs > 0) timer = setTimeout(check, Math.ceil(againMs));
      else reject(new Error(`not within ${timeoutMs} ms: ${what}`));
    };
    timer = setTimeout(check, Math.ceil(deadline.check()));
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
