/**
 * Members of a sorted set in a reply, with or without their scores. Most ranges are read without the cursor: members are short and every
 * step counts.
 */
import { isPrintedDecimal } from '../../base/format-double.ts';
import { valueAddress } from '../../keyspace/entry.ts';
import { scoreOfElement } from '../../keyspace/sorted-sets/compact-form.ts';
import { recordScore } from '../../keyspace/sorted-sets/member-record.ts';
import type { Arena } from '../../memory/arena.ts';
import { AddressList } from '../../structures/address-list.ts';
import { keyLengthOf, keyOffsetOf } from '../../structures/keyed-record.ts';
import { elementBytesAt, readElement } from '../../structures/listpack-encoding.ts';
import { prevOf, seekIn } from '../../structures/listpack-reader.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Call } from '../call/call.ts';
import type { ScoredMember } from './operand.ts';
import { replyElement } from '../call/element.ts';

/** The number of records that are fetched together. */
const recordsAtOnce = 128;

const records = new AddressList();
const element = new ListpackValue();

/** Writes the header of members: a flat array, or in RESP3 one of pairs if they have scores. */
export function beginMembers(call: Call, count: number, hasScores: boolean): void {
  call.reply.array(hasScores && call.reply.resp === 2 ? count * 2 : count);
}

export function replyMember(call: Call, cursor: ScoredMember, hasScore: boolean): void {
  const { reply } = call;
  if (hasScore && reply.resp === 3) reply.array(2);
  reply.bulk(cursor.bytes, cursor.offset, cursor.length);
  if (hasScore) reply.double(cursor.score);
}

/** Answers with `count` members, which there are, from rank `first` on, of the sorted set of key argument 1. */
export function replyForward(call: Call, entry: number, first: number, count: number, hasScores: boolean): void {
  if (call.keyspaceOf(1).sortedSets.isCompact(entry)) replyPairs(call, entry, first, first + count, hasScores);
  else replyRecords(call, entry, first, first + count, hasScores);
}

/** Answers with `count` members, which there are, from rank `first` back. */
export function replyBackward(call: Call, entry: number, first: number, count: number, hasScores: boolean): void {
  if (call.keyspaceOf(1).sortedSets.isCompact(entry)) replyPairs(call, entry, first, first - count, hasScores);
  else replyRecords(call, entry, first, first - count, hasScores);
}

/** Answers with the members from rank `first` to before `end`, which may be the lower one. */
function replyRecords(call: Call, entry: number, first: number, end: number, hasScores: boolean): void {
  const isBackward = end < first;
  const count = Math.abs(end - first);
  const { reply } = call;
  const { arena, sortedSets } = call.keyspaceOf(1);
  const { i32, view } = arena;
  for (let done = 0; done < count; done += recordsAtOnce) {
    const length = Math.min(recordsAtOnce, count - done);
    const lowest = isBackward ? first - done - length + 1 : first + done;
    records.clear();
    while (records.length < length) sortedSets.recordsFrom(entry, lowest + records.length, length - records.length, records);
    for (let i = 0; i < length; i++) {
      const record = records.at(isBackward ? length - 1 - i : i);
      const head = i32[record * 2]!;
      if (hasScores && reply.resp === 3) reply.array(2);
      reply.bulkIn(arena, keyOffsetOf(i32, record, head), keyLengthOf(i32, record, head));
      if (hasScores) reply.double(recordScore(view, record));
    }
  }
}

/** The same for a listpack. */
function replyPairs(call: Call, entry: number, first: number, end: number, hasScores: boolean): void {
  const { reply } = call;
  const { arena } = call.keyspaceOf(1);
  const { u8 } = arena;
  const base = valueAddress(arena, entry) * 8;
  let at = base + seekIn(u8, base, first * 2);
  for (let left = Math.abs(end - first); left > 0; left--) {
    const memberAt = at;
    if (hasScores && reply.resp === 3) reply.array(2);
    const head = u8[at]!;
    if (head >= 0x80 && head < 0xc0) {
      reply.bulkIn(arena, at + 1, head & 63);
      at += (head & 63) + 2;
    } else {
      readElement(u8, at, element);
      replyElement(call, element);
      at += elementBytesAt(u8, at);
    }
    if (hasScores) replyScoreAt(call, arena, at);
    if (end > first) at += elementBytesAt(u8, at);
    else if (left > 1) at = base + prevOf(u8, base, prevOf(u8, base, memberAt - base));
  }
}

function replyScoreAt(call: Call, arena: Arena, at: number): void {
  const { u8 } = arena;
  readElement(u8, at, element);
  const { offset, length } = element;
  if (!element.isInteger && call.reply.resp === 2 && isPrintedDecimal(u8, offset, length)) call.reply.bulkIn(arena, offset, length);
  else call.reply.double(scoreOfElement(element));
}
