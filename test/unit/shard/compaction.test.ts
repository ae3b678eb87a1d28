import { expect, test } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { Purpose } from '../../../src/memory/arena.ts';
import { Compaction } from '../../../src/shard/compaction.ts';
import { sized } from '../../support/long-run.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { contentOf, mustRun, thinOut } from '../keyspace/fragmented.ts';
import { stepOf } from './steps.ts';

type Settings = Partial<Record<keyof typeof Setting, number>>;

const usual: Settings = {
  defrag: 1, defragIgnoredBytes: 1, defragThresholdLower: 10, defragThresholdUpper: 100, defragPercentMin: 1, defragPercentMax: 25, defragStepUs: 500,
};
const msPerKey = 0.002;

/** Makes a shard whose clock goes with the keys that compaction passes. */
function open(settings: Settings = {}, rest = { fromMs: 0, tookMs: 0 }) {
  const bench = new CommandBench();
  const { keyspaces, control, stats } = bench;
  for (const [name, value] of Object.entries({ ...usual, ...settings })) control.settings[Setting[name as keyof Settings]] = value;
  const workedMs = (): number => (stats.get(Counter.defragKeyHits) + stats.get(Counter.defragKeyMisses)) * msPerKey;
  const clock = { restedMs: 0, uptimeMs: (): number => clock.restedMs + workedMs(), now: (): number => clock.uptimeMs() };
  const compaction = new Compaction(keyspaces[0]!, { keyspaces, control, stats, clock, rest });
  const step = (): void => compaction.step(stepOf(clock, control.settings[Setting.defragStepUs]! / 1000));
  /** Returns the time of the longest step. */
  const finish = (): number => {
    let longestMs = 0;
    for (let steps = 0; compaction.isNeeded; steps++) {
      expect(steps).toBeLessThan(1000);
      const fromMs = workedMs();
      step();
      longestMs = Math.max(longestMs, workedMs() - fromMs);
      clock.restedMs += compaction.restMs === Infinity ? 1 : compaction.restMs + 0.001;
    }
    return longestMs;
  };
  return { bench, stats, arena: keyspaces[0]!.arena, clock, compaction, workedMs, step, finish };
}

test('memory follows the data after sizes have shifted, in short steps and within its share of time', () => {
  const { bench, stats, arena, clock, workedMs, finish } = open();
  for (const valueBytes of [1400, 1900, 2900]) thinOut(bench, 5000, valueBytes, 0.9);
  const before = contentOf(bench);
  expect(arena.reservedBytes / arena.usedBytes).toBeGreaterThan(5);
  expect(finish()).toBeLessThan(0.7);
  expect(arena.reservedBytes / arena.usedBytes).toBeLessThan(1.25);
  expect(workedMs() / clock.uptimeMs()).toBeCloseTo(0.25, 1);
  expect(stats.get(Counter.defragMs)).toBeGreaterThan(workedMs());
  expect(contentOf(bench)).toEqual(before);
  bench.checkAndFlush();
});

test.each<[Settings, number]>([
  [{ defrag: 0 }, 0], [{ defragIgnoredBytes: 2 ** 22 }, 0], [{ defragThresholdLower: 100 }, 0],
  [{ defragThresholdUpper: 20 }, 25], [{ defragThresholdUpper: 0, defragPercentMax: 40 }, 40], [{ defragThresholdUpper: 1000, defragPercentMin: 5 }, 6],
])('with %o a shard that has lost 40%% of its keys gets %d%% of the time', (settings, percent) => {
  const { bench, stats, step } = open(settings);
  thinOut(bench, 2000, 1900, 0.4);
  step();
  expect(stats.get(Counter.defragPercent)).toBe(percent);
});

test('a shard that is hardly fragmented does not slow down one that is badly so', () => {
  const rest = { fromMs: 0, tookMs: 0 };
  const [mild, urgent] = [open({ defragThresholdUpper: 1000 }, rest), open({}, rest)];
  thinOut(mild.bench, 2000, 1900, 0.2);
  thinOut(urgent.bench, 2000, 1900, 0.7);
  mild.step();
  urgent.step();
  expect(mild.compaction.restMs).toBeGreaterThan(40);
  expect(urgent.compaction.restMs).toBeCloseTo(4 * mild.workedMs());
});

test('a pass ends when compaction is turned off, and begins again when that is turned on', () => {
  const { bench, stats, compaction, step, finish } = open();
  thinOut(bench, 4000, 1900, 0.6);
  step();
  const hits = stats.get(Counter.defragHits);
  bench.control.settings[Setting.defrag] = 0;
  finish();
  expect(stats.get(Counter.defragHits)).toBe(hits);
  bench.control.settings[Setting.defrag] = 1;
  expect(compaction.isNeeded).toBe(true);
});

test('values of many sizes that are replaced evenly need no compaction', () => {
  const { bench, compaction } = open();
  for (let i = 0; i < sized(6000, 10_000); i++) {
    mustRun(bench, [`DEL k${i % 4001}`, `SETRANGE k${i % 4001} ${(i * 7919) % 4000} x`]);
  }
  expect(compaction.isNeeded).toBe(false);
});

test('slabs that cannot be emptied are not tried again and again, and hide no others', () => {
  const { bench, arena, clock, compaction, finish } = open();
  const blocks = Array.from({ length: 3000 }, () => arena.alloc(1000, Purpose.index));
  for (const [i, block] of blocks.entries()) if (i % 10 > 0) arena.free(block, Purpose.index);
  finish();
  clock.restedMs += 10_000;
  expect(compaction.isNeeded).toBe(false);
  thinOut(bench, 1000, 1900, 0.9);
  expect(compaction.isNeeded).toBe(true);
  finish();
  clock.restedMs += 60_000;
  expect(compaction.isNeeded).toBe(true);
});

test('a pass that has gained little is followed by a pause', () => {
  const { bench, clock, compaction, finish } = open();
  thinOut(bench, 250, 1900, 0.7);
  expect(compaction.isNeeded).toBe(true);
  finish();
  thinOut(bench, 250, 1400, 0.7);
  expect(compaction.isNeeded).toBe(false);
  clock.restedMs += 3000;
  expect(compaction.isNeeded).toBe(true);
});
