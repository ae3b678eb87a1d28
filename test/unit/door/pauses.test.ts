/** The sum of all pauses, against a naive model too that keeps a list of what was asked for. */
import { describe, expect, it, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { type PauseReason, pauseReasons, Pauses } from '../../../src/door/pauses.ts';
import { roundsOf } from '../../support/long-run.ts';

const reasons = Object.keys(pauseReasons) as PauseReason[];
const writes = { untilMs: 1000, holdsAll: false };

describe('pauses', () => {
  it.each(reasons)('for %s last until their time is over', (reason) => {
    const pauses = new Pauses();
    pauses.begin(reason, writes, 0);
    expect(pauses.view(400)).toEqual({ reason: pauseReasons[reason], holds: 'write', leftMs: 600 });
    expect(pauses.nextEndMs).toBe(1000);
    expect(pauses.view(1000)).toEqual({ reason: 'none', holds: 'none', leftMs: 0 });
    pauses.update(1000);
    expect(pauses).toMatchObject({ writesUntilMs: 0, allUntilMs: 0, nextEndMs: Infinity });
  });

  it('for the same reason only get longer and stricter while they last', () => {
    const pauses = new Pauses();
    pauses.begin('client', { untilMs: 5000, holdsAll: true }, 0);
    pauses.begin('client', writes, 0);
    expect(pauses).toMatchObject({ writesUntilMs: 5000, allUntilMs: 5000 });
    pauses.begin('client', { untilMs: 6000, holdsAll: false }, 5000);
    expect(pauses).toMatchObject({ writesUntilMs: 6000, allUntilMs: 0 });
  });

  it('for one reason neither end, nor prolong, nor widen another', () => {
    const pauses = new Pauses();
    pauses.begin('failover', { untilMs: Infinity, holdsAll: false }, 0);
    pauses.begin('client', { untilMs: 100, holdsAll: true }, 0);
    expect(pauses).toMatchObject({ writesUntilMs: Infinity, allUntilMs: 100, nextEndMs: 100 });
    expect(pauses.view(0)).toEqual({ reason: 'client_pause', holds: 'all', leftMs: 100 });
    pauses.end('client', 50);
    expect(pauses).toMatchObject({ writesUntilMs: Infinity, allUntilMs: 0 });
    expect(pauses.view(50)).toEqual({ reason: 'failover_in_progress', holds: 'write', leftMs: Infinity });
    pauses.end('failover', 50);
    expect(pauses.writesUntilMs).toBe(0);
  });
});

test.each([1, 2, 3, 4, 5])('hold what a naive model holds, in whatever order they begin and end (seed %i)', (seed) => {
  const random = new Random(seed);
  const pauses = new Pauses();
  let asked: { reason: PauseReason; untilMs: number; holdsAll: boolean }[] = [];
  let nowMs = 0;
  for (let step = 0; step < roundsOf(2000); step++) {
    nowMs += random.below(3) === 0 ? random.below(40) : 0;
    const reason = reasons[random.below(reasons.length)]!;
    // What was asked for counts while any pause for the same reason has lasted without a gap.
    asked = asked.filter((one) => asked.some(({ reason: other, untilMs }) => other === one.reason && untilMs > nowMs));
    if (random.below(3) === 0) {
      pauses.end(reason, nowMs);
      asked = asked.filter((one) => one.reason !== reason);
    } else {
      const pause = { untilMs: random.below(5) === 0 ? Infinity : nowMs + random.below(50), holdsAll: random.below(2) === 0 };
      pauses.begin(reason, pause, nowMs);
      if (pause.untilMs > nowMs || asked.some((one) => one.reason === reason)) asked.push({ reason, ...pause });
    }
    const endOf = (wanted: PauseReason): number => Math.max(0, ...asked.filter((one) => one.reason === wanted).map(({ untilMs }) => untilMs));
    const allUntilMs = Math.max(0, ...asked.filter(({ holdsAll }) => holdsAll).map((one) => endOf(one.reason)));
    expect([pauses.writesUntilMs, pauses.allUntilMs]).toEqual([Math.max(0, ...asked.map(({ untilMs }) => untilMs)), allUntilMs]);
    expect(pauses.view(nowMs).holds).toBe(allUntilMs > nowMs ? 'all' : pauses.writesUntilMs > nowMs ? 'write' : 'none');
  }
});
