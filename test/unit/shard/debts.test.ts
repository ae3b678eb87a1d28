/** A client that never pauses leaves a bounded amount of garbage. No background work is done in these tests. */
import { describe, expect, it } from 'vitest';
import { assert } from '../../../src/base/assert.ts';
import { keySlot } from '../../../src/base/crc16.ts';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting } from '../../../src/channel/control.ts';
import { RequestFlag } from '../../../src/channel/records.ts';
import { classesOf, keyEvents } from '../../../src/effects/key-events.ts';
import { ColdUpkeep } from '../../../src/eviction/cold-upkeep.ts';
import { unpaidBytesMax } from '../../../src/memory/growth.ts';
import { halfOf, sized } from '../../support/long-run.ts';
import { makeColdFiles } from '../cold/cold-fixture.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { DoorRig } from '../door/door-rig.ts';
import { ShardRig } from './shard-rig.ts';

const roundCount = sized(8, 12);
const times = <Item>(count: number, each: (i: number) => Item): Item[] =>
  Array.from({ length: count }, (_, i) => each(i));
const words = (count: number, each: (i: number) => string): string => times(count, each).join(' ');
const padding = 'x'.repeat(100);
/** The commands that give a key 1000 elements or so, of about 100 KB together. */
const inParts = (head: string, each: (i: number) => string): string[] =>
  times(4, (part) => `${head} ${words(250, (i) => each(part * 250 + i))}`);
const members = (key: string): string[] => inParts(`SADD ${key}`, (i) => `${padding}${i}`);

/** Two shards. `{a}` is in one, and `{b}` in the other. */
class Rig {
  readonly doors = new DoorRig(2, { doorsExecute: true });
  readonly client = this.doors.connect();
  readonly keyspaces = this.doors.node.keyspaces;

  constructor() {
    this.doors.control.settings[Setting.activeExpire] = 1;
    // That keeps the door from expiring keys at the end of its turns.
    this.doors.control.expiryDoneMs.fill(Infinity);
  }

  get usedBytes(): number {
    return this.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
  }

  /** Sends a pipeline, and waits for all its replies. */
  async send(lines: readonly string[]): Promise<void> {
    const from = this.client.received.length;
    this.client.send(...lines, 'ECHO done');
    do {
      await this.doors.drain();
      for (const worker of this.doors.node.workers) worker.step(() => worker.shard.long.goOn());
    } while (!this.client.received.slice(from).endsWith('done\r\n'));
    assert(!/^-/m.test(this.client.received.slice(from)), 'no command fails');
  }

  /** Returns by how many bytes memory grows behind the first round. */
  async growthOver(round: (number: number) => Promise<void>): Promise<number> {
    await round(0);
    const before = this.usedBytes;
    let peakBytes = before;
    for (let number = 1; number < roundCount; number++) {
      await round(number);
      peakBytes = Math.max(peakBytes, this.usedBytes);
    }
    return peakBytes - before;
  }
}

/** One more value, and what each thread may leave unpaid. All values take several times as much. */
const growthBytesMax = 200_000 + 4 * unpaidBytesMax;

describe('unlinked values', () => {
  const copy = 'COPY {a}all {b}copy';
  const loops: Record<string, string[]> = {
    SUNIONSTORE: ['SUNIONSTORE {a}copy {a}all'],
    ZUNIONSTORE: ['ZUNIONSTORE {a}copy 1 {a}all'],
    'COPY within a shard': ['COPY {a}all {a}copy REPLACE'],
    'COPY to another shard': [`${copy} REPLACE`],
    UNLINK: [copy, 'UNLINK {b}copy'],
    SET: [`${copy} REPLACE`, 'SET {b}copy v'],
    RENAME: [copy, 'RENAME {b}copy {b}other'],
    'RENAME to another shard': [copy, 'RENAME {b}copy {a}other'],
    'an expiry in the past': [copy, 'PEXPIREAT {b}copy 1'],
    'FLUSHALL ASYNC': [...members('{a}all'), 'FLUSHALL ASYNC'],
    'SWAPDB and FLUSHDB ASYNC': [
      'COPY {a}all {b}copy DB 1',
      'SWAPDB 0 1',
      'RENAME {b}copy {a}all',
      'SELECT 1',
      'FLUSHDB ASYNC',
      'SELECT 0',
    ],
  };

  it.each(halfOf(Object.entries(loops)))('do not pile up in a loop of %s', async (_, lines) => {
    const rig = new Rig();
    await rig.send(members('{a}all'));
    expect(await rig.growthOver(() => rig.send(lines))).toBeLessThan(growthBytesMax);
  });

  const replace = `${copy} REPLACE`;
  it.each([
    ['a pipeline', times(roundCount, () => replace)],
    ['a transaction', ['MULTI', ...times(roundCount, () => replace), 'EXEC']],
    [
      'a script',
      [`EVAL "for i = 1, ${roundCount} do redis.call('COPY', KEYS[1], KEYS[2], 'REPLACE') end" 2 {a}all {b}copy`],
    ],
  ])('do not pile up even in the middle of %s', async (_, lines) => {
    const rig = new Rig();
    await rig.send([...members('{a}all'), copy]);
    const before = rig.usedBytes;
    let peakBytes = 0;
    for (const keyspace of rig.keyspaces) {
      const install = keyspace.install.bind(keyspace);
      keyspace.install = (...args) => {
        peakBytes = Math.max(peakBytes, rig.usedBytes);
        install(...args);
      };
    }
    await rig.send(lines);
    expect(peakBytes).toBeGreaterThan(before);
    expect(peakBytes - before).toBeLessThan(growthBytesMax);
  });

  it.each(
    halfOf(
      Object.entries({
        hash: inParts('HSET k', (i) => `f${i} ${padding}`),
        'sorted set': inParts('ZADD k', (i) => `${i} ${padding}${i}`),
        list: times(40, () => `RPUSH k ${words(2, () => 'x'.repeat(8200))}`),
        stream: times(50, () => `XADD k * f ${'x'.repeat(4200)}`),
        'JSON document': ['JSON.SET k $ {}', ...times(200, (i) => `JSON.SET k $.f${i} '["${padding.repeat(5)}"]'`)],
        'vector set': times(50, (i) => `VADD k VALUES 2 ${i} 1 e${i} EF 4 M 4 SETATTR '{"a":"${padding.repeat(20)}"}'`),
        'time series': [
          'TS.CREATE k CHUNK_SIZE 128 ENCODING UNCOMPRESSED',
          ...times(5, (part) => `TS.MADD ${words(1000, (i) => `k ${part * 1000 + i + 1} 1`)}`),
        ],
        array: inParts('ARMSET k', (i) => `${i} ${padding}`),
      }),
    ),
  )('do not pile up, whatever their type: %s', async (_, lines) => {
    const rig = new Rig();
    await rig.send([...lines, 'UNLINK k']);
    expect(rig.keyspaces.some(({ unlinked }) => unlinked.hasAny)).toBe(true);
    expect(await rig.growthOver(() => rig.send([...lines, 'UNLINK k']))).toBeLessThan(growthBytesMax);
  });

  it("do not pile up under a primary's commands", () => {
    const rig = new ShardRig();
    rig.control.settings[Setting.followsPrimary] = 1;
    const usedBytes = times(roundCount, () => {
      rig.request(['DEL k', ...members('k')], { flags: RequestFlag.replay });
      rig.drain();
      rig.take();
      return rig.keyspace.arena.usedBytes;
    });
    expect(Math.max(...usedBytes) - usedBytes[0]!).toBeLessThan(growthBytesMax);
  });

  it.each([['UNLINK {a}0 {a}1', 'DEL {a}2', 'SET {a}3 v', 'RENAME {a}3 {a}4'], ['FLUSHALL ASYNC']])(
    'cost nothing to delete with %s, and later writes only as much as they add',
    async (...lines) => {
      const rig = new Rig();
      await rig.send([...members('{a}all'), ...times(20, (i) => `SUNIONSTORE {a}${i} {a}all`)]);
      const before = rig.usedBytes;
      await rig.send(lines);
      expect(before - rig.usedBytes).toBeLessThan(1000);
      await rig.send(times(200, (i) => `SET {a}new${i} ${padding.repeat(10)}`));
      expect(rig.usedBytes - before).toBeLessThan(2 * unpaidBytesMax);
      expect(rig.keyspaces[1]!.unlinked.pendingCount).toBeGreaterThan(1);
    },
  );
});

const longValue = padding.repeat(10);
const keys = (round: number, each: (key: string) => string): string[] => times(100, (i) => each(`k${round}:${i}`));
const strings = (round: number): string[] => keys(round, (key) => `SET ${key} ${longValue} PX 1`);

describe('what expires and is never read', () => {
  it.each(
    halfOf(
      Object.entries<(round: number) => string[]>({
        strings,
        'strings of a transaction': (round) => ['MULTI', ...strings(round), 'EXEC'],
        'strings of a script': (round) => [
          `EVAL "for i = 1, 100 do redis.call('SET', '${round}:' .. i, '${longValue}', 'PX', 1) end" 0`,
        ],
        'strings of changing databases': (round) => [`SELECT ${round % 2}`, ...strings(round)],
        fields: (round) => [
          `HSET h${round} stays v`,
          ...keys(round, (key) => `HSETEX h${round} PX 1 FIELDS 1 ${key} ${longValue}`),
        ],
        'large sets in another shard': (round) => [`COPY {a}all {b}${round}`, `PEXPIRE {b}${round} 1`],
      }),
    ),
  )('does not pile up: %s', async (_, linesOf) => {
    const rig = new Rig();
    await rig.send(members('{a}all'));
    const grownBytes = await rig.growthOver(async (round) => {
      await rig.send(linesOf(round));
      rig.doors.nowMs += 2;
    });
    expect(grownBytes).toBeLessThan(growthBytesMax);
  });

  it.each([
    ['active expiry is off', Setting.activeExpire, 0],
    ['the node follows a primary', Setting.followsPrimary, 1],
  ])('stays while %s', async (_, setting, value) => {
    const rig = new Rig();
    await rig.send(strings(0));
    rig.doors.nowMs += 2;
    rig.doors.control.settings[setting] = value;
    await rig.send([...members('{a}all'), ...members('{b}all')]);
    expect(rig.keyspaces[0]!.keyCount(0) + rig.keyspaces[1]!.keyCount(0)).toBe(102);
  });

  it('does not count as the work of the client that pays, which NOLOOP would keep from hearing of it', async () => {
    const rig = new Rig();
    const events = new Set<string>();
    await rig.send(['SET {a}old v PX 1']);
    rig.doors.nowMs += 2;
    rig.doors.control.settings[Setting.eventClasses] = classesOf('A');
    rig.doors.control.audience.setInterest(Interest.keyEvents, 0, true);
    rig.doors.onNews = (news) => {
      while (news.next()) events.add(`${keyEvents[news.event]!.name} ${news.isByNoClient}`);
    };
    await rig.send([...members('{a}all'), 'DEL {a}all']);
    expect([...events]).toEqual(['sadd false', 'expired true', 'del false']);
  });

  it('leaves its DEL in the log, behind the effect of the command that pays', () => {
    const rig = new ShardRig(true);
    rig.control.settings[Setting.activeExpire] = 1;
    rig.request(['SET old v PXAT 1'], { flags: RequestFlag.replay });
    rig.request([`SET new ${'x'.repeat(unpaidBytesMax)}`]);
    rig.drain();
    expect(Buffer.from(rig.log.ring.subarray(0, rig.log.written)).toString()).toMatch(
      /xxx\r\n\*2\r\n\$3\r\nDEL\r\n\$3\r\nold\r\n/,
    );
  });
});

it('the gaps in the files of cold values do not pile up', () => {
  const { files } = makeColdFiles();
  const bench = new CommandBench({ coldFilesOf: () => files });
  const keyspace = bench.keyspaces[0]!;
  const value = Buffer.from(times(30_000, (i) => Math.imul(i * i, 0x9e3779b1) >>> 24));
  for (let i = 0; i < 700; i++) {
    // Every segment keeps a value, so none is closed for being empty.
    const key = Buffer.from(i % 20 === 0 ? `stays${i}` : 'changes');
    const slot = keySlot(key, 0, key.length);
    bench.run(['SET', key, value]);
    bench.takeEffects();
    expect(new ColdUpkeep(keyspace).store(0, slot, keyspace.find(0, slot, key, 0, key.length), Date)).toBe(true);
  }
  expect(files.fileBytes).toBeLessThan(3 * files.aliveBytes + 10 * 2 ** 20);
  expect(bench.run('GET stays0')).toContain(value.toString('latin1'));
  files.close();
});
