import { MessageChannel } from 'node:worker_threads';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ShardLocks } from '../../../src/channel/shard-locks.ts';
import { noOwner } from '../../../src/channel/shard-owners.ts';
import { ShardPool } from '../../../src/door/shards/shard-pool.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { ShardThread } from '../../../src/shard/shard-thread.ts';

/** Two shards, and two workers that have done what is due. */
function open() {
  const logs = [0, 1].map(() => EffectLog.create(1 << 16, LogControl.create('no')));
  const { control, memory } = new ShardPool(logs, () => true, { databaseCount: 1, maxArenaBytes: 1 << 26, doorCount: 1, commandNames: new Map() });
  control.locks.owners.count = 2;
  const work = [0, 1].map((index) => {
    const { port1: port } = new MessageChannel();
    const worker = new ShardThread({ ...memory, index, port });
    onTestFinished(() => port.close());
    return (): void => { while (worker.step() === 0); };
  });
  for (const each of work) each();
  return { control, work };
}

test('a worker keeps no door from a lock for its background work', () => {
  const { control: { locks, memory }, work } = open();
  using countStep = vi.spyOn(ShardLocks.prototype, 'countStep');
  expect(locks.tryLock(0)).toBe(true);
  locks.owners.call(0);
  work[0]!();
  expect(countStep).not.toHaveBeenCalled();
  memory.beginGeneration(false);
  locks.owners.call(0);
  work[0]!();
  expect([countStep.mock.calls[0], locks.isAwaited(0), locks.isSlow(0)]).toEqual([[0, 1], false, false]);
});

test('any worker takes a shard without an owner, and leaves it without one', () => {
  const { control: { locks }, work } = open();
  locks.tryLock(0);
  locks.leaveToWorker(0);
  work[1]!();
  expect([locks.owners.isCalling(0), locks.isWanted(0), locks.owners.ownerOf(0)]).toEqual([false, false, noOwner]);
});

test('a shard that is held for a worker waits for that one', () => {
  const { control: { locks }, work } = open();
  expect(locks.owners.hold(0)).toBe(0);
  locks.tryLock(0);
  locks.leaveToWorker(0);
  work[1]!();
  expect(locks.isWanted(0)).toBe(true);
  work[0]!();
  expect([locks.isWanted(0), locks.owners.ownerOf(0)]).toEqual([false, 0]);
});

test('a message goes to a worker between two steps, or to the one whose step has begun last', () => {
  const { owners } = open().control.locks;
  owners.beginStep(0, 1, 100);
  expect(owners.hold(0)).toBe(1);
  owners.drop(0);
  owners.beginStep(1, 1, 50);
  expect([owners.hold(0), owners.hold(1)]).toEqual([0, 0]);
});
