/** Arrays: replies and error texts are those of Redis 8.8. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { sized } from '../../../support/long-run.ts';
import { arrayPayload } from '../../persistence/rdb/newer-values.ts';
import { bodyOf } from '../../persistence/rdb/payloads.ts';
import { CommandBench } from '../../commands/command-bench.ts';
import { play } from '../../commands/play.ts';

const greatest = '18446744073709551614';
let bench: CommandBench;
beforeEach(() => { bench = new CommandBench({ shards: 2 }); });
afterEach(() => bench.checkAndFlush());

const differing = (script: string): string[] => play(bench, script);

describe('elements', () => {
  it('are set, read and removed by their index', () => {
    expect(differing(`
      ARSET a 5 five six                   -> :2                    => ARSET a 5 five six
      ARSET a 6 seven                      -> :0                    => ARSET a 6 seven
      ARMSET a 0 x ${greatest} y 5 z       -> :2                    => ARMSET a 0 x ${greatest} y 5 z
      ARGET a 5                            -> $1 z
      ARGET a 4                            -> $-1
      ARGET missing 4                      -> $-1
      ARMGET a 0 1 ${greatest}             -> *3 $1 x $-1 $1 y
      ARCOUNT a                            -> :4
      ARLEN a                              -> $20 18446744073709551615
      ARGETRANGE a 4 7                     -> *4 $-1 $1 z $5 seven $-1
      ARGETRANGE a 6 5                     -> *2 $5 seven $1 z
      ARDEL a ${greatest} 1 0              -> :2                    => ARDEL a ${greatest} 1 0
      ARLEN a                              -> :7
      ARDELRANGE a 100 6 1 2               -> :1                    => ARDELRANGE a 100 6 1 2
      ARDEL a 5                            -> :1                    => ARDEL a 5
      EXISTS a                             -> :0
      ARDEL a 5                            -> :0                    => nothing
      ARLEN a                              -> :0
    `)).toEqual([]);
  });

  it('are found in ranges, also backwards', () => {
    bench.run(['ARMSET', 'a', '1', 'one', '70000', 'Two', '5000000000', 'three']);
    expect(bench.read(`ARSCAN a 0 ${greatest}`)).toEqual([[1, 'one'], [70_000, 'Two'], [5_000_000_000, 'three']]);
    expect(bench.read('ARSCAN a 80000 1')).toEqual([[70_000, 'Two'], [1, 'one']]);
    expect(bench.read('ARSCAN a 0 80000 LIMIT 1')).toEqual([[1, 'one']]);
    expect(bench.read('ARSCAN a 2 69999')).toEqual([]);
    expect(bench.read('ARGREP a - + MATCH t')).toEqual([5_000_000_000]);
    expect(bench.read('ARGREP a + - MATCH t NOCASE WITHVALUES')).toEqual([[5_000_000_000, 'three'], [70_000, 'Two']]);
    expect(bench.read('ARGREP a - + GLOB *e EXACT Two')).toEqual([1, 70_000, 5_000_000_000]);
    expect(bench.read('ARGREP a - + GLOB *e MATCH r AND')).toEqual([5_000_000_000]);
    expect(bench.read(['ARGREP', 'a', '-', '+', 'RE', '^t[[:alpha:]]+$', 'NOCASE'])).toEqual([70_000, 5_000_000_000]);
    expect(bench.run('ARGREP a - + RE (a')).toBe("-ERR invalid regular expression: Missing ')'\r\n");
  });

  it('are added up and compared where they are numbers', () => {
    bench.run(['ARSET', 'a', '0', '3', '1.5', 'x', '-7', '12']);
    const results = ['SUM', 'MIN', 'MAX', 'AND', 'OR', 'XOR', 'USED', 'MATCH x'].map((operation) => bench.read(`AROP a 0 10 ${operation}`));
    expect(results).toEqual(['9.5', '-7', '12', 0, -1, -9, 5, 1]);
    expect(bench.read('AROP a 2 2 SUM')).toBe(null);
    bench.run(['ARSET', 'b', '0', '1e300', '0.1', '123456789012345678']);
    expect(['0 0', '1 1', '2 2'].map((range) => bench.read(`AROP b ${range} SUM`))).toEqual(['1e+300', '0.1', '1.2345678901234568e+17']);
  });

  it('wrong arguments are refused', () => {
    expect(differing(`
      SET s v                              -> +OK
      ARGET s 0                            -> -WRONGTYPE Operation against a key holding the wrong kind of value
      ARSET a x v                          -> -ERR invalid array index
      ARSET a 18446744073709551615 v       -> -ERR invalid array index
      ARSET a ${greatest} v w              -> -ERR array index overflow
      ARMSET a 1 v 2                       -> -ERR wrong number of arguments for 'armset' command
      ARGETRANGE a 0 1000000               -> -ERR range exceeds maximum of 1000000 items
      ARSCAN a 0 1 LIMIT 0                 -> -ERR LIMIT must be positive
      AROP a 0 1 AVG                       -> -ERR unknown operation
      ARINFO a                             -> -ERR no such key
      EXISTS a                             -> :0
    `)).toEqual([]);
  });
});

describe('insertions', () => {
  it('go on behind the last one', () => {
    expect(differing(`
      ARNEXT a                             -> :0
      ARINSERT a x y                       -> :1                    => ARINSERT a x y
      ARNEXT a                             -> :2
      ARSEEK a 10                          -> :1                    => ARSEEK a 10
      ARINSERT a z                         -> :10                   => ARINSERT a z
      ARLASTITEMS a 3                      -> *3 $-1 $-1 $1 z
      ARLASTITEMS a 3 REV                  -> *3 $1 z $-1 $-1
      ARSEEK a 18446744073709551615        -> :1
      ARNEXT a                             -> $-1
      ARINSERT a v                         -> -ERR insert index overflow => nothing
      ARSEEK missing 3                     -> :0                    => nothing
    `)).toEqual([]);
  });

  it('write over the oldest elements of a ring, which keeps the newest when its size changes', () => {
    expect(differing(`
      ARRING r 3 a b c d                   -> :0                    => ARRING r 3 a b c d
      ARGETRANGE r 0 2                     -> *3 $1 d $1 b $1 c
      ARLASTITEMS r 3                      -> *3 $1 b $1 c $1 d
      ARRING r 5 e                         -> :3
      ARGETRANGE r 0 4                     -> *5 $1 b $1 c $1 d $1 e $-1
      ARRING r 2 f                         -> :0
      ARLASTITEMS r 5                      -> *2 $1 e $1 f
    `)).toEqual([]);
  });
});

it('an array is the same under another key, in a payload, and for replicas', () => {
  bench.run(['ARMSET', 'a', '3', 'short', '70000', 'a text of more than seven bytes', greatest, '']);
  bench.run('ARSEEK a 9');
  bench.run('COPY a b');
  bench.run(['RESTORE', 'c', '0', bodyOf(bench.runBytes('DUMP b'))]);
  const other = new CommandBench();
  other.replay(bench.takeEffects());
  const contents = (of: CommandBench, key: string): unknown => [of.read(`ARSCAN ${key} 0 ${greatest}`), of.read(`ARNEXT ${key}`), of.read(`DEBUG DIGEST-VALUE ${key}`)];
  for (const key of ['b', 'c']) expect(contents(bench, key)).toEqual(contents(bench, 'a'));
  expect(contents(other, 'c')).toEqual(contents(bench, 'a'));
});

it('a large array is freed in steps', () => {
  for (let i = 0; i < 20; i++) bench.run(['ARSET', 'a', String(i * 1000), ...Array.from({ length: 500 }, (_, n) => (n % 3 === 0 ? 'a text of more than seven bytes' : 'short'))]);
  expect(bench.read('ARCOUNT a')).toBe(10_000);
  bench.run('UNLINK a');
  const { unlinked } = bench.keyspaces.find(({ unlinked: { hasAny } }) => hasAny)!;
  let steps = 0;
  for (; unlinked.hasAny; steps++) unlinked.freeSome(100);
  expect(steps).toBeGreaterThan(10);
});

it('the size of an array does not depend on others that were freed before', () => {
  bench.run('ARSET {k}a 0 one two');
  const size = bench.read('MEMORY USAGE {k}a');
  for (const remove of ['DEL', 'UNLINK']) {
    bench.run(['ARSET', '{k}large', '0', ...Array.from({ length: 2000 }, () => 'x'.repeat(100))]);
    bench.run(`${remove} {k}large`);
    for (const { unlinked } of bench.keyspaces) unlinked.freeSome(100);
    bench.run('ARSET {k}b 0 one two');
    bench.run('COPY {k}a {k}c');
    expect([bench.read('MEMORY USAGE {k}b'), bench.read('MEMORY USAGE {k}c')]).toEqual([size, size]);
    bench.run('DEL {k}b {k}c');
  }
});

it('arrays of Redis are read, with their numbers', () => {
  expect(bench.run(['RESTORE', 'a', '0', arrayPayload])).toBe('+OK\r\n');
  expect(bench.read('ARSCAN a 0 100000')).toEqual([[0, 'a longer text'], [5, '-42'], [6, '1.5'], [70_000, 'short']]);
  expect(bench.read('ARNEXT a')).toBe(70_001);
  expect(bench.read('OBJECT ENCODING a')).toBe('sliced-array');
});

it('random changes agree with a plain model', () => {
  const random = new Random(28);
  const model = new Map<number, string>();
  const anyIndex = (): number => (random.below(3) === 0 ? random.below(2 ** 31) * 2 ** random.below(20) : random.below(700));
  const differences: number[] = [];
  for (let step = 0; step < sized(1200, 4000); step++) {
    const index = anyIndex();
    const kind = random.below(10);
    if (kind < 6) {
      const text = 'v'.repeat(random.below(16));
      bench.run(['ARSET', 'a', String(index), text]);
      model.set(index, text);
    } else if (kind < 8) {
      const victim = [...model.keys()][random.below(model.size + 1)] ?? index;
      bench.run(['ARDEL', 'a', String(victim)]);
      model.delete(victim);
    } else if (kind === 8 && random.below(20) === 0) {
      const [first, last] = [index, anyIndex()].toSorted((a, b) => a - b) as [number, number];
      bench.run(['ARDELRANGE', 'a', String(last), String(first)]);
      for (const each of model.keys()) if (each >= first && each <= last) model.delete(each);
    } else if (step % 20 === 0) {
      const found = JSON.stringify(bench.read(`ARSCAN a 0 ${greatest}`));
      if (found !== JSON.stringify([...model].toSorted(([a], [b]) => a - b))) differences.push(step);
    }
  }
  expect(differences).toEqual([]);
});

it('ranges of dense arrays with gaps are walked and removed as in a plain model', () => {
  const random = new Random(29);
  for (const base of [0, 4000, 2 ** 32 - 100, 2 ** 36 - 100]) {
    const model = new Map<number, string>();
    const anyIndex = (): number => Math.max(0, base - 20 + random.below(300));
    for (let step = 0; step < 60; step++) {
      const start = anyIndex();
      const texts = Array.from({ length: 1 + random.below(90) }, () => 'v'.repeat(random.below(12)));
      bench.run(['ARSET', 'a', String(start), ...texts]);
      for (const [i, text] of texts.entries()) model.set(start + i, text);
      const [from, to] = [anyIndex(), random.below(8) === 0 ? 2 ** 40 : anyIndex()];
      const inside = [...model].filter(([index]) => index >= Math.min(from, to) && index <= Math.max(from, to));
      expect(bench.read(`ARSCAN a ${from} ${to}`)).toEqual(inside.toSorted(([a], [b]) => (from < to ? a - b : b - a)));
      if (random.below(2) === 0) continue;
      expect(bench.read(`ARDELRANGE a ${from} ${to}`)).toBe(inside.length);
      for (const [index] of inside) model.delete(index);
      expect(bench.read('ARCOUNT a')).toBe(model.size);
    }
    bench.run('DEL a');
  }
});

it('texts are found in short and in long elements, with and without regard to case', () => {
  const random = new Random(30);
  const textOf = (length: number): string => Array.from({ length }, () => 'abAB'[random.below(4)]).join('');
  const elements = Array.from({ length: 80 }, (_, length) => textOf(length));
  bench.run(['ARSET', 'a', '0', ...elements]);
  for (let length = 0; length < 12; length++) {
    const text = elements[20 + random.below(60)]!.slice(5, 5 + length);
    const found = (fold: (each: string) => string): number[] =>
      [...elements.keys()].filter((i) => fold(elements[i]!).includes(fold(text)));
    expect(bench.read(['ARGREP', 'a', '-', '+', 'MATCH', text])).toEqual(found(String));
    expect(bench.read(['ARGREP', 'a', '-', '+', 'MATCH', text, 'NOCASE'])).toEqual(found((each) => each.toLowerCase()));
  }
});
