import { expect, test } from 'vitest';
import { scriptRecordsBytes } from '../../../src/base/capacities.ts';
import { ScriptKind, ScriptStore, ScriptTrait } from '../../../src/channel/script-store.ts';
import { twoViews } from './two-views.ts';

const digestOf = (n: number): string => String(n).padStart(40, '0');
const twoStores = () => twoViews((layout) => new ScriptStore(layout));

test('what one thread adds, others find', () => {
  const [one, other] = twoStores();
  expect(other.find(digestOf(1))).toBeUndefined();
  expect(one.add(digestOf(1), { text: 'return "\xff\0"', traits: ScriptTrait.usesOnlyGivenKeys })).toBe(true);
  expect(one.add(digestOf(2), { text: '', traits: 0 })).toBe(true);
  expect(other.find(digestOf(1))).toEqual({ text: 'return "\xff\0"', traits: ScriptTrait.usesOnlyGivenKeys });
  expect(other.find(digestOf(2))).toEqual({ text: '', traits: 0 });
  other.add(digestOf(2), { text: '', traits: ScriptTrait.loaded });
  expect(one.traitsOf(digestOf(2))).toBe(ScriptTrait.loaded);
});

test('a clear store is clear for all, and tells so', () => {
  const [one, other] = twoStores();
  one.add(digestOf(1), { text: 'x', traits: ScriptTrait.loaded });
  const before = other.generation;
  other.clear();
  expect(one.generation).not.toBe(before);
  expect(one.find(digestOf(1))).toBeUndefined();
  expect(one.traitsOf(digestOf(1))).toBe(0);
});

test('the oldest evaluated scripts go, loaded ones stay', () => {
  const [one, other] = twoStores();
  one.add(digestOf(0), { text: 'kept', traits: ScriptTrait.loaded });
  for (let n = 1; n <= 1001; n++) one.add(digestOf(n), { text: `return ${n}`, traits: 0 });
  expect(other.find(digestOf(0))?.text).toBe('kept');
  expect(other.find(digestOf(500))).toBeUndefined();
  expect(other.find(digestOf(501))?.text).toBe('return 501');
  expect(other.find(digestOf(1001))?.text).toBe('return 1001');
});

test('a script that is in use stays, however old it is and whichever thread uses it', () => {
  const [one, other] = twoStores();
  for (const n of [1, 2]) one.add(digestOf(n), { text: 'busy', traits: 0 });
  for (let n = 3; n <= 3000; n++) {
    one.add(digestOf(n), { text: `return ${n}`, traits: 0 });
    if (n % 490 !== 0) continue;
    other.noteUse(other.useSlotOf(digestOf(1)));
    expect(other.noteUseOf(Buffer.from(digestOf(2)), 0, 40, false)).toBe(true);
  }
  expect(one.missingOf([1, 2, 3, 2501].map(digestOf))).toEqual([digestOf(3)]);
  expect(one.count + one.evictedCount).toBe(3000);
});

test('scripts that fill the memory evict those that were used least recently', () => {
  const [store] = twoStores();
  const text = 'x'.repeat(scriptRecordsBytes * 0.22);
  store.add(digestOf(0), { text: 'busy', traits: 0 });
  for (let n = 1; n <= 6; n++) {
    expect(store.add(digestOf(n), { text, traits: 0 })).toBe(true);
    store.noteUse(store.useSlotOf(digestOf(0)));
  }
  expect(store.missingOf([0, 1, 6].map(digestOf))).toEqual([digestOf(1)]);
});

test('evaluated scripts make room; what does not fit beside loaded ones is refused', () => {
  const [store] = twoStores();
  const text = 'x'.repeat(scriptRecordsBytes * 0.4);
  expect(store.add(digestOf(1), { text, traits: 0 })).toBe(true);
  expect(store.add(digestOf(2), { text, traits: ScriptTrait.loaded })).toBe(true);
  expect(store.add(digestOf(3), { text, traits: ScriptTrait.loaded })).toBe(true);
  expect(store.find(digestOf(1))).toBeUndefined();
  expect(store.add(digestOf(4), { text, traits: 0 })).toBe(false);
  expect(store.find(digestOf(3))?.text).toBe(text);
});

test('a script is killed before it writes or not at all', () => {
  const [shard, door] = twoStores();
  expect(door.kill(2, ScriptKind.script)).toEqual({ killed: 0, writing: 0, others: 0 });
  shard.begin(1, ScriptKind.script);
  expect(shard.beginWriting(1)).toBe(true);
  expect(door.kill(2, ScriptKind.script)).toEqual({ killed: 0, writing: 1, others: 0 });
  shard.end(1);
  shard.begin(1, ScriptKind.script);
  expect(door.kill(2, ScriptKind.script)).toEqual({ killed: 1, writing: 0, others: 0 });
  expect(shard.isKilled(1)).toBe(true);
  expect(shard.beginWriting(1)).toBe(false);
});

test('scripts and functions are killed each by their own command', () => {
  const [shard, door] = twoStores();
  shard.begin(0, ScriptKind.function);
  expect(door.kill(2, ScriptKind.script)).toEqual({ killed: 0, writing: 0, others: 1 });
  expect(shard.isKilled(0)).toBe(false);
  expect(door.kill(2, ScriptKind.function)).toEqual({ killed: 1, writing: 0, others: 0 });
  expect(shard.isKilled(0)).toBe(true);
});

test('shards that are held up are counted once', () => {
  const [shard, door] = twoStores();
  shard.holdUp(1, ScriptKind.function);
  shard.holdUp(1, ScriptKind.function);
  expect([door.hasHeldUp, door.isHeldUp(0), door.isHeldUp(1), door.kindHoldingUp]).toEqual([true, false, true, ScriptKind.function]);
  shard.letGo(1);
  shard.letGo(1);
  expect([door.hasHeldUp, door.isHeldUp(1), door.kindHoldingUp]).toEqual([false, false, ScriptKind.script]);
});
