/** One step of the background scan that finds large keys and adds up the memory of each type. */
import { keyLength, keyOffset, typeOfKey } from '../keyspace/entry.ts';
import { shownBytes } from '../keyspace/expanded-bytes.ts';
import { typeName } from '../keyspace/family-types.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { type WalkCursor, walkEntries } from './survey/entry-walk.ts';

export type SizeCursor = WalkCursor;

export interface SizedKey {
  readonly db: number;
  /** One character for each byte. */
  readonly name: string;
  /** Whether the name is longer than what is given of it. */
  readonly isCut: boolean;
  readonly type: string;
  readonly bytes: number;
  /** The size that a restricted user is told. */
  readonly restrictedBytes: number;
}

export interface KeySizes {
  readonly types: readonly { readonly type: string; readonly keyCount: number; readonly bytes: number }[];
  /** The largest comes first. */
  readonly largest: readonly SizedKey[];
  /** Undefined at the end of the shard. */
  readonly next: SizeCursor | undefined;
}

const nameBytesMax = 1024;

/** Goes on from the cursor, and returns the `largestCount` largest keys of this step. */
export function scanKeySizes(keyspace: Keyspace, cursor: SizeCursor, largestCount: number): KeySizes {
  const types = new Map<number, { type: string; keyCount: number; bytes: number }>();
  let largest: SizedKey[] = [];
  const { db } = cursor;
  const next = walkEntries(keyspace, cursor, (entry) => {
    const [typeNumber, bytes] = [typeOfKey(keyspace.arena, entry), keyspace.entryBytes(entry)];
    let sum = types.get(typeNumber);
    if (sum === undefined) types.set(typeNumber, sum = { type: typeName(typeNumber), keyCount: 0, bytes: 0 });
    sum.keyCount++;
    sum.bytes += bytes;
    if (bytes <= (largest[largestCount - 1]?.bytes ?? 0)) return bytes;
    const restrictedBytes = shownBytes(keyspace, entry, true);
    const key = { db, ...nameOf(keyspace, entry), type: sum.type, bytes, restrictedBytes };
    largest = [...largest, key].toSorted((a, b) => b.bytes - a.bytes).slice(0, largestCount);
    return bytes;
  });
  return { types: [...types.values()], largest, next: next ?? nextDatabase(keyspace, db + 1) };
}

function nextDatabase(keyspace: Keyspace, firstDb: number): SizeCursor | undefined {
  for (let db = firstDb; db < keyspace.databaseCount; db++) {
    const slot = keyspace.nextUsedSlot(db, 0);
    if (slot >= 0) return { db, slot, position: 0 };
  }
  return undefined;
}

function nameOf({ arena }: Keyspace, entry: number): Pick<SizedKey, 'name' | 'isCut'> {
  const length = keyLength(arena, entry);
  return { name: Buffer.from(arena.u8.buffer, keyOffset(arena, entry), Math.min(length, nameBytesMax)).toString('latin1'), isCut: length > nameBytesMax };
}
