/** Shards write in turns that are drawn by lot; what comes out has the order of the sequence. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { EffectWriter } from '../../../src/effects/effect-writer.ts';
import { LogControl } from '../../../src/effects/log-control.ts';
import { MarkRing } from '../../../src/effects/mark-ring.ts';
import { StreamLog } from '../../../src/effects/stream-log.ts';
import { BatchOrder } from '../../../src/replication/batch-order.ts';
import { StreamMerger } from '../../../src/replication/stream-merger.ts';
import { longOnly } from '../../support/long-run.ts';

const reader = { published() {}, interrupt() {} };

class Rig {
  readonly logs: readonly StreamLog[];
  readonly writers: readonly EffectWriter[];
  readonly moments: number[] = [];
  readonly merger: StreamMerger;
  readonly doorLog = StreamLog.create(1 << 20, LogControl.create(), reader);
  readonly order: BatchOrder;
  text = '';
  appendCount = 0;
  constructor(shardCount: number, capacityBytes = 4096) {
    this.logs = Array.from({ length: shardCount }, () => StreamLog.create(capacityBytes, LogControl.create(), reader));
    this.writers = this.logs.map(({ log }) => new EffectWriter(log));
    this.order = new BatchOrder(this.logs, this.doorLog);
    this.merger = new StreamMerger(this.logs, [this.doorLog], {
      db: -1,
      append: (source, offset, length) => {
        this.text += Buffer.from(source.subarray(offset, offset + length)).toString('latin1');
        this.appendCount++;
      },
      moment: (moment) => { this.moments.push(moment, this.commands().length); },
    });
    for (const { log } of this.logs) log.onFull = () => this.pump();
  }

  pump(horizon = Infinity): void {
    this.merger.pump(() => horizon);
  }

  write(shard: number, db: number, word: string): void {
    this.writers[shard]!.command(db, 'DEL', 1);
    this.writers[shard]!.text(word);
  }

  /** Returns the commands of the stream as words, each key with the database in which a reader would put it. */
  commands(): string[] {
    const found: string[] = [];
    let db = 'none';
    const parts = this.text.split(/(?=\*\d+\r\n)/).filter((part) => part !== '');
    for (const part of parts) {
      const [name, key] = part.split('\r\n').slice(1).filter((_, i) => i % 2 === 1);
      if (name === 'SELECT') db = key!;
      else found.push(key === undefined ? name! : `${db}:${key}`);
    }
    return found;
  }
}

describe('a merged stream', () => {
  it.each([1, 2, ...longOnly(3, 4, 5)])('has batches in the order of their places and runs, whichever shard comes first (seed %i)', (seed) => {
    const random = new Random(seed);
    const rig = new Rig(3);
    const runs = Array.from({ length: 600 }, (_, i) => ({ place: 1 + Math.floor(i / 4), run: (2 ** 31 - 302 + i) | 0, shard: random.below(3), db: random.below(3) }));
    const left = [...runs];
    while (left.length > 0) {
      const shard = random.below(3);
      const next = left.findIndex((each) => each.shard === shard);
      if (next < 0) continue;
      const { place, run, db } = left.splice(next, 1)[0]!;
      rig.writers[shard]!.beginTransaction();
      for (const word of ['a', 'b']) rig.write(shard, db, `${run}${word}`);
      rig.writers[shard]!.endTransaction();
      rig.logs[shard]!.mark(place, run);
      if (!left.some((each) => each.shard === shard && each.place === place)) rig.logs[shard]!.mark(place, 0);
      if (random.below(5) === 0) rig.pump(left[0]?.place);
    }
    rig.pump();
    expect(rig.commands()).toEqual(runs.flatMap(({ run, db }) => ['MULTI', `${db}:${run}a`, `${db}:${run}b`, 'EXEC']));
  });

  it.each([1, 3, 2000])('has the runs of a large batch in order if their numbers are up to %i apart', (gap) => {
    const random = new Random(gap);
    const rig = new Rig(5, 128 * 1024);
    const words = Array.from({ length: 3000 }, (_, i) => `${i}`.padEnd(i % 500 === 0 ? 2000 : 0, '.'));
    let run = 0;
    for (const word of words) {
      const shard = random.below(5);
      rig.write(shard, 0, word);
      rig.logs[shard]!.mark(1, run += 1 + random.below(gap));
    }
    for (const log of rig.logs) log.mark(1, 0);
    rig.order.add({ place: 1, runs: words.length, shards: [0, 1, 2, 3, 4] });
    rig.pump();
    expect(rig.commands()).toEqual(words.map((word) => `0:${word}`));
    // Numbers that far apart are left to the merger.
    expect(rig.appendCount).toBe(gap === 2000 ? words.length : 1);
  });

  it.each([1, 2, ...longOnly(3, 4, 5, 6)])('is the same whichever batches the door puts in order, in logs that wrap around and get full (seed %i)', (seed) => {
    const random = new Random(seed);
    const rig = new Rig(3, seed % 2 === 0 ? 2048 : 16 * 1024);
    const written: string[] = [];
    for (const [shard, { log }] of rig.logs.entries()) log.onFull = () => rig.merger.makeRoom(shard);
    const write = (shard: number, place: number, run: number): void => {
      const db = random.below(8) === 0 ? random.below(3) : 0;
      rig.write(shard, db, `${written.length}`);
      rig.logs[shard]!.mark(place, run);
      written.push(`${db}:${written.length}`);
    };
    for (let place = 1, run = 2 ** 31 - 1000; place <= 300; place++) {
      const runs = 10 + random.below(60);
      const shardCount = 2 + random.below(2);
      for (let i = 0; i < runs; i++) write(random.below(shardCount), place, run = (run + 1) | 0);
      for (const log of rig.logs) log.mark(place, 0);
      if (random.below(3) === 0) write(random.below(3), place + 0.5, 0);
      if (random.below(3) === 0) rig.pump(place);
      if (random.below(5) > 0) rig.order.add({ place, runs, shards: [2, 0, 1] });
      if (random.below(3) === 0) rig.pump();
    }
    rig.pump();
    expect(rig.commands()).toEqual(written);
    expect(rig.doorLog.published).toBeGreaterThan(10);
  });

  it('frees the marks of a log behind a horizon, so that its writer never waits for that', () => {
    const rig = new Rig(2, 1 << 20);
    const written: string[] = [];
    rig.logs[1]!.log.onFull = () => {
      rig.merger.makeRoom(1);
      expect(rig.logs[1]!.markCount).toBe(0);
    };
    for (let place = 2; place < 40_000; place++) {
      rig.write(1, place % 3, `${place}`);
      rig.logs[1]!.mark(place, 0);
      written.push(`${place % 3}:${place}`);
      if (place === 20_000) {
        rig.write(0, 0, 'slow');
        rig.logs[0]!.mark(1, 0);
      }
      if (place % 10_000 === 0) rig.pump(place < 20_000 ? 1 : place / 2);
    }
    rig.pump();
    expect(rig.commands()).toEqual(['0:slow', ...written]);
  });

  it.each([0, 1, 2, 3, 5, 8])('leaves a batch to the merger if its marks are overwritten at read %i', (readCount) => {
    const rig = new Rig(2, 1 << 20);
    const written: string[] = [];
    const write = (shard: number, place: number, run: number): void => {
      rig.write(shard, 0, 'k'.repeat(place % 7) + written.length);
      rig.logs[shard]!.mark(place, run);
      written.push(`0:${'k'.repeat(place % 7)}${written.length}`);
    };
    for (let run = 1; run <= 20; run++) write(run % 2, 1, run);
    for (const log of rig.logs) log.mark(1, 0);
    const { marks } = rig.logs[1]!;
    let readsLeft = readCount;
    marks.positionAt = (mark) => {
      if (readsLeft-- === 0) for (let place = 2; place < 10_000; place++) write(1, place, 0);
      return MarkRing.prototype.positionAt.call(marks, mark);
    };
    rig.logs[1]!.log.onFull = () => rig.merger.makeRoom(1);
    rig.order.add({ place: 1, runs: 20, shards: [0, 1] });
    expect([readsLeft < 0, rig.doorLog.published]).toEqual([true, 0]);
    rig.pump();
    expect(rig.commands()).toEqual(written);
  });

  it('ends before the horizon', () => {
    const rig = new Rig(2);
    for (const place of [1, 2, 3]) {
      rig.write(place % 2, 0, `${place}`);
      rig.logs[place % 2]!.mark(place, 0);
    }
    rig.pump(2);
    expect(rig.commands()).toEqual(['0:1']);
    rig.pump();
    expect(rig.commands()).toEqual(['0:1', '0:2', '0:3']);
  });

  it('keeps the order of marks that are set while it looks from one log to the next', () => {
    const rig = new Rig(2);
    const second = rig.logs[1]!;
    Object.defineProperty(second, 'publishedSince', {
      configurable: true,
      value: () => {
        Reflect.deleteProperty(second, 'publishedSince');
        for (const shard of [0, 1]) {
          rig.write(shard, 0, `${shard}`);
          rig.logs[shard]!.mark(shard + 1, 0);
        }
        return second.published;
      },
    });
    rig.pump();
    expect(rig.commands()).toEqual(['0:0', '0:1']);
  });

  it('tells where a moment is', () => {
    const rig = new Rig(2);
    rig.write(0, 0, 'before');
    rig.logs[0]!.mark(1, 0);
    rig.logs[0]!.markMoment(3.5, -1);
    rig.write(0, 0, 'behind');
    rig.logs[0]!.mark(4, 0);
    rig.pump();
    expect(rig.moments).toEqual([]);
    rig.write(1, 0, 'before too');
    rig.logs[1]!.mark(2, 0);
    rig.logs[1]!.markMoment(3.5, -1);
    rig.pump();
    expect(rig.moments).toEqual([-1, 2]);
    expect(rig.commands()).toEqual(['0:before', '0:before too', '0:behind']);
  });

  it('takes transactions that are larger than a log', () => {
    const rig = new Rig(2);
    rig.write(1, 2, 'first');
    rig.logs[1]!.mark(1, 0);
    rig.writers[0]!.beginTransaction();
    for (let i = 0; i < 1000; i++) rig.write(0, 1, `key-${i}`);
    rig.writers[0]!.endTransaction();
    rig.logs[0]!.mark(2, 0);
    rig.write(1, 2, 'last');
    rig.logs[1]!.mark(3, 0);
    rig.pump();
    expect(rig.commands()).toEqual(['2:first', 'MULTI', ...Array.from({ length: 1000 }, (_, i) => `1:key-${i}`), 'EXEC', '2:last']);
  });

  it('has room made in the middle of what is written, whatever is there already', () => {
    const rig = new Rig(2);
    const written: string[] = [];
    for (const [shard, { log }] of rig.logs.entries()) log.onFull = () => rig.merger.makeRoom(shard);
    for (let i = 0; i < 1000; i++) {
      rig.write(0, i % 3, `key-${i}`);
      written.push(`${i % 3}:key-${i}`);
      if (i % 7 === 0) rig.logs[0]!.mark(i + 1, 0);
      if (i % 300 === 0) rig.pump();
    }
    expect(rig.commands().length).toBeLessThan(1000);
    rig.logs[0]!.mark(1001, 0);
    rig.pump();
    expect(rig.commands()).toEqual(written);
  });
});
