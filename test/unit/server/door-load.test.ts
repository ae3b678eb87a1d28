import { expect, test } from 'vitest';
import { linuxFfi } from '../../../src/base/ffi.ts';
import { DoorLoad, openThreadUsage } from '../../../src/server/threads/door-load.ts';
import { samplePeriodMs, ThreadRule } from '../../../src/server/threads/thread-rule.ts';

test.each([
  ['sleeps after every other request', 80, 700, 0, 1],
  ['seldom sleeps', 80, 50, 0, 2],
  ['uses its whole core, however often it sleeps', 97, 3000, 0, 2],
  ['spins for locks', 100, 0, 40, 1],
])('the number of doors follows the load of one that %s', (_, cpuMs, sleepCount, lockWaitMs, expected) => {
  let periods = 0;
  const load = new DoorLoad(() => ({ usedUs: periods * cpuMs * 1000, sleepCount: periods * sleepCount }));
  const rule = new ThreadRule(16, 16);
  let doors = 1;
  while (++periods < 50 && doors === 1) {
    const share = load.measureMs(periods * lockWaitMs * 1000) / samplePeriodMs;
    ({ doors } = rule.decide({ doors: [share], workers: [0, 0], stuckCount: 0, usedBytes: 0, freeCores: () => 8 }));
  }
  expect(doors).toBe(expected);
});

test.runIf(linuxFfi() !== undefined)('the sleeps of a thread are counted', () => {
  const readUsage = openThreadUsage();
  const before = readUsage().sleepCount;
  for (let i = 0; i < 20; i++) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  // A thread that is preempted past its timeout does not sleep.
  expect(readUsage().sleepCount - before).toBeGreaterThanOrEqual(10);
});
