import { beforeEach, describe, expect, it } from 'vitest';
import { ShardLocks } from '../../../src/channel/shard-locks.ts';
import { twoViews } from './two-views.ts';

/** A sleep that is not ended fails the test by its timeout. */
const forEverMs = 600_000;

let door: ShardLocks;
let worker: ShardLocks;

beforeEach(() => {
  [door, worker] = twoViews((layout) => new ShardLocks(layout, 2));
});

/** Has the worker sleep, and another thread do something right after the worker's last look at its work. */
function sleepWhile(action: () => void): void {
  worker.owners.sleep(0, forEverMs, () => {
    expect(worker.isWorkersTurn(1, false)).toBe(false);
    action();
    return false;
  });
}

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
