/** Time series against naive models, and at their limits. */
import { afterEach, expect, test } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { aggregators } from '../../../src/families/time-series/family.ts';
import { timeSeriesTarget } from '../../fuzz/time-series.ts';
import { roundsOf, sized } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';
import { fillUp, limitAllocations } from '../../unit/commands/scarce-memory.ts';
import { SeriesBench } from './series-bench.ts';

const bench = new SeriesBench();
afterEach(() => bench.checkAndFlush());

const runAll = (...lines: readonly string[]): unknown[] => lines.map((line) => bench.read(line));

test.each(['COMPRESSED', 'UNCOMPRESSED'])(`%s keeps every time and value to the bit, in any order (seed ${seed})`, (encoding) => {
  const random = new Random(seed);
  const model = new Map<number, number>();
  const bits = new DataView(new ArrayBuffer(8));
  const anyValue = (): number => {
    for (let i = 0; i < 8; i++) bits.setUint8(i, random.below(3) === 0 ? bits.getUint8(i) : random.below(2) * random.below(256));
    return Number.isFinite(bits.getFloat64(0)) && bits.getFloat64(0) !== 0 ? bits.getFloat64(0) : 0;
  };
  bench.run(`TS.CREATE k ENCODING ${encoding} CHUNK_SIZE 128 DUPLICATE_POLICY LAST`);
  for (let i = 0, last = 0; i < sized(500, 1500); i++) {
    const step = 1 + random.below(2 ** random.below(17)) * (random.below(20) === 0 ? 2 ** random.below(28) : 1);
    const time = random.below(3) === 0 ? Math.max(0, last - step * random.below(2)) : (last += step);
    model.set(time, anyValue());
    expect(bench.read(`TS.ADD k ${time} ${model.get(time)}`)).toBe(time);
    if (random.below(40) > 0) continue;
    const gone = [...model.keys()].filter((at) => at >= time - step * 9 && at <= time);
    expect(bench.read(`TS.DEL k ${Math.max(0, time - step * 9)} ${time}`)).toBe(gone.length);
    for (const at of gone) model.delete(at);
  }
  model.set(Number.MAX_SAFE_INTEGER, 1);
  runAll(`TS.ADD k ${Number.MAX_SAFE_INTEGER} 1`, 'COPY k copy');
  const wanted = [...model].toSorted(([a], [b]) => a - b);
  expect(bench.rows('TS.RANGE k - +')).toEqual(wanted);
  expect(bench.rows('TS.REVRANGE copy - +')).toEqual(wanted.toReversed());
});

test.each(aggregators.filter((name) => name !== 'twa'))(`a rule with %s equals the query, after late samples and deletions too (seed ${seed})`, (aggregator) => {
  const random = new Random(seed);
  runAll('TS.CREATE k CHUNK_SIZE 64 DUPLICATE_POLICY LAST', 'TS.CREATE d CHUNK_SIZE 48', `TS.CREATERULE k d AGGREGATION ${aggregator} 50 7`);
  for (let i = 0, last = 0; i < sized(150, 400); i++) {
    const time = random.below(5) === 0 ? Math.max(0, last - random.below(200)) : (last += random.below(30));
    bench.run(random.below(15) === 0 ? `TS.DEL k ${time} ${time + random.below(150)}` : `TS.ADD k ${time} ${random.below(9) === 0 ? 'nan' : random.below(100)}`);
  }
  bench.run('TS.ADD k 100000 1');
  expect(bench.rows('TS.RANGE d - +')).toEqual(bench.rows(`TS.RANGE k 0 99999 ALIGN 7 AGGREGATION ${aggregator} 50`));
});

test('retention hides old samples at once, and frees their chunks', () => {
  bench.run('TS.CREATE k RETENTION 100 CHUNK_SIZE 48');
  for (let time = 1; time <= 5000; time++) bench.run(`TS.ADD k ${time} ${time / 7}`);
  expect(bench.rows('TS.RANGE k - +').map(([time]) => time)).toEqual(Array.from({ length: 101 }, (_, i) => 4900 + i));
  expect((bench.read('TS.INFO k') as unknown[]).slice(0, 2)).toEqual(['totalSamples', 101]);
  expect(bench.read('MEMORY USAGE k')).toBeLessThan(4000);
});

test('a series of one sample takes less than 500 bytes with its key, a label and its place in the index', () => {
  const usedBytes = (): number => bench.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
  bench.run('SET {s}first 1');
  const before = usedBytes();
  for (let i = 0; i < 2000; i++) bench.run(`TS.ADD {s}sensor:${i} 1700000000000 21.5 LABELS room ${i}`);
  expect((usedBytes() - before) / 2000).toBeLessThan(350);
});

test('label queries follow the keys through databases, renames, changes of labels and expiry', () => {
  const found = (): unknown => bench.read('TS.QUERYINDEX t=x');
  runAll('TS.CREATE a LABELS t x t x', 'TS.CREATE {a}b LABELS t x', 'TS.CREATE c LABELS t x', 'TS.CREATE d LABELS t y', 'TS.CREATE e LABELS t x');
  runAll('RENAME a {a}c', 'RENAME {a}b f', 'MOVE c 1', 'TS.ALTER d LABELS t x', 'PEXPIRE e 10', 'COPY f g');
  expect(found()).toEqual(['d', 'e', 'f', 'g', '{a}c']);
  bench.nowMs += 20;
  runAll('SET g text', 'TS.ALTER f LABELS');
  expect(found()).toEqual(['d', '{a}c']);
  bench.run('SWAPDB 0 1');
  expect(found()).toEqual(['c']);
  bench.run('FLUSHDB');
  expect(found()).toEqual([]);
});

test('a rule follows RENAME of either key, and ends with either', () => {
  runAll('TS.CREATE k', 'TS.CREATE d', 'TS.CREATERULE k d AGGREGATION sum 10', 'TS.ADD k 1 1', 'RENAME k k2', 'RENAME d d2', 'COPY k2 k3');
  runAll('TS.ADD k2 11 2', 'TS.ADD k3 2 50', 'TS.ADD k3 31 3');
  expect(bench.rows('TS.RANGE d2 - + LATEST')).toEqual([[0, 1], [10, 2]]);
  runAll('DEL d2', 'TS.CREATE d2', 'TS.ADD k2 21 3');
  expect(bench.rows('TS.RANGE d2 - + LATEST')).toEqual([]);
  expect(runAll('TS.CREATERULE k2 d2 AGGREGATION max 10', 'DEL k2', 'TS.CREATERULE k3 d2 AGGREGATION min 10', 'TS.DELETERULE k3 d2')).toEqual(['OK', 1, 'OK', 'OK']);
  expect(bench.run('TS.DELETERULE k3 d2')).toContain('compaction rule does not exist');
});

test('effects name the time, the settings and what rules write', () => {
  runAll('TS.CREATE d', 'TS.CREATE s', 'TS.CREATERULE s d AGGREGATION sum 10', 'TS.ADD s 1 1.5');
  bench.effects();
  runAll('TS.ADD k * 1 LABELS a b', 'TS.INCRBY s 2');
  expect(bench.takeEffects().map(({ words }) => words.join(' '))).toEqual([
    'MULTI', 'TS.CREATE k RETENTION 0 ENCODING COMPRESSED CHUNK_SIZE 4096 DUPLICATE_POLICY block IGNORE 0 0 LABELS a b', `TS.ADD k ${bench.nowMs} 1`, 'EXEC',
    'MULTI', 'TS.ADD d 0 1.5 ON_DUPLICATE LAST', `TS.INCRBY s 2 TIMESTAMP ${bench.nowMs}`, 'EXEC',
  ]);
});

test('options of the other commands', () => {
  const settings = 'RETENTION 9 ENCODING UNCOMPRESSED CHUNK_SIZE 48 DUPLICATE_POLICY MAX IGNORE 1 2 LABELS t x';
  runAll(`TS.ADD a 5 1 ${settings}`, `TS.INCRBY b 2 TIMESTAMP 5 ${settings}`, `TS.DECRBY c 3 TIMESTAMP 15 ${settings}`, 'TS.CREATE d', `TS.ALTER d ${settings}`);
  expect(['a', 'b', 'c', 'd'].map((key) => (bench.read(`TS.INFO ${key}`) as unknown[]).filter((_, i) => [9, 13, 15, 17, 25, 27].includes(i)).join(' ')))
    .toEqual([...Array.from({ length: 3 }, () => '9 48 uncompressed max 1 2'), '9 48 compressed max 1 2']);
  const options = 'LATEST FILTER_BY_TS 5 15 FILTER_BY_VALUE -9 9 SELECTED_LABELS t COUNT 1 ALIGN 1 AGGREGATION sum 10 BUCKETTIMESTAMP + EMPTY';
  expect(runAll(`TS.MRANGE - + ${options} FILTER t=x GROUPBY t REDUCE max`, `TS.MREVRANGE - + ${options} FILTER t=x GROUPBY t REDUCE count`))
    .toEqual([[['t=x', [['t', 'x']], [[11, '2']]]], [['t=x', [['t', 'x']], [[21, '1']]]]]);
});

test('input past the limits is rejected at once', () => {
  runAll('TS.ADD k 0 1 LABELS t x', 'TS.ADD k 100000000000 1');
  expect(bench.run('TS.ADD k 9007199254740992 1')).toContain('must be at most 9007199254740991');
  expect(bench.run('TS.RANGE k - + AGGREGATION avg 1 EMPTY')).toContain('more than 500000 values');
  expect(bench.run('TS.MRANGE - + AGGREGATION twa 1 EMPTY FILTER t=x')).toContain('more than 500000 values');
  runAll('TS.ADD d 0 1', 'TS.CREATERULE k d AGGREGATION sum 10', 'TS.ADD k 100000000001 1');
  expect(bench.run('TS.RANGE d - + LATEST AGGREGATION avg 1 EMPTY')).toContain('more than 500000 values');
  expect(bench.run('TS.RANGE k - + COUNT 300000 AGGREGATION min,max 1 EMPTY')).toContain('more than 500000 values');
  expect(bench.rows('TS.RANGE k 0 9223372036854775807 COUNT 2 AGGREGATION sum 1 EMPTY')).toEqual([[0, 1], [1, 0]]);
});

test('without memory a command changes nothing, and leaves nothing behind', () => {
  const small = new SeriesBench({ maxBytes: 2 ** 25 });
  for (const line of ['TS.CREATE k LABELS a b', 'TS.CREATE d', 'TS.CREATERULE k d AGGREGATION sum 10', 'TS.ADD k 1 1']) small.run(line);
  const before = small.digests(['k', 'd', 'n']);
  const giveBack = fillUp(small, 2);
  for (const line of ['TS.ADD k 11 1', 'TS.MADD k 11 1', 'TS.ADD n 1 1', 'TS.ALTER k LABELS c d', 'TS.DEL k 0 1']) expect(small.run(line)).toContain('-OOM');
  giveBack();
  expect(small.digests(['k', 'd', 'n'])).toEqual(before);
  for (let allocations = 0; ; allocations++) {
    limitAllocations(small, allocations);
    if (small.read('COPY k n') === 1) break;
  }
  small.checkAndFlush();
});

test(`random commands and damaged payloads (seed ${seed})`, async () => {
  for (let i = 0; i < roundsOf(15); i++) {
    await expect(Promise.try(timeSeriesTarget.run, new Random(seed + i)), `seed ${seed + i}`).resolves.toBeUndefined();
  }
});
