import { expect, test } from 'vitest';
import { ThreadRule } from '../../../src/server/threads/thread-rule.ts';

/** Short turns make a door 70% busy at half of its highest rate. Long pipelines cost the same at any rate. */
const [shortTurns, pipelines] = [Math.sqrt, (rate: number): number => rate];
const seconds = (count: number, rate: number): number[] => Array<number>(count * 10).fill(rate);
const burst = seconds(3, 1.9);

/** Plays rates, as multiples of one door's highest, on up to two doors. Returns the state after each sample. */
function play(rates: readonly number[], busyAt: (rate: number) => number, { canMove = true, queuesFrom = 0.93 } = {}) {
  const rule = new ThreadRule(2, 16);
  const rest = { workers: [0, 0], stuckCount: 0, usedBytes: 0, freeCores: () => 8 };
  let parts = [1];
  return rates.map((rate) => {
    const busy = parts.map((part) => Math.min(1, busyAt(part * rate)));
    const { doors, moves } = rule.decide({ ...rest, doors: busy, hasQueue: Math.max(...busy) >= queuesFrom });
    if (doors !== parts.length) parts = Array<number>(doors).fill(1 / doors);
    else if (canMove) {
      for (const { from, to, share } of moves) {
        parts[to]! += parts[from]! * share;
        parts[from]! *= 1 - share;
      }
    }
    return { doors, firstRate: parts[0]! * rate, movesBack: moves.some(({ from }) => from === 0) };
  });
}

test.each([0.2, 0.5, 0.8])('21 seconds after a burst, one door serves %d of its highest rate alone', (rate) => {
  const doors = play([...burst, ...seconds(600, rate)], shortTurns).map((state) => state.doors);
  expect(doors.lastIndexOf(2) - burst.length).toBeGreaterThan(150);
  expect(doors.lastIndexOf(2) - burst.length).toBeLessThan(210);
});

test.each([1, 1.2, 1.45])('at %d times the rate of one door, trials overload no door and get rare', (rate) => {
  const states = play([...burst, ...seconds(1200, rate)], pipelines).slice(burst.length);
  expect(new Set(states.map(({ doors }) => doors))).toEqual(new Set([2]));
  expect(Math.max(...states.map(({ firstRate }) => firstRate))).toBeLessThan(1.03);
  expect(states.flatMap(({ movesBack }, i) => (movesBack ? [Math.floor(i / 600)] : []))).toEqual([0, 1, 5]);
  expect(states.at(-1)!.firstRate / rate).toBeCloseTo(0.5, 1);
});

test('clients also move back from a door that has a queue while it is far from busy', () => {
  const states = play([...burst, ...seconds(30, 0.9)], pipelines, { queuesFrom: 0.6 }).slice(burst.length);
  expect(Math.max(...states.map(({ firstRate }) => firstRate))).toBeGreaterThan(0.6);
  expect(states.at(-1)!.firstRate).toBeCloseTo(0.45, 1);
});

test.each([
  [0.8, 1],
  [1.2, 2],
])('a load of %d doors that does not move with the clients keeps %d', (rate, count) => {
  const states = play([...burst, ...seconds(60, rate)], pipelines, { canMove: false }).slice(burst.length);
  expect(Math.min(...states.map(({ doors }) => doors))).toBe(count);
});

test('a later burst keeps its door no longer than the first', () => {
  const period = [...burst, ...seconds(300, 0.5)];
  const doors = play([...period, ...period], shortTurns).map((state) => state.doors);
  expect(doors.lastIndexOf(2) - period.length - burst.length).toBeLessThan(210);
});
