import { expect, test } from 'vitest';
import { wakingLate } from '../../../src/socket/late-wakes.ts';

test('without the switch a wake-up costs nothing', () => {
  expect(wakingLate(String, false)).toBe(String);
});

test('late wake-ups all come, in their order', async () => {
  const [sent, woken] = [Array.from({ length: 100 }, (_, i) => i), [] as number[]];
  const wake = wakingLate((item: number) => woken.push(item), true);
  for (const item of sent) wake(item);
  expect(woken.length).toBeLessThan(sent.length);
  await expect.poll(() => woken).toEqual(sent);
});
