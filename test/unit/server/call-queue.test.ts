import { setImmediate as turnOfLoop } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { CallQueue } from '../../../src/server/doors/call-queue.ts';

it('executes calls in their order, a few in each turn, and at least one', async () => {
  let nowMs = 0;
  const queue = new CallQueue({ uptimeMs: () => nowMs }, setImmediate);
  const turns: number[][] = [];
  const add = (number: number, ms: number): void =>
    queue.add(() => {
      nowMs += ms;
      turns.at(-1)!.push(number);
      if (number === 1) add(7, 0);
    });
  for (const [number, ms] of [0.1, 0.1, 0.1, 5, 5, 0, 0].entries()) add(number, ms);
  for (let turn = 0; turn < 6; turn++) {
    turns.push([]);
    if (turn === 5) add(8, 0);
    await turnOfLoop();
  }
  expect(turns).toEqual([[0, 1, 2], [3], [4], [5, 6, 7], [], [8]]);
});
