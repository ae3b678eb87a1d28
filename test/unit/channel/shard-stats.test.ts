/** The counters of a shard. */
import { expect, it } from 'vitest';
import { bucketOf, bucketUpperUs, ShardStats } from '../../../src/channel/shard-stats.ts';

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
