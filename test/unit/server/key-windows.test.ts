/** The windows in which the uses of keys are counted: what is told, for how long, and what a change of the options leaves of it. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { advanceClocks } from '../../../src/base/clock.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { HotKeyUser } from '../../../src/channel/hot-keys.ts';
import type { KeyWindowWish } from '../../../src/channel/key-accesses.ts';
import { KeyWindows } from '../../../src/server/observe/key-windows.ts';

const shardCount = 2;
let nowMs = 1000;
const clock = { now: () => nowMs };
const options = { keysMax: 2, percentage: 50, seconds: 2 };
let control: Control;
let windows: KeyWindows;
let defect: Error | undefined;
const noted: unknown[] = [];

beforeEach(() => {
  control = Control.create(shardCount);
  windows = new KeyWindows({
    clock: clock as never,
    pool: { control } as never,
    setting: (setting, value) => { control.settings[setting] = value; },
    // The shards of this node carry out orders at once.
    order: async (make) => defect === undefined ? Array.from({ length: shardCount }, (_, shard) => {
      const { wish } = make(shard) as unknown as { wish: KeyWindowWish };
      return { kind: 'order', number: 1, failure: undefined, result: control.keyAccessesOf(shard).turn(wish, clock.now()) };
    }) : Promise.reject(defect),
    noteDefect: (_, error) => noted.push(error),
  });
});

afterEach(() => windows.end());

function use(shard: number, key: string, db: number, times: number): void {
  for (let i = 0; i < times; i++) control.keyAccessesOf(shard).add(Buffer.from(key), 0, key.length, key.length, db);
}

async function pass(seconds: number): Promise<void> {
  await settled();
  nowMs += seconds * 1000;
  // Whoever waits for a time looks at its own clock.
  advanceClocks(0);
  await settled();
}

const settled = (): Promise<void> => new Promise((resolve) => { setImmediate(resolve); });
const told = (): unknown => windows.latest?.keys.map(({ name, db, weight }) => [Buffer.from(name).toString(), db, weight]);

test('the last window that is over tells the most used keys of all shards, by their database and their uses in a second', async () => {
  windows.count(options);
  await settled();
  use(0, 'a', 0, 3);
  use(1, 'a', 0, 1);
  use(0, 'a', 7, 3);
  use(1, 'bb', 0, 2);
  expect(windows.latest).toBe(undefined);
  await pass(2);
  // Half of the runs were looked at, for two seconds.
  expect(told()).toEqual([['a', 0, 4], ['a', 7, 3]]);
  expect(windows.latest).toMatchObject({ passedMs: 2000, sampleCount: 9 });
  await pass(2);
  expect(told()).toEqual([]);
});

test('other options begin a window anew, and leave what is told until that is over', async () => {
  windows.count(options);
  await settled();
  use(0, 'a', 0, 4);
  await pass(2);
  use(0, 'bb', 0, 4);
  windows.count({ keysMax: 1, percentage: 100, seconds: 1 });
  await settled();
  expect(told()).toEqual([['a', 0, 4]]);
  use(0, 'ccc', 0, 1);
  await pass(1);
  expect(told()).toEqual([['ccc', 0, 1]]);
});

test('nothing is counted or told once nobody wants it, though a window was about to end', async () => {
  control.settings[Setting.hotKeys] = HotKeyUser.session;
  windows.count(options);
  expect(control.settings[Setting.hotKeys]).toBe(HotKeyUser.session | HotKeyUser.windows);
  await settled();
  use(0, 'a', 0, 4);
  await settled();
  nowMs += 2000;
  advanceClocks(0);
  windows.end();
  await pass(2);
  expect([windows.isOn, windows.latest, control.settings[Setting.hotKeys]]).toEqual([false, undefined, HotKeyUser.session]);
});

test('a defect costs a window, and the next one is told', async () => {
  windows.count(options);
  await settled();
  defect = new Error('a defect');
  await pass(2);
  expect([noted, windows.latest]).toEqual([[defect], undefined]);
  defect = undefined;
  use(0, 'a', 0, 4);
  await pass(2);
  expect(told()).toEqual([['a', 0, 2]]);
});
