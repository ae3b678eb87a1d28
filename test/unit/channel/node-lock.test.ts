import { beforeEach, expect, it, vi } from 'vitest';
import { Grant } from '../../../src/channel/node-lock.ts';
import { LockMode, ShardLocks } from '../../../src/channel/shard-locks.ts';
import { twoViews } from './two-views.ts';

let door: ShardLocks;
let other: ShardLocks;

beforeEach(() => {
  [door, other] = twoViews((layout) => new ShardLocks(layout, 2, (shard) => shard === 0));
  door.node.tryLock(0);
  door.tryLock(0);
  door.tryLock(1);
});

const ways: [string, () => boolean][] = [
  ['a reader', () => other.tryLock(1, LockMode.shared)],
  ['a waiting writer', () => other.lock(1, LockMode.exclusive)],
  ['a worker', () => other.tryLockOwn(1)],
  ['a worker that looks for work', () => other.isWorkersTurn(1, true)],
];

it.each(ways)('%s releases idle locks', (_, take) => {
  door.node.tryKeep(0);
  expect([take(), door.isHeld(0), door.owners.isCalling(0)]).toEqual([true, false, false]);
  expect(door.node.tryLock(0)).toBe(Grant.noShards);
});

it.each(ways)('%s keeps busy locks from becoming idle', (_, take) => {
  expect([take(), door.isHeld(0), door.node.tryKeep(0)]).toEqual([false, true, false]);
});

it('a door learns whether another has had the shards', () => {
  expect(other.node.tryLock(1)).toBe(Grant.refused);
  door.node.tryKeep(0);
  const grants = [0, 1, 1, 0].map((number) => {
    const grant = door.node.tryLock(number);
    door.node.tryKeep(number);
    return grant;
  });
  expect(grants).toEqual([Grant.unchanged, Grant.allShards, Grant.unchanged, Grant.allShards]);
});

it('a part that is queued while idle locks are being released gets a worker', () => {
  door.node.tryKeep(0);
  vi.spyOn(other, 'unlock').mockImplementationOnce((shard) => {
    expect(door.tryLock(0)).toBe(false);
    door.unlock(shard);
  });
  other.node.revoke();
  expect([0, 1].map((shard) => door.owners.isCalling(shard))).toEqual([true, false]);
});
