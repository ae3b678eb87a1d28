/**
 * Runs the loop of a thread that sleeps in `Atomics.wait`. Such a loop is written as steps, so that the simulator (test/sim/nodes) can run other
 * threads between them.
 */
export interface Loop {
  /** Does one round of work. Returns how many milliseconds the thread may sleep after it, or `loopEnd`. */
  step(): number;
  /** Sleeps until there is work, for at most `timeoutMs`. It does nothing else. */
  sleep(timeoutMs: number): void;
}

export const loopEnd = -1;

/** Blocks the thread until the loop ends. Only the simulator resolves later. */
export async function runLoop(loop: Loop): Promise<void> {
  for (let sleepMs = loop.step(); sleepMs !== loopEnd; sleepMs = loop.step()) {
    if (sleepMs > 0) loop.sleep(sleepMs);
  }
}
