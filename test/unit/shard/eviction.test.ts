import { describe, expect, it, vi } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Setting, SlotMark } from '../../../src/channel/control.ts';
import { clockOfFrequency, clockOfSecond } from '../../../src/keyspace/access-clock.ts';
import { makeColdFiles, makeColdShards } from '../cold/cold-fixture.ts';
import { EvictionRig } from './eviction-rig.ts';

const keyNames = Array.from({ length: 20 }, (_, i) => `key:${i}`);

/** Twenty keys, of which the last should go first by every policy; only the even ones expire. */
function openWithKeys(policy: string): EvictionRig {
  const rig = new EvictionRig(policy);
  const { bench } = rig;
  for (const [i, name] of keyNames.entries()) {
    bench.run(`SET ${name} v PX ${1_000_000 - i * 1000}`);
    if (i % 2 === 1) bench.run(`PERSIST ${name}`);
    rig.setClock(name, policy.endsWith('lfu') ? clockOfFrequency(200 - i * 10, bench.nowMs) : clockOfSecond(bench.nowMs - i * 100_000));
  }
  return rig;
}

/** Three shards, of which the second has a few keys only. */
function openUneven(policy: string): EvictionRig {
  const rig = new EvictionRig(policy, 3);
  for (let i = 0; i < 3000; i++) {
    if (i < 60 || slotOf(`key:${i}`) % 3 !== 1) rig.bench.run(`SET key:${i} ${'x'.repeat(200)}`);
  }
  return rig;
}

function slotOf(key: string): number {
  return keySlot(Buffer.from(key), 0, key.length);
}

describe('eviction', () => {
  it.each(['allkeys-lru', 'allkeys-lfu', 'allkeys-lrm'])('%s takes keys in the order of their use', (policy) => {
    const rig = openWithKeys(policy);
    rig.bench.control.settings[Setting.evictionSamples] = 20;
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.takeEvicted()).toEqual(keyNames.toReversed());
    expect([rig.evictedCount, rig.evictions[0]!.hasRoom]).toEqual([20, false]);
  });

  it.each(['volatile-lru', 'volatile-lfu', 'volatile-lrm', 'volatile-ttl'])('%s takes keys with an expiry alone, in order', (policy) => {
    const rig = openWithKeys(policy);
    rig.bench.control.settings[Setting.evictionSamples] = 20;
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.takeEvicted()).toEqual(keyNames.filter((_, i) => i % 2 === 0).toReversed());
    expect(rig.evictions[0]!.hasRoom).toBe(false);
  });

  it('takes any keys with the random policies, and none with noeviction', () => {
    const evicted = ['allkeys-random', 'volatile-random', 'noeviction'].map((policy) => {
      const rig = openWithKeys(policy);
      rig.limitBytes = 1;
      rig.settle();
      return rig.takeEvicted();
    });
    expect(evicted.map((keys) => keys.toSorted())).toEqual([keyNames.toSorted(), keyNames.filter((_, i) => i % 2 === 0).toSorted(), []]);
    expect(evicted[0]).not.toEqual(keyNames.toReversed());
  });

  it.each(evictionPolicies.slice(1).map(({ name }) => name))('%s passes over blessed keys, and has nothing to free once only those are left', (policy) => {
    const rig = openWithKeys(policy);
    const blessed = ['key:0', 'key:1', 'key:18', 'key:19'];
    for (const name of blessed) rig.bench.run(`BLESS SET ${name} NO-EVICT`);
    rig.limitBytes = 1;
    expect(rig.evictions[0]!.hasRoom).toBe(true);
    rig.settle();
    const left = keyNames.filter((_, i) => policy.startsWith('volatile') && i % 2 === 1);
    expect(rig.takeEvicted().toSorted()).toEqual(keyNames.filter((name) => !blessed.includes(name) && !left.includes(name)).toSorted());
    expect(rig.evictions[0]!.hasRoom).toBe(false);
    rig.bench.run('BLESS CLEAR key:0 NO-EVICT');
    expect(rig.evictions[0]!.hasRoom).toBe(true);
  });

  it('finds the few keys that may go among thousands of blessed ones', () => {
    const rig = new EvictionRig('allkeys-lru');
    for (let i = 0; i < 12_000; i++) {
      rig.bench.run(`SET key:${i} v`);
      if (i % 2000 !== 0) rig.bench.run(`BLESS SET key:${i} NO-EVICT`);
    }
    rig.limitBytes = 1;
    for (let step = 0; rig.evictions[0]!.hasRoom && step < 10_000; step++) rig.settle();
    expect(rig.takeEvicted().toSorted()).toEqual([0, 2000, 4000, 6000, 8000, 10_000].map((i) => `key:${i}`).toSorted());
  });

  it('ends as soon as memory is under its limit', () => {
    const rig = openWithKeys('allkeys-lru');
    rig.limitBytes = rig.usedBytes - 1;
    rig.settle();
    expect(rig.evictedCount).toBe(1);
    expect(rig.evictions[0]!.hasRoom).toBe(true);
  });

  it('keeps the limit, and seldom adds up what the shards use', () => {
    const [rig, limitBytes, writeCount] = [new EvictionRig('allkeys-lru', 2), 8 << 20, 3000];
    for (let i = 0; rig.usedBytes < limitBytes - 100_000; i++) rig.bench.run(`SETRANGE old:${i} 1000 x`);
    rig.limitBytes = limitBytes;
    const { arena } = rig.bench.keyspaces[1]!;
    const reads = vi.spyOn(arena, 'usedBytes', 'get');
    let [mostBytes, foreignReadCount] = [0, 0];
    for (let i = 0; i < writeCount; i++) {
      const shard = slotOf(`key:${i}`) % 2;
      reads.mockClear();
      rig.free(shard);
      if (rig.evictions[shard]!.hasRoom && shard === 0 && reads.mock.calls.length > 0) foreignReadCount++;
      mostBytes = Math.max(mostBytes, rig.usedBytes);
      rig.bench.run(`SET key:${i} ${'x'.repeat(400)}`);
      rig.evictions[shard]!.noteUse();
    }
    expect(rig.evictedCount).toBeGreaterThan(writeCount / 8);
    expect(mostBytes).toBeLessThanOrEqual(limitBytes);
    expect(rig.usedBytes).toBeGreaterThan(limitBytes - 40_000);
    expect(foreignReadCount).toBeLessThan(writeCount / 30);
  });

  it('refuses by the exact sum, also after another shard has grown or a limit has been lifted for a while', () => {
    const rig = openUneven('noeviction');
    const noteAll = (): void => { for (const eviction of rig.evictions) eviction.noteUse(); };
    const limitBytes = rig.limitBytes = rig.usedBytes;
    noteAll();
    expect(rig.evictions[1]!.hasRoom).toBe(true);
    rig.limitBytes = 0;
    for (let i = 0; i < 10; i++) rig.bench.run(`SET more:${i} ${'x'.repeat(5000)}`);
    noteAll();
    rig.limitBytes = limitBytes + 40_000;
    expect(rig.evictions.map(({ hasRoom }) => hasRoom)).toEqual([false, false, false]);
  });

  it('passes over a key that was used after it had been sampled', () => {
    const rig = openWithKeys('allkeys-lru');
    rig.bench.control.settings[Setting.evictionSamples] = 20;
    rig.limitBytes = rig.usedBytes - 1;
    rig.settle();
    rig.bench.run('GET key:18');
    rig.limitBytes = rig.usedBytes - 1;
    rig.settle();
    expect(rig.takeEvicted()).toEqual(['key:19', 'key:17']);
  });

  it('ends after a moment, which grows with maxmemory-eviction-tenacity', () => {
    const counts = [0, 10, 30, 100].map((tenacity) => {
      const rig = openWithKeys('allkeys-random');
      rig.bench.control.settings[Setting.evictionTenacity] = tenacity;
      rig.limitBytes = 1;
      rig.readingMs = 0.125;
      rig.evictions[0]!.free();
      expect(rig.evictions[0]!.hasRoom).toBe(rig.evictedCount < 20);
      return rig.evictedCount;
    });
    expect(counts).toEqual([1, 4, 20, 20]);
  });

  it('frees a large value in steps, and takes no other key for it meanwhile', () => {
    const rig = openWithKeys('allkeys-lru');
    // A key in a slot of its own, so that no sample misses it.
    const { unlinked } = rig.bench.keyspaces[0]!;
    const beforeBytes = rig.usedBytes;
    rig.bench.run(['SADD', 'alone', ...Array.from({ length: 20_000 }, (_, i) => `member:${i}`)]);
    rig.setClock('alone', clockOfSecond(rig.bench.nowMs - 10_000_000));
    rig.bench.control.settings[Setting.evictionSamples] = 64;
    rig.limitBytes = (beforeBytes + rig.usedBytes) / 2;
    rig.readingMs = 0.2;
    let steps = 0;
    for (; rig.evictions[0]!.free(); steps++) expect(rig.evictions[0]!.hasRoom).toBe(true);
    expect(rig.takeEvicted()).toEqual(['alone']);
    expect(steps).toBeGreaterThan(3);
    expect(unlinked.hasAny).toBe(true);
  });

  it('waits while clients are paused, and lets them write meanwhile', () => {
    const rig = openWithKeys('allkeys-lru');
    rig.limitBytes = 1;
    rig.bench.control.settings[Setting.pausedUntilMs] = rig.bench.nowMs + 10;
    rig.settle();
    expect([rig.evictedCount, rig.evictions[0]!.hasRoom]).toEqual([0, true]);
    rig.bench.nowMs += 10;
    rig.settle();
    expect(rig.evictedCount).toBe(20);
  });

  it('leaves keys of hidden slots, and takes those that move to another node last', () => {
    const rig = openWithKeys('allkeys-random');
    const { slotMarks } = rig.bench.control;
    slotMarks[slotOf('key:0')] = SlotMark.hidden;
    for (const name of ['key:1', 'key:2']) slotMarks[slotOf(name)] = SlotMark.leaving;
    rig.limitBytes = 1;
    rig.settle();
    const evicted = rig.takeEvicted();
    expect(evicted).toHaveLength(19);
    expect(evicted.slice(-2).toSorted()).toEqual(['key:1', 'key:2']);
  });
});

describe('eviction from several shards', () => {
  it('takes the same part of each shard where all keys are alike', () => {
    const rig = openUneven('allkeys-lru');
    const counts = rig.bench.keyspaces.map((keyspace) => keyspace.keyCount(0));
    const limitBytes = rig.limitBytes = rig.usedBytes * 0.7;
    rig.settle();
    const left = rig.bench.keyspaces.map((keyspace, shard) => keyspace.keyCount(0) / counts[shard]!);
    expect(rig.usedBytes).toBeLessThanOrEqual(limitBytes);
    expect(Math.abs(left[0]! - left[2]!)).toBeLessThan(0.15);
    expect(left[1]).toBeGreaterThan(0);
  });

  it('seldom asks other shards where writes are spread evenly', () => {
    const rig = new EvictionRig('allkeys-lru', 4);
    let askCount = 0;
    for (let i = 0; i < 6000; i++) {
      if (i === 3000) rig.limitBytes = rig.usedBytes;
      rig.bench.run(`SET key:${i} ${'x'.repeat(200)}`);
      if (rig.free(slotOf(`key:${i}`) % 4)) askCount++;
    }
    expect(rig.evictedCount).toBeGreaterThan(2500);
    expect(askCount).toBeLessThan(100);
  });

  it('does not wait for a shard that is in a slow command', () => {
    const rig = openUneven('allkeys-lru');
    const { locks } = rig.bench.control;
    rig.limitBytes = rig.usedBytes - 10_000;
    locks.tryLock(2);
    locks.setBusySince(2, rig.bench.nowMs);
    expect([rig.evictions[0]!.free(), rig.asked.has(2)]).toEqual([false, true]);
    rig.bench.nowMs += 200;
    expect(rig.evictions[0]!.free()).toBe(true);
  });

  it('takes no key while a slow shard has values that could go to disk', () => {
    const rig = new EvictionRig('allkeys-lru', 2, { coldFilesOf: () => makeColdFiles().files });
    const { locks } = rig.bench.control;
    for (let i = 0; i < 200; i++) rig.bench.run(`SET key:${i} ${'x'.repeat(slotOf(`key:${i}`) % 2 === 0 ? 1 : 1000)}`);
    rig.limitBytes = rig.usedBytes - 5000;
    locks.tryLock(1);
    locks.setBusySince(1, rig.bench.nowMs - 200);
    rig.free(0);
    expect([rig.evictedCount, rig.evictions[0]!.isNeeded()]).toEqual([0, false]);
  });

  it('does not wait for a slow shard once the disk of all is full', () => {
    const fixtures = makeColdShards(1000, 2);
    const rig = new EvictionRig('allkeys-lru', 2, { coldFilesOf: (shard) => fixtures[shard]!.files });
    const { locks } = rig.bench.control;
    for (let i = 0; i < 200; i++) rig.bench.run(`SET key:${i} ${'x'.repeat(1000)}`);
    rig.limitBytes = rig.usedBytes - 5000;
    locks.tryLock(1);
    locks.setBusySince(1, rig.bench.nowMs - 200);
    rig.evictions[0]!.free();
    expect(rig.evictedCount).toBeGreaterThan(0);
  });

  it('takes no key while another shard has a removed value to free', () => {
    const rig = openUneven('allkeys-random');
    rig.limitBytes = rig.usedBytes + 100_000;
    rig.bench.run(['SADD', 'large', ...Array.from({ length: 20_000 }, (_, i) => `member:${i}`)]);
    rig.bench.run('UNLINK large');
    rig.free((slotOf('large') + 1) % 3);
    expect([rig.evictedCount, rig.evictions[0]!.isNeeded()]).toEqual([0, false]);
  });

  it('goes on where there is something to evict when other shards have nothing', () => {
    const rig = openUneven('volatile-lru');
    for (let i = 0; i < 60; i++) if (slotOf(`key:${i}`) % 3 === 1) rig.bench.run(`EXPIRE key:${i} 100`);
    rig.limitBytes = rig.usedBytes - 1000;
    expect(rig.evictions[0]!.free()).toBe(false);
    expect(rig.evictions[0]!.hasRoom).toBe(true);
    rig.settle();
    expect(rig.evictedCount).toBeGreaterThan(2);
    // Eviction goes on until the ceilings are within the limit, a little below it.
    expect(rig.evictedCount).toBeLessThan(20);
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.evictions.map(({ hasRoom }) => hasRoom)).toEqual([false, false, false]);
  });
});

it('every policy has a name of its own', () => {
  expect(new Set(evictionPolicies.map(({ name }) => name)).size).toBe(10);
});
