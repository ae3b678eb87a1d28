/** Paths in arguments, and the groups `path FIELDS numfields field ...`. A path's node stands where the entry of a hash is meant. */
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection } from '../../commands/call/collection.ts';
import { pathHashType, pathHashesOf } from './type.ts';

const greatest = 2n ** 63n - 1n;
const fieldsWord = wordBytes('fields');

/** Returns the path hash at key argument 1 for reading, 0 if there is none, or wrongTypeEntry. */
export function findPathHash(call: Call): number {
  return findCollection(call, 1, pathHashType);
}

/** Returns the node of the path in argument `i`, or 0; `entry` may be 0. */
export function findPath(call: Call, entry: number, i: number): number {
  return entry === 0 ? 0 : pathHashesOf(call.keyspaceOf(1)).find(entry, call.bytes, call.offset(i), call.length(i));
}

/** Reads a number from argument `i`. Below `least` it is refused, and the reply is an error. */
export function readNumber(call: Call, i: number, least = 1): number {
  const usual = call.int(i);
  if (Number.isFinite(usual) && usual >= least) return usual;
  const number = call.int64(i);
  if (number === undefined) call.fail(errors.notInteger);
  else if (number < least) call.fail(errors.outOfRangeBetween(least, greatest));
  return Number(number);
}

/**
 * Returns the index behind the group whose path is argument `i`, or 0 after an error reply. `step` is the number of arguments for
 * each field.
 */
export function endOfGroup(call: Call, i: number, step: 1 | 2): number {
  const first = i + 3;
  if (first > call.argc || !call.is(i + 1, fieldsWord)) {
    call.fail(errors.syntax);
    return 0;
  }
  const count = readNumber(call, i + 2);
  if (call.failed) return 0;
  if (count <= Math.floor((call.argc - first) / step)) return first + count * step;
  call.fail(errors.syntax);
  return 0;
}

/** Returns the number of fields in all groups, from argument 2 on, or 0 after an error reply. */
export function countInGroups(call: Call, step: 1 | 2): number {
  let count = 0;
  for (let i = 2; i < call.argc;) {
    const end = endOfGroup(call, i, step);
    if (end === 0) return 0;
    count += (end - i - 3) / step;
    i = end;
  }
  return count;
}
