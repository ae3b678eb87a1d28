import { afterEach, describe, expect, it } from 'vitest';
import { Setting } from '../../../src/channel/control.ts';
import { Purpose } from '../../../src/memory/arena.ts';
import { murmurHash2 } from '../../../src/families/sketches/murmur-hash2.ts';
import { MurmurHash64A } from '../../../src/base/murmur-hash64a.ts';
import { halfOf } from '../../support/long-run.ts';
import { bulkOf, itemsOf, payloadOf } from './payloads.ts';
import { items, SketchBench } from './sketch-bench.ts';

const bench = new SketchBench({ maxBytes: 2 ** 30 });
afterEach(() => {
  bench.control.settings[Setting.maxmemory] = 0;
  bench.checkAndFlush();
});

const countOf = (reply: unknown, wanted: number): number => (reply as number[]).filter((each) => each === wanted).length;

/** Returns the bits of an item by the definition, in integers of any size. */
function bitsOf(item: string, hashes: number, bits: bigint): bigint[] {
  const murmur = new MurmurHash64A(0);
  const hash = (seed: bigint): bigint => {
    murmur.reseed(Number(BigInt.asIntN(32, seed >> 32n)), Number(BigInt.asIntN(32, seed)));
    murmur.hash(Buffer.from(item), 0, item.length);
    return (BigInt(murmur.hi >>> 0) << 32n) | BigInt(murmur.lo >>> 0);
  };
  const a = hash(0xc6a4_a793_5bd1_e995n);
  const b = hash(a);
  return Array.from({ length: hashes }, (_, i) => BigInt.asUintN(64, a + BigInt(i) * b) % bits);
}

describe('a Bloom filter', () => {
  it('has all that was added, and keeps to its error rate while it grows', () => {
    bench.run('BF.RESERVE k 0.01 1000');
    bench.run(['BF.MADD', 'k', ...items(10_000)]);
    expect(countOf(bench.read(['BF.MEXISTS', 'k', ...items(10_000)]), 1)).toBe(10_000);
    expect(countOf(bench.read(['BF.MEXISTS', 'k', ...items(10_000, 'other')]), 1)).toBeLessThan(120);
  });

  it('uses the bits beyond 2^32', () => {
    // A fresh arena, of which only the pages that are written take memory.
    const large = new SketchBench({ maxBytes: 2 ** 31 });
    const { arena } = large.keyspaces[0]!;
    arena.free(arena.alloc(2 ** 30, Purpose.value), Purpose.value);
    arena.f64.fill = () => arena.f64;
    expect(large.run('BF.RESERVE k 0.01 700000000 NONSCALING')).toBe('+OK\r\n');
    expect(large.read('BF.DEBUG k')).toEqual(['size:0', expect.stringContaining('bits:6709540864 hashes:7')]);
    large.run(['BF.MADD', 'k', ...items(8)]);
    const wanted = items(8).flatMap((item) => bitsOf(item, 7, 6_709_540_864n));
    expect(wanted.filter((bit) => bit >= 2n ** 32n).length).toBeGreaterThan(10);
    const lastBit = wanted.reduce((a, b) => (a > b ? a : b));
    const tail = large.run(['BF.SCANDUMP', 'k', String(lastBit / 8n + 1n)]);
    expect(bulkOf(tail.slice(tail.indexOf('$')))[0]).toBe(1 << Number(lastBit % 8n));
    // With the last of its bits cleared, none of the items is there.
    for (const bit of wanted.filter((_, i) => i % 7 === 6)) large.run(['BF.LOADCHUNK', 'k', String(bit / 8n + 2n), '\0']);
    expect(countOf(large.read(['BF.MEXISTS', 'k', ...items(8)]), 0)).toBe(8);
  });

  it('of version 1 has the hash of 32 bits, and grows by powers of two', () => {
    const bits = Buffer.alloc(128);
    const a = murmurHash2(Buffer.from('old'), 0, 3, 0x9747b28c | 0);
    const b = murmurHash2(Buffer.from('old'), 0, 3, a);
    for (let i = 0; i < 7; i++) bits[((a + i * b) & 1023) >> 3]! |= 1 << ((a + i * b) & 7);
    expect(bench.run(['RESTORE', 'k', '0', payloadOf(['MBbloom--', 1], [1n, 1n, 106n, 0.01, 7n, 9.585, 1024n, 10n, bits, 1n])])).toBe('+OK\r\n');
    expect(bench.read('BF.MEXISTS k old new')).toEqual([1, 0]);
    bench.run(['BF.MADD', 'k', ...items(120)]);
    expect(bench.read('BF.DEBUG k')).toEqual([
      expect.any(String), expect.stringContaining('hashwidth:32'), expect.stringContaining('bytes:512 bits:4096 hashes:8 hashwidth:32 capacity:371'),
    ]);
  });

  it('stops growing when its error rate cannot be halved, and can still be saved', () => {
    bench.run('BF.RESERVE k 1e-320 1 EXPANSION 1');
    expect(bench.run(['BF.MADD', 'k', ...items(20)])).toContain(':1\r\n-ERR problem inserting into filter');
    expect(bench.run(['RESTORE', 'again', '0', bench.dump('k')])).toBe('+OK\r\n');
  });

  it.each([
    ['BF.LOADCHUNK none 9 12345678', '-ERR not found'],
    ['BF.LOADCHUNK none 1 short', '-ERR received bad data'],
    ['BF.LOADCHUNK k x 12345678', '-ERR Second argument must be numeric'],
    ['BF.LOADCHUNK k 3 12345678', '-ERR received bad data'],
    ['BF.LOADCHUNK k 149 12345678', '-ERR invalid chunk - Too big for current filter'],
    ['BF.LOADCHUNK k 9223372036854775807 12345678', '-ERR invalid offset - no link found'],
  ])('refuses %s', (line, error) => {
    bench.run('BF.ADD k a');
    const before = bench.digest('k');
    expect(bench.run(line)).toBe(`${error}\r\n`);
    expect([bench.digest('k'), bench.read('EXISTS none')]).toEqual([before, 0]);
  });
});

describe('a Cuckoo filter', () => {
  it('loses no item when others are removed and it is compacted', () => {
    bench.run('CF.RESERVE k 256 EXPANSION 2');
    bench.run(['CF.INSERT', 'k', 'ITEMS', ...items(300), ...items(1500, 'gone')]);
    for (const item of items(1500, 'gone')) bench.run(['CF.DEL', 'k', item]);
    bench.run('CF.COMPACT k');
    expect(countOf(bench.read(['CF.MEXISTS', 'k', ...items(300)]), 1)).toBeGreaterThan(290);
    expect(bench.read('CF.DEBUG k')).toMatch(/items:300 deletes:0 filters:[23] /);
  });

  it('refuses items at cf-max-expansions, but not in a replay', () => {
    const other = new SketchBench();
    other.configure('cf-max-expansions', 2);
    for (const each of [bench, other]) each.run('CF.RESERVE k 4');
    for (let i = 0; i < 20; i++) bench.run('CF.ADD k same');
    expect(Array.from({ length: 20 }, () => other.run('CF.ADD k same')).at(-1)).toBe('-Maximum expansions reached\r\n');
    other.run('DEL k');
    other.replay(bench.takeEffects());
    expect(other.digest('k')).toBe(bench.digest('k'));
  });

  it('can be saved whatever count it has come with', () => {
    bench.run(['RESTORE', 'k', '0', payloadOf(['MBbloomCF', 3], [1n, 2n, 2n ** 53n - 1n, Buffer.alloc(4)])]);
    expect([bench.read('CF.ADD k a'), bench.read(['RESTORE', 'again', '0', bench.dump('k')])]).toEqual([1, 'OK']);
  });

  it('of version 3 has the default parameters', () => {
    bench.run('CF.ADD k a');
    const slots = itemsOf(bench.dump('k')).items.at(-1)!;
    bench.run(['RESTORE', 'old', '0', payloadOf(['MBbloomCF', 3], [1n, 512n, 1n, slots])]);
    expect(bench.digest('old')).toBe(bench.digest('k'));
  });
});

describe('both filters', () => {
  it.each(halfOf([['BF', 'BF.RESERVE k 0.01 13000000'], ['CF', 'CF.RESERVE k 17000000']]))('%s moves in chunks of up to 16 MB', (prefix, reserve) => {
    bench.run(reserve);
    bench.run([`${prefix}.INSERT`, 'k', 'ITEMS', ...items(100)]);
    const chunks = bench.chunks(prefix, 'k');
    expect(chunks.map(([cursor]) => cursor)).toEqual(['1', String(2 ** 24 + 1), expect.any(String)]);
    for (const [cursor, chunk] of chunks) bench.run([`${prefix}.LOADCHUNK`, 'copy', cursor, chunk]);
    expect(bench.digest('copy')).toBe(bench.digest('k'));
  });

  it('take their defaults from the directives, which a replay does not need', () => {
    const other = new SketchBench();
    const directives = {
      'bf-error-rate': 0.5, 'bf-initial-size': 7, 'bf-expansion-factor': 3, 'cf-initial-size': 100, 'cf-bucket-size': 4, 'cf-max-iterations': 9, 'cf-expansion-factor': 3,
    };
    for (const [name, value] of Object.entries(directives)) other.configure(name, value);
    for (const line of ['BF.ADD b a', 'CF.ADD c a', 'BF.RESERVE rb 0.1 5', 'CF.RESERVE rc 64']) other.run(line);
    expect(other.read('BF.DEBUG b')).toEqual(['size:1', expect.stringContaining('capacity:7 size:1 ratio:0.125')]);
    expect(other.read('BF.INFO rb EXPANSION')).toEqual([3]);
    expect(other.read('CF.DEBUG c')).toBe('bktsize:4 buckets:32 items:1 deletes:0 filters:1 max_iterations:9 expansion:4');
    bench.replay(other.takeEffects());
    for (const key of ['b', 'c', 'rb', 'rc']) expect(bench.digest(key)).toBe(other.digest(key));
  });

  it.each([
    ['BF', 'BF.RESERVE k 0.01 10 EXPANSION 32768', '-ERR problem inserting into filter'],
    ['CF', 'CF.RESERVE k 8 EXPANSION 32768', '-Memory allocation failure'],
  ])('%s does not grow beyond maxmemory, and logs only what was added', (prefix, reserve, error) => {
    bench.control.settings[Setting.maxmemory] = 100_000;
    bench.run(reserve);
    expect(bench.run([`${prefix}.INSERT`, 'k', 'ITEMS', ...items(30)])).toContain(error);
    const replica = new SketchBench();
    replica.replay(bench.takeEffects());
    expect(replica.digest('k')).toBe(bench.digest('k'));
  });

  it('log nothing for items that are there', () => {
    for (const line of ['BF.ADD b a', 'CF.ADD c a']) bench.run(line);
    bench.takeEffects();
    for (const line of ['BF.ADD b a', 'CF.ADDNX c a', 'CF.DEL c other', 'BF.MADD b a new a']) bench.run(line);
    expect(bench.effects()).toEqual(['BF.INSERT b ITEMS new']);
  });
});
