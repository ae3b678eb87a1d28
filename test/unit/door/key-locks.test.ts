import { setImmediate as turnOfLoop } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Control } from '../../../src/channel/control.ts';
import { KeyLocks } from '../../../src/door/key-locks.ts';
import { DoorRig } from './door-rig.ts';

const control = Control.create(1);
const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

function holds(locks: KeyLocks, key: string, isWrite = false): boolean {
  return locks.holds(keySlot(bytes(key), 0, key.length), isWrite, bytes(`..${key}`), 2, key.length);
}

test('a key is held until it is released, others of its slot are not', async () => {
  let releases = 0;
  const locks = new KeyLocks(control.lockedSlots, () => releases++);
  const release = await locks.lockKeys([bytes('{t}a'), bytes('{t}a'), bytes('\xff\0')]);
  expect([locks.held, holds(locks, '{t}a'), holds(locks, '{t}b'), holds(locks, '\xff\0', true)]).toEqual([1, true, false, true]);
  expect(control.lockedSlots.includes(1)).toBe(false);
  locks.closeToWaiters(locks.slots);
  expect(control.lockedSlots[keySlot(bytes('t'), 0, 1)]).toBe(1);
  release();
  expect([locks.held, holds(locks, '{t}a'), holds(locks, '\xff\0', true), releases]).toEqual([0, false, false, 1]);
  expect(control.lockedSlots.includes(1)).toBe(false);
});

test('who wants a key that is held waits, whoever wants another does not', async () => {
  const locks = new KeyLocks(control.lockedSlots, () => undefined);
  const order: string[] = [];
  const first = await locks.lockKeys([bytes('a'), bytes('b')]);
  const second = locks.lockKeys([bytes('b'), bytes('c')]).then((release) => {
    order.push('second');
    return release;
  });
  const third = await locks.lockKeys([bytes('c')]);
  order.push('third');
  first();
  await Promise.resolve();
  expect([holds(locks, 'a'), holds(locks, 'b'), holds(locks, 'c')]).toEqual([false, false, true]);
  third();
  (await second)();
  expect(order).toEqual(['third', 'second']);
  expect([locks.held, holds(locks, 'b'), holds(locks, 'c')]).toEqual([0, false, false]);
});

test('writes to a slot wait as often as it is locked, reads never', () => {
  const locks = new KeyLocks(control.lockedSlots, () => undefined);
  const slot = keySlot(bytes('k'), 0, 1);
  const releases = [locks.lockWrites([slot]), locks.lockWrites([slot, 0])];
  expect([holds(locks, 'k', true), holds(locks, 'k'), holds(locks, 'other', true)]).toEqual([true, false, false]);
  releases[0]!();
  expect(holds(locks, 'k', true)).toBe(true);
  releases[1]!();
  expect([locks.held, holds(locks, 'k', true)]).toEqual([0, false]);
});

test('what has waited for a lock reaches its shard one turn behind the release, so that the reply of the holder leaves first', async () => {
  const rig = new DoorRig(1);
  const client = rig.connect();
  const release = await rig.door.locks.lockKeys([bytes('a')]);
  client.send('INCR a');
  await rig.settle();
  release();
  await turnOfLoop();
  expect([rig.door.links.hasUnpublished, rig.door.links.linkOf(0).requests.isDrained]).toEqual([true, true]);
  await rig.drain();
  expect(client.received).toBe(':1\r\n');
});
