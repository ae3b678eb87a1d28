import { expect, test } from 'vitest';
import { LargeGarbage, noteGarbage } from '../../../src/base/large-garbage.ts';

const MB = 1024 * 1024;

/** Returns what is done in each second. A number is the megabytes by which the heap grows in it; a function is called in it. */
function actionsOf(seconds: readonly (number | (() => void))[]): string[] {
  let usedBytes = 30 * MB;
  let done: string[] = [];
  const heap = { usedBytes: () => usedBytes, collect: (type: string) => done.push(type), trim: () => done.push('trim') };
  // Other tests of this process may have noted garbage.
  noteGarbage(100 * MB);
  new LargeGarbage(heap).everySecond();
  const garbage = new LargeGarbage(heap);
  garbage.everySecond();
  return seconds.map((second) => {
    done = [];
    if (typeof second === 'number') usedBytes += second * MB;
    else second();
    garbage.everySecond();
    return done.join(' ');
  });
}

test('ordinary work causes no collection, however long it lasts', () => {
  expect(new Set(actionsOf(Array.from({ length: 200 }, () => 16)))).toEqual(new Set(['']));
});

test('a burst is collected once, when it is over', () => {
  expect(actionsOf([100, 0, 100, 0, 0, 0, 0, 0])).toEqual(['minor', '', 'minor', '', 'major', 'trim', '', '']);
});

test('memory that V8 does not show counts when it is reported', () => {
  expect(actionsOf([() => noteGarbage(100 * MB), 0, 0, 0])).toEqual(['minor', '', 'major', 'trim']);
});

test('memory that V8 does not show adds up, however slowly it comes', () => {
  const snapshot = [() => noteGarbage(10 * MB), 0, 0, 0];
  expect(actionsOf([...snapshot, ...snapshot, ...snapshot, ...snapshot]).join()).toBe(',,,,,,,,minor,,major,trim,,,,');
});

test('what clients drop counts only within its second', () => {
  const done: string[] = [];
  const garbage = new LargeGarbage({ usedBytes: () => 0, collect: (type) => done.push(type), trim: () => undefined });
  for (let second = 0; second < 100; second++) garbage.everySecond(16 * MB);
  expect(done).toEqual([]);
  garbage.everySecond(100 * MB);
  expect(done).toEqual(['minor']);
});

test('a burst that does not end is collected once a minute', () => {
  const actions = actionsOf(Array.from({ length: 130 }, () => 100));
  expect(actions.flatMap((action, second) => (action === 'major' ? [second + 1] : []))).toEqual([60, 120]);
});

test('free pages go back only after a collection in the background has ended', async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  let trimCount = 0;
  const garbage = new LargeGarbage({ usedBytes: () => 0, collect: () => promise, trim: () => trimCount++ });
  garbage.everySecond(100 * MB);
  for (let second = 0; second < 10; second++) garbage.everySecond();
  expect(trimCount).toBe(0);
  resolve();
  await promise;
  garbage.everySecond();
  expect(trimCount).toBe(1);
});
