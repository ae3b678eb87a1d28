import { describe, expect, it } from 'vitest';
import { keySlot } from '../../../src/base/crc16.ts';
import { evictionPolicies } from '../../../src/base/eviction-policy.ts';
import { Setting, SlotMark } from '../../../src/channel/control.ts';
import { End } from '../../../src/eviction/freeing.ts';
import { clockOfFrequency, clockOfSecond } from '../../../src/keyspace/access-clock.ts';
import { sized } from '../../support/long-run.ts';
import { makeColdFiles, makeColdShards } from '../cold/cold-fixture.ts';
import { EvictionRig } from './eviction-rig.ts';

const keyNames = Array.from({ length: 20 }, (_, i) => `key:${i}`);

/** Twenty keys, of which the last should go first by every policy; only the even ones expire. */
function openWithKeys(policy: string): EvictionRig {
  const rig = new EvictionRig(policy);
  const { bench } = rig;
  for (const [i, name] of keyNames.entries()) {
    bench.run(`SET ${name} ${'x'.repeat(2000)} PX ${1_000_000 - i * 1000}`);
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
    expect([rig.evictedCount, rig.hasRoom]).toEqual([20, false]);
  });

  it.each(['volatile-lru', 'volatile-lfu', 'volatile-lrm', 'volatile-ttl'])('%s takes keys with an expiry alone, in order', (policy) => {
    const rig = openWithKeys(policy);
    rig.bench.control.settings[Setting.evictionSamples] = 20;
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.takeEvicted()).toEqual(keyNames.filter((_, i) => i % 2 === 0).toReversed());
    expect(rig.hasRoom).toBe(false);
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
    expect(rig.hasRoom).toBe(true);
    rig.settle();
    const left = keyNames.filter((_, i) => policy.startsWith('volatile') && i % 2 === 1);
    expect(rig.takeEvicted().toSorted()).toEqual(keyNames.filter((name) => !blessed.includes(name) && !left.includes(name)).toSorted());
    expect(rig.hasRoom).toBe(false);
    rig.bench.run('BLESS CLEAR key:0 NO-EVICT');
    expect(rig.hasRoom).toBe(true);
  });

  it('finds the few keys that may go among thousands of blessed ones', () => {
    const gap = sized(500, 2000);
    const rig = new EvictionRig('allkeys-lru');
    for (let i = 0; i < 6 * gap; i++) {
      rig.bench.run(`SET key:${i} v`);
      if (i % gap !== 0) rig.bench.run(`BLESS SET key:${i} NO-EVICT`);
    }
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.takeEvicted().toSorted()).toEqual([0, 1, 2, 3, 4, 5].map((i) => `key:${i * gap}`).toSorted());
  });

  it('ends as soon as memory is under its limit', () => {
    const rig = openWithKeys('allkeys-lru');
    rig.limitBytes = rig.usedBytes - 1;
    rig.settle();
    expect(rig.evictedCount).toBe(1);
    expect(rig.hasRoom).toBe(true);
  });

  it('keeps the limit closely, and locks a shard for several keys at a time', () => {
    const [rig, limitBytes] = [new EvictionRig('allkeys-lru', 2), 8 << 20];
    for (let i = 0; rig.usedBytes < limitBytes - 100_000; i++) rig.bench.run(`SETRANGE old:${i} 1000 x`);
    rig.limitBytes = limitBytes;
    for (let i = 0; i < sized(1000, 3000); i++) {
      rig.bench.run(`SET key:${i} ${'x'.repeat(400)}`);
      rig.free();
      expect(rig.usedBytes).toBeLessThanOrEqual(limitBytes);
    }
    expect(rig.usedBytes).toBeGreaterThan(limitBytes - 40_000);
    expect(rig.lockCount).toBeLessThan(rig.evictedCount / 8);
  });

  it('refuses by the exact sum, also after a limit has been lifted for a while', () => {
    const rig = openUneven('noeviction');
    const limitBytes = rig.limitBytes = rig.usedBytes;
    expect(rig.hasRoom).toBe(true);
    rig.limitBytes = 0;
    for (let i = 0; i < 10; i++) rig.bench.run(`SET more:${i} ${'x'.repeat(5000)}`);
    rig.limitBytes = limitBytes + 40_000;
    expect(rig.hasRoom).toBe(false);
  });

  it('passes over keys that were used after they had been chosen', () => {
    const rig = new EvictionRig('allkeys-lru');
    const each = (line: string): void => {
      for (let i = 0; i < 1000; i++) rig.bench.run(line.replace('#', String(i)));
    };
    each('SETRANGE first:# 2000 x');
    rig.bench.nowMs += 5000;
    each('SETRANGE second:# 2000 x');
    const prefixes = [0, 1].map(() => {
      rig.bench.run(`SETRANGE large ${rig.evictedCount * 4000} x`);
      if (rig.evictedCount === 0) rig.limitBytes = rig.usedBytes - 1;
      rig.settle();
      rig.bench.nowMs += 5000;
      each('TOUCH first:#');
      return [...new Set(rig.takeEvicted().map((key) => key.split(':')[0]))];
    });
    expect(prefixes).toEqual([['first'], ['second']]);
  });

  it('ends after a moment, which grows with maxmemory-eviction-tenacity', () => {
    const counts = [0, 10, 30, 100].map((tenacity) => {
      const rig = openWithKeys('allkeys-random');
      rig.bench.control.settings[Setting.evictionTenacity] = tenacity;
      rig.limitBytes = 1;
      rig.readingMs = 0.03125;
      rig.free();
      expect(rig.hasRoom).toBe(rig.evictedCount < 20);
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
    for (; rig.free() === End.timedOut; steps++) expect(rig.hasRoom).toBe(true);
    expect(rig.takeEvicted()).toEqual(['alone']);
    expect(steps).toBeGreaterThan(3);
    expect(unlinked.hasAny).toBe(true);
  });

  it('waits while clients are paused, and lets them write meanwhile', () => {
    const rig = openWithKeys('allkeys-lru');
    rig.limitBytes = 1;
    rig.bench.control.settings[Setting.pausedUntilMs] = rig.bench.nowMs + 10;
    rig.settle();
    expect([rig.evictedCount, rig.hasRoom]).toEqual([0, true]);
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
    expect(rig.hasRoom).toBe(false);
    slotMarks[slotOf('key:0')] = SlotMark.hidden | SlotMark.trimmed;
    expect([rig.hasRoom, rig.limit.awaitsTrimming()], 'its last candidate goes with its slot').toEqual([true, true]);
    slotMarks.fill(0);
    rig.settle();
    expect(rig.takeEvicted()).toEqual(['key:0']);
  });

  it.each([
    { isReplica: 1, evicts: 0, pauseMs: 0, count: 0 },
    { isReplica: 1, evicts: 1, pauseMs: 0, count: 20 },
    { isReplica: 1, evicts: 1, pauseMs: 1000, count: 0 },
    { isReplica: 0, evicts: 1, pauseMs: 0, count: 0 },
  ])('on a node that follows: %j', ({ isReplica, evicts, pauseMs, count }) => {
    const rig = openWithKeys('allkeys-lru');
    const { settings } = rig.bench.control;
    settings[Setting.followsPrimary] = 1;
    settings[Setting.pausedUntilMs] = Infinity;
    settings[Setting.replicaEvicts] = evicts;
    settings[Setting.isReplica] = isReplica;
    settings[Setting.clientsPausedUntilMs] = rig.bench.nowMs + pauseMs;
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.evictedCount).toBe(count);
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

  it('does not wait for a busy shard with few of the keys', () => {
    const rig = openUneven('allkeys-lru');
    rig.limitBytes = rig.usedBytes - 10_000;
    rig.busy.add(1);
    expect(rig.free()).toBe(End.done);
  });

  it('waits for busy shards with most of the keys, until memory is beyond the margin', () => {
    const rig = openUneven('allkeys-lru');
    rig.limitBytes = rig.usedBytes - 10_000;
    rig.busy.add(0).add(2);
    expect([rig.free(), rig.evictedCount, rig.limit.delaysWrites()]).toEqual([End.blocked, 0, false]);
    rig.bench.run(`SETRANGE ${keyNames.find((key) => slotOf(key) % 3 === 0)} 1200000 x`);
    expect([rig.free(), rig.bench.keyspaces[1]!.keyCount(0), rig.limit.delaysWrites()]).toEqual([End.blocked, 0, true]);
  });

  it('takes no key while a slow shard has values that could go to disk', () => {
    const rig = new EvictionRig('allkeys-lru', 2, { coldFilesOf: () => makeColdFiles().files });
    for (let i = 0; i < 200; i++) rig.bench.run(`SET key:${i} ${'x'.repeat(slotOf(`key:${i}`) % 2 === 0 ? 1 : 1000)}`);
    rig.limitBytes = rig.usedBytes - 5000;
    rig.busy.add(1);
    expect([rig.free(), rig.hasRoom]).toEqual([End.blocked, true]);
    rig.busy.clear();
    rig.free();
    expect([rig.evictedCount, rig.limit.isExceeded()]).toEqual([0, false]);
  });

  it('does not wait for a slow shard once the disk of all is full', () => {
    const fixtures = makeColdShards(1000, 3);
    const rig = new EvictionRig('allkeys-lru', 3, { coldFilesOf: (shard) => fixtures[shard]!.files });
    for (let i = 0; i < 200; i++) rig.bench.run(`SET key:${i} ${'x'.repeat(1000)}`);
    rig.limitBytes = rig.usedBytes - 5000;
    rig.busy.add(1);
    rig.free();
    expect(rig.evictedCount).toBeGreaterThan(0);
  });

  it('takes no key while another shard has a removed value to free', () => {
    const rig = openUneven('allkeys-random');
    rig.limitBytes = rig.usedBytes + 100_000;
    rig.bench.run(['SADD', 'large', ...Array.from({ length: sized(8000, 20_000) }, (_, i) => `member:${i}`)]);
    rig.bench.run('UNLINK large');
    rig.free();
    expect([rig.evictedCount, rig.limit.isExceeded()]).toEqual([0, false]);
  });

  it('goes on where there is something to evict when other shards have nothing', () => {
    const rig = openUneven('volatile-lru');
    for (let i = 0; i < 60; i++) if (slotOf(`key:${i}`) % 3 === 1) rig.bench.run(`EXPIRE key:${i} 100`);
    rig.limitBytes = rig.usedBytes - 1000;
    expect(rig.hasRoom).toBe(true);
    rig.settle();
    expect(rig.evictedCount).toBeGreaterThan(2);
    // Eviction goes on until memory is a little below the limit.
    expect(rig.evictedCount).toBeLessThan(20);
    rig.limitBytes = 1;
    rig.settle();
    expect(rig.hasRoom).toBe(false);
  });
});

it('every policy has a name of its own', () => {
  expect(new Set(evictionPolicies.map(({ name }) => name)).size).toBe(10);
});
