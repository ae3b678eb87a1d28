/** What the live page is told of hot keys: those of the last seconds, over all shards. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Control, Setting } from '../../../src/channel/control.ts';
import { HotKeyTotal, HotKeyUser } from '../../../src/channel/hot-keys.ts';
import type { HotKeyQuestion, HotKeyWish } from '../../../src/channel/hot-keys.ts';
import type { Host } from '../../../src/server/host.ts';
import { RecentHotKeys } from '../../../src/server/observe/recent-hot-keys.ts';

const shardCount = 2;
const control = Control.create(shardCount);
const tables = Array.from({ length: shardCount }, (_, shard) => control.hotKeysOf(shard));

/** A node whose shards carry out orders at once. */
const host = {
  pool: { control },
  setting: (setting: number, value: number) => { control.settings[setting] = value; },
  order: async (make: (shard: number) => { order: string; user: number; wish: HotKeyWish; question: HotKeyQuestion }) => tables.map((hotKeys, shard) => {
    const { order, user, wish, question } = make(shard);
    return { result: order === 'count-hot-keys' ? hotKeys[user]!.begin(wish) : hotKeys[user]!.tell(question) };
  }),
} as unknown as Host;

/** Counts a command of the key in a shard, as one in whose table the page looks. */
function use(shard: number, key: string, us: number, bytes: number): void {
  const { totals, byTime, byBytes } = tables[shard]![1]!;
  totals[HotKeyTotal.us]! += us;
  totals[HotKeyTotal.bytes]! += bytes;
  byTime.add(Buffer.from(key), 0, key.length, key.length, Float64Array.of(us));
  byBytes.add(Buffer.from(key), 0, key.length, key.length, Float64Array.of(bytes));
}

/** Returns what is told once the shards have been asked again. */
async function next(recent: RecentHotKeys): Promise<ReturnType<RecentHotKeys['look']>> {
  await look(recent);
  await look(recent);
  return await look(recent);
}

/** Looks, and lets the shards answer. */
async function look(recent: RecentHotKeys): Promise<ReturnType<RecentHotKeys['look']>> {
  const keys = recent.look();
  await nextTurn();
  return keys;
}

test('keys have their shares in time and traffic of all shards, until others are hotter or nobody comes', async () => {
  control.settings[Setting.hotKeys] = HotKeyUser.session;
  const recent = new RecentHotKeys(host);
  expect(await look(recent)).toEqual([]);
  expect(control.settings[Setting.hotKeys]).toBe(HotKeyUser.session | HotKeyUser.livePage);
  use(0, 'a', 10, 6000);
  use(1, 'a', 20, 2000);
  use(1, 'bb', 70, 1990);
  use(1, 'ccc', 0.5, 10);
  const [first, second, ...others] = await next(recent);
  expect(first).toEqual({ db: expect.any(Number), name: 'a', timeShare: expect.closeTo(0.3, 2), trafficShare: 0.8 });
  expect(second).toEqual({ db: expect.any(Number), name: 'bb', timeShare: expect.closeTo(0.7, 2), trafficShare: 0.199 });
  expect(others).toEqual([]);
  use(0, 'dddd', 1000, 100_000);
  expect((await next(recent))[0]!.name).toBe('dddd');
  for (let seconds = 0; seconds < 20; seconds++) await look(recent);
  expect(await next(recent)).toEqual([]);
  recent.end();
  expect(control.settings[Setting.hotKeys]).toBe(HotKeyUser.session);
});
