import { expect, test } from 'vitest';
import { librariesBytes } from '../../../src/base/capacities.ts';
import { FunctionStore, type StoredLibrary } from '../../../src/channel/function-store.ts';
import { twoViews } from './two-views.ts';

const twoStores = () => twoViews((layout) => new FunctionStore(layout));

function library(name: string, source: string, ...functions: readonly string[]): StoredLibrary {
  return { name, source, usesOnlyGivenKeys: true, keepsState: false, generation: 0, functions: functions.map((each) => ({ name: each, flags: ['no-writes'] })) };
}

test('all threads find the libraries that one has set', () => {
  const [one, other] = twoStores();
  expect([other.libraries, other.functionCount, other.ownerOf('f')]).toEqual([[], 0, undefined]);
  const [a, b] = [library('a', '#!lua name=a\n\xff\0', 'f', 'G'), library('b', '', 'h')];
  expect(one.replace([a, b])).toBe(true);
  expect([other.libraries, other.functionCount]).toEqual([[a, b], 3]);
  expect([other.ownerOf('F'), other.ownerOf('g'), other.ownerOf('h'), other.ownerOf('i')]).toEqual([a, a, b, undefined]);
  expect(other.sources()).toEqual([Buffer.from(a.source, 'latin1'), Buffer.from('')]);
  one.replace([]);
  expect([other.libraries, other.ownerOf('f')]).toEqual([[], undefined]);
});

test('libraries that do not fit are refused, and the others stay', () => {
  const [store] = twoStores();
  store.replace([library('a', 'text', 'f')]);
  expect(store.replace([library('b', 'x'.repeat(librariesBytes))])).toBe(false);
  expect(store.ownerOf('f')?.name).toBe('a');
});

test('a function that runs long is seen until it ends', () => {
  const [shard, door] = twoStores();
  expect(door.running).toBeUndefined();
  const running = { name: 'f', command: Array.from({ length: 17 }, () => '\xff'.repeat(100)), fromMs: 1_700_000_000_000 };
  shard.setRunning(127, running);
  expect(door.running).toEqual(running);
  shard.setRunning(127, undefined);
  expect(door.running).toBeUndefined();
});

test('doors are told which functions are short, until the libraries change', () => {
  const [shard, door] = twoStores();
  const isShort = (name: string): boolean => door.isShortAt(Buffer.from(`..${name}..`), 2, name.length);
  const functions = Array.from({ length: 400 }, (_, i) => ({ name: `F${i}`, flags: [] }));
  const large = { name: 'a', source: '', usesOnlyGivenKeys: true, keepsState: false, generation: 0, functions };
  const names = ['F0', 'f40', 'F41', 'F42', 'F398', 'none'];
  shard.replace([large]);
  expect(names.filter(isShort)).toEqual([]);
  for (const name of ['F0', 'F40', 'F41', 'F398', 'none']) shard.setShort(name, true);
  expect(names.filter(isShort)).toEqual(['F0', 'f40', 'F41']);
  shard.setShort('F41', false);
  expect(names.filter(isShort)).toEqual(['F0', 'f40']);
  // Beyond the functions that have a bit there is what runs on the shards.
  shard.setRunning(0, { name: 'f', command: ['x'.repeat(200)], fromMs: 0 });
  expect(functions.slice(384).filter(({ name }) => isShort(name))).toEqual([]);
  shard.replace([large]);
  expect(names.filter(isShort)).toEqual([]);
});
