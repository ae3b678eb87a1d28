import { expect, test } from 'vitest';
import { failingNames, readRecords, updated } from '../../timing/counts/records.ts';

test('a count fails if it has risen by over 5%, has more than halved, or is missing on one side', () => {
  const counts = { same: 1000, near: 1050, risen: 1051, fallen: 600, halved: 499, unknown: 1 };
  const names = ['same', 'near', 'risen', 'fallen', 'halved', 'gone'];
  const recorded = Object.fromEntries(names.map((name) => [name, { count: 1000 }]));
  expect(failingNames(counts, recorded)).toEqual(['risen', 'halved', 'unknown', 'gone']);
});

test('a higher count is recorded only with its reason, a lower one at once, and noise not at all', () => {
  const recorded = { up: { count: 1000 }, down: { count: 1000, roseFrom: 900, reason: 'old' }, noisy: { count: 1000 } };
  const counts = { up: 1021, down: 950, noisy: 1019 };
  expect(() => updated(counts, recorded, ' ')).toThrow("'up' has risen from 1000 to 1021. Say why with --reason.");
  expect(updated(counts, recorded, 'a checksum')).toEqual({
    up: { count: 1021, roseFrom: 1000, reason: 'a checksum' },
    down: { count: 950 },
    noisy: { count: 1000 },
  });
});

test('each recorded rise has its reason', () => {
  const { instructions, bytes } = readRecords();
  const all = Object.entries({ ...instructions, ...bytes });
  expect(all.length).toBeGreaterThan(0);
  expect(all.filter(([, { roseFrom, reason }]) => roseFrom !== undefined && !reason?.trim())).toEqual([]);
});
