/** Sixteen shards keep what one would, however keys and bytes are spread over them. */
import { expect, it } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Random } from '../../../src/base/random.ts';
import { ColdUpkeep } from '../../../src/eviction/cold-upkeep.ts';
import { isLong, sized } from '../../support/long-run.ts';
import { zipf } from '../../support/zipf.ts';
import { makeColdShards } from '../cold/cold-fixture.ts';
import { EvictionRig } from './eviction-rig.ts';

const [keyCount, useCount, cacheBytes] = sized([2000, 8000, 400_000], [6000, 30_000, 1_000_000]);
/** The keys with the hot tag take half of the cache. */
const hotCount = sized(280, 700);
const [small, large] = [Buffer.alloc(700), Buffer.alloc(60_000)];

/** Each gives the key and the value for a rank of popularity. */
const spreads = {
  'even keys': (rank: number) => [`key:${rank}`, small] as const,
  'a hot hash tag': (rank: number) => [rank < hotCount ? `{hot}${rank}` : `key:${rank}`, small] as const,
  'a cold hash tag': (rank: number) => [rank > hotCount ? `{cold}${rank}` : `key:${rank}`, small] as const,
  'a few large keys': (rank: number) => [`key:${rank}`, rank < 4 ? large : small] as const,
};
type Case = readonly [policy: string, spread: keyof typeof spreads, limit: 'maxmemory' | 'database-maxmemory'];

/** Also returns the size of the values that are cached in the end. */
function play([policy, spread, limit]: Case, shards: number): { hitRate: number; keptBytes: number } {
  const rig = new EvictionRig(limit === 'maxmemory' ? policy : 'noeviction', shards);
  const { bench } = rig;
  const next = zipf(keyCount, 0.9, new Random(1));
  // The first key of a shard brings the directory of slots with it.
  for (let i = 0; i < 200; i++) for (const line of [`SET ${i} v`, `DEL ${i}`]) bench.run(line);
  if (limit === 'maxmemory') rig.limitBytes = rig.usedBytes + cacheBytes;
  else bench.control.databaseLimits.replace([{ db: 0, limitBytes: cacheBytes, policy }]);
  rig.applySettings();
  let hits = 0;
  for (let use = -useCount / 5; use < useCount; use++) {
    const [key, value] = spreads[spread](next());
    bench.nowMs += 2;
    if (bench.run(['TOUCH', key]) === ':0\r\n') {
      bench.run(['SET', key, value, 'EX', '1000']);
      rig.free();
      bench.takeEffects();
    } else if (use >= 0) {
      hits++;
    }
  }
  expect(rig.limit.isExceeded()).toBe(false);
  const items = Array.from({ length: keyCount }, (_, rank) => spreads[spread](rank));
  const kept = items.filter(([key]) => bench.run(['EXISTS', key]) === ':1\r\n');
  return { hitRate: hits / useCount, keptBytes: kept.reduce((sum, [, value]) => sum + value.length, 0) };
}

/** Returns the hit rate of a cache that draws each victim uniformly. */
function uniformHitRate(spread: keyof typeof spreads, bytesMax: number): number {
  const [next, random, cached] = [zipf(keyCount, 0.9, new Random(1)), new Random(2), [] as number[]];
  const sizeOf = (rank: number) => spreads[spread](rank)[1].length;
  let [hits, bytes] = [0, 0];
  for (let use = -useCount / 5; use < useCount; use++) {
    const rank = next();
    if (cached.includes(rank)) {
      if (use >= 0) hits++;
      continue;
    }
    cached.push(rank);
    for (bytes += sizeOf(rank); bytes > bytesMax;) bytes -= sizeOf(cached.splice(random.below(cached.length), 1)[0]!);
  }
  return hits / useCount;
}

const usual: Case = ['allkeys-lru', 'a hot hash tag', 'maxmemory'];
const all = evictionPolicies.slice(1).flatMap(({ name }, i) =>
  Object.keys(spreads).map((spread, j) => [name, spread, (i + j) % 2 === 0 ? 'maxmemory' : 'database-maxmemory'] as Case));

const isRandom = ([policy]: Case) => policy.endsWith('random');
const ranked = isLong ? all.filter((each) => !isRandom(each)) : [usual];

it.each(ranked)('%s with %s under %s has the hit rate of one shard', (...each) => {
  expect(play(each, 16).hitRate).toBeGreaterThan(play(each, 1).hitRate - 0.01);
});

// One shard is no reference here: its samples go round a table, which spares new keys more often than chance does.
it.runIf(isLong).each(all.filter(isRandom))('%s with %s under %s has the hit rate of uniform draws', (...each) => {
  const [many, one] = [play(each, 16), play(each, 1)];
  const uniform = uniformHitRate(each[1], one.keptBytes);
  expect(Math.min(many.hitRate, one.hitRate)).toBeGreaterThan(uniform - 0.01);
});

/** Returns the share of reads that find their key, and the share that find its value in memory. */
function coldHitRates(spread: keyof typeof spreads, shards: number): [found: number, inMemory: number] {
  const fixtures = makeColdShards(32 * 2 ** 20, shards);
  const rig = new EvictionRig('allkeys-lru', shards, { coldFilesOf: (shard) => fixtures[shard]!.files });
  const { bench } = rig;
  const next = zipf(keyCount, 0.9, new Random(1));
  const page = Buffer.alloc(12_000);
  for (let i = 0; i < 200; i++) for (const line of [`SET ${i} v`, `DEL ${i}`]) bench.run(line);
  rig.limitBytes = rig.usedBytes + 8 * cacheBytes;
  let [found, inMemory] = [0, 0];
  for (let use = 0; use < useCount; use++) {
    const [key, value] = spreads[spread](next());
    const shard = keySlot(Buffer.from(key), 0, key.length) % shards;
    const { files } = fixtures[shard]!;
    const { valueCount } = files;
    bench.nowMs += 10;
    if (bench.run(['GETRANGE', key, '0', '0']) === '$0\r\n\r\n') {
      bench.run(['SET', key, value === small ? page : value]);
      bench.takeEffects();
    } else {
      found++;
      if (files.valueCount === valueCount) inMemory++;
    }
    rig.free();
    while (new ColdUpkeep(bench.keyspaces[use % shards]!).tidy());
    expect(fixtures[use % shards]!.open.size).toBeLessThan(200);
  }
  for (const { files } of fixtures) files.close();
  expect(fixtures.every(({ open }) => open.size === 0)).toBe(true);
  return [found / useCount, inMemory / useCount];
}

const coldSpreads = Object.keys(spreads) as (keyof typeof spreads)[];

it.runIf(isLong).each(coldSpreads)('%s under maxmemory-cold: the hit rates of memory and disk are those of one shard', (spread) => {
  const [many, one] = [coldHitRates(spread, 16), coldHitRates(spread, 1)];
  expect(many[0]).toBeGreaterThan(one[0] - 0.01);
  expect(many[1]).toBeGreaterThan(one[1] - 0.01);
});
