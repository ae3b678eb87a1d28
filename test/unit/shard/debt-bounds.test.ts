/** The bounds of docs/internals/background.md under a client that never pauses, beside those of debts.test.ts. */
import { describe, expect, it } from 'vitest';
import { assert } from '../../../src/base/assert.ts';
import { Clock } from '../../../src/base/clock.ts';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Control, Setting } from '../../../src/channel/control.ts';
import { RequestFlag } from '../../../src/channel/records.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { EffectLog } from '../../../src/effects/effect-log.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { SnapshotReader } from '../../../src/effects/snapshot-logs.ts';
import { isWalkOver } from '../../../src/effects/tap.ts';
import { applyLimits } from '../../../src/eviction/limits.ts';
import { unpaidBytesMax } from '../../../src/memory/growth.ts';
import { Background, type Job } from '../../../src/shard/background.ts';
import { sized } from '../../support/long-run.ts';
import { ShardRig } from './shard-rig.ts';

const roundCount = sized(8, 12);
const times = <Item>(count: number, each: (i: number) => Item): Item[] =>
  Array.from({ length: count }, (_, i) => each(i));
const words = (count: number, each: (i: number) => string): string => times(count, each).join(' ');
const padding = 'x'.repeat(100);
const addSet = (key: string): string => `SADD {k}${key} ${words(200, (i) => `${padding.repeat(5)}${i}`)}`;
const addVector = (i: number, rest = ''): string => `VADD k VALUES 2 ${i} 1 e${i} EF 4 M 4${rest}`;

function execute(rig: ShardRig, commands: readonly string[], db = 0): void {
  rig.request(commands, { db });
  rig.drain();
  const replies = rig.take();
  assert(replies.length > 0, 'the commands are answered');
  for (const { text } of replies) assert(!/^-/m.test(text), `no command fails: ${text.slice(0, 100)}`);
}

/** Returns the most bytes that are in use behind any round. */
function peakOver(rig: ShardRig, round: (number: number) => void): number {
  let peakBytes = 0;
  for (let number = 0; number < roundCount; number++) {
    round(number);
    peakBytes = Math.max(peakBytes, rig.keyspace.arena.usedBytes);
  }
  return peakBytes;
}

/** Returns the log of a new snapshot, which nobody reads. */
function openSnapshot(rig: ShardRig, id: string): EffectLog {
  const reader = new SnapshotReader();
  const log = EffectLog.create(1 << 22, LogControl.create('no'), reader);
  const { databaseCount } = rig.keyspace;
  rig.taps.open({
    id,
    notes: { kind: 'none', nowMs: 0, decayMinutes: 1 },
    slots: new Uint8Array(16384).fill(1),
    databases: new Uint8Array(databaseCount).fill(1),
    compresses: false,
    dialect: 'redis',
    isCommands: false,
    logs: [log.handle],
    reader: reader.buffer,
    views: new SharedArrayBuffer(databaseCount * 4),
  });
  rig.shard.takeOver();
  return log;
}

describe('unlinked values', () => {
  it.each(
    Object.entries({
      'Bloom filters': ['BF.RESERVE k 0.001 20 EXPANSION 1', `BF.MADD k ${words(1400, String)}`],
      'path hashes': times(100, (i) => `PHSET k path${i} FIELDS 1 f ${padding}`),
      suggestions: times(100, (i) => `FT.SUGADD k word${i} 1 PAYLOAD ${padding}`),
    }),
  )('do not pile up: %s', (_, commands) => {
    const rig = new ShardRig();
    const { arena, unlinked } = rig.keyspace;
    execute(rig, commands);
    const filledBytes = arena.usedBytes;
    const copyAndUnlink = ['COPY k {k}copy', 'UNLINK {k}copy'];
    execute(rig, copyAndUnlink);
    const valueBytes = arena.usedBytes - filledBytes;
    expect(unlinked.hasAny).toBe(true);
    const peakBytes = peakOver(rig, () => execute(rig, [...copyAndUnlink, ...copyAndUnlink]));
    expect(peakBytes - filledBytes).toBeLessThan(2 * valueBytes + unpaidBytesMax);
  });

  it.each(['allkeys-lru', 'allkeys-random'])('do not pile up when %s evicts them', (policy) => {
    const rig = new ShardRig();
    const { control, keyspaces, keyspace } = rig;
    execute(rig, ['SET k v']);
    const emptyBytes = keyspace.arena.usedBytes;
    execute(rig, [addSet('first')]);
    const valueBytes = keyspace.arena.usedBytes - emptyBytes;
    const limitBytes = emptyBytes + 4 * valueBytes;
    control.settings[Setting.maxmemory] = limitBytes;
    control.settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === policy);
    control.settings[Setting.evictionSamples] = 5;
    applyLimits({ control, keyspaces, clock: Date });
    const peakBytes = peakOver(rig, (round) => execute(rig, [addSet(`a${round}`), addSet(`b${round}`)]));
    expect(rig.stats.get(Counter.evictedKeys)).toBeGreaterThan(roundCount);
    expect(keyspace.unlinked.freedCount).toBeGreaterThan(roundCount);
    expect(peakBytes - limitBytes).toBeLessThan(2 * valueBytes + unpaidBytesMax);
  });
});

describe('flushed databases', () => {
  const databaseBytes = 500_000;
  const refill = ['FLUSHDB ASYNC', ...times(50, (i) => `SETRANGE k${i} ${databaseBytes / 50 - 1} x`)];

  /** `countOf` tells how many such databases take so many bytes. */
  function rigWith(databases: readonly number[]): { rig: ShardRig; countOf: (usedBytes: number) => number } {
    const rig = new ShardRig();
    const emptyBytes = rig.keyspace.arena.usedBytes;
    for (const db of databases) execute(rig, refill, db);
    const eachBytes = (rig.keyspace.arena.usedBytes - emptyBytes) / databases.length;
    return { rig, countOf: (usedBytes) => Math.round((usedBytes - emptyBytes) / eachBytes) };
  }

  it('are kept once for each snapshot and database', () => {
    const { rig, countOf } = rigWith([0, 1]);
    const peakBytes = peakOver(rig, (round) => {
      if (round < 2) openSnapshot(rig, `snapshot${round}`);
      for (const db of [0, 1]) execute(rig, refill, db);
    });
    expect(countOf(peakBytes)).toBe(2 + 2 * 2);
  });

  it('do not pile up while snapshots follow each other', () => {
    const { rig, countOf } = rigWith([0]);
    const peakBytes = peakOver(rig, (round) => {
      openSnapshot(rig, `snapshot${round}`);
      execute(rig, refill);
      rig.taps.close(`snapshot${round}`);
      rig.shard.takeOver();
    });
    expect(countOf(peakBytes)).toBe(2);
  });
});

it('elements that are removed from a vector set stay only until the search ends, though the next one waits', () => {
  // Each part of a search takes a whole step.
  const clock = new Clock();
  let nowMs = 1_700_000_000_000;
  clock.now = () => (nowMs += 10);
  const rig = new ShardRig(false, undefined, clock);
  const { arena } = rig.keyspace;
  const elementBytes = 20_000;
  const addLarge = addVector(-1, ` SETATTR {"a":"${'x'.repeat(elementBytes)}"}`);
  execute(
    rig,
    times(500, (i) => addVector(i)),
  );
  const filledBytes = arena.usedBytes;
  for (let run = 0; run < roundCount; run++) {
    rig.request(['VSIM k VALUES 2 1 1 TRUTH'], { connection: 1 + run, flags: RequestFlag.long });
  }
  rig.drain();
  let peakBytes = 0;
  for (let answered = 0; answered < roundCount;) {
    rig.workers[0]!.step(() => rig.shard.long.goOn());
    answered += rig.take().length;
    execute(rig, [addLarge, 'VREM k e-1']);
    peakBytes = Math.max(peakBytes, arena.usedBytes);
  }
  // A search through 500 elements has four parts.
  expect(peakBytes - filledBytes).toBeGreaterThan(2 * elementBytes);
  expect(peakBytes - filledBytes).toBeLessThan(6 * elementBytes);
  expect(arena.usedBytes - filledBytes).toBeLessThan(elementBytes);
});

it('the walk of an AOF rewrite ends, though a client adds keys and the lock is never free', () => {
  const rig = new ShardRig();
  let written = 0;
  const write = (count: number): void => {
    execute(
      rig,
      times(count, () => `SET k${written++} v`),
    );
  };
  const keyCount = 1000;
  write(keyCount);
  const log = openSnapshot(rig, 'rewrite');
  // The scheduler has locks of its own, which it gets only by waiting. Each look at its clock takes 1 µs.
  const control = Control.create(1);
  control.locks.tryLock = () => false;
  let nowMs = 1000;
  const shard = { index: 0, enter() {}, leave() {}, release: () => control.locks.unlock(0) };
  const walk: Job = { restMs: () => 0, run: (step) => rig.taps.step(step) };
  const background = new Background(shard, [walk], control, { uptimeMs: () => (nowMs += 0.001) });
  for (let added = 0; added < 3 * keyCount && !isWalkOver(log); added += 10) {
    write(10);
    nowMs += background.step();
  }
  expect([isWalkOver(log), log.isLost]).toEqual([true, false]);
});

it('each size class stays within its peak, though every slab keeps values and nothing is compacted', () => {
  const rig = new ShardRig();
  const { arena } = rig.keyspace;
  const sizes = [1000, 3000, 5000];
  let missingCount = 200;
  const reservedBytes = times(roundCount, (round) => {
    const keys = times(missingCount, (i) => `{k}${round}:${i}`);
    const removed = keys.filter((_, i) => i % 10 !== 0);
    for (const size of sizes) {
      const writes = keys.map((key) => `SETRANGE ${key}:${size} ${size} x`);
      execute(rig, writes);
    }
    const filledBytes = arena.reservedBytes;
    for (const size of sizes) execute(rig, [`DEL ${removed.map((key) => `${key}:${size}`).join(' ')}`]);
    missingCount = removed.length;
    return filledBytes;
  });
  expect(arena.fragmentedBytes).toBeGreaterThan(0);
  expect(Math.max(...reservedBytes)).toBe(reservedBytes[0]);
});
