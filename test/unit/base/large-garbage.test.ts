import { expect, test } from 'vitest';
import { type Heap, LargeGarbage, noteGarbage } from '../../../src/base/large-garbage.ts';

const MB = 1024 * 1024;

function heapOf(note: (action: string) => unknown, own: Partial<Heap> = {}): Heap {
  const shrink = (): unknown => note('shrink');
  return { usedBytes: () => 0, collect: note, shrink, shrinkYoungRoom() {}, trim: () => note('trim'), ...own };
}

/** Returns what is done in each second. A number is the megabytes by which the heap grows in it; a function is called in it. */
function actionsOf(seconds: readonly (number | (() => void))[]): string[] {
  let usedBytes = 30 * MB;
  let done: string[] = [];
  const heap = heapOf((action) => done.push(action), { usedBytes: () => usedBytes });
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
  expect(new Set(actionsOf(Array.from({ length: 200 }, (_, second) => (second % 3 === 2 ? -16 : 8)))))
    .toEqual(new Set(['']));
});

test('a few megabytes that stay are collected once, in the background', () => {
  const actions = actionsOf([2, 2, 2, ...Array<number>(60).fill(0)]);
  expect([actions.filter((action) => action !== ''), actions.indexOf('background')])
    .toEqual([['background', 'trim'], 6]);
});

test('the heap is collected once when clients that have held much of it are gone', () => {
  const done: string[] = [];
  const garbage = new LargeGarbage(heapOf((action) => done.push(action)));
  for (let second = 0; second < 60; second++) garbage.everySecond(0, (10 + (second % 2) * 5) * MB);
  expect(done).toEqual([]);
  for (let second = 0; second < 60; second++) garbage.everySecond(0, 0);
  expect(done).toEqual(['background', 'trim']);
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
  const garbage = new LargeGarbage(heapOf((action) => done.push(action)));
  for (let second = 0; second < 100; second++) garbage.everySecond(16 * MB);
  expect(done).toEqual([]);
  garbage.everySecond(100 * MB);
  expect(done).toEqual(['minor']);
});

test('a thread that has given its memory back does not collect again at the end of the burst', () => {
  const done: string[] = [];
  const garbage = new LargeGarbage(heapOf((action) => done.push(action)));
  garbage.everySecond(100 * MB);
  garbage.giveBack();
  for (let second = 0; second < 5; second++) garbage.everySecond();
  expect(done).toEqual(['minor', 'shrink', 'trim']);
});

test('a burst that does not end is collected once a minute', () => {
  const actions = actionsOf(Array.from({ length: 130 }, () => 100));
  expect(actions.flatMap((action, second) => (action === 'major' ? [second + 1] : []))).toEqual([60, 120]);
});

test('free pages go back only after a collection in the background has ended', async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  let trimCount = 0;
  const garbage = new LargeGarbage(heapOf(() => undefined, { collect: () => promise, trim: () => trimCount++ }));
  garbage.everySecond(100 * MB);
  for (let second = 0; second < 10; second++) garbage.everySecond();
  expect(trimCount).toBe(0);
  resolve();
  await promise;
  garbage.everySecond();
  expect(trimCount).toBe(1);
});
