import { describe, expect, test } from 'vitest';
import { SLOT_COUNT } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { bitmapOf } from '../../../src/cluster/slot-bitmap.ts';
import { NO_OWNER, SlotOwners } from '../../../src/cluster/slot-owners.ts';
import { sized } from '../../support/long-run.ts';

const ids = [NO_OWNER, 'a', 'b', 'c'];

/** Checks all views against one id per slot. */
function expectSameViews(owners: SlotOwners, model: readonly string[]): void {
  expect(owners.ranges).toEqual(SlotOwners.of(model).ranges);
  for (const slot of [0, 1, 7, 8, 5000, SLOT_COUNT - 1]) expect(owners.at(slot)).toBe(model[slot]);
  for (const id of ids.slice(1)) {
    const slots = model.flatMap((owner, slot) => (owner === id ? [slot] : []));
    expect(owners.owns(id)).toBe(slots.length > 0);
    expect(owners.slotsOf(id)).toEqual(bitmapOf(slots));
  }
  expect([...owners.ids()].toSorted()).toEqual([...new Set(model)].filter((id) => id !== NO_OWNER).toSorted());
}

describe('owners of slots', () => {
  test('are those that a list of all slots would have after any changes', () => {
    const random = new Random(7);
    let owners = SlotOwners.none;
    let model = Array<string>(SLOT_COUNT).fill(NO_OWNER);
    for (let step = 0; step < sized(20, 60); step++) {
      const id = ids[random.below(ids.length)]!;
      const slots = Array.from({ length: random.below(40) }, () => (random.below(3) === 0 ? random.below(20) : random.below(SLOT_COUNT)));
      const ranges = slots.map((start) => ({ start, end: Math.min(SLOT_COUNT - 1, start + random.below(300)) }));
      model = [...model];
      if (step % 2 === 0) {
        owners = owners.with(slots, id);
        for (const slot of slots) model[slot] = id;
      } else {
        owners = owners.withRanges(ranges, id);
        for (const { start, end } of ranges) model.fill(id, start, end + 1);
      }
      if (step % 20 === 19) {
        owners = owners.without(id);
        model = model.map((owner) => (owner === id ? NO_OWNER : owner));
      }
      expect([...owners].join()).toBe(model.join());
      expectSameViews(owners, model);
    }
  });

  test('stay as they were when a change makes new ones', () => {
    const before = SlotOwners.none.with([5, 6, 7], 'a');
    before.with([6], 'b');
    expect(before.ranges).toEqual([{ start: 5, end: 7, ownerId: 'a' }]);
  });

  test('are the same object when one leaves that owns nothing', () => {
    const owners = SlotOwners.none.with([1], 'a');
    expect(owners.without('b')).toBe(owners);
  });
});
