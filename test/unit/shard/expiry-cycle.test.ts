import { describe, expect, it, vi } from 'vitest';
import { Clock } from '../../../src/base/clock.ts';
import { Random } from '../../../src/base/random.ts';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting, SlotMark } from '../../../src/channel/control.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { fieldsClass, KeyEvent } from '../../../src/effects/key-events.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { ExpiryCycle } from '../../../src/shard/expiry-cycle.ts';
import { AddressList } from '../../../src/structures/address-list.ts';
import { sized } from '../../support/long-run.ts';
import { ShardRig } from './shard-rig.ts';
import { stepOf } from './steps.ts';

/** A clock that moves when told to. */
class TestClock extends Clock {
  ms = 1_700_000_000_000;
  upMs = 0;

  override now(): number {
    return this.ms;
  }

  override uptimeMs(): number {
    return this.upMs;
  }
}

type Cycle = ReturnType<typeof cycleOf>;

function cycleOf(rig: ShardRig, clock: TestClock) {
  const cycle = new ExpiryCycle(rig.shard.call, rig.keyspace, rig.control, rig.stats, clock);
  return { isDue: (restMs: number) => cycle.isDue(restMs), run: (ms: number) => cycle.run(stepOf(clock, ms)) };
}

function open(effectsOn = false): { rig: ShardRig; clock: TestClock; cycle: Cycle } {
  const rig = new ShardRig(effectsOn);
  const clock = new TestClock();
  rig.control.settings[Setting.activeExpire] = 1;
  return { rig, clock, cycle: cycleOf(rig, clock) };
}

function fill(rig: ShardRig, count: number, atMs: number, db = 0, prefix = 'key:'): void {
  for (let i = 0; i < count; i += 100) {
    rig.request(Array.from({ length: 100 }, (_, j) => `SET ${prefix}${i + j} v`), { db });
    rig.request(Array.from({ length: 100 }, (_, j) => `PEXPIREAT ${prefix}${i + j} ${atMs}`), { db });
    rig.drain();
    rig.take();
  }
}

const budgetMs = 2.5;
const far = 4_000_000_000_000;

/** Makes a hash of `count` fields, of which the first `expiring` expire at the far time. */
function fillHash(rig: ShardRig, key: string, count: number, expiring: number): void {
  const names = Array.from({ length: count }, (_, i) => `f:${String(i).padStart(4, '0')}`);
  for (let i = 0; i < count; i += 100) {
    rig.request([`HSET ${key} ${names.slice(i, i + 100).map((name) => `${name} v`).join(' ')}`]);
    const some = names.slice(i, Math.min(i + 100, expiring));
    if (some.length > 0) rig.request([`HPEXPIREAT ${key} ${far} FIELDS ${some.length} ${some.join(' ')}`]);
    rig.drain();
    rig.take();
  }
}

/** Returns the earliest time of a database, by a look at every key. */
function earliestOf(keyspace: Keyspace, db: number): number {
  const found = new AddressList();
  for (let slot = keyspace.nextUsedSlot(db, 0); slot >= 0; slot = keyspace.nextUsedSlot(db, slot + 1)) {
    for (let position = 0; position < 2 ** 32;) position = keyspace.scanSlot(db, slot, position, found);
  }
  return Math.min(...Array.from({ length: found.length }, (_, i) => keyspace.dueTimes.timeOf(found.at(i))));
}

describe('ExpiryCycle', () => {
  it('removes keys whose time is over, in every database, and leaves the others', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 500, far);
    fill(rig, 300, far + 1, 3);
    cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(0)).toBe(500);
    clock.ms = far;
    cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(0)).toBe(0);
    expect(rig.keyspace.keyCount(3)).toBe(300);
    clock.ms = far + 1;
    cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(3)).toBe(0);
    expect(rig.stats.get(Counter.expiredKeys)).toBe(800);
  });

  it.each(['key:', '{tag}'])('looks at few keys %s* for one that is due, and at none while none is', (prefix) => {
    const { rig, clock, cycle } = open();
    fill(rig, 5000, far + 86_400_000, 0, prefix);
    const scans = vi.spyOn(rig.keyspace.table, 'scan');
    const scanCounts = [0, 1, 2].map((i) => {
      rig.request([`PEXPIREAT ${prefix}${i} ${far + i}`]);
      rig.drain();
      clock.ms = far + i;
      scans.mockClear();
      expect([cycle.isDue(0), cycle.run(budgetMs), cycle.isDue(0), rig.keyspace.keyCount(0)]).toEqual([true, true, false, 4999 - i]);
      return scans.mock.calls.length;
    });
    // The first run samples for INFO, and divides a large slot into ranges.
    expect(Math.max(...scanCounts.slice(1))).toBeLessThan(6);
  });

  it('does not walk through a huge slot for its first key that is due', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 17_000, far + 86_400_000, 0, '{tag}');
    rig.request([`PEXPIREAT {tag}7 ${far}`]);
    rig.drain();
    clock.ms = far;
    const scans = vi.spyOn(rig.keyspace.table, 'scan');
    expect([cycle.run(budgetMs), rig.keyspace.keyCount(0)]).toEqual([true, 16_999]);
    expect(scans.mock.calls.length).toBeLessThan(30);
  });

  it('misses nothing while slots grow and shrink, and keys, fields and databases change', () => {
    const { rig, clock, cycle } = open();
    const { keyspace } = rig;
    const emptyBytes = keyspace.arena.usedBytes;
    const random = new Random(1);
    const key = (): string => `{${random.below(2)}}${random.below(1500)}`;
    const time = (): number => clock.ms + 1 + random.below(300);
    const commands = [
      () => [`SET ${key()} v PXAT ${time()}`], () => [`SET ${key()} v`], () => [`PEXPIREAT ${key()} ${time()}`], () => [`RENAME ${key()} ${key()}`],
      (name = key()) => [`HSET ${name} a 1 b 2`, `HPEXPIREAT ${name} ${time()} FIELDS 1 ${'ab'[random.below(2)]}`], () => [`MOVE ${key()} 1`],
    ];
    clock.ms = far;
    for (let round = 1; round <= sized(60, 120); round++) {
      rig.request(Array.from({ length: 80 }, () => commands[random.below(round < 30 ? 1 : commands.length)]!()).flat());
      rig.drain();
      rig.take();
      if (round % 50 === 0) keyspace.swap(0, 1);
      if (round % 35 === 0) keyspace.swapSlot(0, 1, keyspace.nextUsedSlot(0, 0));
      clock.ms += round % 25 === 0 ? 270 : 5;
      cycle.run(budgetMs);
      expect(Math.min(earliestOf(keyspace, 0), earliestOf(keyspace, 1))).toBeGreaterThan(clock.ms);
    }
    expect(rig.stats.get(Counter.activelyExpiredFields)).toBeGreaterThan(100);
    keyspace.unlinkDatabase(0);
    keyspace.flush(1);
    expect(keyspace.arena.usedBytes).toBe(emptyBytes);
  });

  it('comes back to the keys of a slot that was hidden', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 100, far, 0, '{tag}');
    rig.control.slotMarks.fill(SlotMark.hidden);
    clock.ms = far;
    expect([cycle.run(budgetMs), rig.keyspace.keyCount(0)]).toEqual([true, 100]);
    rig.control.slotMarks.fill(0);
    clock.ms += 1000;
    expect([cycle.run(budgetMs), rig.keyspace.keyCount(0)]).toEqual([true, 0]);
  });

  it('tells how long keys with an expiry live on average, by database, and how many it meets too late', () => {
    const { rig, clock, cycle } = open();
    clock.ms = far;
    fill(rig, 100, far + 10_000);
    fill(rig, 300, far + 50_000, 3);
    rig.request(['SET stays v']);
    rig.drain();
    cycle.run(budgetMs);
    expect([0, 1, 3].map((db) => rig.stats.averageTtlMs(db))).toEqual([10_000, 0, 50_000]);
    expect(rig.stats.get(Counter.expiredStalePercent)).toBe(0);
    clock.ms += 10_000;
    clock.upMs += 10_000;
    cycle.run(budgetMs);
    expect(rig.stats.averageTtlMs(3)).toBe(40_000);
    // Half of the sampled keys were stale, and the figure is smoothed.
    expect(rig.stats.get(Counter.expiredStalePercent)).toBeCloseTo(20, -1);
  });

  it('removes nothing while clients are paused', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 100, far);
    clock.ms = far;
    rig.control.settings[Setting.pausedUntilMs] = far + 1;
    cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(0)).toBe(100);
    clock.ms = far + 1;
    cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(0)).toBe(0);
  });

  it('leaves a DEL for each key it removes', () => {
    const { rig, clock, cycle } = open(true);
    fill(rig, 100, far);
    const before = rig.log.written;
    clock.ms = far;
    cycle.run(budgetMs);
    rig.shard.publishEffects();
    const length = 100 * '*2\r\n$3\r\nDEL\r\n$5\r\nkey:0\r\n'.length;
    expect(rig.log.written - before).toBeGreaterThanOrEqual(length);
  });

  it('does nothing while active expiry is off', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 100, far);
    rig.control.settings[Setting.activeExpire] = 0;
    clock.ms = far;
    cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(0)).toBe(100);
  });

  it('stops at its budget and goes on where it was', () => {
    const { rig, cycle, clock } = open();
    fill(rig, 1000, far);
    clock.ms = far;
    // Every reading of the clock costs a millisecond now.
    clock.uptimeMs = () => (clock.upMs += 1);
    cycle.run(budgetMs);
    const left = rig.keyspace.keyCount(0);
    expect(left).toBeGreaterThan(0);
    expect(left).toBeLessThan(1000);
    for (let runs = 0; runs < 100 && rig.keyspace.keyCount(0) > 0; runs++) cycle.run(budgetMs);
    expect(rig.keyspace.keyCount(0)).toBe(0);
  });

  it('removes fields whose time is over, and hashes that have no others', () => {
    const { rig, clock, cycle } = open(true);
    fillHash(rig, 'small', 10, 4);
    fillHash(rig, 'large', 1500, 1400);
    fillHash(rig, 'gone', 600, 600);
    fillHash(rig, 'other', 20, 0);
    expect([rig.keyspace.expiringFieldsCount(0), rig.keyspace.keyCount(0)]).toEqual([3, 4]);
    cycle.run(budgetMs);
    expect(rig.stats.get(Counter.expiredFields)).toBe(0);
    clock.ms = far;
    const before = rig.log.written;
    cycle.run(budgetMs);
    expect([rig.keyspace.expiringFieldsCount(0), rig.keyspace.keyCount(0), rig.stats.get(Counter.expiredFields)]).toEqual([0, 3, 4 + 1400 + 600]);
    rig.request(['HLEN small', 'HLEN large', 'EXISTS gone', 'HLEN other']);
    rig.drain();
    expect(rig.take().map(({ text }) => text).join('')).toBe(':6\r\n:100\r\n:0\r\n:20\r\n');
    rig.shard.publishEffects();
    expect(rig.log.written - before).toBeGreaterThan(1404 * '$6\r\nf:0000\r\n'.length);
  });

  it('stops at its budget among the fields of one hash and goes on there', () => {
    const { rig, cycle, clock } = open();
    fillHash(rig, 'large', 5000, 4900);
    clock.ms = far;
    clock.uptimeMs = () => (clock.upMs += 1);
    cycle.run(budgetMs);
    const removed = rig.stats.get(Counter.expiredFields);
    expect(removed).toBeGreaterThan(0);
    expect(removed).toBeLessThan(4900);
    let runs = 1;
    for (; runs < 200 && rig.keyspace.expiringFieldsCount(0) > 0; runs++) cycle.run(budgetMs);
    expect(rig.stats.get(Counter.expiredFields)).toBe(4900);
    expect(runs).toBeLessThan(60);
  });

  it('takes a large hash apart whose fields are all over if subscribers want to know them', () => {
    const { rig, cycle, clock } = open();
    fillHash(rig, 'large', 2500, 2500);
    rig.control.settings[Setting.eventClasses] = KeyEvent.hexpired.classes | fieldsClass;
    rig.control.audience.setInterest(Interest.keyEvents, 0, true);
    clock.ms = far;
    clock.uptimeMs = () => (clock.upMs += 3);
    const left: number[] = [];
    for (let runs = 0; runs < 3; runs++) {
      cycle.run(budgetMs);
      left.push(2500 - rig.stats.get(Counter.expiredFields));
    }
    expect(left).toEqual([1500, 500, 0]);
    expect(rig.keyspace.keyCount(0)).toBe(0);
  });

  it('is not due for a thread while another has been done with the shard lately', () => {
    const { rig, cycle, clock } = open();
    fill(rig, 100, far);
    cycleOf(rig, clock).run(budgetMs);
    clock.ms = far;
    clock.upMs += 74;
    expect(cycle.isDue(75)).toBe(false);
    clock.upMs += 1;
    expect(cycle.isDue(75)).toBe(true);
  });
});
