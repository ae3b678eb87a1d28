import { describe, expect, it } from 'vitest';
import { maxLaneParts } from '../../../src/base/capacities.ts';
import { Horizon, Sequence } from '../../../src/channel/sequence.ts';
import { twoViews } from './two-views.ts';

/** Returns one sequence as each of two threads has it. */
function open(shardCount: number, doorCount: number): [Sequence, Sequence] {
  const [one, other] = twoViews((layout) => new Sequence(layout, shardCount, doorCount));
  one.format();
  return [one, other];
}

function enqueue(sequence: Sequence, door: number, shards: readonly number[]): number {
  const place = sequence.begin(door, false, false);
  for (const shard of shards) sequence.push(shard, door);
  sequence.end();
  return place;
}

function takeAll(sequence: Sequence, shard: number): number[] {
  const doors: number[] = [];
  for (; sequence.first(shard) >= 0; sequence.pop(shard)) doors.push(sequence.first(shard));
  return doors;
}

describe('the sequence', () => {
  it('gives each place once', () => {
    const [one, other] = open(1, 2);
    expect([enqueue(one, 0, []), enqueue(other, 1, []), enqueue(one, 0, []), other.lastPlace]).toEqual([1, 2, 3, 3]);
  });

  it('has the parts of all doors in one order in each queue', () => {
    const [one, other] = open(3, 3);
    enqueue(one, 2, [0, 1]);
    enqueue(other, 0, [1]);
    enqueue(one, 1, [1, 0]);
    expect([0, 1, 2].map((shard) => takeAll(other, shard))).toEqual([[2, 1], [2, 0, 1], []]);
  });

  it('has room for full lanes of all doors, wherever a queue begins anew', () => {
    const [sequence] = open(2, 2);
    const doors = Array.from({ length: 2 * maxLaneParts + 1 }, (_, i) => (i % 3) % 2);
    for (let round = 0; round < 3; round++) {
      for (const door of doors) enqueue(sequence, door, [0]);
      for (const door of doors) enqueue(sequence, 1 - door, [1]);
      expect([takeAll(sequence, 0).join(), takeAll(sequence, 1).map((door) => 1 - door).join()]).toEqual([doors.join(), doors.join()]);
    }
  });

  it('has the lowest horizon of all doors, for each kind apart', () => {
    const [one, other] = open(1, 3);
    const horizons = (): number[] => [other.horizon(Horizon.executed), other.horizon(Horizon.saved)];
    expect(horizons()).toEqual([Infinity, Infinity]);
    one.setHorizon(0, Horizon.executed, 7);
    one.setHorizon(2, Horizon.executed, 5);
    one.setHorizon(1, Horizon.saved, 6);
    expect(horizons()).toEqual([5, 6]);
    one.setHorizon(2, Horizon.executed, Infinity);
    expect(horizons()).toEqual([7, 6]);
  });

  it('places what a shard does by itself between its last part and any later one', () => {
    const [one, other] = open(2, 1);
    one.notePlace(1, 9);
    expect([other.placeBetween(0), other.placeBetween(1)]).toEqual([0.5, 9.5]);
  });
});
