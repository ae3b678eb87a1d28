/** The counters of a shard. */
import { expect, it } from 'vitest';
import { ShardStats } from '../../../src/channel/shard-stats.ts';

it('counts a look-up in a hidden database for no database and no command', () => {
  const stats = ShardStats.create(4, 2);
  for (const db of [1, 2, 3]) stats.countLookUp(db, true);
  expect([0, 1].map((db) => stats.databaseCounts(db).hits)).toEqual([0, 1]);
  expect([0, 1, 2, 3].filter((command) => stats.hasCounted(command))).toEqual([]);
});
