/** The bench's model of many cores, on recordings whose results can be worked out on paper. */
import { describe, expect, test } from 'vitest';
import { EventKind, inWorker } from '../../../bench/load/second-core/events.ts';
import { modelOf } from '../../../bench/load/second-core/model.ts';
import { type Hold, readRecording, type Step, type Turn } from '../../../bench/load/second-core/recording.ts';
import { type Conditions, replay } from '../../../bench/load/second-core/replay.ts';

const work = (us: number): Step => ({ kind: 'work', us });
const turnsOf = (steps: Step[]): Turn[] => Array.from({ length: 2000 }, () => ({ exchanges: 1, steps }));
const free: Conditions = { doors: 4, lineUs: 0, dataLines: 0, scale: 1 };

function hold(us: number, shards: number[], more: Partial<Hold> = {}): Hold {
  return { kind: 'hold', us, shards, isShared: false, isDirect: false, ...more };
}

/** Each event comes so many microseconds after the one before. The clock wraps around on the way. */
function eventsOf(...events: [afterUs: number, kind: number, subject?: number][]): Uint32Array {
  let ns = 2 ** 32 - 5000;
  return Uint32Array.from(events.flatMap(([us, kind, subject = 0]) => [(ns += us * 1000), (subject << 8) | kind]));
}

describe('the replay', () => {
  const read = hold(8, [0], { isShared: true });
  const direct = hold(8, [0], { isDirect: true });
  const write: Step = { kind: 'write', us: 8, file: 0 };
  const queued = { turns: turnsOf([hold(10, [0])]), scale: 2 };
  const batch: Step[] = [{ kind: 'place', us: 0 }, hold(8, [0]), work(4)];

  test.each<[string, Step[], Partial<Conditions>, number]>([
    ['one door moves no cache line', [work(2), direct, write], { doors: 1, lineUs: 1, dataLines: 4 }, 18],
    ['work spreads over all doors', [work(8)], {}, 2],
    ['recorded times are scaled', [work(8)], { scale: 2 }, 4],
    ['a lock that is not saturated limits nothing', [work(18), hold(2, [0])], {}, 5],
    ['a saturated lock sets the rate', [work(2), hold(8, [0])], {}, 8],
    ['different shards are held at the same time', [hold(8, [0]), hold(8, [1])], {}, 8],
    ['holds with a common shard exclude each other', [hold(3, [0, 1]), hold(3, [1, 2]), hold(3, [0, 2])], {}, 9],
    ['readers share a lock', [read], {}, 2],
    ['readers and writers exclude each other', [read, hold(8, [0])], {}, (8 + 4 * 8) / 4],
    ["a new writer fetches the lock's line and the data", [hold(8, [0])], { lineUs: 1, dataLines: 4 }, 13],
    ["readers move the lock's line twice", [{ ...read, us: 0.5 }], { lineUs: 1 }, 2],
    ['batches take their places one by one', [{ kind: 'place', us: 2 }], { lineUs: 1 }, 3],
    ['direct writes take their places one by one', [hold(4, [], { placeUs: 3 })], {}, 3],
    ['reading the counter of places is free', [hold(8, [], { isDirect: true })], { lineUs: 1 }, 2],
    ['one more write serves all doors that find a file busy', [write, work(1)], { doors: 8 }, (2 * 8 + 1) / 8],
    ['the holder executes a queued part while its sender waits', batch, { doors: 2 }, (2 * 8 + 4) / 2],
    ['a patient door stays direct', [direct], { doors: 2, giveUp: { afterUs: 9, ...queued } }, 8],
    ['a door that gives up makes the other queue', [direct], { doors: 2, giveUp: { afterUs: 7, ...queued } }, 20],
  ])('%s', (_, steps, conditions, expectedUs) => {
    expect(replay(turnsOf(steps), { ...free, ...conditions }) / expectedUs).toBeCloseTo(1, 2);
  });
});

describe('a recording', () => {
  const { turn, exchange, lockShared, lockExclusive, unlock, writeBegin, writeEnd } = EventKind;

  test('has the steps of whole turns, less the time of the probes', () => {
    const events = eventsOf(
      [0, unlock, 9],
      [1, EventKind.calibration],
      [7, turn],
      [2, exchange],
      [2, lockShared, 5],
      [1, lockShared, 3],
      [1, EventKind.placeRead],
      [10, unlock, 5],
      [1, unlock, 3],
      [1, lockExclusive, 3],
      [1, EventKind.placeBegin],
      [2, EventKind.placeEnd],
      [1, writeBegin, 20],
      [4, writeEnd, 20],
      [1, unlock, 3],
      [1, writeBegin, 21],
      [7, writeEnd, 21],
      [1, turn],
      [9, exchange],
    );
    const steps = [
      work(2),
      hold(9, [3, 5], { isShared: true, isDirect: true }),
      hold(4, [3], { isDirect: true, placeUs: 1 }),
      { kind: 'write', us: 6, file: 21 },
    ];
    const turns = [{ exchanges: 1, steps }];
    expect(readRecording(events)).toEqual({ turns, elapsedUs: 21, busiestShardUs: 4, probeNs: 1000 });
  });

  test('counts a lock as held until the worker to which it was handed over unlocks it', () => {
    const events = eventsOf([0, turn], [0, exchange], [0, lockExclusive, 1], [5, unlock | inWorker, 1], [0, turn]);
    expect(readRecording(events).turns).toEqual([{ exchanges: 1, steps: [hold(5, [1])] }]);
  });

  test('is scaled to the run without probes, and bounded by the main thread and by locks that workers hold', () => {
    const [fast, slow] = [1, 2].map((probeUs) =>
      eventsOf(
        [0, turn],
        [probeUs, EventKind.calibration],
        [probeUs, exchange],
        [0, lockExclusive | inWorker],
        [2 * probeUs, unlock | inWorker],
        [19 * probeUs, turn],
      ),
    );
    const recordings = { allClients: [fast!], halfOfClients: [slow!] };
    const oneDoor = { elapsedUs: 10, cpuUs: 14, mainUs: 10 };
    expect(modelOf(recordings, oneDoor, 2)(4)).toBeCloseTo((6 + 2 + 8) / 4);
    expect(modelOf(recordings, oneDoor, 2)(64)).toBe(2);
    expect(modelOf(recordings, oneDoor, 0)(64)).toBeCloseTo(1);
  });
});
