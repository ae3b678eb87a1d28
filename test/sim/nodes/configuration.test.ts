import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Scheduler } from '../platform/scheduler.ts';
import { drawConfiguration, featurePairs, pairsAmong, reportPairs } from './configuration.ts';

test.each([1, 987_654_321])('as many seeds as there are pairs, from %i on, have all pairs of features', (first) => {
  const drawn = featurePairs.flatMap((_, i) => {
    const seed = first + i;
    const { features, limitPolicy = '' } = drawConfiguration(new Scheduler(new Random(seed)), seed, undefined);
    return pairsAmong(new Set([...features, limitPolicy]));
  });
  expect(reportPairs((pair) => drawn.includes(pair))).toEqual(['pairs of features: 186 of 186 reached']);
});

test('the report names the pairs that were not reached', () => {
  const missed = pairsAmong(new Set(['users', 'allkeys-lfu', 'migration']));
  expect(reportPairs((pair) => !missed.includes(pair))).toEqual([
    'pairs of features: 183 of 186 reached',
    'never reached: migration with users, allkeys-lfu',
    'never reached: users with allkeys-lfu',
  ]);
});
