/** What commands add to the data beyond their arguments. A transaction is admitted or refused by the sum. */
import { Setting } from '../../channel/control.ts';
import { expandedBytes } from '../../keyspace/expanded-bytes.ts';
import type { Call } from './call.ts';

/** Returns the memory of the first key. */
export function bytesOfFirstKey(call: Call): number {
  const entry = call.findToWeigh(1);
  return entry === 0 ? 0 : call.keyspaceOf(1).entryBytes(entry);
}

/** Returns the memory of the largest of `count` keys from argument `first` on: the least that their union takes. */
export function bytesOfLargestKey(call: Call, first: number, count: number): number {
  // A count that is wrong names no keys.
  const end = first + count <= call.argc ? first + count : first;
  let bytes = 0;
  for (let i = first; i < end; i++) {
    const entry = call.findToWeigh(i);
    if (entry !== 0) bytes = Math.max(bytes, call.keyspaceOf(i).entryBytes(entry));
  }
  return bytes;
}

/** Returns by how much the string of the first key grows if it has to be `length` bytes long, which may be NaN. */
export function bytesToReach(call: Call, length: number): number {
  // Such a command fails.
  if (length > call.control.settings[Setting.maxBulkBytes]!) return 0;
  const entry = call.findToWeigh(1);
  return Math.max(0, length - (entry === 0 ? 0 : expandedBytes(call.keyspaceOf(1), entry))) || 0;
}
