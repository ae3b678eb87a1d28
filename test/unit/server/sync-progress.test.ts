import { expect, test } from 'vitest';
import { watchSync } from '../../../src/server/persistence/sync-progress.ts';

const logOf = (written: number) => ({ written, progress: { durableLength: 0, lengthAt: (at: number) => at } });

test('a sync makes progress while files get durable, and not by later writes beside a file that hangs', () => {
  const [first, second] = [logOf(100), logOf(100)];
  const isProgressing = watchSync([first, second] as never);
  expect(isProgressing()).toBe(false);
  first.progress.durableLength = 100;
  expect(isProgressing()).toBe(true);
  first.progress.durableLength = first.written = 500;
  expect(isProgressing()).toBe(false);
  second.progress.durableLength = 1;
  expect(isProgressing()).toBe(true);
});
