/** What reads and writes do to compressed values. No background work is done in these tests. */
import { expect, it, vi } from 'vitest';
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
import { DoorRig } from './door-rig.ts';

function open(shardCount = 2) {
  const rig = new DoorRig(shardCount, { doorsExecute: true, limits: { ...defaultLimits, valueCompression: 1 } });
  const {
    control,
    node: { keyspaces },
  } = rig;
  const { settings } = control;
  settings[Setting.valueCompression] = settings[Setting.mayHaveCold] = 1;
  settings[Setting.compressionIdleSeconds] = 60;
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
    settle: () => turn(60),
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
    `SET e ${text} EX 115`,
  );
  const wanted = await ask('MGET a b c d missing a');
  settle();
  expect([count(), await ask('MGET a b c d missing a'), count(), expansions()]).toEqual([4, wanted, 4, 0]);
  pass(60);
  expect([await ask('MGET b e'), count()]).toEqual([`*2\r\n$321\r\n${text}2\r\n$-1\r\n`, 3]);
});

it.each([
  ['a shared lock', ['GET k']],
  ['an exclusive lock', ['MULTI', 'GET k', 'EXEC']],
])('makes a value plain only by the third read in quick succession, under %s', async (_, read) => {
  const { ask, settle, pass, count } = open();
  await ask(`SET k ${text}`);
  settle();
  const counts: number[] = [];
  for (const seconds of [0, 60, 60, 1, 61, 1, 59]) {
    pass(seconds);
    expect(await ask(...read)).toContain(text);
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
  ['a shared lock', ['STRLEN k', 'LLEN l']],
  ['an exclusive lock', ['MULTI', 'STRLEN k', 'LLEN l', 'EXEC']],
])('leaves a value compressed for those who ask its length, under %s', async (_, reads) => {
  const { ask, settle, count } = open();
  await ask(`SET k ${text}`, `RPUSH l ${text}`);
  settle();
  for (let i = 0; i < 5; i++) await ask(...reads);
  expect(count()).toBe(2);
});

it('makes a value plain only for reads within seconds while memory is short', async () => {
  const { ask, settle, pass, count, settings, applySettings, usedBytes } = open();
  await ask(`SET k ${text}`, 'SETRANGE large 5000000 x');
  settle();
  settings[Setting.maxmemory] = usedBytes() + 100_000;
  applySettings();
  const counts: number[] = [];
  for (const seconds of [5, 5, 5, 5, 1, 1]) {
    pass(seconds);
    await ask('GET k');
    counts.push(count());
  }
  expect(counts).toEqual([1, 1, 1, 1, 1, 0]);
});

it('compresses no value and no node that is in use while there is room', async () => {
  const { ask, turn, compressions, savedBytes, settings, applySettings } = open(1);
  settings[Setting.maxmemory] = 2 ** 24;
  applySettings();
  for (let i = 0; i < 4; i++) {
    const pushes = Array.from({ length: 1000 }, () => [`RPUSH l ${text}`, `XADD s * field ${text}`]);
    await ask(`SET k ${text}`, ...pushes.flat());
    turn(50);
  }
  expect([compressions(), savedBytes()]).toEqual([0, 0]);
});

it('has the pages returned at once when a turn has freed much of a shard', async () => {
  const { ask, turn, count } = open(1);
  const onShrunk = vi.fn<() => void>();
  await ask(`SET k ${text}`, ...numbers(4000));
  turn(60, onShrunk);
  expect([count(), onShrunk.mock.calls.length]).toEqual([1, 0]);
  await ask(...Array.from({ length: 1000 }, (_, i) => `SET k${i} ${text}`));
  turn(60, onShrunk);
  expect([count(), onShrunk.mock.calls.length]).toEqual([1001, 1]);
});
