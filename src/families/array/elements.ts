/** Indexes in arguments and replies, and elements in replies. */
import { INT64_MIN } from '../../base/int64.ts';
import { invalidArrayIndex } from './errors.ts';
import { latin1 } from '../../protocol/ascii.ts';
import { WideIndex } from './wide-index.ts';
import type { Call } from '../../commands/call/call.ts';
import { createCollection, findCollectionForWrite, wrongTypeEntry } from '../../commands/call/collection.ts';
import { arrayType, arraysOf } from './type.ts';

/** The most elements that a reply has when they need not be there. */
export const replyItemsMax = 1_000_000;
/** More than a new element far from all others takes beside its text. */
const elementBytesMax = 512;
const leastBytes = 2 ** 20;
/** A longer argument is no index, whatever it is padded with, and is not copied to find that out. */
const paddedIndexBytesMax = 1024;
const checked = new WideIndex();

/** Reads argument `i`; false after an error reply. The greatest number is the index of no element. */
export function readIndex(call: Call, i: number, index: WideIndex): boolean {
  if (parseIndex(call, i, index) && !index.isLast) return true;
  call.fail(invalidArrayIndex);
  return false;
}

/**
 * Reads argument `i` as Redis reads a number of 64 bits without a sign; false if it is none. What is not a plain integer goes to C's `strtoull`
 * there, which takes leading blanks and zeros, a sign, and a zero byte as the end, and wraps a negative number around.
 */
export function parseIndex(call: Call, i: number, index: WideIndex): boolean {
  if (index.setText(call.bytes, call.offset(i), call.length(i))) return true;
  if (call.length(i) > paddedIndexBytesMax) return false;
  const [text = ''] = latin1(call.bytes, call.offset(i), call.length(i)).split('\0', 1);
  const [, sign, digits] = /^[\t-\r ]*([+-]?)0*(\d{1,20})$/.exec(text) ?? [];
  if (digits === undefined) return false;
  const n = BigInt(sign + digits);
  if (BigInt(digits) >= 2n ** 64n || (n < 0n && n >= INT64_MIN && text === String(n))) return false;
  index.setBig(BigInt.asUintN(64, n));
  return true;
}

/** Whether every argument from `first` on, in steps of `step`, is an index; answers with an error if not. */
export function areIndexes(call: Call, first: number, step: number): boolean {
  for (let i = first; i < call.argc; i += step) if (!readIndex(call, i, checked)) return false;
  return true;
}

/** The integers of RESP end below 2^63, so a greater index is a big number. */
export function replyIndex(call: Call, index: WideIndex): void {
  const n = index.high * 2 ** 32 + index.low;
  if (Number.isSafeInteger(n)) call.reply.integer(n);
  else if (index.high < 2 ** 31) call.reply.integer64(index.toBig());
  else call.reply.bigNumber(String(index.toBig()));
}

/** Answers with the element whose word `Arrays.find` has told, or nil for 0. */
export function replyElement(call: Call, word: number): void {
  const { arena } = call.keyspaceOf(1);
  const arrays = arraysOf(call.keyspaceOf(1));
  if (word === 0) call.reply.nil();
  else call.reply.bulkIn(arena, arrays.elementOffset(word), arrays.elementLength(word));
}

/**
 * Returns the array at key argument 1, which is made if there is none, or wrongTypeEntry. Throws ArenaFullError unless `count` elements
 * can be set.
 */
export function openArray(call: Call, count: number): number {
  const found = findCollectionForWrite(call, 1, arrayType);
  if (found === wrongTypeEntry) return found;
  const keyspace = call.keyspaceOf(1);
  keyspace.assureRoom(leastBytes + count * elementBytesMax + call.spanBytes * 2);
  if (found !== 0) return found;
  const entry = createCollection(call, 1, arrayType);
  try {
    arraysOf(keyspace).begin(entry);
  } catch (error) {
    keyspace.remove(call.db, call.slotOf(1), entry);
    throw error;
  }
  return entry;
}
