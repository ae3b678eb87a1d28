import { afterEach, expect, test } from 'vitest';
import { awake, setSleeper, Sleep, sleep, type Sleeper } from '../../../src/base/sleep.ts';
import { PlaceCounter } from '../../../src/channel/place-counter.ts';
import { locked } from '../../../src/channel/shared-lock.ts';
import { twoViews } from '../channel/two-views.ts';
import { readSources } from '../source-tree.ts';

const newWords = (): Int32Array => new Int32Array(new SharedArrayBuffer(12));
const nap = (kind: Sleep): void => sleep(kind, newWords(), 0, 0, 0.01);

function become(role: Sleeper['role'], handOn = (): void => {}): { calls: string[]; words: Int32Array } {
  const [calls, words] = [[] as string[], newWords()];
  const note = (name: string) => () => void calls.push(name);
  setSleeper({ role, words, handOn: () => (note('handOn')(), handOn()), makeRoom: note('makeRoom') });
  return { calls, words };
}

afterEach(() => setSleeper(undefined));

test.each(['door', 'room', 'logRoom'] as const)(
  'a thread that waits for %s hands on its work, and makes room',
  (kind) => {
    const { calls, words } = become('main');
    nap(Sleep[kind]);
    expect([calls, [...words]]).toEqual([
      ['handOn', 'makeRoom'],
      [awake, 1, 0],
    ]);
  },
);

test('only the main thread waits for a door, and only workers for the main thread', () => {
  become('door');
  expect(() => nap(Sleep.door)).toThrow('only the main thread');
  expect(() => nap(Sleep.message)).toThrow('no door waits');
  become('worker');
  nap(Sleep.message);
  expect(() => nap(Sleep.door)).toThrow('only the main thread');
});

test('the holder of a short lock waits for nothing', () => {
  become('worker');
  expect(() => locked(newWords(), 0, () => nap(Sleep.room))).toThrow('ranks above');
  expect(() => locked(newWords(), 0, () => locked(newWords(), 0, () => {}))).toThrow('takes no other lock');
  nap(Sleep.room);
});

test('the holder of the counter may take a short lock, but waits for room only if it lets go', () => {
  const [counter] = twoViews((layout) => new PlaceCounter(layout));
  become('main');
  counter.freeze();
  locked(newWords(), 0, () => {});
  expect(() => nap(Sleep.room)).toThrow('ranks above');
  become('main', () => counter.unfreeze());
  nap(Sleep.room);
  expect(counter.read()).toBe(true);
});

test('no thread blocks outside the order, unless it gives up by itself', () => {
  const blocking = readSources('src', 'workers').filter(({ code }) => code.includes('Atomics.wait('));
  expect(blocking.map(({ path }) => path).toSorted()).toEqual([
    'src/base/sleep.ts',
    'src/channel/shard-locks.ts',
    'src/commands/server/debug/debug-sleep.ts',
    'src/lifecycle/leash.ts',
    'src/persistence/arrival.ts',
    'src/shard/load-relief.ts',
    'src/shard/shard-orders.ts',
  ]);
});
