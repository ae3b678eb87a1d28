/** Members on their way from arguments and into replies and effects. */
import { typeOf, ValueType } from '../../keyspace/entry.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import { replyElement } from '../call/element.ts';

const longestInteger = 20;
const digits = new Uint8Array(longestInteger);
const spelled = new ListpackValue();

/** The live entry of key argument `i` for a removal, which needs no room: 0 if there is none, or wrongTypeEntry. */
export function findForRemoval(call: Call, i: number): number {
  const entry = call.findForWrite(i);
  if (entry === 0 || typeOf(call.keyspaceOf(i).arena, entry) === ValueType.set) return entry;
  call.failType();
  return wrongTypeEntry;
}

/** Returns what `act` does in a batch of the set of key argument 1, which names `count` members (Sets.beginBatch). */
export function inBatch<Result>(
  call: Call, entry: number, act: (call: Call, entry: number) => Result, count: number = call.argc - 2,
): Result {
  const { sets } = call.keyspaceOf(1);
  sets.beginBatch(entry, count);
  try {
    return act(call, entry);
  } finally {
    sets.endBatch();
  }
}

/** Reads argument `i`. */
export function readMember(call: Call, i: number, member: ListpackValue): ListpackValue {
  member.setBytes(call.bytes, call.offset(i), call.length(i));
  return member;
}

/** The member as a range of bytes, good until the next one is asked for. */
export function memberText(member: ListpackValue): ListpackValue {
  if (member.length >= 0) return member;
  spelled.setString(digits, 0, member.writeText(digits, 0));
  return spelled;
}

export function replyMember(call: Call, member: ListpackValue): void {
  if (member.length >= 0) call.reply.bulk(member.bytes, member.offset, member.length);
  else replyElement(call, member);
}

/** Makes the member the next argument of an effect. */
export function logMember(call: Call, member: ListpackValue): void {
  const { bytes, offset, length } = memberText(member);
  call.effects.bytes(bytes, offset, length);
}
