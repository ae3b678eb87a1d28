/** The deletion of the keys of slots that have gone to another node. */
import { expect, test } from 'vitest';
import { droppedKeysAtOnce } from '../../../src/base/capacities.ts';
import { endlessStep } from '../../../src/base/step.ts';
import { Setting } from '../../../src/channel/control.ts';
import { asReplica } from '../../../src/cluster/member-operations.ts';
import { keepOwnSlots } from '../../../src/server/cluster/drop-slots.ts';
import { SlotDrop } from '../../../src/shard/slot-drop.ts';
import { ShardRig } from '../shard/shard-rig.ts';
import { onePiece } from '../shard/steps.ts';
import { me, other, owning, stateWith } from './support.ts';

/** The hash tags of the slots 0, 1 and 5, and how many keys each gets. */
const tags = { '{06S}': 3 * droppedKeysAtOnce, '{Qi}': 20, '{460}': 10 };
const nowMs = 1000;

/** Returns a shard in which the slots 0 and 1 are to be dropped. */
function open(isLogged = false): { rig: ShardRig; drop: SlotDrop; counts: () => number[] } {
  const rig = new ShardRig(isLogged);
  for (const [tag, count] of Object.entries(tags)) {
    for (let i = 0; i < count; i++) {
      rig.request([i % 2 === 0 ? `SET ${tag}${i} v EX 1000` : `RPUSH ${tag}${i} a b`]);
      rig.drain();
      rig.take();
    }
  }
  rig.control.droppedSlots.fill(1, 0, 2);
  rig.control.settings[Setting.slotDrops] = 1;
  rig.shard.takeOver();
  const counts = (): number[] => [0, 1, 5].map((slot) => rig.keyspace.slotKeyCount(0, slot));
  return { rig, drop: new SlotDrop(rig.shard.call, rig.keyspace), counts };
}

test('marked slots are emptied in bounded pieces, and no others', () => {
  const { rig, drop, counts } = open();
  for (let left = rig.keyspace.keyCount(0); drop.run(onePiece, nowMs); left = rig.keyspace.keyCount(0)) {
    expect(left - rig.keyspace.keyCount(0)).toBeLessThanOrEqual(droppedKeysAtOnce);
  }
  expect(counts()).toEqual([0, 0, 10]);
  expect([rig.keyspace.keyCount(0), rig.keyspace.volatileCount(0)]).toEqual([10, 5]);
  expect(rig.control.droppedSlots.includes(1)).toBe(false);
});

test('the log gets one DEL for each key', () => {
  const { rig, drop } = open(true);
  const from = rig.log.placeOf(rig.log.head);
  drop.run(endlessStep, nowMs);
  const logged = Buffer.from(rig.log.ring.subarray(from, rig.log.placeOf(rig.log.head))).toString('latin1');
  const keys = Array.from(logged.matchAll(/DEL\r\n\$\d+\r\n(.+)\r\n/g), ([, key]) => key!);
  const wanted = (['{06S}', '{Qi}'] as const).flatMap((tag) => Array.from({ length: tags[tag] }, (_, i) => tag + i));
  expect(keys.toSorted()).toEqual(wanted.toSorted());
});

test('keys stay while clients are paused', () => {
  const { rig, drop, counts } = open();
  rig.control.settings[Setting.pausedUntilMs] = nowMs + 1;
  drop.run(endlessStep, nowMs);
  expect(counts()).toEqual(Object.values(tags));
  expect(drop.isDue(nowMs + 1)).toBe(true);
});

test('a slot that has come back keeps the rest of its keys', () => {
  const { rig, drop, counts } = open();
  drop.run(onePiece, nowMs);
  const [left] = counts();
  keepOwnSlots(rig.control, owning(stateWith({ id: other }), { 0: me, 1: other }));
  drop.run(endlessStep, nowMs);
  expect(counts()).toEqual([left, 0, 10]);
});

test('a node that has become a replica keeps all', () => {
  const { rig, drop } = open();
  keepOwnSlots(rig.control, asReplica(stateWith({ id: other }), me, other));
  expect(drop.isDue(nowMs)).toBe(false);
});
