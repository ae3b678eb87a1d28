import { expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { KeyMover, moveEagerly } from '../../../src/keyspace/key-mover.ts';
import { BlockMover, EagerMover } from '../../../src/memory/block-mover.ts';
import { halfOf, sized } from '../../support/long-run.ts';
import { CommandBench } from '../commands/command-bench.ts';
import { FailingArena } from '../structures/failing-arena.ts';
import { contentOf, forms, mustRun, thinOut } from './fragmented.ts';

const limits = { listMaxListpackSize: 4, streamNodeMaxEntries: 5 };

/** Notes the blocks that are offered, and moves none. */
class Survey extends BlockMover {
  readonly offered = new Set<number>();

  protected override shouldMove(addr: number): boolean {
    this.offered.add(addr);
    return false;
  }
}

/** Walks through all keys. Returns the most work of a step. */
function pass({ keyspaces }: CommandBench, mover: BlockMover): number {
  const keys = new KeyMover(keyspaces[0]!, mover);
  let mostWork = 0;
  keys.startOver();
  for (let hasMore = true; hasMore; mostWork = Math.max(mostWork, mover.work)) hasMore = keys.step();
  return mostWork;
}

test.each(Object.entries(forms))('all blocks of %s move, in short steps, and nothing else changes', (name, form) => {
  const [bench, still] = [new CommandBench({ limits }), new CommandBench({ limits })];
  const keyspace = bench.keyspaces[0]!;
  const { arena } = keyspace;
  bench.db = still.db = 3;
  for (let i = 0; i < sized(450, 1500); i++) {
    for (const each of [bench, still]) mustRun(each, form('{k}', i));
    if (i % sized(45, 4) === 0) moveEagerly(keyspace);
  }
  expect(pass(bench, new EagerMover(arena))).toBeLessThan(400);
  expect(contentOf(bench)).toEqual(contentOf(still));

  const survey = new Survey(arena);
  pass(bench, survey);
  const consumerBytes = name === 'streams' ? 2 * 40 + 56 : 0;
  expect(survey.offered.values().reduce((sum, addr) => sum + arena.capacityBytes(addr), consumerBytes)).toBe(keyspace.accounts.usedBytes(3));

  bench.nowMs = still.nowMs += 1_001_500;
  for (const line of ['XREADGROUP GROUP g c0 CLAIM 1 COUNT 700 STREAMS {k} >', 'XPENDING {k} g - + 2000 c1', 'HLEN {k}', 'ZPOPMIN {k} 700']) {
    expect(bench.run(line)).toBe(still.run(line));
  }
  bench.checkAndFlush();
});

test('a walk goes on in a key that has been replaced by one of another type or size', () => {
  const [bench, still] = [new CommandBench({ limits }), new CommandBench({ limits })];
  const random = new Random(1);
  const large = [forms.lists, forms.hashes, forms.sets, forms['sorted sets'], forms.streams];
  for (const [n, form] of [...large, ...large].entries()) {
    for (let i = 0; i < (n < large.length ? 200 : 10); i++) for (const each of [bench, still]) mustRun(each, form(`k${n}`, i));
  }
  for (let round = 0; round < sized(20, 1000); round++) {
    const [a, b] = [random.below(5), 5 + random.below(5)];
    for (const each of [bench, still]) mustRun(each, [`RENAME k${a} t`, `RENAME k${b} k${a}`, `RENAME t k${b}`]);
    moveEagerly(bench.keyspaces[0]!);
  }
  expect(contentOf(bench)).toEqual(contentOf(still));
  bench.checkAndFlush();
});

test('a field that expires stays where it is if its tree cannot grow', () => {
  const arena = FailingArena.make();
  const bench = new CommandBench({ makeArena: () => arena });
  for (let i = 0; i < 500; i++) mustRun(bench, forms['hashes with fields that expire']('k', i));
  const before = contentOf(bench);
  arena.failsAfter = 0;
  pass(bench, new EagerMover(arena));
  expect(arena.failsAfter).toBeLessThan(0);
  expect(contentOf(bench)).toEqual(before);
  bench.checkAndFlush();
});

test.each<[string, (i: number) => string[], (i: number) => string, string]>([
  [
    'time series',
    (i) => [`TS.ADD s${i} 1 ${i} LABELS own ${i} kind k`, `TS.ADD s${i} 2 0.1`],
    (i) => `DEL s${i}`,
    'TS.MRANGE - + WITHLABELS FILTER kind=k',
  ],
  [
    'a vector set',
    (i) => [`VADD v VALUES 2 ${Math.sin(i)} ${Math.cos(i)} e${i} EF 8 SETATTR '{"a":"${'x'.repeat(200)}"}' M 4`],
    (i) => `VREM v e${i}`,
    'VSIM v VALUES 2 1 1 WITHSCORES WITHATTRIBS COUNT 50',
  ],
])('one pass packs what is left of %s', (_, add, remove, query) => {
  const bench = new CommandBench({ shards: 1 });
  const { arena } = bench.keyspaces[0]!;
  for (let i = 0; i < 5000; i++) mustRun(bench, add(i));
  for (let i = 0; i < 5000; i++) if (i % 10 > 0) mustRun(bench, [remove(i)]);
  const [reply, { fragmentedBytes }] = [bench.run(query), arena];
  expect([reply.length > 10_000, fragmentedBytes > arena.usedBytes]).toEqual([true, true]);
  pass(bench, new BlockMover(arena));
  expect(arena.fragmentedBytes).toBeLessThan(fragmentedBytes / 5);
  pass(bench, new EagerMover(arena));
  expect(bench.run(query)).toBe(reply);
  bench.checkAndFlush();
});

test.each(halfOf([[500, 10_000], [3000, 3000], [36_000, 500], [70_000, 300]], 1))('one pass packs strings of %d bytes', (valueBytes, count) => {
  const bench = new CommandBench({ maxBytes: 2 ** 28 });
  const { arena } = bench.keyspaces[0]!;
  thinOut(bench, valueBytes === 500 ? sized(5000, count) : count, valueBytes, 0.8);
  const before = contentOf(bench);
  expect(arena.reservedBytes / arena.usedBytes).toBeGreaterThan(3);
  pass(bench, new BlockMover(arena));
  expect(arena.reservedBytes - arena.usedBytes).toBeLessThan(2 ** 20);
  expect(contentOf(bench)).toEqual(before);
  bench.checkAndFlush();
});
