import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Pulse } from '../../../src/server/pulse.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'Date'] }));
afterEach(() => void vi.useRealTimers());

class Watched {
  hasNews = false;
  restMs = 0;
  seconds = 0;
  readonly samples: number[] = [];
  readonly pulse = new Pulse({
    clock: { uptimeMs: () => Date.now() },
    sample: (periodCount) => void this.samples.push(periodCount),
    everySecond: () => void this.seconds++,
    hasNews: () => this.hasNews,
    setRestMs: (restMs) => void (this.restMs = restMs),
  });

  /** Lets time pass, and returns the samples of that time. */
  pass(ms: number): number[] {
    vi.advanceTimersByTime(ms);
    return this.samples.splice(0);
  }
}

test('an idle node samples once a second, misses no second, and lets its threads rest ever longer', () => {
  const node = new Watched();
  expect(node.pass(2000)).toEqual(Array.from({ length: 20 }, () => 1));
  expect([node.pass(3000), node.restMs, node.seconds]).toEqual([[10, 10, 10], 1000, 5]);
  node.pass(10_000);
  expect([node.restMs, node.seconds]).toEqual([5000, 15]);
  node.pulse.stop();
});

test('news end a doze in the next turn of the event loop, and keep the node awake', async () => {
  const node = new Watched();
  node.pass(3000);
  node.hasNews = true;
  await new Promise((resolve) => setImmediate(resolve));
  expect(node.restMs).toBe(0);
  expect(node.pass(5000)).toHaveLength(50);
  node.pulse.stop();
});
