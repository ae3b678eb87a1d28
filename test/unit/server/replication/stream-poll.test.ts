import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { LogControl } from '../../../../src/effects/log-control.ts';
import { StreamPoll } from '../../../../src/server/replication/stream-poll.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function open({ doorCount = 2, isSynchronous = false } = {}) {
  const logControl = LogControl.create();
  const stream = {
    isAwaited: false,
    waitingBytes: 0,
    pump() {
      const bytes = stream.waitingBytes;
      stream.waitingBytes = 0;
      poll.noteTaken(bytes);
    },
  };
  const pool = { control: { doorCount, rounds: { isOn: isSynchronous } } };
  const host = { logControl, pool, clock: { uptimeMs: () => Date.now() }, door: { planTurn: stream.pump } };
  const poll = new StreamPoll(host as never, stream);
  /** Returns the number of wake-ups. */
  const write = (count: number, bytes = 100): number => {
    let wakeUps = 0;
    for (let i = 0; i < count; i++) {
      stream.waitingBytes += bytes;
      if (logControl.isStreamPolled) continue;
      wakeUps++;
      stream.pump();
    }
    return wakeUps;
  };
  return { poll, stream, write };
}

it('takes dense writes once a millisecond, and lone ones at once', () => {
  const { stream, write } = open();
  const wakeUps = [10, 10, 10, 0, 1, 1, 1].map((count) => {
    const woken = write(count);
    vi.advanceTimersByTime(1);
    expect(stream.waitingBytes).toBe(0);
    return woken;
  });
  expect([wakeUps, vi.getTimerCount()]).toEqual([[2, 0, 0, 0, 1, 1, 1], 0]);
});

it('takes a fast stream every 4 ms, until it slows down', () => {
  const { write } = open();
  const periodsMs = [40_000, 40_000, 100, 100].map((bytes) => {
    const fromMs = Date.now();
    write(5, bytes);
    vi.advanceTimersToNextTimer();
    return Date.now() - fromMs;
  });
  expect(periodsMs).toEqual([4, 4, 4, 1]);
});

it('puts nothing off while somebody waits', () => {
  const { poll, stream, write } = open();
  write(10);
  stream.isAwaited = true;
  poll.hurry();
  expect([stream.waitingBytes, write(3)]).toEqual([0, 3]);
  vi.advanceTimersByTime(1);
  expect(write(3)).toBe(3);
});

it.each([{ doorCount: 1 }, { isSynchronous: true }])('sets no timer with %o', (options) => {
  expect([open(options).write(10), vi.getTimerCount()]).toEqual([10, 0]);
});
