import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { awakeShare } from '../../../src/server/doors/door-load.ts';
import { type Load, restMs, ThreadRule } from '../../../src/server/threads/thread-rule.ts';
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
  rule.decide({ doors: [0], workers: [0, 0], stuckCount: 0, usedBytes: 0, freeCores: () => 8, ...load });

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

function lastSecondWithFive(stuckCount: number): number {
  const rule = new ThreadRule(16, 16, 16);
  const workers = [0, 0, 0, 0, 0];
  let samples = 0;
  while (decide({ workers, stuckCount: samples++ === 0 ? stuckCount : 0 }, rule).workers === 5);
  return Math.round(samples / 10);
}

test('workers that were needed stay for a long rest, and those that were not for 15 seconds', () => {
  expect([lastSecondWithFive(2), lastSecondWithFive(0)]).toEqual([restMs / 1000, 15]);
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

test('workers start for those that are stuck, for doors and for data', () => {
  expect([{}, { stuckCount: 1 }, { stuckCount: 2 }, { doors: [0, 0, 0, 0] }, { usedBytes: 2 ** 30 }, { usedBytes: 2 ** 40 }].map((load) => decide(load).workers))
    .toEqual([2, 3, 5, 4, 4, 16]);
  expect(decide({ workers: [1], stuckCount: 1 }, new ThreadRule(1, 1, 16)).workers).toBe(1);
});

test('data alone calls for no more workers than there are cores', () => {
  const load = { workers: [0, 0], usedBytes: 2 ** 31 };
  expect([1, 4, 16].map((cores) => decide(load, new ThreadRule(16, 16, cores)).workers)).toEqual([2, 4, 8]);
  expect(decide({ ...load, stuckCount: 2 }, new ThreadRule(16, 16, 2)).workers).toBe(5);
});
