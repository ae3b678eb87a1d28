import type { InOrder } from '../../../src/messages/in-order.ts';

/** Stands for a door whose list is empty. */
export const inOrder: InOrder = (step) => {
  step();
  return true;
};
