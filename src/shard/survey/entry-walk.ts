/**
 * Goes through a shard's keys in steps, between which commands are served. A cursor is a hash position, so it outlives any change of the
 * tables. The walk is no access to the keys: statistics, eviction order and values on disk stay as they are.
 */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { SlotRoots } from '../../keyspace/slot-roots.ts';
import { AddressList } from '../../structures/address-list.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import { touchRecords } from '../../structures/touch-records.ts';

export interface WalkCursor {
  readonly db: number;
  readonly slot: number;
  readonly position: number;
}

/** Looks at an entry, and returns the bytes that it has measured for that. */
export type Visit = (entry: number) => number;

/** The work of a step, for which commands wait. A segment, a key, and every `bytesPerUnit` of a value count as one. */
const unitsPerStep = 16_384;
const bytesPerUnit = 4096;
const found = new AddressList();

/** Takes a step within the cursor's database. Returns where to go on, or undefined at the end. */
export function walkEntries(keyspace: Keyspace, cursor: WalkCursor, visit: Visit): WalkCursor | undefined {
  const { db } = cursor;
  const roots = new SlotRoots(keyspace.arena, keyspace.shard, keyspace.shardCount, keyspace.databaseCount);
  let { slot, position } = cursor;
  // The table may have shrunk since the step before. Then the first entries come again.
  let seenBelow = position;
  for (let units = 0; units < unitsPerStep; units++, seenBelow = 0) {
    found.clear();
    const root = roots.of(db, slot);
    position = root === 0 ? scanEnd : keyspace.table.scanSegment(root, position, found);
    touchRecords(keyspace.arena.i32, found);
    for (let i = 0; i < found.length; i++) {
      const entry = found.at(i);
      if (seenBelow === 0 || keyspace.hashOfEntry(entry) >>> 0 >= seenBelow) units += 1 + visit(entry) / bytesPerUnit;
    }
    if (position < scanEnd) continue;
    slot = keyspace.nextUsedSlot(db, slot + 1);
    position = 0;
    if (slot < 0) return undefined;
  }
  return { db, slot, position };
}
