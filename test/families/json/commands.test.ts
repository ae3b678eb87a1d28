/** What the recordings of Redis do not show: RFC 9535, limits, memory, and older encodings. */
import { afterEach, describe, expect, test } from 'vitest';
import { CommandBench } from '../../unit/commands/command-bench.ts';
import { fillUp, limitAllocations } from '../../unit/commands/scarce-memory.ts';
import { bulkOf, type Item, itemsOf, payloadOf } from '../sketches/payloads.ts';
import { isLong } from '../../support/long-run.ts';

const bench = new CommandBench();
const run = (...words: (string | Buffer)[]): string => bench.runBytes(words.map((word) => Buffer.from(word))).toString();
const set = (text: string, path = '$', ...options: string[]): string => run('JSON.SET', 'k', path, text, ...options);
const get = (path = '.'): string => run('JSON.GET', 'k', path).split('\r\n').at(-2)!;
const usedBytes = (): number => Number(bench.read('JSON.DEBUG MEMORY k'));
const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
const list = (count: number, item: (i: number) => unknown): string => JSON.stringify(Array.from({ length: count }, (_, i) => item(i)));
const restore = (version: number, ...items: (Item | string)[]): string =>
  run('RESTORE', 'k', '0', payloadOf(['ReJSON-RL', version], items.map((item) => (typeof item === 'string' ? Buffer.from(item, 'latin1') : item))), 'REPLACE');

afterEach(() => bench.checkAndFlush());

describe('paths', () => {
  test.each([
    ['$.books[?!@.sold].id', '[2,3]'], ['$.books[::-1].id', '[3,2,1]'], ['$.books[0, 2:, "x"].id', '[1,3]'], ['$.größe', '[1]'],
    ['$["\\u0020a"]', '[2]'], ['$.books[?length(@.name) == 3].id', '[1,2]'], ['$.books[?count(@.*) > 3].id', '[1]'],
    ['$.books[?match(@.name, "a.c")].id', '[1]'], ['$.books[?search(@.name, "\\\\p{Lu}")].id', '[2]'], ['$.books[?value(@..n) == 1e0].id', '[1,2]'],
    ['$.books[?!(@.name =~ "(?i)^Ö")].id', '[1,3]'], ['$.books[-9, "x"]', '[]'], ['$.books[?!@.sold && @.x == @.y].id', '[2,3]'], ['größe', '1'],
    ['$ .books\n[0].id', '[1]'], ['$.books[?(@.tags == $.books[1].tags)].id', '[1,2]'],
  ])('%j, which Redis refuses or has no recording of, gives %s', (path, wanted) => {
    set('{"books":[{"id":1,"name":"abc","sold":1,"tags":{"n":1,"m":[]}},{"id":2,"name":"Öl!","tags":{"m":[],"n":1.0,"n":1}},{"id":3}],"größe":1," a":2}');
    expect(get(path)).toBe(wanted);
  });

  test.each([
    ['$[-9].a', '[1]'], ['$[?(@.x==@.y)]', '[]'], ['$[?(@.b[*]==3)].a', '[1]'], ['$[?(@.a>9007199254740992)].a', '[9007199254740993]'],
    ['$[0][" a"]', '[1]'], ['$[?(@.s=~"(")]', '[]'], ['$[?(@.s!="x")].a', '[1]'],
  ])('%j follows Redis and gives %s', (path, wanted) => {
    set('[{"a":1,"b":[2,3]},{"a":9007199254740993,"s":"x"}]');
    expect(get(path)).toBe(wanted);
  });

  test('a filter of many terms and a pattern with counts are within the limit in a large document', () => {
    set(list(800, (id) => ({ id, mail: `user${id}@example.com` })));
    expect(get(`$[?(${Array.from({ length: 100 }, (_, i) => `@.id==${799 + i}`).join('||')})].id`)).toBe('[799]');
    expect(get('$[?(@.mail=~"^[a-z]{1,64}77@.{1,255}$")].id')).toBe('[77]');
  });

  test('a layout that makes a reply of gigabytes is refused', () => {
    set(nested(127));
    expect(run('JSON.GET', 'k', 'INDENT', ' '.repeat(1e6))).toBe('-ERR reply is too large\r\n');
  });

  test.each(['GET', 'MGET', 'RESP', 'OBJKEYS'])('JSON.%s of the same value many times is refused before any of it is written', (name) => {
    set(`[{"${'x'.repeat(100_000)}":1}]`);
    const before = process.memoryUsage().arrayBuffers;
    expect(run(`JSON.${name}`, 'k', `$[${Array(1500).fill(0).join()}]`)).toMatch(/^(\*1\r\n)?-ERR reply is too large\r\n$/);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2 ** 24);
  });

  test('a pattern is refused by the steps that it takes, and not by its size', () => {
    set(`["${'xy'.repeat(150_000)}"]`);
    expect(run('JSON.TYPE', 'k', '$[?(@=~"x.{400}[qz]")]')).toBe('-ERR path visits too many values\r\n');
    expect(run('JSON.TYPE', 'k', `$[?(@=~"q.{400}|${Array.from({ length: 100 }, (_, i) => `z${i}`).join('|')}")]`)).toBe('*0\r\n');
  });

  test.runIf(isLong)('the paths of a command share a limit, and so do the comparisons of JSON.ARRINDEX', () => {
    set(list(20_000, () => ({})));
    const paths = Array.from({ length: 400 }, (_, i) => `$..a${i}`);
    expect(run('JSON.GET', 'k', ...paths.slice(0, 5))).toMatch(/^\$/);
    expect(run('JSON.GET', 'k', ...paths)).toBe('-ERR path visits too many values\r\n');
    expect(run('JSON.ARRINDEX', 'k', '$', `{"a":"${'x'.repeat(100_000)}"}`)).toBe('-ERR path visits too many values\r\n');
  });

  test('a pattern that would make backtracking take years is matched', () => {
    set(`["${'a'.repeat(5000)}!"]`);
    expect(get('$[?(@=~"^(a+)+$")]')).toBe('[]');
  });

  test.each([
    [`$${'..*'.repeat(12)}.x`, 'path visits too many values'], [`$${'[0,0,0,0]'.repeat(40)}`, 'path visits too many values'],
    [`$${'..[?$'.repeat(7)}.x${']'.repeat(7)}`, 'path visits too many values'], [`$[?${'('.repeat(10_000)}`, 'path is nested too deeply'],
    [`$[?${'!('.repeat(10_000)}`, 'path is nested too deeply'], [`$${'.a'.repeat(70_000)}`, 'path is too long'],
    [`$..[?("a"=~"${'a{999}'.repeat(20)}")]`, 'regular expression is too large'],
    [`$..[?("a"=~"(${'a'.repeat(1000)}){1000}")]`, 'regular expression is too large'],
  ])('costly path %# is refused and deletes nothing', (path, error) => {
    set(nested(100));
    expect([run('JSON.DEL', 'k', path), get()]).toEqual([`-ERR ${error}\r\n`, nested(100)]);
  });
});

describe('changes', () => {
  test('no command nests a document deeper than a client may send it', () => {
    set(`{"a":${nested(100)}}`);
    const innermost = `$.a${'[0]'.repeat(99)}`;
    for (const words of [['SET', innermost, nested(28)], ['MERGE', innermost, nested(28)], ['ARRAPPEND', innermost, nested(27)], ['SET', '$.b', nested(127)]]) {
      expect(run(`JSON.${words[0]}`, 'k', ...words.slice(1))).toBe('-ERR recursion limit exceeded\r\n');
    }
    expect([run('JSON.ARRAPPEND', 'k', innermost, nested(26)), get()]).toEqual(['*1\r\n:1\r\n', `{"a":${nested(126)}}`]);
  });

  test('a command that fails for one match changes none', () => {
    const text = '{"a":1,"b":9223372036854775807,"c":[1],"d":[]}';
    set(text);
    bench.takeEffects();
    expect([run('JSON.NUMINCRBY', 'k', '$.*', '1'), run('JSON.ARRINSERT', 'k', '$.*', '1', '0'), run('JSON.MSET', 'k', '$.a', '2', 'k', '$.c', '{')])
      .toEqual(['-ERR numeric overflow\r\n', '-ERR index out of bounds\r\n', '-EOF while parsing an object at line 1 column 1\r\n']);
    expect([get(), bench.effects()]).toEqual([text, []]);
  });

  test('elements of an array of integers can be merged into and cleared', () => {
    set('[1,2,[3]]');
    run('JSON.MERGE', 'k', '$[0]', '{"a":null,"b":1}');
    expect([get(), run('JSON.CLEAR', 'k', '$..*'), get()]).toEqual(['[{"b":1},2,[3]]', ':3\r\n', '[{},0,[]]']);
  });

  test('numbers keep their value', () => {
    set('[123456789012345680000,0.333251953125,0.000010,0.0000010,1.10,100000000000000.10,-0,1e-400]');
    expect(get()).toBe('[1.2345678901234568e20,0.333251953125,0.00001,1e-6,1.1,100000000000000.1,-0.0,0.0]');
  });

  test('an effect has the change and not the document', () => {
    set(list(10_000, (i) => ({ i })));
    bench.takeEffects();
    run('JSON.NUMINCRBY', 'k', '$[9000].i', '1');
    run('JSON.MSET', 'k', '$[0].i', '5', 'other', '$', '1');
    expect(bench.effects().join('; ')).toBe('JSON.NUMINCRBY k $[9000].i 1; MULTI; JSON.MSET k $[0].i 5; JSON.MSET other $ 1; EXEC');
  });

  test.each([
    ['JSON.SET', '$.größe', '2'], ['JSON.MSET', '$.größe', '2'], ['JSON.MERGE', '$.list[?!@.sold]', '{"b":1}'],
    ['JSON.DEL', '$.list[::-1]'], ['JSON.CLEAR', '$.list[::-1]'], ['JSON.NUMINCRBY', '$.größe', '1'],
    ['JSON.ARRPOP', '$["\\u0020a", 0]'], ['JSON.ARRAPPEND', '$["ids", 0]', '4'], ['JSON.MERGE', '$.ids[0]', '5'],
    ['JSON.CLEAR', '$.ids[1]'], ['JSON.CLEAR', '$..*'],
  ])('the effect of %s at %s, which Redis refuses, is the document', (name, ...words) => {
    set('{"größe":1,"list":[{"a":1}],"ids":[1,2,3]," a":[1]}');
    run('PEXPIREAT', 'k', '4000000000000');
    const replica = new CommandBench();
    replica.replay(bench.takeEffects());
    const before = get();
    run(name, 'k', ...words);
    const effects = bench.takeEffects();
    const names = effects.map((effect) => String(effect.words[0])).filter((each) => !/^(MULTI|EXEC)$/.test(each));
    expect([get() === before, names]).toEqual([false, ['RESTORE']]);
    replica.replay(effects);
    for (const line of ['JSON.GET k', 'PEXPIRETIME k']) expect(replica.read(line)).toEqual(bench.read(line));
    replica.checkAndFlush();
  });

  test('a key that such a path has emptied is deleted by DEL', () => {
    set('{"größe":1}');
    bench.takeEffects();
    run('JSON.DEL', 'k', '$.größe');
    expect(bench.effects()).toEqual(['DEL k']);
  });

  test('names longer than 64 KB are found, replaced and deleted', () => {
    const name = 'n'.repeat(70_000);
    set(`{"${name}":1,"${name}x":2,"${name}":3}`);
    expect([get(name), run('JSON.DEL', 'k', name), get()]).toEqual(['3', ':1\r\n', `{"${name}x":2}`]);
  });
});

describe('memory', () => {
  const doubles = list(768, (i) => Math.sin(i + 1));

  test.each([[[], 6600], [['FPHA', 'FP32'], 3150], [['FPHA', 'BF16'], 1600]])('768 doubles with %j take at most %i bytes', (options, most) => {
    set(doubles, '$', ...options);
    expect(usedBytes()).toBeLessThanOrEqual(most);
  });

  test('a small document takes little more than its text', () => {
    set(list(53, () => 10));
    expect([get().length, usedBytes()]).toEqual([160, 184]);
  });

  test('packed floats stay packed while they can, and exact in a copy', () => {
    set('{"v":[0.1,2],"w":[1.50,"x"],"i":-300,"s":"é\\n"}', '$', 'FPHA', 'FP16');
    run('JSON.ARRAPPEND', 'k', '$.v', '0.5');
    run('RESTORE', 'k', '0', bulkOf(bench.run('DUMP k')), 'REPLACE');
    expect([get(), get('$.v[0]')]).toEqual(['{"v":[0.1,2.0,0.5],"w":[1.5,"x"],"i":-300,"s":"é\\n"}', '[0.0999755859375]']);
    set('1', '$.v[1]');
    expect(get('v')).toBe('[0.0999755859375,1,0.5]');
  });

  test('a large document is freed in parts', () => {
    set(`{"a":${list(5000, (i) => ({ text: `number ${i}` }))}}`);
    run('DEL', 'k');
    let steps = 0;
    for (const { unlinked } = bench.keyspaces[0]!; unlinked.hasAny; steps++) unlinked.freeSome(100);
    expect(steps).toBeGreaterThan(40);
  });

  const large = JSON.stringify(Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`name ${i}`, 'v'.repeat(40)])));

  test.each([['SET', '$', large], ['SET', '$.o.new', large], ['ARRAPPEND', '$.a', '"some text"', large], ['STRAPPEND', '$.s', `"${'s'.repeat(2000)}"`]])(
    'JSON.%s %s changes nothing wherever memory runs out', (name, ...words) => {
      const scarce = new CommandBench({ databases: 1 });
      const text = '{"o":{"x":"some text"},"a":[1,"some text"],"s":"t"}';
      scarce.run(['JSON.SET', 'k', '$', text]);
      let left = 0;
      for (; ; left++) {
        limitAllocations(scarce, left);
        if (!scarce.run([`JSON.${name}`, 'k', ...words]).startsWith('-OOM')) break;
        expect(scarce.read('JSON.GET k')).toBe(text);
      }
      expect(left).toBeGreaterThan(1);
      scarce.checkAndFlush();
    },
  );

  test('a change of many values is refused whole if it may not fit', () => {
    const scarce = new CommandBench({ maxBytes: 2 ** 24, databases: 1 });
    scarce.run(['JSON.SET', 'k', '$', list(1000, () => 0)]);
    fillUp(scarce, 10);
    expect(scarce.run(['JSON.SET', 'k', '$[*]', large])).toMatch(/^-OOM/);
    expect(scarce.read('JSON.GET k')).toBe(list(1000, () => 0));
  });
});

describe('payloads', () => {
  test('have version 3, which every Redis and Valkey reads', () => {
    set('{ "a": [1.0, 2] }');
    expect(itemsOf(bulkOf(bench.run('DUMP k')))).toEqual(itemsOf(payloadOf(['ReJSON-RL', 3], [Buffer.from('{"a":[1.0,2]}')])));
  });

  test('of versions 0 and 2 are read, and so are the 128 levels of Valkey', () => {
    restore(0, 0x20n, 2n, 0x80n, 'a"', 0x40n, 3n, 0x08n, -5n, 0x04n, 1, 0x10n, '1', 0x80n, 'b', 0x01n);
    expect(get()).toBe('{"a\\"":[-5,1.0,true],"b":null}');
    expect([restore(2, '[1]', 1n, 'index', 'path'), get(), restore(3, nested(128)), get()]).toEqual(['+OK\r\n', '[1]', '+OK\r\n', nested(128)]);
  });

  test.each([
    [3, '{"a"'], [3, nested(100_000)], [4, '\x81'.repeat(100_000)], [4, '\x9b\xff\xff\xff\xff\xff\xff\xff\xff'], [4, '\xa1\x01\x01'], [4, '\xf9\x7e\x00'],
    [4, '\x61\xff'], [4, '\xd8\x55\x43abc'], [4, '\x01\x01'], [4, ''],
  ])('damaged one %# is refused', (version, body) => {
    set('1');
    expect([restore(version, body), get()]).toEqual(['-ERR Bad data format\r\n', '1']);
  });
});
