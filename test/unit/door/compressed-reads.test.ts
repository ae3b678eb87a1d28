/** What reads and writes do to compressed values. No background work is done in these tests. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { sharesLock } from '../../../src/commands/table/command.ts';
import { flagsOf, fullNames } from '../../../src/commands/table/table.ts';
import { IdleCompression } from '../../../src/eviction/idle-compression.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { endlessStep } from '../../../src/base/step.ts';
import { commandsOf, ofAnyType, values } from '../commands/shared-examples.ts';
import { webValue } from '../../support/web-values.ts';
import { DoorRig } from './door-rig.ts';

function open(shardCount = 2) {
  const rig = new DoorRig(shardCount, { doorsExecute: true });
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
    settle() {
      rig.nowMs += 10_000;
      for (const keyspace of keyspaces) new IdleCompression(keyspace, control, rig.door.links.clock).step(endlessStep);
    },
    count: () => sum(({ compressed }) => compressed.count),
    expansions: () => sum(({ compressed }) => compressed.figure('decompressions')),
    usedBytes: () => sum(({ arena }) => arena.usedBytes),
  };
}

const text = 'abcdefgh'.repeat(40);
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
      pass(5);
      replies += await ask(line);
    }
    expect([replies, count(), expansions()]).toEqual([plain, 1, 0]);
  },
);

it('answers an MGET of compressed, plain, missing and expired keys', async () => {
  const { ask, settle, count, expansions } = open();
  await ask(
    `SET a ${text}1`,
    `SET b ${text}2`,
    'SET c 3',
    `SADD d ${text.slice(0, 60)} ${text.slice(1, 61)}`,
    `SET e ${text} EX 15`,
  );
  const wanted = await ask('MGET a b c d missing a');
  settle();
  expect([count(), await ask('MGET a b c d missing a'), count(), expansions()]).toEqual([4, wanted, 4, 0]);
  settle();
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
  for (const seconds of [0, 5, 5, 1, 6, 1, 4]) {
    pass(seconds);
    expect(await ask(...read)).toContain(':320');
    counts.push(count());
  }
  expect(counts).toEqual([1, 1, 1, 1, 1, 1, 0]);
});

it('lets a consumer drain a compressed queue beyond the limit', async () => {
  const { ask, settle, settings, applySettings } = open();
  await ask(`RPUSH queue ${text} ${text}`);
  settle();
  settings[Setting.maxmemory] = 1;
  applySettings();
  expect(await ask('RPUSH queue x', 'LPOP queue', 'LLEN queue')).toMatch(/^-OOM.*\r\n\$320\r\n\w+\r\n:1\r\n$/);
});

it('has whoever loads or rewrites all keys compress others, but not those in use', async () => {
  // Writers begin to pay at a share of the margin for each shard, and only one has these keys.
  const { ask, settle, pass, usedBytes, expansions } = open(32);
  const random = new Random(1);
  const texts = Array.from({ length: 50 }, () => Buffer.from(webValue(random, 250).repeat(8)).toString('base64'));
  const emptyBytes = usedBytes();
  async function peakOf(linesOf: (key: string, value: string) => string[]): Promise<number> {
    let peakBytes = 0;
    for (let round = 0; round < 120; round++) {
      await ask(`SETBIT {t}hot ${8000 + round} 1`, ...texts.flatMap((value, i) => linesOf(`{t}${round}:${i}`, value)));
      peakBytes = Math.max(peakBytes, usedBytes() - emptyBytes);
    }
    return peakBytes;
  }
  const ofLoad = await peakOf((key, value) => [`SET ${key} ${value}`]);
  settle();
  const settledBytes = usedBytes() - emptyBytes;
  pass(10);
  const ofRewrite = await peakOf((key, value) => [`STRLEN ${key}`, `SET ${key} ${value}`]);
  expect(settledBytes).toBeLessThan(120 * 50 * 1400);
  expect(Math.max(ofLoad, ofRewrite)).toBeLessThan(settledBytes * 1.2 + 2 ** 18);
  expect(expansions()).toBeLessThanOrEqual(3);
});
