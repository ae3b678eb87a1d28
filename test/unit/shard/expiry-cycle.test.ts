import { describe, expect, it, vi } from 'vitest';
import { Clock } from '../../../src/base/clock.ts';
import { Interest } from '../../../src/channel/audience.ts';
import { Setting } from '../../../src/channel/control.ts';
import { Counter } from '../../../src/channel/shard-stats.ts';
import { fieldsClass, KeyEvent } from '../../../src/effects/key-events.ts';
import { ExpiryCycle } from '../../../src/shard/expiry-cycle.ts';
import { ShardRig } from './shard-rig.ts';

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

function open(effectsOn = false): { rig: ShardRig; clock: TestClock; cycle: ExpiryCycle } {
  const rig = new ShardRig(effectsOn);
  const clock = new TestClock();
  rig.control.settings[Setting.activeExpire] = 1;
  rig.control.settings[Setting.activeExpireEffort] = 1;
  return { rig, clock, cycle: new ExpiryCycle(rig.shard.call, rig.keyspace, rig.control, rig.stats, clock) };
}

function fill(rig: ShardRig, count: number, atMs: number, db = 0): void {
  for (let i = 0; i < count; i += 100) {
    rig.request(Array.from({ length: 100 }, (_, j) => `SET key:${i + j} v`), { db });
    rig.request(Array.from({ length: 100 }, (_, j) => `PEXPIREAT key:${i + j} ${atMs}`), { db });
    rig.drain();
    rig.take();
  }
}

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

describe('ExpiryCycle', () => {
  it('removes keys whose time is over, in every database, and leaves the others', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 500, far);
    fill(rig, 300, far + 1, 3);
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(500);
    clock.ms = far;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(0);
    expect(rig.keyspace.keyCount(3)).toBe(300);
    clock.ms = far + 1;
    cycle.run();
    expect(rig.keyspace.keyCount(3)).toBe(0);
    expect(rig.stats.get(Counter.expiredKeys)).toBe(800);
  });

  it('leaves a database alone for a while after a long round in which nothing was over', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 500, far + 1);
    fill(rig, 100, far);
    vi.spyOn(clock, 'uptimeMs').mockImplementation(() => clock.upMs++);
    cycle.run();
    clock.ms = far;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(500);
    clock.upMs += 1000;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(400);
  });

  it.each([
    ['keys', (rig: ShardRig) => fill(rig, 500, far)],
    ['hashes with all their fields', (rig: ShardRig) => { for (let i = 0; i < 20; i++) fillHash(rig, `hash:${i}`, 10, 10); }],
  ])('does not leave a database alone in which many %s are over at once', (_, fillWith) => {
    const { rig, clock, cycle } = open();
    fillWith(rig);
    vi.spyOn(clock, 'uptimeMs').mockImplementation(() => clock.upMs++);
    cycle.run();
    clock.ms = far;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(0);
  });

  it('tells how long keys with an expiry live on average, by database, and how many it meets too late', () => {
    const { rig, clock, cycle } = open();
    clock.ms = far;
    fill(rig, 100, far + 10_000);
    fill(rig, 300, far + 50_000, 3);
    rig.request(['SET stays v']);
    rig.drain();
    cycle.run();
    expect([0, 1, 3].map((db) => rig.stats.averageTtlMs(db))).toEqual([10_000, 0, 50_000]);
    expect(rig.stats.get(Counter.expiredStalePercent)).toBe(0);
    clock.ms += 10_000;
    cycle.run();
    expect(rig.stats.averageTtlMs(3)).toBe(40_000);
    // A quarter of the keys that the cycle has met were stale, and the figure is smoothed over twenty runs.
    expect(rig.stats.get(Counter.expiredStalePercent)).toBeCloseTo(25 / 20);
  });

  it('removes nothing while clients are paused', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 100, far);
    clock.ms = far;
    rig.control.settings[Setting.pausedUntilMs] = far + 1;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(100);
    clock.ms = far + 1;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(0);
  });

  it('leaves a DEL for each key it removes', () => {
    const { rig, clock, cycle } = open(true);
    fill(rig, 100, far);
    const before = rig.log.written;
    clock.ms = far;
    cycle.run();
    rig.shard.publishEffects();
    const length = 100 * '*2\r\n$3\r\nDEL\r\n$5\r\nkey:0\r\n'.length;
    expect(rig.log.written - before).toBeGreaterThanOrEqual(length);
  });

  it('does nothing while active expiry is off', () => {
    const { rig, clock, cycle } = open();
    fill(rig, 100, far);
    rig.control.settings[Setting.activeExpire] = 0;
    clock.ms = far;
    cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(100);
  });

  it('stops at its budget and goes on where it was', () => {
    const { rig, cycle, clock } = open();
    fill(rig, 1000, far);
    clock.ms = far;
    // Every reading of the clock costs a millisecond now.
    const { now } = clock;
    clock.now = () => (clock.ms += 1);
    cycle.run();
    const left = rig.keyspace.keyCount(0);
    expect(left).toBeGreaterThan(0);
    expect(left).toBeLessThan(1000);
    for (let runs = 0; runs < 100 && rig.keyspace.keyCount(0) > 0; runs++) cycle.run();
    expect(rig.keyspace.keyCount(0)).toBe(0);
    clock.now = now;
  });

  it('removes fields whose time is over, and hashes that have no others', () => {
    const { rig, clock, cycle } = open(true);
    fillHash(rig, 'small', 10, 4);
    fillHash(rig, 'large', 1500, 1400);
    fillHash(rig, 'gone', 600, 600);
    fillHash(rig, 'other', 20, 0);
    expect([rig.keyspace.expiringFieldsCount(0), rig.keyspace.keyCount(0)]).toEqual([3, 4]);
    cycle.run();
    expect(rig.stats.get(Counter.expiredFields)).toBe(0);
    clock.ms = far;
    const before = rig.log.written;
    cycle.run();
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
    const { now } = clock;
    clock.now = () => (clock.ms += 1);
    cycle.run();
    const removed = rig.stats.get(Counter.expiredFields);
    expect(removed).toBeGreaterThan(0);
    expect(removed).toBeLessThan(4900);
    let runs = 1;
    for (; runs < 200 && rig.keyspace.expiringFieldsCount(0) > 0; runs++) cycle.run();
    expect(rig.stats.get(Counter.expiredFields)).toBe(4900);
    expect(runs).toBeLessThan(60);
    clock.now = now;
  });

  it('takes a large hash apart whose fields are all over if subscribers want to know them', () => {
    const { rig, cycle, clock } = open();
    fillHash(rig, 'large', 2500, 2500);
    rig.control.settings[Setting.eventClasses] = KeyEvent.hexpired.classes | fieldsClass;
    rig.control.audience.setInterest(Interest.keyEvents, 0, true);
    clock.ms = far;
    const { now } = clock;
    clock.now = () => (clock.ms += 3);
    const left: number[] = [];
    for (let runs = 0; runs < 3; runs++) {
      cycle.run();
      left.push(2500 - rig.stats.get(Counter.expiredFields));
    }
    expect(left).toEqual([1500, 500, 0]);
    expect(rig.keyspace.keyCount(0)).toBe(0);
    clock.now = now;
  });

  it('is due once every 100 ms, also while a test has the time stand still', () => {
    const { cycle, clock } = open();
    cycle.run();
    expect(cycle.isDue).toBe(false);
    clock.upMs += 99;
    expect(cycle.isDue).toBe(false);
    clock.upMs += 1;
    expect(cycle.isDue).toBe(true);
  });
});
