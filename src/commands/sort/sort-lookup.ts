/** Values that SORT's patterns lead to: strings, and fields of hashes, under keys that the elements make. */
import { copyBytes } from '../../base/copy-bytes.ts';
import { keySlot } from '../../base/crc16.ts';
import { typeOf, valueLength, valueOffset, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ByteStrings } from '../../structures/byte-strings.ts';
import type { Call } from '../call/call.ts';
import type { SortPattern } from './sort-pattern.ts';

/** Has the key that is looked up. */
const keys = new ByteStrings();

/**
 * Adds what the pattern makes of element `i` to `out`. Returns false, and adds nothing, if the pattern leads nowhere. Only patterns
 * with a `*`, and `#`, lead anywhere.
 */
export function lookUp(call: Call, pattern: SortPattern, elements: ByteStrings, i: number, out: ByteStrings): boolean {
  if (pattern.isElement) {
    out.add(elements.bytes, elements.offsetOf(i), elements.lengthOf(i));
    return true;
  }
  if (!pattern.namesKeys) return false;
  makeKey(pattern, elements, i, keys);
  const slot = keySlot(keys.bytes, 0, keys.lengthOf(0));
  const keyspace = call.keyspaceOfSlot(slot);
  const entry = call.findNamed(slot, keys.bytes, 0, keys.lengthOf(0));
  if (entry === 0) return false;
  return pattern.field === undefined ? addString(keyspace, entry, out) : addField(call, keyspace, entry, pattern.field, out);
}

/** Makes the key that the pattern makes of element `i` the only string of `out`. */
function makeKey({ before, behind }: SortPattern, elements: ByteStrings, i: number, out: ByteStrings): void {
  const offset = elements.offsetOf(i);
  const length = elements.lengthOf(i);
  out.clear();
  out.reserve(before.length + length + behind.length);
  copyBytes(out.bytes, 0, before, 0, before.length);
  copyBytes(out.bytes, before.length, elements.bytes, offset, length);
  copyBytes(out.bytes, before.length + length, behind, 0, behind.length);
}

function addString({ arena }: Keyspace, entry: number, out: ByteStrings): boolean {
  if (typeOf(arena, entry) !== ValueType.string) return false;
  out.add(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
  return true;
}

function addField(call: Call, keyspace: Keyspace, entry: number, field: Uint8Array, out: ByteStrings): boolean {
  if (typeOf(keyspace.arena, entry) !== ValueType.hash) return false;
  const { hashes } = keyspace;
  if (!hashes.find(entry, field, 0, field.length) || (hashes.expiryMs !== 0 && hashes.expiryMs <= call.nowMs)) return false;
  const { value } = hashes;
  const at = out.reserve(value.byteLength());
  value.writeBytes(out.bytes, at);
  return true;
}
