/** What commands add to the data beyond their arguments. A transaction is admitted or refused by the sum. */
import { expandedBytes } from '../../keyspace/expanded-bytes.ts';
import type { Call } from './call.ts';

/** Returns the memory of the first key. */
export function bytesOfFirstKey(call: Call): number {
  const entry = call.findToWeigh(1);
  return entry === 0 ? 0 : call.keyspaceOf(1).entryBytes(entry);
}

/** Returns by how much the string of the first key grows if it has to be `length` bytes long, which may be NaN. */
export function bytesToReach(call: Call, length: number): number {
  const entry = call.findToWeigh(1);
  return Math.max(0, length - (entry === 0 ? 0 : expandedBytes(call.keyspaceOf(1), entry))) || 0;
}
