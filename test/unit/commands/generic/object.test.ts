import { afterEach, beforeEach, expect, test } from 'vitest';
import { evictionPolicies } from '../../../../src/base/eviction-policy.ts';
import { Setting } from '../../../../src/channel/control.ts';
import { CommandBench } from '../command-bench.ts';
import { play } from '../play.ts';

let bench: CommandBench;
beforeEach(() => {
  bench = new CommandBench();
});
afterEach(() => bench.checkAndFlush());

test('OBJECT ENCODING tells integers, short strings and others apart', () => {
  const encodings: readonly (readonly [string, string])[] = [
    ['0', 'int'], ['-1', 'int'], ['9223372036854775807', 'int'], ['-9223372036854775808', 'int'], ['9223372036854775808', 'embstr'],
    ['01', 'embstr'], ['+1', 'embstr'], ['-0', 'embstr'], [' 1', 'embstr'], ['1.0', 'embstr'], ['', 'embstr'],
    ['x'.repeat(40), 'embstr'], ['x'.repeat(41), 'raw'], ['1'.repeat(40), 'embstr'], ['x'.repeat(5000), 'raw'],
  ];
  for (const [value, encoding] of encodings) {
    bench.run(['SET', 'k', value]);
    expect([value, bench.read('OBJECT ENCODING k')]).toEqual([value, encoding]);
    bench.run('EXPIRE k 10');
    expect(bench.read('OBJECT ENCODING k')).toBe(encoding);
  }
});

test('OBJECT REFCOUNT is always 1', () => {
  expect(play(bench, `
    MSET zero 0 last 9999 text a    -> +OK
    OBJECT REFCOUNT zero            -> :1    => nothing
    OBJECT REFCOUNT last            -> :1
    OBJECT REFCOUNT text            -> :1
  `)).toEqual([]);
});

test('OBJECT ENCODING depends on the length of a key and its text together', () => {
  expect([[1, 40], [1, 41], [30, 11], [30, 12], [60, 1]].map(([key, text]) => encodingOf(key!, text!))).toEqual(['embstr', 'raw', 'embstr', 'raw', 'raw']);
});

test('OBJECT IDLETIME counts seconds since the last use', () => {
  bench.run('SET k v');
  bench.nowMs += 12_345;
  expect(play(bench, `
    OBJECT IDLETIME k       -> :12    => nothing
    OBJECT ENCODING k       -> $6 embstr
    TTL k                   -> :-1
    TYPE k                  -> +string
    OBJECT IDLETIME k       -> :12
    GET k                   -> $1 v
    OBJECT IDLETIME k       -> :0
  `)).toEqual([]);
});

test('OBJECT IDLETIME counts on where the clock of 24 bits begins anew', () => {
  const clockSeconds = 2 ** 24;
  bench.nowMs = 100 * clockSeconds * 1000 - 3000;
  bench.run('SET k v');
  bench.nowMs += 5000;
  expect(bench.read('OBJECT IDLETIME k')).toBe(5);
});

test('OBJECT FREQ and IDLETIME want the eviction policy that fits', () => {
  bench.run('SET k v');
  expect(bench.run('OBJECT FREQ k')).toMatch(/^-ERR An LFU maxmemory policy is not selected, access frequency not tracked\./);
  bench.control.databaseLimits.replace([{ db: 0, limitBytes: 0, policy: 'allkeys-lfu' }]);
  expect(bench.run('OBJECT IDLETIME k')).toMatch(/^-ERR An LFU maxmemory policy is selected, idle time not tracked\./);
  expect(bench.run('OBJECT FREQ k')).toMatch(/^:\d+\r\n$/);
});

test('with an LRM policy OBJECT IDLETIME counts from the last write', () => {
  bench.control.settings[Setting.evictionPolicy] = evictionPolicies.findIndex(({ name }) => name === 'allkeys-lrm');
  bench.run('SET k v');
  bench.nowMs += 12_000;
  bench.run('GET k');
  expect(bench.read('OBJECT IDLETIME k')).toBe(12);
  bench.run('APPEND k v');
  expect(bench.read('OBJECT IDLETIME k')).toBe(0);
});

test('of a key that is missing or has expired there is nothing to tell', () => {
  bench.run('SET old v PX 5');
  bench.nowMs += 5;
  expect(play(bench, `
    OBJECT ENCODING missing -> $-1
    OBJECT REFCOUNT missing -> $-1
    OBJECT IDLETIME missing -> $-1
    OBJECT FREQ missing     -> $-1
    OBJECT ENCODING old     -> $-1    => DEL old
    OBJECT ENCODING         -> -ERR wrong number of arguments for 'object|encoding' command
    OBJECT ENCODING a b     -> -ERR wrong number of arguments for 'object|encoding' command
  `)).toEqual([]);
  bench.reply.resp = 3;
  expect(bench.run('OBJECT FREQ missing')).toBe('_\r\n');
});

function encodingOf(keyLength: number, length: number): string {
  const key = 'k'.repeat(keyLength);
  bench.run(['SET', key, 'x'.repeat(length)]);
  return bench.read(`OBJECT ENCODING ${key}`) as string;
}
