import { afterEach, describe, expect, it } from 'vitest';
import { Random } from '../../../src/base/random.ts';
import { itemsOf } from './payloads.ts';
import { items, SketchBench } from './sketch-bench.ts';

const bench = new SketchBench({ shards: 3 });
afterEach(() => bench.checkAndFlush());

/** Returns how much of a count of 20 is left on average when 30 units of another item have met it. */
function left(meet: string[]): number {
  bench.run('TOPK.RESERVE k 1 1 2000 0.9');
  bench.run('TOPK.INCRBY k held 20');
  bench.run(meet);
  const cells = itemsOf(bench.dump('k')).items[4] as Buffer;
  bench.run('DEL k');
  return items(2000).reduce((sum, _, i) => sum + cells.readUInt32LE(i * 8 + 4), 0) / 2000;
}

describe('a count-min sketch', () => {
  it('counts its total in 64 bits', () => {
    bench.run('CMS.INITBYDIM k 10 2');
    expect(bench.run('CMS.INCRBY k a 9007199254740991 b 4611686018427387905')).toBe('*2\r\n-CMS: INCRBY overflow\r\n-CMS: INCRBY overflow\r\n');
    bench.run(['RESTORE', 'again', '0', bench.dump('k')]);
    expect(bench.run('CMS.INFO again')).toContain(':4620693217682128896\r\n');
  });

  it('merges sketches of other shards, subtracts, and changes nothing if a counter would not fit', () => {
    for (const key of ['a', 'b', 'c']) bench.run(`CMS.INITBYDIM ${key} 100 3`);
    for (const line of ['CMS.INCRBY a x 5 y 100', 'CMS.INCRBY b x 2', 'EXPIRE c 100', 'CMS.MERGE c 2 a b WEIGHTS 2 -1']) bench.run(line);
    expect(bench.run('CMS.MERGE c 2 a b WEIGHTS 1 -3')).toBe('-CMS: MERGE overflow\r\n');
    expect([bench.read('CMS.QUERY c x y'), bench.read('TTL c')]).toEqual([[8, 200], 100]);
    bench.run('CMS.INITBYDIM narrow 99 3');
    expect(bench.run('CMS.MERGE c 1 narrow')).toBe('-CMS: width/depth is not equal\r\n');
  });
});

describe('a top-k sketch', () => {
  it('finds the most frequent items among many', () => {
    const random = new Random(1);
    bench.run('TOPK.RESERVE k 5 100 5 0.9');
    bench.run(['TOPK.ADD', 'k', ...Array.from({ length: 20_000 }, () => String(Math.floor(5000 ** random.float())))]);
    expect(bench.read('TOPK.LIST k')).toEqual(['1', '2', '3', '4', '5']);
  });

  it('wears a count down as often by one increment as by single items', () => {
    let chances = [...items(20).map(() => 0), 1];
    for (let unit = 0; unit < 30; unit++) chances = chances.map((p, n, all) => p * (1 - 0.9 ** n) + (all[n + 1] ?? 0) * 0.9 ** (n + 1));
    const expected = chances.reduce((sum, p, n) => sum + p * n, 0);
    expect(Math.abs(left(['TOPK.INCRBY', 'k', 'other', '30']) - expected)).toBeLessThan(0.2);
    expect(Math.abs(left(['TOPK.ADD', 'k', ...items(30).map(() => 'other')]) - expected)).toBeLessThan(0.2);
  });

  it('keeps names whole that are empty or have zero bytes', () => {
    bench.run('TOPK.RESERVE k 3 1000 2 0.9');
    bench.run(['TOPK.INCRBY', 'k', 'a\0b', '2', '', '0']);
    bench.run(['RESTORE', 'again', '0', bench.dump('k')]);
    expect([bench.read('TOPK.LIST again'), bench.read(['TOPK.QUERY', 'again', '', 'a'])]).toEqual([['a\0b'], [1, 0]]);
  });

  it('counts the items before a bad increment, and logs those', () => {
    bench.run('TOPK.RESERVE k 3');
    bench.takeEffects();
    expect(bench.run('TOPK.INCRBY k a 1 b x c 1')).toMatch(/^\*2\r\n\$-1\r\n-TopK: increment/);
    expect(bench.effects()).toEqual(['TOPK.INCRBY k a 1']);
  });
});
