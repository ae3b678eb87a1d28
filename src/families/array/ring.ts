/** Arrays as logs and rings: ARINSERT, ARRING, ARNEXT, ARSEEK and ARLASTITEMS. Each array remembers where its last insertion went. */
import { copyOf } from '../../base/copy-bytes.ts';
import { insertIndexOverflow, invalidArrayIndex, invalidItemCount, invalidRingSize, ringSizeNotPositive } from './errors.ts';
import * as errors from '../../protocol/errors.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { AddressList } from '../../structures/address-list.ts';
import { WideIndex } from './wide-index.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { logVerbatim } from '../../commands/log-change.ts';
import { openArray, parseIndex, replyElement, replyIndex } from './elements.ts';
import { setElement } from './write.ts';
import { arrayType, arraysOf, events } from './type.ts';

const [at, last, zero] = [new WideIndex(), new WideIndex(), new WideIndex()];
/** The size that a ring is to have, and the one that it has: the array's last index plus 1. */
const [size, span] = [new WideIndex(), new WideIndex()];
const revWord = wordBytes('rev');
/** Int32 indexes into an arena, which are unsigned. */
const words = new AddressList();

export function arinsert(call: Call): void {
  const entry = openArray(call, call.argc - 2);
  if (entry === wrongTypeEntry) return;
  const arrays = arraysOf(call.keyspaceOf(1));
  const isFirst = !arrays.readInserted(entry, at);
  if (isFirst) at.setNumber(0);
  else at.step(1);
  if ((!isFirst && at.isLast) || !last.copy(at).add(call.argc - 3) || last.isLast) return call.fail(insertIndexOverflow);
  for (let i = 2; i < call.argc; i++, at.step(1)) setElement(call, entry, at, i);
  arrays.setInserted(entry, last);
  logVerbatim(call, 'ARINSERT', events.arinsert);
  call.changes += call.argc - 2;
  replyIndex(call, last);
}

export function arring(call: Call): void {
  const roughSize = call.int(2);
  if (Number.isNaN(roughSize)) return call.fail(invalidRingSize);
  if (roughSize <= 0) return call.fail(ringSizeNotPositive);
  const entry = openArray(call, call.argc - 3);
  if (entry === wrongTypeEntry) return;
  const arrays = arraysOf(call.keyspaceOf(1));
  if (changesRingSize(call, entry)) reshape(call, entry);
  for (let i = 3; i < call.argc; i++) {
    if (arrays.readInserted(entry, at)) wrapAround(at.step(1), size);
    else at.setNumber(0);
    setElement(call, entry, at, i);
    arrays.setInserted(entry, at);
  }
  logVerbatim(call, 'ARRING', events.arring);
  call.changes += call.argc - 3;
  replyIndex(call, at);
}

export function arnext(call: Call): void {
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0 || !arraysOf(call.keyspaceOf(1)).readInserted(entry, at)) call.reply.integer(0);
  else if (at.step(1).isLast) call.reply.nil();
  else replyIndex(call, at);
}

export function arseek(call: Call): void {
  // The greatest number is an index here: it says that nothing can be inserted any more.
  if (!parseIndex(call, 2, at)) return call.fail(invalidArrayIndex);
  const entry = call.findForWrite(1);
  if (entry === 0) return call.reply.integer(0);
  if (!call.hasType(call.keyspaceOf(1), entry, arrayType)) return;
  arraysOf(call.keyspaceOf(1)).setInserted(entry, at.high === 0 && at.low === 0 ? undefined : at.step(-1));
  logVerbatim(call, 'ARSEEK', events.arseek);
  call.changes++;
  call.reply.integer(1);
}

export function arlastitems(call: Call): void {
  const wanted = call.int(2);
  if (Number.isNaN(wanted)) return call.fail(invalidItemCount);
  if (wanted <= 0) return call.reply.array(0);
  const isReversed = call.argc === 4 && call.is(3, revWord);
  if (call.argc > 4) return call.fail(errors.wrongArity('arlastitems'));
  if (call.argc === 4 && !isReversed) return call.fail(errors.syntax);
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.array(0);
  const arrays = arraysOf(call.keyspaceOf(1));
  const count = Math.min(wanted, arrays.length(entry));
  arrays.seekLast(entry, last);
  collectBackwards(call, entry, count);
  call.reply.array(count);
  for (let i = 0; i < count; i++) replyElement(call, words.at(isReversed ? i : count - 1 - i) >>> 0);
}

/** Puts into `words` the places from the last insertion backwards, which go on at the array's end, the index `last`. */
function collectBackwards(call: Call, entry: number, count: number): void {
  const arrays = arraysOf(call.keyspaceOf(1));
  if (!arrays.readInserted(entry, at)) at.copy(last);
  words.clear();
  for (let left = count; left > 0; left--) {
    words.push(arrays.find(entry, at));
    if (at.high === 0 && at.low === 0) at.copy(last);
    else at.step(-1);
  }
}

/** Takes `index` modulo `length`. */
function wrapAround(index: WideIndex, length: WideIndex): void {
  if (index.isBefore(length)) return;
  if (length.isBefore(index)) index.setBig(index.toBig() % length.toBig());
  else index.setNumber(0);
}

/** Whether an ARRING has to call `reshape`, for which this sets `size`, `span`, `last` and `at`. */
export function changesRingSize(call: Call, entry: number): boolean {
  const arrays = arraysOf(call.keyspaceOf(1));
  if (!parseIndex(call, 2, size) || arrays.length(entry) === 0) return false;
  span.copy(arrays.seekLast(entry, last)).step(1);
  if (!arrays.readInserted(entry, at)) at.copy(last);
  return size.isBefore(span) || (span.isBefore(size) && at.isBefore(last));
}

/**
 * Gives a ring another size: its elements are put in order from index 0 on, the oldest first, and at most `size` of them stay. That is
 * needed when it shrinks, or grows after it has begun to write over its beginning. As in Redis, a gap ends what is kept, and ARSEEK 0
 * before a ring that grows means what it says.
 */
function reshape(call: Call, entry: number): void {
  const { arena } = call.keyspaceOf(1);
  const arrays = arraysOf(call.keyspaceOf(1));
  const kept: Uint8Array[] = [];
  wrapAround(at, span);
  while (kept.length < Math.min(size.distanceFrom(zero), span.distanceFrom(zero))) {
    const word = arrays.find(entry, at);
    if (word === 0) break;
    const offset = arrays.elementOffset(word);
    kept.push(copyOf(arena.u8, offset, offset + arrays.elementLength(word)));
    if (at.distanceFrom(zero) === 0) at.copy(last);
    else at.step(-1);
  }
  arrays.removeRange(entry, zero, last);
  for (const [i, bytes] of kept.toReversed().entries()) arrays.set(entry, at.setNumber(i), bytes, 0, bytes.length);
  arrays.setInserted(entry, kept.length === 0 ? undefined : at);
}
