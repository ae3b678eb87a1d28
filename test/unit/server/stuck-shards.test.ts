import { expect, test, vi } from 'vitest';
import { awake, setSleeper, Sleep, sleep, StateWord } from '../../../src/base/sleep.ts';
import { Control } from '../../../src/channel/control.ts';
import { StuckShards } from '../../../src/server/threads/stuck-shards.ts';

/** Three shards, a door and two workers. Shard 1 has a part queued, and is parked. */
class Rig {
  readonly control = Control.create(3, 2);
  readonly lines: string[] = [];
  readonly monitor = new StuckShards(this.control, {
    notice: (line) => this.#log(line),
    warning: (line) => this.#log(line),
  });
  readonly door = this.control.figures.sleepWords[1]!;
  readonly worker = this.control.locks.owners.sleepWordsOf(1);
  /** The threads that show signs of life. */
  readonly lively = new Set([this.door, this.worker, this.control.locks.owners.sleepWordsOf(0)]);

  constructor() {
    for (const words of this.lively) words[StateWord.state] = words === this.door ? awake : Sleep.work;
    this.queue(1);
    this.control.locks.tryLockOwn(1);
    this.control.locks.park(1);
  }

  queue(shard: number): void {
    this.control.sequence.push(shard, 1);
  }

  beginStep(shard: number, state: number = awake): void {
    this.control.locks.owners.beginStep(1, shard, 1);
    this.worker[StateWord.state] = state;
  }

  /** Returns the stuck shards after so many seconds. */
  after(seconds: number, each = (): void => {}): readonly number[] {
    for (let i = 0; i < seconds * 10; i++) {
      each();
      for (const words of this.lively) words[StateWord.beats]!++;
      this.monitor.sample();
    }
    return this.monitor.shards;
  }

  #log(line: string): void {
    this.lines.push(line);
  }
}

/** Returns a function that has a thread sleep once, get what it waits for or not, and begin its next sleep. */
function sleeping(words: Int32Array, kind: Sleep, isServed: boolean): () => void {
  const word = new Int32Array(new SharedArrayBuffer(4)).fill(Number(isServed));
  return () => {
    setSleeper({ role: 'worker', words, handOn() {} });
    sleep(kind, word, 0, 0, 0);
    setSleeper(undefined);
    words[StateWord.state] = kind;
  };
}

test('a shard is stuck after five seconds, though others work, and no more once its queue moves', () => {
  const rig = new Rig();
  const { sequence } = rig.control;
  rig.queue(0);
  const workElsewhere = (): void => {
    sequence.pop(0);
    rig.queue(0);
  };
  expect([rig.after(4.5, workElsewhere), rig.after(3, workElsewhere)]).toEqual([[], [1]]);
  expect(rig.lines).toEqual([
    expect.stringMatching(/shard1 has 1 parts queued.* lock exclusive\+slow\+parked.*worker1 waits for work/),
  ]);
  sequence.pop(1);
  expect([rig.after(0.1), rig.lines.length]).toEqual([[], 2]);
});

test('a shard is stuck whose worker keeps waiting for room on another', () => {
  const rig = new Rig();
  rig.control.locks.owners.tryHold(1, 1);
  rig.control.locks.resume(1);
  rig.beginStep(2, Sleep.room);
  expect(rig.after(6, sleeping(rig.worker, Sleep.room, false))).toEqual([1]);
  expect(rig.lines[0]).toMatch(
    /handedOver, owner worker1, calls for a worker.*worker1 on shard2 waits for room in a ring/,
  );
});

const slowThings: Record<string, (rig: Rig) => (() => void) | void> = {
  'a long command on another shard': (rig) => {
    rig.beginStep(2);
    rig.lively.delete(rig.worker);
  },
  'a long script that keeps asking the main thread': (rig) => {
    rig.beginStep(1, Sleep.message);
  },
  'a reply that goes through its ring piece by piece': (rig) => {
    rig.beginStep(1);
    return sleeping(rig.worker, Sleep.room, true);
  },
  'a door that keeps getting room for the stream': (rig) => sleeping(rig.door, Sleep.room, true),
  'a script over several shards that keeps asking the main thread': (rig) => {
    rig.beginStep(2);
    return sleeping(rig.worker, Sleep.message, true);
  },
  'a door in a system call': (rig) => void rig.lively.delete(rig.door),
  'a sleeping worker that gets no processor': (rig) => void rig.lively.delete(rig.worker),
  'a log that waits for the disk': (rig) => rig.beginStep(1, Sleep.logRoom),
  'workers that are busy with other shards': (rig) => {
    rig.control.locks.resume(1);
    rig.beginStep(2);
  },
  'the start of the first worker': (rig) => void (rig.control.locks.owners.sleepWordsOf(0)[StateWord.state] = 0),
  'a long command in steps': ({ control: { locks } }) => {
    locks.countLong(1, false, 1);
    return () => {
      locks.owners.beginStep(1, 1, 1);
      locks.owners.endStep(1, 1, 2);
    };
  },
  'a part that goes on run by run': ({ control: { sequence } }) => {
    return () => sequence.setNext(1, 1, sequence.nextRun(1) + 1);
  },
};

test.each(Object.keys(slowThings))('no shard is stuck behind %s', (name) => {
  const rig = new Rig();
  expect([rig.after(60, slowThings[name]!(rig) ?? undefined), rig.lines]).toEqual([[], []]);
});

test('work that ends while the monitor begins to watch it is not stuck', () => {
  const rig = new Rig();
  const { sequence, locks } = rig.control;
  vi.spyOn(locks, 'longCount').mockImplementationOnce(() => {
    sequence.pop(1);
    return 0;
  });
  expect([rig.after(10), sequence.isEmpty(1), rig.lines]).toEqual([[], true, []]);
});
