import { afterEach, describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { readScenes } from '../replay.ts';
import { bulkOf } from './payloads.ts';
import { items, SketchBench } from './sketch-bench.ts';

const bench = new SketchBench();
afterEach(() => bench.checkAndFlush());

const numbersOf = (line: string): number[] => (bench.read(line) as string[]).map(Number);

describe('a t-digest', () => {
  it.each([100, 2000])('of compression %i estimates quantiles, best at the tails', (compression) => {
    const random = new Random(1);
    const values = Array.from({ length: 30_000 }, () => random.below(1e6));
    bench.run(`TDIGEST.CREATE k COMPRESSION ${compression}`);
    bench.run(['TDIGEST.ADD', 'k', ...values.map(String)]);
    const [median, tail] = numbersOf('TDIGEST.QUANTILE k 0.5 0.999').map((estimate) => values.filter((value) => value < estimate).length / values.length);
    expect(Math.abs(median! - 0.5)).toBeLessThan(0.01);
    expect(Math.abs(tail! - 0.999)).toBeLessThan(0.0002);
  });

  it('of one observation answers with that, also after Redis 8.8 has saved it', () => {
    const scene = readScenes('redis-8.8-sketches').find((steps) => steps[1]?.c.join(' ') === 'TDIGEST.ADD k 75.76')!;
    for (const { c } of scene.slice(0, 2)) bench.run(c);
    bench.run(['RESTORE', 'ours', '0', bench.dump('k')]);
    bench.run(['RESTORE', 'theirs', '0', bulkOf(scene.find(({ c }) => c[0] === 'DUMP')!.r2)]);
    for (const key of ['k', 'ours', 'theirs']) {
      expect([numbersOf(`TDIGEST.QUANTILE ${key} 0 0.5 1`), numbersOf(`TDIGEST.CDF ${key} 1 75.76 99`), bench.read(`TDIGEST.TRIMMED_MEAN ${key} 0.1 0.9`)])
        .toEqual([[75.76, 75.76, 75.76], [0, 0.5, 1], '75.76']);
    }
  });

  it('stays finite with the largest doubles, and can be loaded again', () => {
    bench.run('TDIGEST.CREATE k COMPRESSION 5');
    bench.run(['TDIGEST.ADD', 'k', ...items(200).map((_, i) => (i % 2 === 0 ? '1.7e308' : '-1.7e308'))]);
    expect(numbersOf('TDIGEST.QUANTILE k 0.1 0.3 0.5 0.9').every(Number.isFinite)).toBe(true);
    expect(bench.run('TDIGEST.RANK k 0 1e308')).toMatch(/^\*2\r\n:\d+\r\n:\d+\r\n$/);
    expect(bench.run(['RESTORE', 'again', '0', bench.dump('k')])).toBe('+OK\r\n');
  });

  it('refuses a merge that it cannot count, and stays as it was', () => {
    for (const line of ['TDIGEST.CREATE k', 'TDIGEST.ADD k 1 2']) bench.run(line);
    expect(items(53).map(() => bench.run('TDIGEST.MERGE k 1 k')).slice(50)).toEqual(['+OK\r\n', ...items(2).map(() => '-ERR T-Digest: overflow detected\r\n')]);
    expect(bench.run('TDIGEST.INFO k')).toContain(`+Observations\r\n:${2 ** 52}\r\n`);
  });

  it('takes memory as it fills', () => {
    for (const line of ['TDIGEST.CREATE k', 'TDIGEST.ADD k 1 2 3']) bench.run(line);
    expect(bench.read('MEMORY USAGE k')).toBeLessThan(250);
    bench.run(['TDIGEST.ADD', 'k', ...items(5000, '')]);
    expect(bench.read('MEMORY USAGE k')).toBeLessThan(11_000);
  });
});
