/**
 * One step of the background scan that finds large keys and adds up the memory of each type. It looks at a bounded number of keys, so that
 * commands are served in between, and it is no access to them: statistics, eviction order and values on disk stay as they are.
 */
import { keyLength, keyOffset, typeOfKey } from '../keyspace/entry.ts';
import { typeName } from '../keyspace/family-types.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { AddressList } from '../structures/address-list.ts';
import { scanEnd } from '../structures/scan-end.ts';

export interface SizeCursor {
  readonly db: number;
  readonly slot: number;
  readonly position: number;
}

export interface SizedKey {
  readonly db: number;
  /** One character for each byte. */
  readonly name: string;
  /** Whether the name is longer than what is given of it. */
  readonly isCut: boolean;
  readonly type: string;
  readonly bytes: number;
}

export interface KeySizes {
  readonly types: readonly { readonly type: string; readonly keyCount: number; readonly bytes: number }[];
  /** The largest comes first. */
  readonly largest: readonly SizedKey[];
  /** Undefined at the end of the shard. */
  readonly next: SizeCursor | undefined;
}

/** The work of a step, for which commands wait. A bucket, a key, and every `bytesPerUnit` of a value count as one. */
const unitsPerStep = 4096;
const bytesPerUnit = 4096;
const nameBytesMax = 1024;
const found = new AddressList();

/** Goes on from the cursor, and returns the `largestCount` largest keys of this step. */
export function scanKeySizes(keyspace: Keyspace, cursor: SizeCursor, largestCount: number): KeySizes {
  const types = new Map<number, { type: string; keyCount: number; bytes: number }>();
  let largest: SizedKey[] = [];
  let next: SizeCursor | undefined = cursor;
  for (let units = 0; next !== undefined && units < unitsPerStep; units++) {
    const { db, slot, position }: SizeCursor = next;
    found.clear();
    const reached = keyspace.scanSlot(db, slot, position, found);
    for (let i = 0; i < found.length; i++) {
      const entry = found.at(i);
      // The table may have shrunk since the step before: then some come again.
      if (position > 0 && keyspace.hashOfEntry(entry) >>> 0 < position) continue;
      const [typeNumber, bytes] = [typeOfKey(keyspace.arena, entry), keyspace.entryBytes(entry)];
      let sum = types.get(typeNumber);
      if (sum === undefined) types.set(typeNumber, sum = { type: typeName(typeNumber), keyCount: 0, bytes: 0 });
      sum.keyCount++;
      sum.bytes += bytes;
      units += 1 + bytes / bytesPerUnit;
      if (bytes <= (largest[largestCount - 1]?.bytes ?? 0)) continue;
      const key = { db, ...nameOf(keyspace, entry), type: sum.type, bytes };
      largest = [...largest, key].toSorted((a, b) => b.bytes - a.bytes).slice(0, largestCount);
    }
    next = reached < scanEnd ? { db, slot, position: reached } : nextSlot(keyspace, db, slot + 1);
  }
  return { types: [...types.values()], largest, next };
}

function nextSlot(keyspace: Keyspace, firstDb: number, firstSlot: number): SizeCursor | undefined {
  for (let db = firstDb; db < keyspace.databaseCount; db++) {
    const slot = keyspace.nextUsedSlot(db, db === firstDb ? firstSlot : 0);
    if (slot >= 0) return { db, slot, position: 0 };
  }
  return undefined;
}

function nameOf({ arena }: Keyspace, entry: number): Pick<SizedKey, 'name' | 'isCut'> {
  const length = keyLength(arena, entry);
  return { name: Buffer.from(arena.u8.buffer, keyOffset(arena, entry), Math.min(length, nameBytesMax)).toString('latin1'), isCut: length > nameBytesMax };
}
