/** Tests when the door executes on a sleeping shard itself, and when it leaves that to the shard's thread. */
import { beforeEach, describe, expect, it } from 'vitest';
import { Control } from '../../../../src/channel/control.ts';
import { EffectLog } from '../../../../src/effects/effect-log.ts';
import { LogControl } from '../../../../src/effects/log-control.ts';
import { Ring } from '../../../../src/channel/ring.ts';
import type { ShardLink } from '../../../../src/door/shards/shard-link.ts';
import { ShardLinks } from '../../../../src/door/shards/shard-links.ts';
import { type Loan, LoanEnd } from '../../../../src/shard/loan.ts';
import { RunsAside } from '../../../../src/shard/runs-aside.ts';
import type { Shard } from '../../../../src/shard/shard.ts';

const asleepWord = 2 * 16 + 1;

let control: Control;
let effects: EffectLog;
let links: ShardLinks;
let drains: number;
let loan: Pick<Loan, 'end' | 'tookMs' | 'commands' | 'serialScripts'>;
let hasRoomForReplicas: boolean;

beforeEach(() => {
  control = Control.create(1);
  Atomics.store(control.i32, asleepWord, 1);
  effects = EffectLog.create(8 * 1024 * 1024, LogControl.create('no'));
  drains = 0;
  loan = { end: LoanEnd.done, tookMs: 0.01, commands: 1, serialScripts: 0 };
  hasRoomForReplicas = true;
  const own = {
    takeOver: () => undefined,
    drain: () => { drains++; },
    loan,
    hasRoomForReplicas: () => hasRoomForReplicas,
  } as unknown as Shard;
  const link = { requests: Ring.create(4096), replies: Ring.create(4096), effects, aside: new RunsAside(RunsAside.memory(), control) } as unknown as ShardLink;
  links = new ShardLinks([link], control, undefined, [own]);
});

/** Returns whether the door executes a batch of so many quick commands itself. */
function executes(commands: number): boolean {
  const before = drains;
  links.written(0, commands);
  links.publish();
  Atomics.store(control.i32, asleepWord, 1);
  return drains > before;
}

describe('the door', () => {
  it('executes a few quick commands, and neither many nor slow ones', () => {
    expect([executes(1), executes(30), executes(1025), executes(Infinity)]).toEqual([true, true, false, false]);
  });

  it('leaves a shard that is awake to its thread', () => {
    Atomics.store(control.i32, asleepWord, 0);
    expect(executes(1)).toBe(false);
  });

  it('leaves a shard to its thread for a while when batches take long on average, and tries again', () => {
    loan.tookMs = 5;
    expect(executes(1)).toBe(true);
    loan.tookMs = 0.01;
    expect(executes(1)).toBe(true);
    loan.tookMs = 5;
    const outcomes = Array.from({ length: 200 }, () => executes(1));
    const first = outcomes.indexOf(false);
    expect(first).toBeGreaterThan(0);
    expect(outcomes.slice(first, first + 100)).toEqual(Array.from({ length: 100 }, () => false));
    expect(outcomes[first + 100]).toBe(true);
  });

  it('judges scripts that hold every shard by the time of each', () => {
    Object.assign(loan, { tookMs: 5, serialScripts: 20 });
    expect(Array.from({ length: 50 }, () => executes(20))).not.toContain(false);
    loan.serialScripts = 2;
    expect(Array.from({ length: 50 }, () => executes(2))).toContain(false);
  });

  it('goes on after a pause, unless a slow command has come meanwhile', () => {
    loan.end = LoanEnd.paused;
    expect([executes(5), links.hasNews]).toEqual([true, true]);
    links.publish();
    expect(drains).toBe(2);
    expect([executes(Infinity), links.hasNews]).toEqual([false, false]);
  });

  it('leaves to the thread what was too much to read, and the shard for a while', () => {
    loan.end = LoanEnd.tooMuch;
    expect(executes(1)).toBe(true);
    loan.end = LoanEnd.done;
    expect(Array.from({ length: 101 }, () => executes(1))).toEqual([...Array.from({ length: 100 }, () => false), true]);
  });

  it('never executes while what replicas are to be sent could fill its ring', () => {
    hasRoomForReplicas = false;
    expect(executes(1)).toBe(false);
  });

  it('never executes while the shard writes into a tap, in which only the door could make room', () => {
    effects.setTapped(true);
    expect(executes(1)).toBe(false);
    effects.setTapped(false);
    expect(executes(1)).toBe(true);
  });

  it('lets shards begin after some clients, or after one that sends much, and not for each pipeline', () => {
    const readsUntilPublication = (records: number): number => {
      for (let reads = 1; ; reads++) {
        for (let i = 0; i < records; i++) links.written(0, 1);
        if (links.publishSoon()) return reads;
      }
    };
    expect([1, 7, 30, 100].map(readsUntilPublication)).toEqual([8, 8, 3, 1]);
    expect(links.publishSoon()).toBe(false);
  });
});
