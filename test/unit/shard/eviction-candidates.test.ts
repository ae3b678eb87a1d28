/** The lists of candidates follow every change of keys and settings, and rare candidates cost no more than others. */
import { expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { slotOfKey } from '../../../src/base/slot-of-key.ts';
import { Setting } from '../../../src/channel/control.ts';
import { End } from '../../../src/eviction/freeing.ts';
import { allDatabases, List } from '../../../src/keyspace/candidates.ts';
import { moveEagerly } from '../../../src/keyspace/key-mover.ts';
import { halfOf, sized } from '../../support/long-run.ts';
import { makeColdShards } from '../cold/cold-fixture.ts';
import { EvictionRig } from './eviction-rig.ts';

const changes = [
  'SET K V',
  'SET K V EX 5',
  'SET K V KEEPTTL',
  'APPEND K V',
  'GET K',
  'DEL K',
  'EXPIRE K 5',
  'PERSIST K',
  'RENAME K K',
  'COPY K K DB D REPLACE',
  'MOVE K D',
  'HSET K f V',
  'HEXPIRE K 5 FIELDS 1 f',
  'HPERSIST K FIELDS 1 f',
  'RPUSH K V',
  'LPOP K',
  'BLESS SET K NO-EVICT',
  'BLESS CLEAR K NO-EVICT',
  'SWAPDB D D',
];
/** More keys than a shard of 16 has slots, and more than a table of 12,000 bytes takes. */
const crowdCount = sized(2500, 6000);
const policies = ['noeviction', 'allkeys-lru', 'volatile-ttl'];

function openTiered(policy: string, shards: number, ways: readonly string[]): EvictionRig {
  const fixtures = ways.includes('disk') ? makeColdShards(2 ** 30, shards) : undefined;
  const rig = new EvictionRig(policy, shards, fixtures && { coldFilesOf: (shard) => fixtures[shard]!.files });
  rig.bench.control.settings[Setting.valueCompression] = Number(ways.includes('compression'));
  rig.applySettings();
  return rig;
}

it('random commands, settings and evictions keep the lists exact, and leak nothing', () => {
  const rig = openTiered('allkeys-lru', 2, ['disk', 'compression']);
  const { bench } = rig;
  const random = new Random(5);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)]!;
  const key = (): string => `key:${random.below(30)}`;
  const fillers: Record<string, () => string> = {
    K: key,
    V: () => 'x'.repeat(pick([1, 120, 130, 3000])),
    D: () => String(random.below(2)),
  };
  const events = [
    () => (rig.policy = pick(policies)),
    () => bench.control.databaseLimits.replace([{ db: 1, limitBytes: 0, policy: pick(policies) }]),
    () => (bench.control.settings[Setting.valueCompression] = random.below(2)),
    () => bench.run(pick(['FLUSHDB SYNC', 'FLUSHDB ASYNC', 'DBSIZE'])),
    (slot = slotOfKey(key())) => bench.keyspaces[slot % 2]!.swapSlot(0, 1, slot),
  ];
  for (let round = 0; round < sized(40, 150); round++) {
    pick(events)();
    rig.limitBytes = rig.usedBytes - pick([1, 2000, 50_000]);
    if (round % 2 === 0) rig.settle();
    for (let i = 0; i < 40; i++) {
      bench.db = random.below(2);
      bench.nowMs += 20;
      bench.run(
        pick(changes)
          .split(' ')
          .map((word) => fillers[word]?.() ?? word),
      );
    }
    moveEagerly(pick(bench.keyspaces));
    bench.check();
  }
  expect(rig.evictedCount).toBeGreaterThan(20);
  bench.checkAndFlush();
});

it.each(['disk', 'compression'])('a few large values among many small ones are found for %s', (way) => {
  const rig = openTiered('allkeys-lru', 4, [way]);
  const count = sized(3000, 10_000);
  for (let i = 0; i < count; i++) rig.bench.run(i % 10 === 0 ? `HSET small:${i} f v` : `SET small:${i} v`);
  rig.limitBytes = rig.usedBytes + 500_000;
  for (let i = 0; i < 30; i++) expect(rig.write(`SETRANGE large:${i} 200000 x`)).toBe(true);
  rig.settle();
  expect([rig.evictedCount, rig.limit.isExceeded()]).toEqual([0, false]);
});

it('a collection that was too small for the disk goes there once it has grown', () => {
  const rig = openTiered('noeviction', 1, ['disk']);
  const { cold } = rig.bench.keyspaces[0]!;
  rig.limitBytes = 1;
  const counts = ['v', 'x'.repeat(1000)].map((value) => {
    rig.bench.run(`HSET hash f ${value}`);
    rig.settle();
    return [cold!.valueCount, rig.hasRoom];
  });
  expect(counts).toEqual([
    [0, false],
    [1, false],
  ]);
});

it('finds the few keys with an expiry in one slot, beside hashes whose fields expire, with one sample each', () => {
  const rig = new EvictionRig('volatile-random');
  for (let i = 0; i < sized(1000, 5000); i++) rig.bench.run(`HSETEX {one}${i} EX 100 FIELDS 1 f v`);
  for (let i = 0; i < 10; i++) rig.bench.run(`EXPIRE {one}${i * 100} 100`);
  expect(rig.bench.keyspaces[0]!.candidates.count(allDatabases, List.evict)).toBe(10);
  rig.limitBytes = 1;
  rig.settle();
  expect([rig.evictedCount, rig.lockCount, rig.hasRoom]).toEqual([10, 20, false]);
});

it.each(halfOf([4, 16]))(
  'evicts keys of crowded and lonely slots, and of several databases, alike (%i shards)',
  (shards) => {
    const rig = new EvictionRig('allkeys-random', shards);
    const groups = [
      [0, '{one}', 3000],
      [0, 'key:', 2000],
      [5, 'other:', 1000],
    ] as const;
    for (const [db, prefix, count] of groups) {
      rig.bench.db = db;
      for (let i = 0; i < count; i++) rig.bench.run(`SETRANGE ${prefix}${i} 900 x`);
    }
    rig.limitBytes = rig.usedBytes - 3_000_000;
    rig.settle();
    const evicted = rig.takeEvicted();
    for (const [, prefix, count] of groups) {
      expect(evicted.filter((key) => key.startsWith(prefix)).length / count).toBeCloseTo(evicted.length / 6000, 1);
    }
  },
);

it('writes wait until the keys are listed for a new policy, and the old one evicts no more', () => {
  const rig = new EvictionRig('allkeys-lru');
  for (let i = 0; i < 2000; i++) rig.bench.run(`SET key:${i} v${i === 7 ? ' EX 100' : ''}`);
  rig.limitBytes = 1;
  rig.policy = 'volatile-lru';
  expect(rig.limit.delaysWrites()).toBe(true);
  expect([rig.write('SET more v'), rig.takeEvicted()]).toEqual([false, ['key:7']]);
});

it('writes go on within the margin once the walk has found a key to evict, and a worker completes the list', () => {
  const rig = new EvictionRig('noeviction');
  for (let i = 0; i < 8000; i++) rig.bench.run(`SET key:${i} v EX 100`);
  rig.limitBytes = rig.usedBytes - 1000;
  rig.policy = 'volatile-lru';
  rig.readingMs = 1;
  const [door, worker] = [rig.newGuard(), rig.newGuard()];
  expect(rig.limit.delaysWrites()).toBe(true);
  expect([door.free(), rig.limit.delaysWrites(), door.free()]).toEqual([End.timedOut, false, End.blocked]);
  expect(rig.takeEvicted()).toEqual([]);
  while (worker.freeAsWorker() !== End.done);
  expect(rig.takeEvicted()).not.toEqual([]);
});

/** Returns a node with so many keys in one shard that it needs no table of candidates. */
function openCrowded(policy: string): EvictionRig {
  const rig = new EvictionRig(policy, 16);
  for (let i = 0; i < crowdCount; i++) rig.bench.run(`SET {one}${i} v EX 100`);
  return rig;
}

it.each(halfOf(['allkeys-lru', 'volatile-lru']))('common candidates take no memory under %s', (policy) => {
  const rig = openCrowded('noeviction');
  const { usedBytes } = rig;
  expect(openCrowded(policy).usedBytes - usedBytes).toBeLessThan(12_000);
  rig.policy = policy;
  for (const { candidates } of rig.bench.keyspaces) while (candidates.isIncomplete) candidates.walkOn();
  expect(rig.usedBytes).toBe(usedBytes);
  for (const keyspace of rig.bench.keyspaces) moveEagerly(keyspace);
  rig.bench.run('SWAPDB 0 1');
  rig.bench.check();
  rig.limitBytes = 1;
  rig.settle();
  expect(rig.evictedCount).toBe(crowdCount);
  rig.bench.checkAndFlush();
});

it.each(halfOf(['PERSIST K', 'BLESS SET K NO-EVICT'], 0))(
  'candidates that %s has made rare are found at once',
  (line) => {
    const rig = openCrowded('volatile-lru');
    for (let i = 0; i < crowdCount - 5; i++) rig.bench.run(line.replace('K', `{one}${i}`));
    rig.bench.check();
    rig.limitBytes = 1;
    rig.settle();
    expect([rig.evictedCount, rig.hasRoom]).toEqual([5, false]);
    expect(rig.lockCount).toBeLessThan(30);
    rig.bench.checkAndFlush();
  },
);

it('a worker leaves the freeing to another that is at it', () => {
  const rig = openCrowded('allkeys-lru');
  const [first, second] = [rig.newGuard(), rig.newGuard()];
  rig.limitBytes = rig.usedBytes - 50_000;
  rig.onUnlock = () => {
    const { lockCount } = rig;
    second.freeAsWorker();
    expect([second.hasWork(), rig.lockCount]).toEqual([false, lockCount]);
  };
  first.freeAsWorker();
  expect(rig.limit.isExceeded()).toBe(false);
  rig.limitBytes = 1;
  expect(second.hasWork()).toBe(true);
});

it('a worker keeps the freeing between its steps, unless it stays away', () => {
  const rig = openCrowded('allkeys-lru');
  const [first, second] = [rig.newGuard(), rig.newGuard()];
  rig.limitBytes = 1;
  rig.readingMs = 1;
  first.freeAsWorker();
  expect([first.hasWork(), second.hasWork()]).toEqual([true, false]);
  rig.bench.nowMs += 300;
  expect(second.hasWork()).toBe(true);
  second.freeAsWorker();
  expect([first.hasWork(), second.hasWork()]).toEqual([false, true]);
});

it('a thread that still has the former limit does not make writes wait for all of a lowered one', () => {
  const rig = openCrowded('allkeys-lru');
  const former = rig.limit;
  rig.limitBytes = rig.usedBytes - 100_000;
  for (let i = 0; i < 100; i++) rig.bench.run(`DEL {one}${i}`);
  for (const keyspace of rig.bench.keyspaces) rig.limit.report(keyspace);
  expect([former.isExceeded(), rig.limit.isExceeded(), rig.limit.delaysWrites()]).toEqual([false, true, false]);
});

it('a node whose many keys are all hidden is full', () => {
  const rig = openCrowded('allkeys-lru');
  rig.bench.control.isHidden = () => true;
  rig.limitBytes = 1;
  rig.settle();
  expect([rig.evictedCount, rig.hasRoom]).toEqual([0, false]);
});

it('each list knows its bytes while values are compressed and go to disk', () => {
  const rig = openTiered('volatile-lru', 1, ['disk', 'compression']);
  const { bench } = rig;
  const bytes = (): number[] => Object.values(List).map((list) => bench.keyspaces[0]!.candidates.bytes(0, list));
  bench.run('SETRANGE large 5000 x');
  bench.run('SET small v EX 100');
  const [large, small] = ['large', 'small'].map((key) => bench.read(`MEMORY USAGE ${key}`));
  expect(bytes()).toEqual([large, large, small]);
  rig.limitBytes = 1;
  rig.settle();
  expect(bytes()).toEqual([0, 0, 0]);
  bench.run('EXPIRE large 100');
  expect(bytes()[List.evict]).toBe(bench.read('MEMORY USAGE large'));
});
