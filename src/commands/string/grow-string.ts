/** Strings that grow under a command that writes into them, and how long they may become. */
import { zeroBytes } from '../../base/copy-bytes.ts';
import { Setting } from '../../channel/control.ts';
import { StringEncoding, valueOffset } from '../../keyspace/entry.ts';
import type { Call } from '../call/call.ts';

/** The most bytes of a value. A length is an int32, and a value that grows asks for up to 1 MiB more than its length. */
const maxValueBytes = 2 ** 31 - 2 ** 21;

/** Whether a string is beyond the limit. What comes from a log was within it once, as Redis has it. */
export function isTooLong(call: Call, bytes: number): boolean {
  const isLoading = call.nowMs === 0;
  return bytes > maxValueBytes || (!isLoading && bytes > call.control.settings[Setting.maxBulkBytes]!);
}

/**
 * Makes the string of key argument `i`, whose present entry is `entry` or 0, `bytes` long: new bytes are zeros, and
 * it is to be written into. Returns the entry. Throws ArenaFullError, and nothing has changed.
 */
export function growString(call: Call, i: number, entry: number, bytes: number): number {
  const keyspace = call.keyspaceOf(i);
  const slot = call.slotOf(i);
  if (entry !== 0) return keyspace.strings.resize(call.db, slot, entry, bytes, StringEncoding.raw);
  const fresh = keyspace.strings.prepare(call.bytes, call.offset(i), call.length(i), bytes, StringEncoding.raw);
  const start = valueOffset(keyspace.arena, fresh);
  zeroBytes(keyspace.arena.u8, start, start + bytes);
  keyspace.install(call.db, slot, 0, fresh);
  call.touch(keyspace, fresh);
  return fresh;
}
