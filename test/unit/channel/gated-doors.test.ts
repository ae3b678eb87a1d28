import { expect, it, vi } from 'vitest';
import { Control } from '../../../src/channel/control.ts';

it('wakes the gated doors, and no others', () => {
  const control = Control.create(1, 100);
  const wake = vi.spyOn(control, 'wakeDoor');
  for (const door of [0, 5, 5, 30, 31, 32, 63, 99]) control.setGated(door, true);
  for (const door of [30, 30, 40]) control.setGated(door, false);
  control.wakeGatedDoors();
  expect(wake.mock.calls.flat()).toEqual([0, 5, 31, 32, 63, 99]);
});
