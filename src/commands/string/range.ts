/** GETRANGE, SUBSTR, SETRANGE and APPEND: parts of a string value. */
import { storeBytes } from '../../base/store-bytes.ts';
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import * as errors from '../../protocol/errors.ts';
import { bytesToReach } from '../call/added-bytes.ts';
import type { Call } from '../call/call.ts';
import { peekValue } from '../call/extent.ts';
import { Extent } from '../call/extent-kinds.ts';
import { logVerbatim } from '../log-change.ts';
import { elementsOfGrowth, elementsOfPart, unitsOfRange } from '../call/weights.ts';
import { growString, isTooLong } from './grow-string.ts';
import { argumentUnder, writeString } from './write-string.ts';
import { shardRow } from './family.ts';

export const getrange = shardRow('getrange', {
  arity: 4, flags: ['readonly'], keys: 'RO access', extent: Extent.bytes, weigh: weighRange,
  since: '2.4.0', summary: 'Returns a part of a string value.', syntax: 'GETRANGE key start end',
  complexity: 'O(N) where N is the length of the returned string.',
  execute: replyRange,
});

export const substr = shardRow('substr', {
  arity: 4, flags: ['readonly'], keys: 'RO access', extent: Extent.bytes, weigh: weighRange,
  since: '1.0.0', summary: 'Returns a part of a string value: the old name of GETRANGE.', syntax: 'SUBSTR key start end',
  complexity: 'O(N) where N is the length of the returned string.',
  execute: replyRange,
});

export const setrange = shardRow('setrange', {
  arity: 4, flags: ['write', 'denyoom'], keys: 'RW update',
  weigh: (call) => elementsOfGrowth(call, call.int(2) + call.length(3)),
  addedBytes: (call) => bytesToReach(call, call.int(2)),
  since: '2.2.0', summary: 'Overwrites a part of a string value, which grows as needed; creates the key if need be.',
  syntax: 'SETRANGE key offset value',
  complexity: 'O(1) for a small value argument, else O(M) with M its length; a value that has to move is copied.',
  movesValue: true,
  execute(call) {
    const start = call.int(2);
    if (Number.isNaN(start)) return call.fail(errors.notInteger);
    if (start < 0) return call.fail(errors.offsetOutOfRange);
    const entry = call.findForWrite(1);
    const keyspace = call.keyspaceOf(1);
    if (entry !== 0 && !call.hasType(keyspace, entry, ValueType.string)) return;
    if (call.length(3) === 0) return call.reply.integer(entry === 0 ? 0 : valueLength(keyspace.arena, entry));
    if (isTooLong(call, start + call.length(3))) return call.fail(errors.stringTooLong);
    const bytes = overlay(call, keyspace, entry, start, 3);
    logVerbatim(call, 'SETRANGE', KeyEvent.setrange);
    call.reply.integer(bytes);
  },
});

export const append = shardRow('append', {
  arity: 3, flags: ['write', 'denyoom', 'fast'], keys: 'RW insert', extent: Extent.bytes,
  since: '2.0.0', summary: 'Appends to a string value; creates the key if it does not exist.', syntax: 'APPEND key value',
  complexity: 'O(1) for a small appended value: a value that has to move gets room to grow.',
  movesValue: true, isQuickNow: appendsInPlace,
  execute(call) {
    const entry = call.findForWrite(1);
    if (entry === 0) {
      writeString(call, 1, argumentUnder(call, 1, 0, 2, 'none'), KeyEvent.append);
      return call.reply.integer(call.length(2));
    }
    const keyspace = call.keyspaceOf(1);
    if (!call.hasType(keyspace, entry, ValueType.string)) return;
    const start = valueLength(keyspace.arena, entry);
    if (isTooLong(call, start + call.length(2))) return call.fail(errors.stringTooLong);
    const bytes = overlay(call, keyspace, entry, start, 2);
    logVerbatim(call, 'APPEND', KeyEvent.append);
    call.reply.integer(bytes);
  },
});

function appendsInPlace(call: Call): boolean {
  const entry = peekValue(call, 1, ValueType.string);
  return entry > 0 && call.keyspaceOf(1).strings.spareBytes(entry) >= call.length(2);
}

function weighRange(call: Call): number {
  return elementsOfPart(call, unitsOfRange(call, 2));
}

function replyRange(call: Call): void {
  const start = call.int(2);
  const end = call.int(3);
  if (Number.isNaN(start) || Number.isNaN(end)) return call.fail(errors.notInteger);
  const entry = call.findForRead(1);
  if (entry === 0) return call.reply.bulk(call.bytes, 0, 0);
  const keyspace = call.keyspaceOf(1);
  if (!call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const bytes = valueLength(arena, entry);
  const from = start < 0 ? Math.max(0, bytes + start) : start;
  const to = Math.min(end < 0 ? Math.max(0, bytes + end) : end, bytes - 1);
  if (from > to || isReversedFromEnd(call, start, end)) return call.reply.bulk(call.bytes, 0, 0);
  call.reply.bulk(arena.u8, valueOffset(arena, entry) + from, to - from + 1);
}

/**
 * Whether two indexes, arguments 2 and 3, are counted from the end and in reverse: both may be before the string, where a range
 * stands for its first byte.
 */
export function isReversedFromEnd(call: Call, start: number, end: number): boolean {
  if (start >= 0 || end >= 0) return false;
  if (start === Number.NEGATIVE_INFINITY && end === Number.NEGATIVE_INFINITY) return call.int64(2)! > call.int64(3)!;
  return start > end;
}

/** Puts argument `i` at byte `start` of the string at `entry` (0: of a new key); returns the string's length. */
function overlay(call: Call, keyspace: Keyspace, entry: number, start: number, i: number): number {
  const partBytes = call.length(i);
  const oldBytes = entry === 0 ? 0 : valueLength(keyspace.arena, entry);
  const bytes = Math.max(oldBytes, start + partBytes);
  const grown = growString(call, 1, entry, bytes);
  const { arena } = keyspace;
  storeBytes(arena.u8, valueOffset(arena, grown) + start, call.bytes, call.offset(i), partBytes);
  return bytes;
}
