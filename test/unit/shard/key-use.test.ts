/** What a shard counts of hot keys: whose time and bytes, and nothing while nobody wants to know. */
import { expect, test } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import type { HotKeyFigures, HotKeyQuestion, HotKeyWish } from '../../../src/channel/hot-keys.ts';
import { HotKeyTotal, HotKeyUser } from '../../../src/channel/hot-keys.ts';
import { RequestFlag } from '../../../src/channel/records.ts';
import { seed } from '../base/seed.ts';
import { ShardRig } from './shard-rig.ts';

const everything: HotKeyWish = { sampleRatio: 1, slots: undefined };
const question: HotKeyQuestion = { keysMax: 100, keptShare: 1, looksWanted: Infinity };

function rigThatCounts(wish: HotKeyWish = everything, users: number = HotKeyUser.session): ShardRig {
  const rig = new ShardRig();
  for (const hotKeys of rig.control.hotKeysOf(0)) hotKeys.begin(wish);
  rig.control.settings[Setting.hotKeys] = users;
  return rig;
}

function execute(rig: ShardRig, commands: readonly string[], flags = 0): void {
  rig.request(commands, { flags });
  rig.drain();
  rig.take();
}

function told(rig: ShardRig): HotKeyFigures {
  return rig.control.hotKeysOf(0)[0]!.tell(question);
}

const sum = (keys: HotKeyFigures['byTime']): number => keys.reduce((all, { weight }) => all + weight, 0);
const namesOf = (keys: HotKeyFigures['byTime']): string[] => keys.map(({ name }) => Buffer.from(name).toString());

test('each key has its share of time and bytes, wherever a command names it', () => {
  const rig = rigThatCounts();
  execute(rig, ['SET a 1', 'MSET a 1 b 22 c 333', 'DEL b c', 'ZUNIONSTORE d 2 e f', 'PING', 'OBJECT']);
  const { totals, byTime, byBytes } = told(rig);
  expect(namesOf(byTime).toSorted()).toEqual(['a', 'b', 'c', 'd', 'e', 'f']);
  expect(sum(byTime)).toBeCloseTo(totals[HotKeyTotal.us]!, 6);
  expect(sum(byBytes)).toBeCloseTo(totals[HotKeyTotal.bytes]!, 6);
});

test('nothing is counted while nobody wants it, nor of the node\'s own commands', () => {
  const rig = rigThatCounts(everything, 0);
  execute(rig, ['SET a 1']);
  rig.control.settings[Setting.hotKeys] = HotKeyUser.session;
  execute(rig, ['SET b 1'], RequestFlag.internal);
  expect(told(rig)).toEqual({ totals: [0, 0, 0, 0, 0, 0, 0], byTime: [], byBytes: [] });
});

test('only keys of selected slots are told, and the totals tell both', () => {
  const rig = rigThatCounts({ sampleRatio: 1, slots: [keySlot(Buffer.from('a'), 0, 1)] });
  execute(rig, ['SET a 1', 'SET b 1', 'SET c 1']);
  const { totals, byBytes } = told(rig);
  expect(namesOf(byBytes)).toEqual(['a']);
  expect(totals[HotKeyTotal.selectedBytes]! * 3).toBe(totals[HotKeyTotal.bytes]);
});

test('a window counts each use of a key in its database, and no more runs than it wants', () => {
  const rig = rigThatCounts(everything, HotKeyUser.windows);
  const accesses = rig.control.keyAccessesOf(0);
  const window = (percentage: number, nowMs: number): [string, number, number][] => accesses.turn({ percentage, keysMax: 10 }, nowMs).keys
    .map(({ name, db, weight }) => [Buffer.from(name).toString(), db, weight]);
  window(100, 0);
  execute(rig, ['MGET a b', 'GET a', 'GET nothing', 'PING']);
  rig.request(['GET a'], { db: 3 });
  rig.drain();
  rig.take();
  expect(window(25, 1000).toSorted()).toEqual([['a', 0, 2], ['a', 3, 1], ['b', 0, 1], ['nothing', 0, 1]]);
  for (let i = 0; i < 4000; i++) execute(rig, ['GET a']);
  const [[, , perSecond]] = window(25, 2000) as [[string, number, number]];
  expect(perSecond / 4000).toBeCloseTo(1, 0);
  expect(perSecond).not.toBe(4000 * 4);
});

test(`samples find the hot key in random traffic (seed ${seed})`, () => {
  const random = new Random(seed);
  const rig = rigThatCounts({ sampleRatio: 10, slots: undefined });
  for (let i = 0; i < 400; i++) {
    execute(rig, Array.from({ length: 50 }, () => (random.below(10) === 0 ? 'GET hot' : `GET key:${random.below(10_000)}`)));
  }
  const { totals, byBytes } = told(rig);
  expect(namesOf(byBytes)[0]).toBe('hot');
  expect(totals[HotKeyTotal.sampledBytes]! / totals[HotKeyTotal.bytes]!).toBeCloseTo(0.1, 1);
});

test(`the live page looks at as many commands as it wants, and what it saw before keeps its share (seed ${seed})`, () => {
  const random = new Random(seed);
  const rig = rigThatCounts(everything, HotKeyUser.livePage);
  const page = rig.control.hotKeysOf(0)[1]!;
  const looksWanted = 200;
  const second = (hot: string): HotKeyFigures => {
    for (let i = 0; i < 1000; i++) execute(rig, Array.from({ length: 4 }, () => (random.below(4) === 0 ? `GET ${hot}` : `GET key:${random.below(10_000)}`)));
    return page.tell({ keysMax: 3, keptShare: 0.5, looksWanted });
  };
  const first = second('a');
  expect(namesOf(first.byBytes)[0]).toBe('a');
  expect(page.runRatio).toBe(4000 / looksWanted);
  // The first second weighs half as much as the second by now, though far fewer commands were looked at since.
  const next = second('b');
  expect(namesOf(next.byBytes).slice(0, 2).toSorted()).toEqual(['a', 'b']);
  const weightOf = (name: string): number => next.byBytes.find((key) => Buffer.from(key.name).toString() === name)!.weight;
  expect(weightOf('a') / weightOf('b')).toBeGreaterThan(0.25);
  expect(weightOf('a') / weightOf('b')).toBeLessThan(1);
  // The figures stand for all commands, so they can be added to those of a shard with another ratio.
  expect(weightOf('b')).toBeGreaterThan(first.byBytes[0]!.weight / 3);
  expect(page.runRatio).toBeGreaterThan(10);
  expect(page.runRatio).toBeLessThan(40);
});
