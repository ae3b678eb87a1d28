import { describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { Setting } from '../../../src/channel/control.ts';
import { sketchInputTarget } from '../../fuzz/sketch-input.ts';
import { roundsOf, sized } from '../../support/long-run.ts';
import { seed } from '../../unit/base/seed.ts';
import { fillUp, limitAllocations } from '../../unit/commands/scarce-memory.ts';
import { items, SketchBench } from './sketch-bench.ts';

const creations = [
  'BF.RESERVE bf 0.1 4', 'CF.RESERVE cf 8', 'CMS.INITBYDIM cms 7 3', 'TOPK.RESERVE topk 4 3 2 0.9', 'TDIGEST.CREATE td COMPRESSION 10',
];
const keys = creations.map((line) => line.split(' ')[1]!);

describe('sketches', () => {
  it(`end equal on a replica that is not read, and joins at any time (seed ${seed})`, () => {
    const random = new Random(seed);
    const n = (): number => random.below(60);
    const lines = (): string[] => [
      `BF.MADD bf ${n()} ${n() * n()}`, `CF.INSERT cf ITEMS ${n()}`, `CF.DEL cf ${n()}`, `CMS.INCRBY cms ${n()} ${n()}`, `TOPK.ADD topk ${n()} ${n()}`,
      `TOPK.INCRBY topk ${n()} ${n()}`, `TDIGEST.ADD td ${n()} ${n()} ${random.float()}`, 'TDIGEST.QUANTILE td 0.5', 'DUMP td',
    ];
    const [primary, replica] = [new SketchBench(), new SketchBench({ shards: 2, seed: 2 })];
    for (const line of creations) primary.run(line);
    for (let round = 0; round < 10; round++) {
      // The effect of a COPY is the value as a snapshot has it, and the effects that follow are applied to that.
      for (const key of keys) for (const line of [`COPY ${key} copy`, `RENAME copy ${key}`]) primary.run(line);
      for (let i = 0; i < 30; i++) for (const line of lines()) primary.run(line);
      replica.replay(primary.takeEffects());
      expect(keys.map((key) => replica.digest(key))).toEqual(keys.map((key) => primary.digest(key)));
    }
    for (const line of ['TOPK.LIST topk WITHCOUNT', 'TDIGEST.QUANTILE td 0.1 0.5 0.9']) expect(replica.run(line)).toBe(primary.run(line));
    primary.checkAndFlush();
  });

  it.each([
    ['BF.RESERVE k 1e-300 1073741824', 'ERR Insufficient memory to create filter'],
    ['BF.INSERT k ERROR 1e-300 CAPACITY 1073741824 ITEMS a', 'ERR Insufficient memory to create filter'],
    ['CMS.INITBYDIM k 1000000000000 10', 'CMS: Insufficient memory to create the key'],
    ['CMS.INITBYDIM k 9223372036854775807 2', 'CMS: Insufficient memory to create the key'],
    ['CMS.INITBYPROB k 1e-320 0.1', 'CMS: Insufficient memory to create the key'],
    ['CMS.INITBYDIM k 1 100000000', 'CMS: invalid depth'],
    ['TOPK.RESERVE k 4294967295', 'ERR Insufficient memory to create topk data structure'],
    ['TOPK.RESERVE k 1 4294967295 100 0.9', 'ERR Insufficient memory to create topk data structure'],
    ['TDIGEST.CREATE k COMPRESSION 100000000000', 'ERR T-Digest: allocation failed'],
  ])('refuse %s', (line, error) => {
    const bench = new SketchBench();
    expect([bench.run(line), bench.read('EXISTS k'), bench.effects()]).toEqual([`-${error}\r\n`, 0, []]);
  });

  it('are not made larger than maxmemory', () => {
    const bench = new SketchBench();
    bench.control.settings[Setting.maxmemory] = 2 ** 20;
    expect(bench.run('CF.RESERVE k 2000000')).toBe('-ERR Insufficient memory to create filter\r\n');
    expect(bench.run('CF.RESERVE k 500000')).toBe('+OK\r\n');
  });

  it('are made, copied and restored whole or not at all, wherever memory runs out', () => {
    const bench = new SketchBench();
    for (const line of [...creations, `BF.MADD bf ${items(20).join(' ')}`, 'TOPK.ADD topk a b', 'TDIGEST.ADD td 1 2']) bench.run(line);
    const commands = [
      ...creations.map((line) => line.replace(/ \w+/, ' new')), 'BF.ADD new a', 'CF.ADD new a', 'TDIGEST.MERGE new 2 td td',
      ...keys.flatMap((key) => [`COPY ${key} new`, ['RESTORE', 'new', '0', bench.dump(key)]]),
    ];
    for (const command of commands) {
      bench.takeEffects();
      let allowed = 0;
      for (limitAllocations(bench, 0); bench.run(command).startsWith('-OOM'); limitAllocations(bench, ++allowed)) {
        expect([bench.read('EXISTS new'), bench.effects()]).toEqual([0, []]);
      }
      expect([allowed > 0, bench.read('DEL new')]).toEqual([true, 1]);
    }
    bench.checkAndFlush();
  });

  it.each([['topk', 'TOPK.ADD'], ['td', 'TDIGEST.ADD']])('leave %s alone if its items do not fit', (key, name) => {
    const bench = new SketchBench({ maxBytes: 2 ** 22 });
    for (const line of ['TOPK.RESERVE topk 100', 'TDIGEST.CREATE td']) bench.run(line);
    const before = bench.digest(key);
    fillUp(bench, 0);
    expect([bench.run([name, key, ...items(60, '1000')]).slice(0, 4), bench.digest(key)]).toEqual(['-OOM', before]);
  });

  it(`refuse damaged payloads and chunks, or work with them (seed ${seed})`, () => {
    for (let i = 0; i < roundsOf(400); i++) expect(() => sketchInputTarget.run(new Random(seed + i)), `seed ${seed + i}`).not.toThrow();
    const count = sized('\\d{2,3}', '\\d{3}');
    expect(sketchInputTarget.summary!()).toMatch(new RegExp(`^${count} accepted, ${count} refused$`));
  });
});
