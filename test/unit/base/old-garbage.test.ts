import { expect, test, vi } from 'vitest';
import { OldGarbage } from '../../../src/base/old-garbage.ts';

const MB = 2 ** 20;

/** Returns the sizes at which a collection is asked for. At `done` it has taken place. */
async function askedAt(events: readonly (number | 'done')[]): Promise<unknown[]> {
  const asked: unknown[] = [];
  let collection = Promise.withResolvers<void>();
  const collectSoon = vi.fn<() => Promise<void>>(() => (collection = Promise.withResolvers<void>()).promise);
  const garbage = new OldGarbage(collectSoon);
  for (const event of events) {
    if (event === 'done') collection.resolve();
    else garbage.note(event * MB);
    await Promise.resolve();
    if (collectSoon.mock.calls.length > asked.length) asked.push(event);
  }
  return asked;
}

test('asks once for each growth, and not again for what has survived', async () => {
  expect(await askedAt([20, 21, 22, 25, 'done', 25, 26, 25, 27])).toEqual([22, 27]);
});

test('counts from what a collection of V8 has left', async () => {
  expect(await askedAt([30, 20, 22])).toEqual([22]);
});

test('lets a large heap grow by more', async () => {
  expect(await askedAt([160, 165, 170])).toEqual([170]);
});
