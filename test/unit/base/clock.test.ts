import { performance } from 'node:perf_hooks';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Clock, shareMovedTime } from '../../../src/base/clock.ts';

const host = { originMs: 0, uptimeMs: 0 };

beforeEach(() => {
  Object.assign(host, { originMs: 1e12, uptimeMs: 0 });
  vi.spyOn(performance, 'now').mockImplementation(() => host.uptimeMs);
  vi.spyOn(Date, 'now').mockImplementation(() => Math.floor(host.originMs + host.uptimeMs));
  shareMovedTime(new Float64Array(3));
});

afterEach(() => {
  vi.restoreAllMocks();
  shareMovedTime(new Float64Array(3));
});

it.each([60_000, -60_000])('all clocks follow a step of %d ms as soon as one has noticed it', (stepMs) => {
  const [first, second] = [new Clock(), new Clock()];
  first.now();
  host.uptimeMs = 9;
  second.now();
  host.originMs += stepMs;
  host.uptimeMs = 11;
  expect([first.now(), second.now()]).toEqual([Date.now(), Date.now()]);
});

it("does not jitter with the rounding of the host's time, which it reads seldom", () => {
  const clock = new Clock();
  for (; host.uptimeMs < 100; host.uptimeMs += 0.125) expect(clock.now()).toBe(host.originMs + host.uptimeMs);
  expect(vi.mocked(Date.now).mock.calls.length).toBeLessThan(12);
});
