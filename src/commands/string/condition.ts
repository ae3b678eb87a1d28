/** Comparing a stored string with an argument: by its bytes, or by its digest. */
import { compareBytes } from '../../base/compare-bytes.ts';
import { valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import * as errors from '../../protocol/errors.ts';
import { xxh3 } from '../../structures/kernels/xxh3.ts';
import type { Call } from '../call/call.ts';
import { WordChoice } from '../call/word-choice.ts';

export type ConditionKind = 'ifeq' | 'ifne' | 'ifdeq' | 'ifdne';

export const digestLength = 16;
const kinds = new WordChoice('ifeq', 'ifne', 'ifdeq', 'ifdne');

/** The condition that argument `i` names, or undefined. */
export function conditionKindAt(call: Call, i: number): ConditionKind | undefined {
  return kinds.at(call, i);
}

/** Whether the string at `entry` meets the condition on argument `i`; undefined after an error reply. */
export function meetsCondition(call: Call, keyspace: Keyspace, entry: number, kind: ConditionKind, i: number): boolean | undefined {
  if (kind === 'ifeq' || kind === 'ifne') return equalsArgument(call, keyspace, entry, i) === (kind === 'ifeq');
  if (call.length(i) !== digestLength) {
    call.fail(errors.invalidDigest);
    return undefined;
  }
  const isEqual = call.is(i, digestOf(keyspace, entry));
  return isEqual === (kind === 'ifdeq');
}

export function equalsArgument(call: Call, { arena }: Keyspace, entry: number, i: number): boolean {
  const length = valueLength(arena, entry);
  if (length !== call.length(i)) return false;
  return compareBytes(arena.u8, valueOffset(arena, entry), length, call.bytes, call.offset(i), length) === 0;
}

/** Returns the digest of the string at `entry`, in 16 hexadecimal digits, valid until the next call. */
export function digestOf({ arena }: Keyspace, entry: number): Uint8Array {
  return xxh3(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
}
