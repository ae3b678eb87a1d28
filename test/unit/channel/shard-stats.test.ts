/** The counters of a shard. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { bucketOf, bucketUpperUs, ShardStats } from '../../../src/channel/shard-stats.ts';
import { seed } from '../base/seed.ts';

it('counts a look-up in a hidden database for no database and no command', () => {
  const stats = ShardStats.create(4, 2);
  for (const db of [1, 2, 3]) stats.countLookUp(db, true);
  expect([0, 1].map((db) => stats.databaseCounts(db).hits)).toEqual([0, 1]);
  expect([0, 1, 2, 3].filter((command) => stats.hasCounted(command))).toEqual([]);
});

it('puts a latency into the first bucket whose bound is above it', () => {
  const buckets = Array.from({ length: 50 }, (_, bucket) => bucket);
  expect(buckets.map((bucket) => bucketOf(bucketUpperUs(bucket) * 999))).toEqual(buckets);
  expect(buckets.map((bucket) => bucketOf(bucketUpperUs(bucket) * 1001) - 1)).toEqual(buckets);
});

it('adds up the counts of exactly the commands that were counted, also after a reset', () => {
  const random = new Random(seed);
  const commandCount = 130;
  const writer = ShardStats.create(commandCount, 2, 3);
  const reader = new ShardStats(writer.buffer, commandCount, 2);
  for (let step = 0; step < 400; step++) {
    const command = random.below(commandCount);
    const changes = [
      () => writer.countCalls(command, 1, 2000),
      () => writer.countRejected(command),
      () => writer.countFailed(command),
      () => writer.setAverageTtl(1, step),
      () => writer.countSlotCpu(0, step),
    ];
    changes[random.below(changes.length)]!();
    if (step % 150 === 149) reader.reset();
    const sums = new Float64Array(commandCount * 4);
    reader.addCalls(sums);
    expect([...sums]).toEqual(Array.from({ length: commandCount }, (_, id) => Object.values(writer.calls(id))).flat());
  }
});
