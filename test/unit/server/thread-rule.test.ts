import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { awakeShare } from '../../../src/server/doors/door-load.ts';
import { type Load, ThreadRule } from '../../../src/server/threads/thread-rule.ts';
import recorded from './recorded-loads.json' with { type: 'json' };

/** Plays a load, in cores for each tenth of a second, on doors that share it evenly. Returns their number after each sample. */
function play(loads: readonly number[], cores = 16, serialShareAt: (i: number) => number = () => 0): number[] {
  const rule = new ThreadRule(16, 16, 16);
  let count = 1;
  return loads.map((load, i) => {
    const doors = Array<number>(count).fill(Math.min(1, load / count));
    const busy = Math.min(load, count);
    const allShardsHeld = busy * serialShareAt(i);
    return (count = decide({ doors, allShardsHeld, freeCores: () => cores - busy }, rule).doors);
  });
}

const seconds = (count: number, load: number): number[] => Array<number>(count * 10).fill(load);
const changes = (counts: readonly number[]): number[] => counts.filter((count, i) => count !== (counts[i - 1] ?? 1));
const decide = (load: Partial<Load>, rule = new ThreadRule(16, 16, 16)) =>
  rule.decide({
    doors: [0], workers: [0], stuckCount: 0, longStuckCount: 0, usedCores: 0, waitingCount: 0, usedBytes: 0,
    freeCores: () => 8, ...load,
  });

test('doors double while they are busy, and give their clients up 15 seconds after the load', () => {
  const counts = play([...seconds(5, 0.05), ...seconds(10, 14), ...seconds(20, 0.05)]);
  expect(changes(counts).slice(0, 4)).toEqual([2, 4, 8, 16]);
  expect([counts.indexOf(2), counts.indexOf(16) < 100, counts[295], counts.at(-1)]).toEqual([60, true, 16, 1]);
});

test('a load that mostly holds all shards gets one door', () => {
  expect(changes(play(seconds(30, 1), 16, () => 0.85))).toEqual([]);
  expect(changes(play(seconds(30, 1), 16, () => 0.5))).toEqual([2]);
  expect(changes(play(seconds(30, 1), 16, (i) => (i < 50 ? 0 : 0.85)))).toEqual([2, 1]);
});

test('no door starts without a free core, or for a short burst', () => {
  expect(changes(play(seconds(10, 3), 1))).toEqual([]);
  expect(changes(play(seconds(10, 8), 3))).toEqual([2, 3]);
  expect(changes(play([...seconds(1, 0), 1, 1, 1, ...seconds(1, 0)]))).toEqual([]);
});

function threadsWith(spareThreadCount: number, load: Partial<Load>): number[] {
  const rule = new ThreadRule(16, 16, 16);
  const { doors, workers } = seconds(5, 1).map(() => decide({ ...load, spareThreadCount }, rule)).at(-1)!;
  return [doors, workers];
}

test('without memory for a thread, only a worker beside those at slow commands starts', () => {
  const busy = { doors: [1], indexes: { usedBytes: 2 ** 26, workerCount: 1 } };
  expect([threadsWith(8, busy), threadsWith(0, busy)]).toEqual([[2, 4], [1, 1]]);
  expect(threadsWith(0, { workers: [1], longStuckCount: 1 })).toEqual([1, 2]);
});

test.each([0.45, 0.6, 0.75, 1, 1.5, 3])('a noisy load of about %d cores does not make doors flap', (load) => {
  const random = new Random(1);
  const counts = changes(play(seconds(600, load).map((mean) => mean * (0.7 + 0.6 * random.float()))));
  // Doubling may start one too many.
  expect(counts.filter((count, i) => count < (counts[i - 1] ?? 0)).length).toBeLessThanOrEqual(1);
  expect(counts.length).toBeLessThanOrEqual(4);
});

test('no door starts for a core that is free only now and then, or by half', () => {
  for (const freeOf of [(i: number) => (i % 3 === 0 ? 0.1 : 1), () => 0.55]) {
    const rule = new ThreadRule(16, 16, 16);
    expect(changes(seconds(5, 1).map((share, i) => decide({ doors: [share], freeCores: () => freeOf(i) }, rule).doors))).toEqual([]);
  }
});

function doorsWith(shareAt: (i: number) => number): number {
  const rule = new ThreadRule(16, 16, 16);
  return Math.max(...seconds(10, 0).map((_, i) => decide({ doors: [shareAt(i)] }, rule).doors));
}

test('no door starts while the busy ones keep up, or are saturated only now and then', () => {
  expect([doorsWith(() => 0.88), doorsWith((i) => (i % 20 < 5 ? 1 : 0.6)), doorsWith(() => 0.97)]).toEqual([1, 1, 2]);
});

test.each([
  ['a turn for each request', 85, 20, 0, 0.85],
  ['full turns, on a host that steals half of the time', 50, 99, 0, 0.99],
  ['some waits for locks', 100, 100, 15, 1],
  ['a load that locks limit', 80, 100, 40, 0.6],
])('the load of a door with %s', (_, cpuMs, awakeMs, lockWaitMs, expected) => {
  expect(awakeShare({ elapsedMs: 100, cpuMs, awakeMs, lockWaitMs })).toBe(expected);
});

test('a worker ends 15 seconds after the last slow command', () => {
  const rule = new ThreadRule(16, 16, 16);
  const slow = { stuckCount: 1, usedCores: 1 };
  const counts = seconds(30, 0).map((_, i) => decide({ workers: [0, 0], ...(i <= 50 && slow) }, rule).workers);
  expect(counts.indexOf(1)).toBe(200);
});

test('a burst every ten seconds keeps its doors', () => {
  expect(changes(play(Array.from({ length: 20 }, () => [...seconds(2, 1), ...seconds(8, 0)]).flat()))).toEqual([2]);
});

// Each is the CPU time of all doors of a node with `cores 16`, in percent of a core for each tenth of a second, on a host with two cores.
test.each([
  ['5,000 GETs a second from the start on', recorded.light, []],
  ['jobs of BullMQ', recorded.jobs, []],
  ['four bursts of redis-benchmark', recorded.bursts, [2, 1]],
])('the recorded load of %s, and a rest', (_, percents, counts) => {
  expect(changes(play([...percents.map((percent) => percent / 100), ...seconds(20, 0)], 2))).toEqual(counts);
});

test('clients move from the busiest door to the least busy, and not again at once', () => {
  const rule = new ThreadRule(16, 16, 16);
  const moves = seconds(1, 0).map(() => decide({ doors: [0.6, 1, 0] }, rule).moves);
  expect(moves.slice(0, 7).flat()).toEqual([{ from: 1, to: 2, share: 0.5 }]);
});

test('a node begins with one worker, however many doors and how much data it has', () => {
  expect([{}, { doors: [0, 0, 0, 0] }, { usedBytes: 2 ** 40 }].map((load) => decide(load).workers)).toEqual([1, 1, 1]);
});

test.each([
  ['one worker at a slow command', { workers: [1], stuckCount: 1, usedCores: 1 }, 2],
  ['one near the limit', { workers: [1], stuckCount: 1, usedCores: 1, isNearLimit: true, spareThreadCount: 0 }, 1],
  ['one with spare memory', { workers: [1], stuckCount: 1, usedCores: 1, isNearLimit: true, spareThreadCount: 1 }, 2],
  ['one of two', { workers: [1, 0], stuckCount: 1, usedCores: 1, waitingCount: 5 }, 2],
  ['both, while no shard waits', { workers: [1, 1], stuckCount: 2, usedCores: 2 }, 3],
  ['both, while many wait', { workers: [1, 1], stuckCount: 2, usedCores: 2, waitingCount: 9 }, 4],
  ['both, which a busy host has held up', { workers: [1, 1], stuckCount: 2, usedCores: 0.2, waitingCount: 9 }, 2],
  ['a slow command on such a host', { workers: [1], stuckCount: 1, longStuckCount: 1, usedCores: 0.2 }, 2],
])('the number of workers with %s', (_, load, count) => {
  expect(decide(load).workers).toBe(count);
  expect(decide({ ...load, workers: [1] }, new ThreadRule(1, 1, 16)).workers).toBe(1);
});

/** Returns how many workers run after ten seconds in which all are busy. */
function busyWorkers(load: Partial<Load>, cores = 16): number {
  const rule = new ThreadRule(16, 16, cores);
  const next = (count: number): number => decide({ ...load, workers: Array<number>(count).fill(1) }, rule).workers;
  return seconds(10, 0).reduce(next, 1);
}

test('background work gets a worker for each door, or for each 256 MB up to the number of cores', () => {
  const loads = [{ usedBytes: 2 ** 27 }, { doors: [0, 0, 0] }, { usedBytes: 2 ** 30 }];
  expect(loads.map((load) => busyWorkers(load))).toEqual([1, 3, 4]);
  expect(busyWorkers({ usedBytes: 2 ** 40 }, 2)).toBe(2);
});

test('commands that wait for busy workers get more of them, where cores are free', () => {
  expect([8, 0].map((free) => busyWorkers({ waitingCount: 3, freeCores: () => free }))).toEqual([16, 1]);
});
