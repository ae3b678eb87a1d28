import { beforeEach, describe, expect, it, vi } from 'vitest';
import { LockMode, ShardLocks } from '../../../src/channel/shard-locks.ts';
import { twoViews } from './two-views.ts';

/** A sleep that is not ended fails the test by its timeout. */
const forEverMs = 600_000;

let door: ShardLocks;
let worker: ShardLocks;

beforeEach(() => {
  [door, worker] = twoViews((layout) => new ShardLocks(layout, 2, () => false));
});

/** Has the worker sleep, and another thread do something right after the worker's last look at its work. */
function sleepWhile(action: () => void): void {
  worker.owners.sleep(0, forEverMs, () => {
    expect(worker.isWorkersTurn(1, false)).toBe(false);
    action();
    return false;
  });
}

/** Has a door wait for shard 1, and other threads act whenever it sleeps. Returns its result and its sleeps. */
function waitWhile(mode: LockMode, action: () => 'ok' | 'timed-out') {
  using wait = vi.spyOn(Atomics, 'wait').mockImplementation(action);
  return [door.lock(1, mode), wait.mock.calls.length];
}

describe('a door that waits for a lock', () => {
  const { exclusive, shared } = LockMode;

  it.each([
    [exclusive, shared],
    [shared, exclusive],
    [exclusive, exclusive],
  ])('in mode %d behind mode %d is woken, and overtaken by nobody', (mode, held) => {
    using notify = vi.spyOn(Atomics, 'notify');
    worker.tryLock(1, held);
    const result = waitWhile(mode, () => {
      expect(worker.tryLock(1, shared)).toBe(false);
      worker.unlock(1, held);
      expect([notify.mock.calls.length, worker.tryLock(1), worker.tryLock(1, shared)]).toEqual([1, false, false]);
      return 'ok';
    });
    expect([result, worker.tryLock(1, shared)]).toEqual([[true, 1], mode === shared]);
  });

  it('gives up on a stalled holder, for which nobody waits again', () => {
    worker.tryLock(1);
    expect(waitWhile(exclusive, () => 'timed-out')).toEqual([false, 1]);
    expect(waitWhile(shared, () => 'timed-out')).toEqual([false, 0]);
    worker.unlock(1);
    expect([door.isSlow(1), door.tryLock(1)]).toEqual([false, true]);
  });

  it('gives way to the worker, and does not wait for it', () => {
    door.tryLock(1);
    expect(waitWhile(exclusive, () => (worker.tryLockOwn(1) ? 'timed-out' : 'ok'))).toEqual([false, 1]);
    door.unlock(1);
    expect([worker.tryLockOwn(1), waitWhile(shared, () => 'ok')]).toEqual([true, [false, 0]]);
    worker.unlock(1);
    expect(door.tryLock(1)).toBe(true);
  });
});

describe("a shard's lock", () => {
  it('has one holder at a time', () => {
    expect([door.tryLock(1), worker.tryLock(1), worker.tryLock(0)]).toEqual([true, false, true]);
    expect(worker.isWorkersTurn(1, true)).toBe(false);
    door.unlock(1);
    expect([worker.isWorkersTurn(1, false), worker.isWorkersTurn(1, true), worker.tryLockOwn(1), door.tryLock(1)]).toEqual([false, true, true, false]);
  });

  it('goes to the worker that has asked for it, which is woken', () => {
    door.tryLock(1);
    expect(worker.tryLockOwn(1)).toBe(false);
    sleepWhile(() => door.unlock(1));
    expect([door.tryLock(1), worker.isWorkersTurn(1, false), worker.tryLockOwn(1)]).toEqual([false, true, true]);
    worker.unlock(1);
    expect(door.tryLock(1)).toBe(true);
  });

  it('is shared by readers, the last of which wakes the worker', () => {
    const read = () => door.tryLock(1, LockMode.shared);
    expect([read(), read(), door.tryLock(1), worker.tryLockOwn(1), read()]).toEqual([true, true, false, false, false]);
    door.unlock(1, LockMode.shared);
    sleepWhile(() => door.unlock(1, LockMode.shared));
    expect(worker.tryLockOwn(1)).toBe(true);
  });

  it('can be left to the worker, which is woken', () => {
    door.tryLock(1);
    sleepWhile(() => door.leaveToWorker(1));
    expect([door.tryLock(1), worker.takeHandedOver(1), worker.tryLockOwn(1)]).toEqual([false, false, true]);
  });

  it('is never free while it is handed over', () => {
    door.tryLock(1);
    worker.tryLockOwn(1);
    sleepWhile(() => door.handOver(1));
    expect([door.tryLock(1), worker.tryLockOwn(1), worker.isWorkersTurn(1, false)]).toEqual([false, false, true]);
    expect([worker.takeHandedOver(1), worker.takeHandedOver(1), door.isWanted(1), door.tryLock(1)]).toEqual([true, false, false, false]);
  });

  it('tells when a worker that has not been started is needed', async () => {
    const steps: string[] = [];
    const needed = worker.owners.untilNeeded().then(() => steps.push('needed'));
    door.tryLock(1);
    door.unlock(1);
    await new Promise((resolve) => { setImmediate(resolve); });
    steps.push('left');
    door.tryLock(1);
    door.leaveToWorker(1);
    await needed;
    expect(steps).toEqual(['left', 'needed']);
  });
});
