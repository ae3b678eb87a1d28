/** What reads and writes do to compressed values. No background work is done in these tests. */
import { expect, it, vi } from 'vitest';
import { burstMarginBytes, plainMarginBytes } from '../../../src/base/capacities.ts';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Reason } from '../../../src/channel/reasons.ts';
import { queuedCounterOf } from '../../../src/channel/shard-stats.ts';
import { sharesLock } from '../../../src/commands/table/command.ts';
import { flagsOf, fullNames } from '../../../src/commands/table/table.ts';
import { IdleCompression } from '../../../src/eviction/idle-compression.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { defaultLimits } from '../../../src/keyspace/value-limits.ts';
import { endlessStep } from '../../../src/base/step.ts';
import { commandsOf, ofAnyType, values } from '../commands/shared-examples.ts';
import { webValue } from '../../support/web-values.ts';
import { DoorRig } from './door-rig.ts';

function open(shardCount = 2) {
  const rig = new DoorRig(shardCount, { doorsExecute: true, limits: { ...defaultLimits, valueCompression: 1 } });
  const {
    control,
    node: { keyspaces },
  } = rig;
  const { settings } = control;
  settings[Setting.valueCompression] = settings[Setting.mayHaveCold] = 1;
  settings[Setting.compressionIdleSeconds] = 5;
  const sum = (each: (keyspace: (typeof keyspaces)[number]) => number) =>
    keyspaces.reduce((all, one) => all + each(one), 0);
  const client = rig.connect();
  function turn(seconds: number, onShrunk?: () => void): void {
    rig.nowMs += seconds * 1000;
    for (const keyspace of keyspaces) {
      new IdleCompression(keyspace, control, rig.door.links.clock, onShrunk).step(endlessStep);
      control.locks.setReadersFlags(keyspace.shard, 0);
    }
  }
  return {
    settings,
    applySettings: () => applyLimits({ control, keyspaces, clock: rig.door.links.clock }),
    async ask(...lines: string[]) {
      const from = client.received.length;
      client.send(...lines, 'PING');
      while (!client.received.slice(from).endsWith('+PONG\r\n')) await rig.drain();
      return client.received.slice(from, -'+PONG\r\n'.length);
    },
    pass: (seconds: number) => (rig.nowMs += seconds * 1000),
    turn,
    settle: () => turn(10),
    count: () => sum(({ compressed }) => compressed.count),
    compressions: () => sum(({ compressed }) => compressed.figure('compressions')),
    savedBytes: () => sum(({ compressed }) => compressed.figure('savedBytes')),
    expansions: () => sum(({ compressed }) => compressed.figure('decompressions')),
    longCount: () => rig.doorStats[0]!.get(queuedCounterOf(Reason.longWork)),
    usedBytes: () => sum(({ arena }) => arena.usedBytes),
  };
}

const text = 'abcdefgh'.repeat(40);
const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => `SET ${i} ${i}`);
const examples = Object.entries(values).filter(([name]) => !/expiry|stream/.test(name));

it.each(examples)(
  'answers each read of a compressed %s under a shared lock, as of a plain one',
  async (_, [writes, reads]) => {
    const { ask, settle, pass, count, expansions, settings } = open();
    for (let i = 0; i < 60; i++)
      await ask(...commandsOf(writes.replaceAll('#', `${i}`)).map((words) => words.join(' ')));
    const lines = commandsOf(`${reads},${ofAnyType}, get, llen`)
      .filter(([name]) => (flagsOf[fullNames.indexOf(name!)]! & sharesLock) !== 0 && name !== 'srandmember')
      .map((words) => words.join(' '));
    const plain = await ask(...lines);
    settings[Setting.allCold] = 1;
    settle();
    settings[Setting.allCold] = 0;
    let replies = '';
    for (const line of lines) {
      pass(60);
      replies += await ask(line);
    }
    expect([replies, count(), expansions()]).toEqual([plain, 1, 0]);
  },
);

it('answers an MGET of compressed, plain, missing and expired keys', async () => {
  const { ask, settle, pass, count, expansions } = open();
  await ask(
    `SET a ${text}1`,
    `SET b ${text}2`,
    'SET c 3',
    `SADD d ${text.slice(0, 60)} ${text.slice(1, 61)}`,
    `SET e ${text} EX 65`,
  );
  const wanted = await ask('MGET a b c d missing a');
  settle();
  expect([count(), await ask('MGET a b c d missing a'), count(), expansions()]).toEqual([4, wanted, 4, 0]);
  pass(60);
  expect([await ask('MGET b e'), count()]).toEqual([`*2\r\n$321\r\n${text}2\r\n$-1\r\n`, 3]);
});

it.each([
  ['a shared lock', ['STRLEN k']],
  ['an exclusive lock', ['MULTI', 'STRLEN k', 'EXEC']],
])('makes a value plain only by the third read in quick succession, under %s', async (_, read) => {
  const { ask, settle, pass, count } = open();
  await ask(`SET k ${text}`);
  settle();
  const counts: number[] = [];
  for (const seconds of [0, 60, 60, 1, 61, 1, 59]) {
    pass(seconds);
    expect(await ask(...read)).toContain(':320');
    counts.push(count());
  }
  expect(counts).toEqual([1, 1, 1, 1, 1, 1, 0]);
});

it.each([
  [200_000, 'STRLEN k0', 0],
  [200_000, 'MGET k0 k1 k2 k3', 1],
  [1_000_000, 'STRLEN k0', 1],
])('with compressed values of %i bytes, %s goes to a worker %i times', async (bytes, line, expected) => {
  const { ask, settle, count, longCount } = open(1);
  for (let i = 0; i < 4; i++) await ask(`SETRANGE k${i} ${bytes} x`);
  settle();
  const before = longCount();
  expect(count()).toBe(4);
  await ask(line);
  expect(longCount() - before).toBe(expected);
});

it('lets a consumer drain a compressed queue beyond the limit', async () => {
  const { ask, settle, settings, applySettings } = open();
  await ask(`RPUSH queue ${text} ${text}`);
  settle();
  settings[Setting.maxmemory] = 1;
  applySettings();
  expect(await ask('RPUSH queue x', 'LPOP queue', 'LLEN queue')).toMatch(/^-OOM.*\r\n\$320\r\n\w+\r\n:1\r\n$/);
});

it.each([
  ['read', 'STRLEN k', 0],
  ['written', `SET k ${text}`, 0],
  ['read while writers add data', 'STRLEN k', 4000],
])('leaves a value plain for a minute once it has been %s again', async (_, use, addedKeys) => {
  const { ask, turn, pass, count } = open(1);
  await ask('SET first 1');
  for (let i = 0; i < 16; i++) turn(10);
  await ask(`SET k ${text}`, `SET idle ${text}`, ...numbers(addedKeys));
  pass(2);
  await ask(use);
  expect([10, 46, 5].map((seconds) => (turn(seconds), count()))).toEqual([1, 1, 2]);
});

it('does not take the writes that build a value in a load for its use', async () => {
  const { ask, turn, pass, count } = open(1);
  await ask('SET first 1');
  for (let i = 0; i < 16; i++) turn(10);
  await ask(`SADD k ${text.slice(0, 60)}`, ...numbers(4000));
  pass(2);
  await ask(`SADD k ${text.slice(1, 61)}`);
  turn(6);
  expect(count()).toBe(1);
});

it('compresses a value only once that is written every twenty seconds', async () => {
  const { ask, turn, count, compressions } = open(1);
  for (let i = 0; i < 5; i++) {
    await ask(`SET k ${text}`);
    turn(20);
  }
  expect([count(), compressions()]).toEqual([0, 1]);
});

it.each([
  ['list', `RPUSH k ${text}`],
  ['stream', `XADD k * field ${text}`],
])('leaves the nodes plain that a burst adds to a %s, but not those of steady growth', async (_, push) => {
  const { ask, turn, savedBytes } = open(1);
  const pushes = (count: number) => ask(...Array.from({ length: count }, () => push));
  await pushes(4000);
  expect(savedBytes()).toBe(0);
  for (let i = 0; i < 16; i++) {
    await pushes(1);
    turn(3);
  }
  await pushes(50);
  expect(savedBytes()).toBeGreaterThan(0);
  expect(savedBytes()).toBeLessThan(100 * text.length);
});

it('has the pages returned at once when a turn has freed much of a shard', async () => {
  const { ask, turn, count } = open(1);
  const onShrunk = vi.fn<() => void>();
  await ask(`SET k ${text}`, ...numbers(4000));
  turn(10, onShrunk);
  expect([count(), onShrunk.mock.calls.length]).toEqual([1, 0]);
  await ask(...Array.from({ length: 1000 }, (_, i) => `SET k${i} ${text}`));
  turn(10, onShrunk);
  expect([count(), onShrunk.mock.calls.length]).toEqual([1001, 1]);
});

/** Only one of the shards has these keys. */
const shardCount = 64;
const marginBytes = plainMarginBytes / shardCount;
const random = new Random(1);
const texts = Array.from({ length: 50 }, () => Buffer.from(webValue(random, 250).repeat(8)).toString('base64'));
const set = (key: string, value: string): string[] => [`SET ${key} ${value}`];

function openLarge() {
  const rig = open(shardCount);
  const emptyBytes = rig.usedBytes();
  const dataBytes = (): number => rig.usedBytes() - emptyBytes;
  async function peakOf(linesOf: (key: string, value: string) => string[]): Promise<number> {
    let peakBytes = 0;
    for (let round = 0; round < 120; round++) {
      const lines = texts.flatMap((value, i) => linesOf(`{t}${round}:${i}`, value));
      await rig.ask(`SETBIT {t}hot ${8000 + round} 1`, ...lines);
      peakBytes = Math.max(peakBytes, dataBytes());
    }
    return peakBytes;
  }
  function settledBytes(): number {
    for (let i = 0; i < 12; i++) rig.settle();
    return dataBytes();
  }
  return { ...rig, peakOf, settledBytes };
}

it('has no writer compress within the margin for new data, and whoever goes beyond it', async () => {
  const { peakOf, compressions } = openLarge();
  const burstBytes = burstMarginBytes / shardCount;
  await peakOf((key, value) => set(key, value.slice(0, 2000)));
  expect(compressions()).toBe(0);
  expect(await peakOf((key, value) => set(`${key}:more`, value.slice(0, 2000)))).toBeLessThan(burstBytes + 2 ** 18);
});

it('has a smaller margin under a memory limit', async () => {
  const { peakOf, settledBytes, settings, applySettings } = openLarge();
  settings[Setting.maxmemory] = 2 ** 30;
  applySettings();
  expect(await peakOf(set)).toBeLessThan(settledBytes() * 1.2 + marginBytes);
});

it.each([
  ['SET', set],
  ['a read and SET', (key: string, value: string) => [`STRLEN ${key}`, ...set(key, value)]],
  ['a transaction', (key: string) => ['MULTI', `STRLEN ${key}`, `APPEND ${key} x`, 'EXEC']],
])('has whoever rewrites all keys with %s compress others', async (_, rewrite) => {
  const { peakOf, settledBytes, settle } = openLarge();
  await peakOf(set);
  const bytes = settledBytes();
  expect(bytes).toBeLessThan(120 * 50 * 1400);
  // A use within a minute would mark a key, but for the margin.
  await peakOf((key) => [`STRLEN ${key}`]);
  settle();
  expect(await peakOf(rewrite)).toBeLessThan(bytes * 1.2 + 2 * marginBytes);
});

it('has writers pass by a value in use', async () => {
  const { peakOf, expansions, settings, applySettings } = openLarge();
  settings[Setting.maxmemory] = 2 ** 30;
  applySettings();
  await peakOf(set);
  expect(expansions()).toBeLessThanOrEqual(1);
});
