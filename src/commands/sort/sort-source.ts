/** The elements of a list, set or sorted set, copied for SORT. */
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import type { ByteStrings } from '../../structures/byte-strings.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';

const element = new ListpackValue();
const setCursor = new SetCursor();

/** Adds all elements that are live at `nowMs`. Lists and sorted sets have them in their order. */
export function loadAll(keyspace: Keyspace, entry: number, nowMs: number, out: ByteStrings): void {
  const length = keyspace.kindOf(entry).length(entry);
  out.expect(length, keyspace.kindOf(entry).usedBytes(entry));
  if (typeOf(keyspace.arena, entry) !== ValueType.set) {
    loadRange(keyspace, entry, { index: 0, count: length, isBackwards: false }, out);
    return;
  }
  setCursor.start(keyspace.sets, entry, nowMs);
  while (setCursor.next()) add(setCursor.member, out);
}

/**
 * Puts the `length` live elements of a list or set into `out` as numbers. Returns false at the first that is not stored
 * as an integer, or that a double cannot hold.
 */
export function loadIntegers(
  keyspace: Keyspace, entry: number, length: number, nowMs: number, out: Float64Array,
): boolean {
  const type = typeOf(keyspace.arena, entry);
  if (type === ValueType.zset) return false;
  const { cursor } = keyspace.lists;
  if (type === ValueType.list) keyspace.lists.seek(entry, 0, cursor);
  else setCursor.start(keyspace.sets, entry, nowMs);
  for (let i = 0; i < length; i++) {
    if (type === ValueType.list) {
      cursor.read(element);
      cursor.next();
    } else {
      setCursor.next();
    }
    const value = type === ValueType.list ? element : setCursor.member;
    if (!value.isInteger || !value.isSafe) return false;
    out[i] = value.integer;
  }
  return true;
}

/** A range of `count` elements from `index` on, all of which there are. */
interface ElementRange {
  readonly index: number;
  readonly count: number;
  readonly isBackwards: boolean;
}

/** Adds a range of the elements of a list or sorted set. */
export function loadRange(keyspace: Keyspace, entry: number, range: ElementRange, out: ByteStrings): void {
  if (typeOf(keyspace.arena, entry) === ValueType.list) loadListRange(keyspace, entry, range, out);
  else loadSortedSetRange(keyspace, entry, range, out);
}

function loadListRange({ lists }: Keyspace, entry: number, { index, count, isBackwards }: ElementRange, out: ByteStrings): void {
  const { cursor } = lists;
  lists.seek(entry, index, cursor);
  for (let left = count; left > 0; left--) {
    cursor.read(element);
    add(element, out);
    if (isBackwards) cursor.prev();
    else cursor.next();
  }
}

function loadSortedSetRange({ sortedSets }: Keyspace, entry: number, { index, count, isBackwards }: ElementRange, out: ByteStrings): void {
  const { cursor } = sortedSets;
  cursor.moveTo(entry, index);
  for (let left = count; left > 0; left--) {
    out.add(cursor.bytes, cursor.offset, cursor.length);
    if (isBackwards) cursor.prev();
    else cursor.next();
  }
}

function add(value: ListpackValue, out: ByteStrings): void {
  if (!value.isInteger) return out.add(value.bytes, value.offset, value.length);
  const at = out.reserve(value.byteLength());
  value.writeBytes(out.bytes, at);
}
