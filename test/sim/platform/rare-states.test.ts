import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { countStates } from './rare-states.ts';

test('a comment counts the statement below it, or the condition of an if', () => {
  const reached: string[] = [];
  const simulator = { reach: (state: string, holds: boolean) => holds && reached.push(state) > 0 };
  const source = `let sum = 0;
    for (const n of [1, 2, 3]) {
      // Rare: even.
      if ((n & 1) === Math.abs(0)) sum += n;
    }
    // Rare: the end.
    sum;`;
  expect(runInNewContext(countStates(source), { simulator })).toBe(2);
  expect(reached).toEqual(['reached: even', 'reached: the end']);
});
