/** Caches of few keys before many, whose popularity falls as in Zipf's law: what is kept is nearly the best there is to keep. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { sized } from '../../support/long-run.ts';
import { zipf } from '../../support/zipf.ts';
import { EvictionRig } from './eviction-rig.ts';

const keyCount = 10_000;
const useCount = sized(16_000, 50_000);
const value = 'x'.repeat(60);

/** Returns the share of hits in the second half, and how many keys are kept at the end. */
function play(policy: string, shards = 1, prefix = 'key:'): { hitRate: number; keptCount: number } {
  const rig = new EvictionRig(policy, shards);
  const { bench } = rig;
  const next = zipf(keyCount, 1, new Random(1));
  // The first key brings the directory of slots with it.
  bench.run(['SET', `${prefix}0`, value]);
  rig.limitBytes = rig.usedBytes + 300_000;
  let hits = 0;
  for (let use = 0; use < useCount; use++) {
    const key = `${prefix}${next()}`;
    bench.nowMs += 10;
    const isHit = bench.run(['GET', key]) !== '$-1\r\n';
    if (!isHit) {
      rig.free();
      bench.run(['SET', key, value]);
    }
    if (use >= useCount / 2 && isHit) hits++;
  }
  return { hitRate: hits / (useCount / 2), keptCount: bench.read('DBSIZE') as number };
}

/** Returns the share of hits of a cache that always lets the key go that has not been used for longest. */
function playExactly(keptCount: number): number {
  const kept = new Set<number>();
  const next = zipf(keyCount, 1, new Random(1));
  let hits = 0;
  for (let use = 0; use < useCount; use++) {
    const key = next();
    if (kept.delete(key) && use >= useCount / 2) hits++;
    kept.add(key);
    if (kept.size > keptCount) kept.delete(kept.values().next().value!);
  }
  return hits / (useCount / 2);
}

it('lru is as good where candidates are so common that they have no table', () => {
  const { hitRate, keptCount } = play('allkeys-lru', 8, '{k}:');
  expect(keptCount).toBeGreaterThan(16_384 / 8);
  expect(hitRate).toBeGreaterThan(playExactly(keptCount) - 0.015);
});

it('lru comes near a cache that knows the order of all uses, and lfu is better on popularity that lasts', () => {
  const lru = play('allkeys-lru');
  const lfu = play('allkeys-lfu');
  const exact = playExactly(lru.keptCount);
  expect(lru.keptCount).toBeGreaterThan(1500);
  expect(lru.hitRate).toBeGreaterThan(exact - 0.015);
  expect(lfu.hitRate).toBeGreaterThan(exact);
});
