/** Path hashes: replies and error texts are those of Valkey 9.2. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Random } from '../../../../src/base/random.ts';
import { sized } from '../../../support/long-run.ts';
import { StrictArena } from '../../memory/strict-arena.ts';
import { valkeyVersion } from '../../persistence/rdb/newer-values.ts';
import { bodyOf, sealed, text } from '../../persistence/rdb/payloads.ts';
import { CommandBench } from '../../commands/command-bench.ts';
import { play } from '../../commands/play.ts';

let bench: CommandBench;
beforeEach(() => { bench = new CommandBench({ shards: 2 }); });
afterEach(() => bench.checkAndFlush());

const differing = (script: string): string[] => play(bench, script);
const greatest = 2n ** 63n - 1n;
const outOfRange = (least: number): string => `-ERR value is out of range, value must between ${least} and ${greatest}`;
const word = (latin1: string): Buffer => Buffer.from(latin1, 'latin1');

/** Returns the payload of paths, each with the names of its fields behind it. */
function payload(...paths: readonly (readonly string[])[]): Buffer {
  return sealed(23, (writer) => {
    writer.count(paths.length);
    for (const [path, ...fields] of paths) {
      text(writer, path!);
      writer.count(fields.length);
      for (const field of fields) for (const part of [field, 'v']) text(writer, part);
    }
  }, valkeyVersion);
}

describe('fields of paths', () => {
  it('are set, read and removed', () => {
    expect(differing(`
      PHSET p app FIELDS 2 host local port 80           -> +OK    => PHSET p app FIELDS 2 host local port 80
      PHSET p app FNX FIELDS 2 port 81 new 1            -> $-1    => nothing
      PHSET p app FXX FIELDS 2 port 81 new 1            -> $-1    => nothing
      PHSET p app fxx fields 1 port 81                  -> +OK    => PHSET p app fields 1 port 81
      PHSET missing app FXX FIELDS 1 port 81            -> $-1    => nothing
      EXISTS missing                                    -> :0
      PHMSET p app FIELDS 1 host a app/api FIELDS 2 host b host c -> +OK => PHMSET p app FIELDS 1 host a app/api FIELDS 2 host b host c
      PHGET p app host                                  -> *1 $1 a
      PHGET p app/ host                                 -> *1 $-1
      PHGET missing app host port                       -> *2 $-1 $-1
      PHMGET p app FIELDS 2 port none app/api FIELDS 1 host x FIELDS 1 host -> *4 $2 81 $-1 $1 c $-1
      PHGETALL p app                                    -> *4 $4 host $1 a $4 port $2 81
      PHGETALL p x                                      -> *0
      PHPATHEXISTS p app/                               -> :0
      PHPATHEXISTS p app/api                            -> :1
      TYPE p                                            -> +pathhash
      OBJECT ENCODING p                                 -> $8 pathhash
      PHDEL p app host none host                        -> :1     => PHDEL p app host none host
      PHDEL p app none                                  -> :0     => nothing
      PHDEL p app                                       -> :1     => PHDEL p app
      PHPATHCOUNT p                                     -> :1
      PHDEL p app/api host                              -> :1     => PHDEL p app/api host
      EXISTS p                                          -> :0
      PHDEL p app/api host                              -> :0     => nothing
    `)).toEqual([]);
  });

  it('are walked through as those of a hash', () => {
    bench.run(['PHSET', 'p', 'a', 'FIELDS', '600', ...Array.from({ length: 600 }, (_, i) => [`f${i}`, `v${i}`]).flat()]);
    bench.run('PHSET p ab FIELDS 1 f x');
    const found = new Set<string>();
    for (let cursor = '0'; ;) {
      const [next, fields] = bench.read(`PHSCAN p a ${cursor} MATCH f59* COUNT 20`) as [string, string[]];
      for (let i = 0; i < fields.length; i += 2) found.add(`${fields[i]!}=${fields[i + 1]!}`);
      if (next === '0') break;
      cursor = next;
    }
    expect([...found].toSorted()).toEqual(['f59=v59', ...Array.from({ length: 10 }, (_, i) => `f59${i}=v59${i}`)].toSorted());
    expect(bench.read('PHSCAN p ab 0')).toEqual(['0', ['f', 'x']]);
    expect(bench.read('PHSCAN p none 0')).toEqual(['0', []]);
  });
});

describe('paths', () => {
  beforeEach(() => {
    for (const path of ['', 'a', 'ab', 'abcd', 'abce', 'b']) bench.run(['PHSET', 'p', path, 'FIELDS', '1', 'f', `v${path}`]);
    bench.effects();
  });

  it('that a path begins with are found, the longest first', () => {
    expect(bench.read('PHPREFIXES p abcdef')).toEqual(['abcd', 'ab', 'a', '']);
    expect(bench.read('PHPREFIXES p abc COUNT 1')).toEqual(['ab']);
    expect(bench.read('PHPREFIXES p abcd EXCLUDESELF LENGTHS COUNT 2')).toEqual([2, 1]);
    expect(bench.read(`PHPREFIXES p abcd MAXPATHLEN 1 COUNT ${greatest} WITHVALUES`)).toEqual([['a', ['f', 'va']], ['', ['f', 'v']]]);
    expect(bench.read('PHPREFIXES p zzz LENGTHS FIELDS 2 none f')).toEqual([[0, [null, 'v']]]);
    expect(bench.read(['PHPREFIXES', 'p', '', 'EXCLUDESELF'])).toEqual([]);
    expect(bench.read('PHPREFIXES missing a')).toEqual([]);
  });

  it('are listed in order from page to page, whatever becomes of the last one', () => {
    expect(bench.read('PHPATHSCAN p 0')).toEqual(['0', ['', 'a', 'ab', 'abcd', 'abce', 'b']]);
    expect(bench.read('PHPATHSCAN p 0 COUNT 3 PREFIX ab')).toEqual(['0', ['ab', 'abcd', 'abce']]);
    const [cursor, first] = bench.read('PHPATHSCAN p 0 PREFIX a COUNT 3') as [string, string[]];
    expect([cursor, first]).toEqual(['1:61626364', ['a', 'ab', 'abcd']]);
    bench.run('PHDEL p abcd');
    expect(bench.read(`PHPATHSCAN p ${cursor} PREFIX a`)).toEqual(['0', ['abce']]);
    expect(bench.read('PHPATHSCAN p 1:')).toEqual(['0', ['a', 'ab', 'abce', 'b']]);
  });

  it('are counted and removed with all that begin with them', () => {
    expect(differing(`
      PHPATHCOUNT p                        -> :6
      PHPATHCOUNT p PREFIX abc             -> :2
      PHPATHCOUNT p PREFIX abx             -> :0
      PHPATHDEL p abc                      -> :0       => nothing
      PHPATHDEL p abc WITHSUBPATHS         -> :2       => PHPATHDEL p abc WITHSUBPATHS
      PHPATHDEL p ab                       -> :1       => PHPATHDEL p ab
      PHPATHSCAN p 0                       -> *2 $1 0 *3 $0  $1 a $1 b
    `)).toEqual([]);
    expect(bench.read(['PHPATHDEL', 'p', '', 'WITHSUBPATHS'])).toBe(3);
    expect(bench.read('EXISTS p')).toBe(0);
    expect(bench.read('PHPATHDEL p a')).toBe(0);
  });
});

it('wrong arguments are refused', () => {
  expect(differing(`
    SET s v                                -> +OK
    PHGET s a f                            -> -WRONGTYPE Operation against a key holding the wrong kind of value
    PHPATHDEL s a                          -> -WRONGTYPE Operation against a key holding the wrong kind of value
    PHSET p a FNX FXX FIELDS 1 f v         -> -ERR syntax error
    PHSET p a FIELDS 2 f v x               -> -ERR syntax error
    PHSET p a FIELDS 0 f v                 -> ${outOfRange(1)}
    PHSET p a FIELDS x f v                 -> -ERR value is not an integer or out of range
    PHMSET p a FIELDS 1 f v b              -> -ERR syntax error
    PHMGET p a FIELDS 2 f                  -> -ERR syntax error
    PHPREFIXES p a COUNT 0                 -> ${outOfRange(1)}
    PHPREFIXES p a MAXPATHLEN -1           -> ${outOfRange(0)}
    PHPREFIXES p a WITHVALUES FIELDS 1 f   -> -ERR syntax error
    PHPREFIXES p a FIELDS 2 f              -> -ERR syntax error
    PHPREFIXES p a LENGTHS LENGTHS         -> -ERR syntax error
    PHPATHSCAN p 5                         -> -ERR invalid cursor
    PHPATHSCAN p 1:6                       -> -ERR invalid cursor
    PHPATHSCAN p 1:61 PREFIX b             -> -ERR cursor does not belong to the requested prefix
    PHPATHSCAN p 0 COUNT 0                 -> ${outOfRange(1)}
    PHSCAN p a x                           -> -ERR invalid cursor
    PHSCAN p a 0 NOVALUES                  -> -ERR syntax error
    PHPATHCOUNT p PREFIX                   -> -ERR syntax error
    PHPATHDEL p a b                        -> -ERR syntax error
    EXISTS p                               -> :0
  `)).toEqual([]);
});

it.each([
  ['no path', payload()], ['a path without fields', payload(['a'])], ['a path twice', payload(['a', 'f'], ['a', 'g'])],
  ['a field twice', payload(['a', 'f', 'f'])],
])('a payload with %s is refused', (_, bytes) => {
  expect(bench.run(['RESTORE', 'p', '0', bytes])).toBe('-ERR Bad data format\r\n');
});

it('a large path hash is freed in steps, also when its last path goes', () => {
  const fields = Array.from({ length: 1000 }, (_, i) => [`f${i}`, 'v']).flat();
  for (const command of ['UNLINK p', 'PHPATHDEL p a WITHSUBPATHS']) {
    for (let i = 0; i < 300; i++) bench.run(`PHSET p ${'a'.repeat(i + 1)} FIELDS 1 f v`);
    bench.run(['PHSET', 'p', 'aab', 'FIELDS', '1000', ...fields]);
    bench.run(command);
    expect(bench.read('EXISTS p')).toBe(0);
    const { unlinked } = bench.keyspaces.find(({ unlinked: { hasAny } }) => hasAny)!;
    let steps = 0;
    for (; unlinked.hasAny; steps++) unlinked.freeSome(100);
    expect(steps).toBeGreaterThan(10);
  }
});

it('what memory has no room for is refused as a whole', () => {
  bench = new CommandBench({ maxBytes: 2 ** 24 });
  const value = 'v'.repeat(50_000);
  const add = (key: string, n: number): string => bench.run(['PHMSET', key, `${n}`, 'FIELDS', '1', 'f', value, `${n}/more`, 'FIELDS', '1', 'f', value]);
  let count = 0;
  while (add('p', count) === '+OK\r\n') count++;
  expect(add('p', count)).toContain('-OOM');
  expect(add('new', 0)).toContain('-OOM');
  expect(bench.read('EXISTS new')).toBe(0);
  expect(bench.read('PHPATHCOUNT p')).toBe(count * 2);
  expect(bench.read(['PHPATHDEL', 'p', '', 'WITHSUBPATHS'])).toBe(count * 2);
});

/** A letter or two, so that many paths begin alike, and some go on for long. */
function anyPath(random: Random): string {
  return Array.from({ length: random.below(7) }, () => 'ab\xff'[random.below(3)]! + (random.below(9) === 0 ? 'long'.repeat(9) : '')).join('');
}

/** Returns all paths of a path hash with their fields. */
function contents(of: CommandBench, key: string): unknown {
  const [, paths] = of.read(`PHPATHSCAN ${key} 0 COUNT 100000`) as [string, string[]];
  return paths.map((path) => [path, of.read(['PHGETALL', key, word(path)])]);
}

it('random changes agree with a plain model, also under another key, in a payload and for replicas', () => {
  bench = new CommandBench({ shards: 2, makeArena: (size) => new StrictArena(size) });
  const random = new Random(23);
  const model = new Map<string, Map<string, string>>();
  const expected = (): unknown => [...model].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([path, fields]) => [path, [...fields].flat()]);
  const differences: number[] = [];
  for (let step = 0; step < sized(300, 3000); step++) {
    const path = anyPath(random);
    const fields = Array.from({ length: random.below(2) * random.below(6) + 1 }, () => `f${random.below(5)}`);
    const kind = random.below(20);
    if (kind < 12) {
      bench.run(['PHSET', 'p', word(path), 'FIELDS', `${fields.length}`, ...fields.flatMap((f) => [f, `v${step}`])]);
      if (!model.has(path)) model.set(path, new Map());
      for (const field of fields) model.get(path)!.set(field, `v${step}`);
      const asked = ['f4', 'f0', 'none', 'f2'];
      const values = asked.map((field) => model.get(path)!.get(field) ?? null);
      if (String(bench.read(['PHGET', 'p', word(path), ...asked])) !== String(values)) differences.push(step);
    } else if (kind < 19) {
      const isWhole = kind > 15;
      bench.run(['PHDEL', 'p', word(path), ...(isWhole ? [] : fields)]);
      for (const field of fields) model.get(path)?.delete(field);
      if (isWhole || model.get(path)?.size === 0) model.delete(path);
    } else if (path.length > 2) {
      const gone = [...model.keys()].filter((each) => each.startsWith(path));
      if (bench.read(['PHPATHDEL', 'p', word(path), 'WITHSUBPATHS']) !== gone.length) differences.push(step);
      for (const each of gone) model.delete(each);
    }
    if (step % 50 !== 0) continue;
    const query = anyPath(random);
    const prefixes = [...model.keys()].filter((each) => query.startsWith(each)).toSorted((a, b) => b.length - a.length);
    if (JSON.stringify(bench.read(['PHPREFIXES', 'p', word(query)])) !== JSON.stringify(prefixes)) differences.push(step);
    const behind = [...model.keys()].filter((each) => each > query).toSorted((a, b) => (a < b ? -1 : 1)).slice(0, 2);
    const [, page] = bench.read(`PHPATHSCAN p 1:${word(query).toString('hex')} COUNT 2`) as [string, string[]];
    if (JSON.stringify(page) !== JSON.stringify(behind)) differences.push(step);
  }
  expect(differences).toEqual([]);
  expect(contents(bench, 'p')).toEqual(expected());
  bench.run('COPY p q');
  bench.run(['RESTORE', 'r', '0', bodyOf(bench.runBytes('DUMP p'))]);
  const other = new CommandBench();
  other.replay(bench.takeEffects());
  for (const key of ['q', 'r']) expect(contents(bench, key)).toEqual(expected());
  expect(other.read('DEBUG DIGEST-VALUE p r')).toEqual(bench.read('DEBUG DIGEST-VALUE q p'));
  expect(contents(other, 'p')).toEqual(expected());
  // The slot keeps its table.
  bench.run('SET {p} v');
  const usage = bench.read('MEMORY USAGE p');
  const usedBytes = (): number => bench.keyspaces.reduce((sum, { arena }) => sum + arena.usedBytes, 0);
  const before = usedBytes();
  bench.run('DEL p');
  for (const { unlinked } of bench.keyspaces) unlinked.freeAll();
  expect(before - usedBytes()).toBe(usage);
});
