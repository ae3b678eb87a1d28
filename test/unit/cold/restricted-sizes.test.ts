/** A restricted user is told the same sizes before and after compression. */
import { expect, it } from 'vitest';
import type { User } from '../../../src/acl/user.ts';
import { slotOfKey } from '../../../src/base/slot-of-key.ts';
import { sweepAll } from '../../../src/eviction/key-sweep.ts';
import { visibleLargest } from '../../../src/http/live/visible-keys.ts';
import type { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { scanKeySizes } from '../../../src/shard/key-sizes.ts';
import { measureSlots } from '../../../src/shard/slot-memory.ts';
import { CommandBench } from '../commands/command-bench.ts';

const slot = slotOfKey('k');

function ofSlot(keyspace: Keyspace, isRestricted: boolean): number {
  return measureSlots(keyspace, { slots: [slot], position: 0, bytes: 0, isRestricted }, Infinity).bytes[0]!;
}

function onLivePage(keyspace: Keyspace, isRestricted: boolean): number {
  const { largest } = scanKeySizes(keyspace, { db: 0, slot, position: 0 }, 1);
  return visibleLargest(largest, { isRestricted, selectors: [{ hasAllKeys: true }] } as unknown as User)[0]!.bytes;
}

it.each([
  ['of a slot', ofSlot],
  ['on the live page', onLivePage],
])('the size %s', (_, sizeOf) => {
  const bench = new CommandBench();
  const keyspace = bench.keyspaces[0]!;
  bench.run(['SET', 'k', 'ab'.repeat(500)]);
  const plainBytes = sizeOf(keyspace, false);
  sweepAll(keyspace, { usesDictionary: false });
  expect(sizeOf(keyspace, false)).toBeLessThan(plainBytes - 900);
  expect(sizeOf(keyspace, true)).toBe(plainBytes);
});

it('MEMORY USAGE tells everybody the plain size on request', () => {
  const bench = new CommandBench();
  const usage = (...options: string[]): unknown => bench.run(['MEMORY', 'USAGE', 'k', ...options]);
  bench.run(['RPUSH', 'k', 'ab'.repeat(500)]);
  const plain = usage();
  sweepAll(bench.keyspaces[0]!, { usesDictionary: false });
  expect(usage()).not.toEqual(plain);
  expect(usage('UNCOMPRESSED')).toEqual(plain);
});
