/**
 * How much memory slots take: their tables, keys and values, added up key by key, exactly. Nobody keeps this figure, so
 * that writing costs nothing for it; whoever asks pays. One step looks at a bounded number of blocks, so that commands are
 * served in between; a key that comes or goes between two steps may count or not. A single value is measured at once.
 */
import { isCold, typeOf, ValueType } from '../keyspace/entry.ts';
import { shownBytes } from '../keyspace/expanded-bytes.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';

/** What remains to be measured; of the first slot a part may be done. */
export interface SlotMeasurement {
  readonly slots: readonly number[];
  /** The hash position reached in the first slot, and the bytes before it. */
  readonly position: number;
  readonly bytes: number;
  /** Whether the sizes are for a restricted user. */
  readonly isRestricted?: boolean;
}

export interface SlotMeasures {
  /** The bytes of the first slots, as many as the step came through. */
  readonly bytes: readonly number[];
  readonly rest: SlotMeasurement;
}

const found = new AddressList();

/** Goes on for about `blockBudget` blocks. */
export function measureSlots(keyspace: Keyspace, measurement: SlotMeasurement, blockBudget: number): SlotMeasures {
  const { slots, position, bytes, isRestricted } = measurement;
  const done: number[] = [];
  let at = position;
  let sum = bytes;
  let budget = blockBudget;
  while (done.length < slots.length && budget > 0) {
    const slot = slots[done.length]!;
    if (at === 0) sum = keyspace.tableBytes(0, slot);
    found.clear();
    const next = keyspace.scanSlot(0, slot, at, found);
    budget--;
    for (let i = 0; i < found.length; i++) {
      const entry = found.at(i);
      // The table may have shrunk since the step before: then some come again.
      if (keyspace.hashOfEntry(entry) >>> 0 < at) continue;
      sum += shownBytes(keyspace, entry, isRestricted);
      budget -= blocksOf(keyspace, entry);
    }
    at = next;
    if (next < scanEnd) continue;
    done.push(sum);
    at = 0;
    sum = 0;
  }
  return { bytes: done, rest: { slots: slots.slice(done.length), position: at, bytes: sum } };
}

function blocksOf(keyspace: Keyspace, entry: number): number {
  return typeOf(keyspace.arena, entry) === ValueType.string || isCold(keyspace.arena, entry) ? 1 : 1 + keyspace.kindOf(entry).blockCount(entry);
}
