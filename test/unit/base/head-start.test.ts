import { afterEach, expect, test, vi } from 'vitest';
import { firstArenaByte, firstCount } from '../../../src/base/head-start.ts';
import { Control } from '../../../src/channel/control.ts';
import { runAfter } from '../../../src/channel/position.ts';

afterEach(() => vi.unstubAllEnvs());

function withSeeds<T>(read: () => T): T[] {
  return Array.from({ length: 40 }, (_, seed) => {
    vi.stubEnv('TESSERA_HEAD_START', String(seed));
    return read();
  });
}

const readLimits = () => [Math.ceil(firstArenaByte(0) / 2 ** 20), Math.ceil((firstCount('run') >>> 0) / 128) * 128];

test('without a seed, all begins at 0', () => {
  vi.stubEnv('TESSERA_HEAD_START', '');
  expect([firstArenaByte(0), firstCount('place')]).toEqual([0, 0]);
});

test('seeds put arenas and counters just below each limit, the same at each call', () => {
  const drawn = withSeeds(readLimits);
  expect(new Set(drawn.map(([mebibytes]) => mebibytes))).toEqual(new Set([2048, 4096, 8192]));
  expect(new Set(drawn.map(([, count]) => count))).toEqual(new Set([2 ** 31, 2 ** 32]));
  expect(withSeeds(readLimits)).toEqual(drawn);
});

test('places rise by one across 2^31 and 2^32', () => {
  withSeeds(() => {
    const { sequence } = Control.create(1);
    const first = sequence.lastPlace;
    expect(first).toBe(firstCount('place') >>> 0);
    const steps = Array.from({ length: 100 }, (_, i) => sequence.skipPlace(0) - first - i);
    expect(new Set(steps)).toEqual(new Set([1]));
  });
});

test('no run has the number 0, which ends a part in the stream for replicas', () => {
  expect([-2, -1, 2 ** 31 - 1].map(runAfter)).toEqual([-1, 1, -(2 ** 31)]);
});
