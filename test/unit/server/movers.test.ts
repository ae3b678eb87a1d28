import { expect, it } from 'vitest';
import { Movers } from '../../../src/server/threads/movers.ts';
import { DoorRig } from '../door/door-rig.ts';

it.each([[false, 1], [true, 0]])('of one client that is being taken along to the next primary (%s), %i may move to another door', (isMoving, count) => {
  const rig = new DoorRig(1);
  const { session } = rig.connect();
  Object.assign(session, { lastInteractionMs: Infinity, relay: { isBound: false, isMoving } });
  expect(new Movers({ door: rig.door } as never).chooseMovers(1, 1000)).toBe(count);
});
