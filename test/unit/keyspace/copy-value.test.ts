/** Values copied from one shard to another, small and large ones of every type that has copies of its own. */
import { describe, expect, test } from 'vitest';
import { typeOf, ValueType } from '../../../src/keyspace/entry.ts';
import { NewField } from '../../../src/keyspace/hashes/new-field.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { NewMember } from '../../../src/keyspace/sorted-sets/new-member.ts';
import { Arena, ArenaFullError } from '../../../src/memory/arena.ts';
import { chargeTo } from '../../../src/memory/payer.ts';
import { dumpValue } from '../../../src/persistence/rdb/value-codec.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { ListpackValue } from '../../../src/structures/listpack-value.ts';
import { FailingArena } from '../structures/failing-arena.ts';

const key = Buffer.from('key');
const sizes = [1, 100, 3000];

/** Adds element `i` to a value. */
const types: Readonly<Record<string, readonly [type: number, add: (keyspace: Keyspace, entry: number, i: number) => void]>> = {
  'a set of integers': [ValueType.set, ({ sets }, entry, i) => sets.add(entry, valueOf(String(i * 7)))],
  'a set': [ValueType.set, ({ sets }, entry, i) => sets.add(entry, valueOf(wordOf(i)))],
  'a sorted set': [ValueType.zset, ({ sortedSets }, entry, i) => {
    const member = Buffer.from(wordOf(i));
    if (i === 0) sortedSets.create(entry);
    sortedSets.put(entry, new NewMember().of(i % 50, member, 0, member.length));
  }],
  'a hash': [ValueType.hash, (keyspace, entry, i) => setField(keyspace, entry, i)],
  'a hash whose fields expire': [ValueType.hash, (keyspace, entry, i) => {
    const field = setField(keyspace, entry, i);
    if (i % 3 === 0) keyspace.hashes.setExpiry(entry, field, 0, field.length, 2 ** 41 + (i % 70));
  }],
  'a list': [ValueType.list, ({ lists }, entry, i) => {
    const text = wordOf(i);
    lists.makeFit(entry, text.length, 1);
    lists.push(entry, false, valueOf(text));
  }],
};

describe.each(Object.entries(types))('%s', (_, [type, add]) => {
  test.each(sizes)('of %d has a copy that is the same to the byte, and takes as much memory', (size) => {
    const from = new Keyspace(newArena(), new KeyHash(1, 2), { shard: 0, shardCount: 2, databaseCount: 1 });
    const to = new Keyspace(newArena(), new KeyHash(1, 2), { shard: 1, shardCount: 2, databaseCount: 1 });
    to.format();
    chargeTo(0);
    const before = to.arena.usedBytes;
    const source = valueOfSize(from, type, add, size);
    const copy = to.prepare(key, 0, key.length, typeOf(from.arena, source), 'none');
    to.copyValue(from, source, copy);
    const original = Buffer.from(dumpValue(from, source));
    expect(dumpValue(to, copy).equals(original)).toBe(true);
    expect(to.kindOf(copy).encodingName(copy)).toBe(from.kindOf(source).encodingName(source));
    expect(to.arena.usedBytes - before).toBe(to.entryBytes(copy));
    // The copy can be changed, and the original does not change with it.
    for (let i = size; i < size + 20; i++) add(to, copy, i);
    expect(to.kindOf(copy).length(copy)).toBe(size + 20);
    expect(dumpValue(from, source).equals(original)).toBe(true);
    to.discard(copy);
    to.unlinked.freeAll();
    expect(to.arena.usedBytes).toBe(before);
  });

  test('takes nothing when the memory for its copy gets full on the way', () => {
    const from = new Keyspace(newArena(), new KeyHash(1, 2), { shard: 0, shardCount: 2, databaseCount: 1 });
    const source = valueOfSize(from, type, add, 2000);
    const arena = FailingArena.make();
    const to = new Keyspace(arena, new KeyHash(1, 2), { shard: 1, shardCount: 2, databaseCount: 1 });
    to.format();
    const before = arena.usedBytes;
    for (const allocations of [0, 1, 2, 3, 50, 1500]) {
      const copy = to.prepare(key, 0, key.length, type, 'none');
      arena.failsAfter = allocations;
      // A value in few blocks can be copied with some allocations, and none can without any.
      const isCopied = fits(() => to.copyValue(from, source, copy));
      expect(isCopied && allocations === 0).toBe(false);
      arena.failsAfter = Infinity;
      to.discard(copy);
      to.unlinked.freeAll();
      arena.check();
      expect(arena.usedBytes).toBe(before);
    }
  });
});

function fits(change: () => void): boolean {
  try {
    change();
    return true;
  } catch (error) {
    if (!(error instanceof ArenaFullError)) throw error;
    return false;
  }
}

function valueOfSize(keyspace: Keyspace, type: number, add: (keyspace: Keyspace, entry: number, i: number) => void, size: number): number {
  const entry = keyspace.prepare(key, 0, key.length, type, 'none');
  for (let i = 0; i < size; i++) add(keyspace, entry, i);
  return entry;
}

function setField({ hashes }: Keyspace, entry: number, i: number): Buffer {
  const field = Buffer.from(wordOf(i));
  // Every fiftieth value is so long that it lies outside its record.
  const value = Buffer.from(i % 50 === 0 ? 'long'.repeat(2000) : `value ${i}`);
  if (i === 0) hashes.begin(entry);
  hashes.set(entry, new NewField().named(field, 0, field.length).of(value, 0, value.length));
  return field;
}

function wordOf(i: number): string {
  return `element ${i}`;
}

function valueOf(text: string): ListpackValue {
  const value = new ListpackValue();
  value.setBytes(Buffer.from(text), 0, text.length);
  return value;
}

function newArena(): Arena {
  return Arena.create({ initialBytes: 2 ** 20, maxBytes: 2 ** 27 });
}
