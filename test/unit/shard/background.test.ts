import { describe, expect, it, vi } from 'vitest';
import { Control } from '../../../src/channel/control.ts';
import { LockMode } from '../../../src/channel/shard-locks.ts';
import { backgroundCores, LeastShare } from '../../../src/server/threads/background-share.ts';
import { Background, type Job } from '../../../src/shard/background.ts';
import { stepMs } from '../../../src/shard/timed-step.ts';

const pieceMs = 0.01;

/** One shard with two endless jobs, whose pieces move the clock. */
function open(traits: Partial<Job> = {}) {
  const control = Control.create(1);
  const { locks } = control;
  const state = { nowMs: 1000, pieces: [0, 0], onPiece: (): void => undefined };
  const jobs = state.pieces.map((_, number): Job => ({
    restMs: () => 0,
    run: (step) => {
      do {
        state.nowMs += pieceMs;
        state.pieces[number]!++;
        state.onPiece();
      } while (!step.isOver);
      return true;
    },
    ...traits,
  }));
  const shard = { index: 0, enter: () => undefined, leave: () => undefined, release: () => locks.unlock(0) };
  const background = new Background(shard, jobs, control, { uptimeMs: () => state.nowMs });
  const workedMs = (): number => (state.pieces[0]! + state.pieces[1]!) * pieceMs;
  /** Returns the share of a second that the jobs get. */
  const shareOfSecond = (): number => {
    for (const endMs = state.nowMs + 1000; state.nowMs < endMs;) {
      const restMs = background.step();
      state.nowMs += restMs;
    }
    return workedMs() / 1000;
  };
  return { control, locks, state, background, workedMs, shareOfSecond };
}

describe('a step', () => {
  it('is short, is no slow hold, and leaves the turn to the next job', () => {
    const { locks, state, background, workedMs } = open();
    state.onPiece = () => expect([locks.isHeld(0), locks.isInStep(0), locks.isSlow(0)]).toEqual([true, true, false]);
    for (let i = 0; i < 4; i++) background.step();
    expect(workedMs()).toBeCloseTo(4 * stepMs, 1);
    expect(state.pieces[0]).toBe(state.pieces[1]);
    expect([locks.isHeld(0), locks.isInStep(0)]).toEqual([false, false]);
  });

  it('ends with the piece in which a door begins to wait', () => {
    const { locks, state, background, workedMs } = open();
    state.onPiece = () => void vi.spyOn(locks, 'isAwaited').mockReturnValue(workedMs() > 2.5 * pieceMs);
    expect(background.step()).toBeGreaterThan(0);
    expect(workedMs()).toBeCloseTo(3 * pieceMs);
  });

  it('sees a door that waits, which sleeps longer for it than for another door', () => {
    const { locks } = open();
    const sleeps: [boolean, number][] = [];
    using wait = vi.spyOn(Atomics, 'wait');
    wait.mockImplementation(((_words: unknown, _at: number, _value: number, ms: number) => {
      sleeps.push([locks.isAwaited(0), ms]);
      locks.unlock(0);
      return 'ok';
    }) as never);
    locks.tryLock(0);
    for (const change of [1, -1]) {
      locks.countStep(0, change);
      expect([locks.isAwaited(0), locks.lock(0, LockMode.exclusive)]).toEqual([false, true]);
    }
    expect(sleeps).toEqual([
      [true, 20],
      [true, 2],
    ]);
  });

  it('does not keep doors from a lock that is taken', () => {
    const { locks, background, workedMs } = open();
    locks.tryLock(0, LockMode.shared);
    expect([background.step() > 0, workedMs(), locks.tryLock(0, LockMode.shared)]).toEqual([true, 0, true]);
  });

  it('that may wait for a disk is a slow hold', () => {
    const { locks, state, background } = open({ mayBlock: () => true });
    const seen = new Set<boolean>();
    state.onPiece = () => void seen.add(locks.isSlow(0));
    background.step();
    expect([[...seen], locks.isSlow(0)]).toEqual([[true], false]);
  });
});

describe('jobs', () => {
  it.each([0.125, 0.5, Infinity])('keep to a budget of %d cores', (cores) => {
    const { control, shareOfSecond } = open();
    control.backgroundBudget.cores = cores;
    expect(shareOfSecond()).toBeCloseTo(Math.min(1, cores), 2);
  });

  it('need no budget while clients wait for them', () => {
    const { control, shareOfSecond } = open({ isAwaited: () => true });
    control.backgroundBudget.cores = 0.125;
    expect(shareOfSecond()).toBeCloseTo(1, 2);
  });

  it('get a tenth of the time of a shard for which doors always wait', () => {
    const { locks, shareOfSecond } = open();
    locks.isAwaited = () => true;
    expect(shareOfSecond()).toBeGreaterThan(0.1);
  });

  it('wait for a lock that is never free when they come', () => {
    const { locks, shareOfSecond } = open();
    locks.tryLock = () => false;
    expect(shareOfSecond()).toBeGreaterThan(0.1);
  });

  it('get the time that they are given between slow commands, whatever the budget', () => {
    const { control, state, background, workedMs } = open();
    control.backgroundBudget.cores = 0.001;
    control.backgroundBudget.charge(state.nowMs - 1, state.nowMs);
    background.stepBetweenCommands(10);
    expect(workedMs()).toBeCloseTo(10, 1);
  });
});

/** Returns the share of each second for which steps pause, if a door looks at a request every 4 ms. */
function pausedShares(seconds: number, isLateAt: (ms: number) => boolean): number[] {
  const budget = Control.create(1).backgroundBudget;
  const pausedMs = Array<number>(seconds).fill(0);
  for (let ms = 0; ms < seconds * 1000; ms += 4) {
    if (isLateAt(ms)) budget.noteLateRequest(1000 + ms);
    if (budget.restMs(1000 + ms) > 0) pausedMs[Math.floor(ms / 1000)]! += 4;
  }
  return pausedMs.map((ms) => Math.round(ms / 100) / 10);
}

describe('late requests', () => {
  it('pause steps until the door has caught up, time and again', () => {
    expect(pausedShares(6, (ms) => ms % 2000 < 1000)).toEqual([1, 0, 1, 0, 1, 0]);
  });

  it('pause steps only for a moment on a node that stays saturated', () => {
    expect(pausedShares(4, () => true)).toEqual([1, 0.5, 0, 0]);
  });

  it.each([16, 20, 24, 100])('leave steps about a third of the time or more, if one comes every %d ms', (periodMs) => {
    expect(pausedShares(30, (ms) => ms % periodMs === 0).at(-1)).toBeLessThanOrEqual(0.7);
  });
});

describe('the share of background work', () => {
  it.each([0.5, 3, 7])('leaves as much free as serving takes, which is %d cores', (serving) => {
    expect(16 - serving - backgroundCores(16, serving)).toBeGreaterThanOrEqual(serving);
  });

  it('gives way to clients, down to an eighth of the cores', () => {
    expect([backgroundCores(16, 3), backgroundCores(16, 13), backgroundCores(2, 1.9)]).toEqual([4, 2, 0.25]);
  });

  it('has all cores of an idle node', () => {
    expect(backgroundCores(16, 0)).toBe(16);
  });
});

describe('the least share', () => {
  interface BusyHost {
    /** How much later than asked a worker wakes. */
    wakeMs?: number;
    /** How long a worker is preempted after each 3 ms of work. */
    preemptedMs?: number;
    /** The time between two late requests. */
    latePeriodMs?: number;
  }

  /** Returns the share of one core that the jobs of a saturated node get in 30 s, and the last rate of the budget. */
  function runOn({ wakeMs = 0, preemptedMs = 0, latePeriodMs = Infinity }: BusyHost) {
    const { control, state, background, workedMs } = open();
    const budget = control.backgroundBudget;
    const least = new LeastShare(budget);
    let [pieces, tickedMs, lateAtMs] = [0, state.nowMs, state.nowMs];
    state.onPiece = () => void (state.nowMs += ++pieces % 300 === 0 ? preemptedMs : 0);
    budget.cores = backgroundCores(1, 1);
    for (const endMs = state.nowMs + 30_000; state.nowMs < endMs;) {
      const restMs = background.step();
      if (restMs > 0) state.nowMs += restMs + wakeMs;
      while (lateAtMs + latePeriodMs <= state.nowMs) budget.noteLateRequest((lateAtMs += latePeriodMs));
      if (state.nowMs < tickedMs + 100) continue;
      budget.cores = least.next(1, state.nowMs - tickedMs);
      tickedMs = state.nowMs;
    }
    return { share: workedMs() / 30_000, budget, least };
  }

  it.each<BusyHost>([
    {},
    { wakeMs: 12 },
    { preemptedMs: 12 },
    { latePeriodMs: 20 },
    { wakeMs: 4, preemptedMs: 6, latePeriodMs: 40 },
  ])('is about an eighth of the cores on a host with %o', (host) => {
    const { share } = runOn(host);
    expect(share).toBeGreaterThan(0.09);
    expect(share).toBeLessThan(0.14);
  });

  it('has its usual rate again some seconds after the work has ended', () => {
    const { budget, least } = runOn({ wakeMs: 12 });
    expect(budget.cores).toBeGreaterThan(0.25);
    expect(Array.from({ length: 60 }, () => least.next(1, 100)).at(-1)).toBe(1 / 8);
  });
});

describe('a client that waits for each of its slow commands', () => {
  it.each([
    [0.2, 45],
    [20, 0],
  ])('and pauses for %d ms leaves the jobs %d ms behind ten of 10 ms', (pauseMs, expectedMs) => {
    const { state, background, workedMs } = open();
    for (let i = 0; i < 10; i++) {
      state.nowMs += pauseMs + 10;
      background.afterCommands(state.nowMs - 10, 10, false);
    }
    expect(workedMs()).toBeCloseTo(expectedMs, 0);
  });
});
