/** The digest of a shard's key names beside one that is computed from a model. */
import { expect, test } from 'vitest';
import { SLOT_COUNT } from '../../../src/base/crc16.ts';
import { Random } from '../../../src/base/random.ts';
import { addSummaries, KeyDigests, type KeySummary } from '../../../src/keyspace/key-digests.ts';
import { KeyHash } from '../../../src/structures/key-hash.ts';
import { seed } from '../base/seed.ts';
import { keys, KeyspaceFixture, shardCount, slots } from './keyspace-fixture.ts';

const hashOf = (key: string): number => new KeyHash(0, 0).hash(Buffer.from(key, 'latin1'), 0, key.length);
const allSlots = [{ start: 0, end: SLOT_COUNT - 1 }];

function digested(): [KeyspaceFixture, KeyDigests] {
  const fixture = new KeyspaceFixture();
  fixture.keyspace.digests = new KeyDigests(fixture.keyspace, new Float64Array(2 * SLOT_COUNT + shardCount));
  return [fixture, fixture.keyspace.digests];
}

function summaryOf({ model }: KeyspaceFixture): KeySummary {
  return addSummaries(Array.from(model[0]!.keys(), (key) => ({ count: 1, digest: hashOf(key) })));
}

test('it is right although tables grow and shrink during the walk, and after it', () => {
  const [fixture, digests] = digested();
  const random = new Random(seed);
  const keyOf = (): string => `${keys[random.below(2) * 12]}:${random.below(3000)}`;
  for (let round = 0; round < 12; round++) {
    const putShare = round % 2 === 0 ? 9 : 0;
    const change = (): void => {
      const db = Number(random.below(8) === 0);
      return random.below(10) < putShare ? fixture.put(db, keyOf(), 'v', false) : fixture.remove(db, keyOf());
    };
    digests.forget();
    do for (let i = 0; i < 300; i++) change();
    while (digests.summarize(allSlots, 1) === undefined);
    for (let i = 0; i < (round % 2 === 0 ? 8000 : 50); i++) change();
    expect(digests.summarize(allSlots, 0)).toEqual(summaryOf(fixture));
  }
});

test.each<[string, (fixture: KeyspaceFixture) => void]>([
  ['flush', (fixture) => fixture.flush(0)],
  ['unlink', (fixture) => fixture.unlink(0)],
  ['swap', (fixture) => fixture.swap(1, 0)],
  ['swap of a slot', (fixture) => fixture.swapSlot(1, 0, slots[0]!)],
  ['flush of a slot', (fixture) => fixture.flushSlot(0, slots[0]!)],
])('it is right after a %s', (_, change) => {
  const [fixture, digests] = digested();
  for (let i = 0; i < 200; i++) fixture.put(i % 2, `${keys[i % 24]}:${i}`, 'v', false);
  digests.summarize(allSlots, Infinity);
  change(fixture);
  expect(digests.summarize(allSlots, Infinity)).toEqual(summaryOf(fixture));
});

test('other releases get the same digest', () => {
  const [fixture, digests] = digested();
  for (const key of ['', 'a', 'user:1000:name']) fixture.put(0, `{1}${key}`, 'v', false);
  expect(digests.summarize(allSlots, Infinity)).toEqual({ count: 3, digest: 2_812_090_649 });
});
