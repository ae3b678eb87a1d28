/** The margin holds although clients write faster than values are compressed or go to disk, and no worker helps. */
import { describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { freeableBytesOf } from '../../../src/keyspace/freeable.ts';
import { longOnly, sized } from '../../support/long-run.ts';
import { webValue } from '../../support/web-values.ts';
import { makeColdShards } from '../cold/cold-fixture.ts';
import { EvictionRig } from './eviction-rig.ts';

const limitBytes = 2 * 2 ** 20;
/** The limit with its margin and one write, as a share of the limit. */
const peakMax = (limitBytes + limitBytes / 32 + 100_000) / limitBytes;
const value = webValue(new Random(1), 4000);

function open(policy: string, shards: number, way: 'compression' | 'disk', diskBytes = 2 ** 30): EvictionRig {
  const fixtures = way === 'disk' ? makeColdShards(diskBytes, shards) : undefined;
  const rig = new EvictionRig(policy, shards, fixtures && { coldFilesOf: (shard) => fixtures[shard]!.files });
  rig.bench.control.settings[Setting.valueCompression] = Number(way === 'compression');
  rig.limitBytes = limitBytes;
  // This leaves a write the time for one step.
  rig.readingMs = 0.5;
  rig.settle();
  return rig;
}

/** Executes `count` MSETs of `size` keys each. Returns the refusals, and the peak memory as a share of the limit. */
function write(rig: EvictionRig, count: number, size: number, name = ''): { refused: number; peak: number } {
  const result = { refused: 0, peak: 0 };
  for (let n = 0; n < count; n++) {
    const pairs = Array.from({ length: size }, (_, i) => [`{${n}}${name}${i}`, value]);
    if (!rig.write(['MSET', ...pairs.flat()])) result.refused++;
    rig.takeEvicted();
    result.peak = Math.max(result.peak, rig.usedBytes / limitBytes);
  }
  return result;
}

it('large writes do not outrun eviction, which leaves a full disk full', () => {
  const rig = open('allkeys-lru', 1, 'disk', 4 * limitBytes);
  expect(write(rig, sized(120, 200), 20).peak).toBeLessThan(peakMax);
  rig.settle();
  expect(rig.bench.keyspaces[0]!.keyCount(0) * value.length).toBeGreaterThan(3 * limitBytes);
});

it('what has come in while keys were kept is evicted in steps', () => {
  const rig = open('allkeys-lru', 1, 'compression');
  rig.bench.control.settings[Setting.keepsAllKeys] = 1;
  expect(write(rig, 300, 10).peak).toBeGreaterThan(peakMax);
  rig.settle();
  rig.bench.control.settings[Setting.keepsAllKeys] = 0;
  expect(write(rig, 1, 1, 'late').refused).toBe(0);
  // One round takes a 64th of the keys.
  expect(rig.evictedCount).toBeLessThanOrEqual(Math.ceil(3000 / 64));
  rig.settle();
  expect(rig.usedBytes).toBeLessThanOrEqual(limitBytes);
});

it('a value that is read goes back to disk while only a busy shard could compress', () => {
  const rig = open('allkeys-lru', 2, 'disk');
  const { control, keyspaces } = rig.bench;
  const random = new Random(2);
  const noise = Uint8Array.from({ length: 100_000 }, () => random.below(256));
  for (let i = 0; i < 60; i++) rig.write(['SET', `{b}${i}`, noise]);
  control.settings[Setting.valueCompression] = 1;
  rig.applySettings();
  rig.settle();
  rig.bench.run(['SET', '{a}', value]);
  expect(keyspaces.map((keyspace) => keyspace.keyCount(0))).toEqual([60, 1]);
  rig.busy.add(1);
  for (let i = 0; i < 60; i++) rig.runQueued(`GETRANGE {b}${i} 0 0`);
  expect(rig.usedBytes / limitBytes).toBeLessThan(peakMax);
  expect(rig.evictedCount).toBe(0);
});

it('the estimate of what compression saves is there before the strings that look random have been tried', () => {
  const rig = open('noeviction', 1, 'compression');
  const random = new Random(3);
  const noise = Uint8Array.from({ length: value.length }, () => random.below(256));
  for (let i = 0; i < 480; i++) rig.bench.run(['SET', `${i}`, i % 2 === 0 ? value : noise]);
  const { keyspaces } = rig.bench;
  for (let i = 0; i < 1000 && freeableBytesOf(keyspaces) === 0; i++) rig.free();
  expect(freeableBytesOf(keyspaces)).toBeGreaterThan(0);
  expect(keyspaces[0]!.compressed.figure('randomFailures')).toBeLessThan(60);
});

it.each([0, 2 ** 30])('eviction without a deadline ends when maxmemory becomes %i meanwhile', (bytes) => {
  const rig = new EvictionRig('allkeys-lru', 4);
  rig.bench.control.settings[Setting.evictionTenacity] = 100;
  write(rig, 1000, 1);
  rig.limitBytes = limitBytes;
  rig.onUnlock = () => {
    if (rig.lockCount === 1) rig.limitBytes = bytes;
    if (rig.lockCount > 10_000) throw new Error('the loop does not end');
  };
  rig.settle();
  expect(rig.lockCount).toBeGreaterThan(0);
  expect(rig.evictedCount).toBe(0);
});

describe.each([...longOnly(1), 4])('with %i shards', (shards) => {
  it.each([
    ['compression', 70],
    ['disk', 200],
  ] as const)('writes wait for %s, and lose nothing', (way, count) => {
    const rig = open('allkeys-lru', shards, way);
    expect(write(rig, count, 10).peak).toBeLessThan(peakMax);
    expect(rig.evictedCount).toBe(0);
  });

  it.each([1, 10])('writes of %i values are refused although each would bring more to compress', (size) => {
    const { refused, peak } = write(open('noeviction', shards, 'compression'), 3000 / size, size);
    expect(peak).toBeLessThan(peakMax);
    expect(refused * size).toBeGreaterThan(1000);
  });

  it('keys are evicted although each write brings more to compress', () => {
    const { refused, peak } = write(open('allkeys-lru', shards, 'compression'), sized(800, 1500), 2);
    expect(peak).toBeLessThan(peakMax);
    expect(refused).toBe(0);
  });

  it('writes are refused once their keys fill the memory, although their values could go to disk', () => {
    const { refused, peak } = write(open('noeviction', shards, 'disk'), 400, 5, 'k'.repeat(2000));
    expect(peak).toBeLessThan(peakMax);
    expect(refused).toBeGreaterThan(100);
  });

  it.each([0, 4 * limitBytes])(
    'after a limit of %i is lowered, a write neither waits for all of the excess nor is refused',
    (formerBytes) => {
      const rig = open('noeviction', shards, 'compression');
      rig.limitBytes = formerBytes;
      write(rig, 80, 10);
      rig.limitBytes = limitBytes;
      expect(write(rig, 20, 1, 'late').refused).toBe(0);
      expect(rig.usedBytes).toBeGreaterThan(limitBytes * 1.3);
    },
  );
});
