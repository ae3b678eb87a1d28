/** ARGET, ARMGET, ARGETRANGE, ARSCAN, ARLEN, ARCOUNT and ARINFO. */
import { limitNotPositive, rangeTooLong } from './errors.ts';
import * as errors from '../../protocol/errors.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { WideIndex } from './wide-index.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import type { Arrays } from './arrays.ts';
import { areIndexes, readIndex, replyElement, replyIndex, replyItemsMax } from './elements.ts';
import { arrayType, arraysOf } from './type.ts';

const [start, end, at] = [new WideIndex(), new WideIndex(), new WideIndex()];
const limitWord = wordBytes('limit');
const fullWord = wordBytes('full');

export function arget(call: Call): void {
  const entry = findCollection(call, 1, arrayType);
  if (entry !== wrongTypeEntry && readIndex(call, 2, at)) replyElement(call, wordAt(call, entry));
}

export function armget(call: Call): void {
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry || !areIndexes(call, 2, 1)) return;
  call.reply.array(call.argc - 2);
  for (let i = 2; i < call.argc; i++) {
    readIndex(call, i, at);
    replyElement(call, wordAt(call, entry));
  }
}

export function argetrange(call: Call): void {
  if (!readIndex(call, 2, start) || !readIndex(call, 3, end)) return;
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  const distance = end.distanceFrom(start);
  const count = Math.abs(distance) + 1;
  if (count > replyItemsMax) return call.fail(rangeTooLong);
  call.reply.array(count);
  at.copy(start);
  for (let left = count; left > 0; left--) {
    replyElement(call, wordAt(call, entry));
    if (left > 1) at.step(distance < 0 ? -1 : 1);
  }
}

export function arscan(call: Call): void {
  if (!readIndex(call, 2, start) || !readIndex(call, 3, end)) return;
  let left = Infinity;
  if (call.argc === 6) {
    if (!call.is(4, limitWord)) return call.fail(errors.syntax);
    left = call.int(5);
    if (Number.isNaN(left)) return call.fail(errors.notInteger);
    if (left <= 0) return call.fail(limitNotPositive);
  } else if (call.argc !== 4) {
    return call.fail(errors.wrongArity('arscan'));
  }
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  const handle = call.reply.arrayDeferred();
  let count = 0;
  for (let word = beginWalk(call, entry, start, end); word !== 0 && count < left; word = nextOfWalk()) {
    replyPair(call, word);
    count++;
  }
  call.reply.closeArray(handle, count);
}

export function arlen(call: Call): void {
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) call.reply.integer(0);
  else replyIndex(call, arraysOf(call.keyspaceOf(1)).seekLast(entry, at).step(1));
}

export function arcount(call: Call): void {
  const entry = findCollection(call, 1, arrayType);
  if (entry !== wrongTypeEntry) call.reply.integer(entry === 0 ? 0 : arraysOf(call.keyspaceOf(1)).length(entry));
}

export function arinfo(call: Call): void {
  if (call.argc > 3 || (call.argc === 3 && !call.is(2, fullWord))) return call.fail(errors.syntax);
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.fail(errors.noSuchKey);
  const arrays = arraysOf(call.keyspaceOf(1));
  call.reply.map(4);
  call.reply.bulkString('count');
  call.reply.integer(arrays.length(entry));
  call.reply.bulkString('len');
  replyIndex(call, arrays.seekLast(entry, at).step(1));
  call.reply.bulkString('next-insert-index');
  if (!arrays.readInserted(entry, at) || at.step(1).isLast) call.reply.integer(0);
  else replyIndex(call, at);
  call.reply.bulkString('used-bytes');
  call.reply.integer(arrays.usedBytes(entry));
}

/** The walk in hand: its array, its element, its end, and whether it goes back. */
const walk = { arrays: undefined as Arrays | undefined, entry: 0, word: 0, last: new WideIndex(), step: 1 as 1 | -1 };
const walkedAt = new WideIndex();

/** Begins a walk through the elements between two indexes, from the first to the second. Returns the first element's word, or 0. */
export function beginWalk(call: Call, entry: number, from: WideIndex, to: WideIndex): number {
  walk.arrays = arraysOf(call.keyspaceOf(1));
  walk.entry = entry;
  walk.last.copy(to);
  walk.step = to.isBefore(from) ? -1 : 1;
  walkedAt.copy(from);
  return entry === 0 ? 0 : arriveAt(walk.arrays.seek(entry, walkedAt, walk.step));
}

/** Returns the word of the walk's next element, or 0. */
export function nextOfWalk(): number {
  if (walkedAt.high === walk.last.high && walkedAt.low === walk.last.low) return 0;
  return arriveAt(walk.arrays!.next(walk.entry, walk.word, walkedAt, walk.step));
}

function arriveAt(word: number): number {
  walk.word = word;
  const isPast = walk.step === 1 ? walk.last.isBefore(walkedAt) : walkedAt.isBefore(walk.last);
  return isPast ? 0 : word;
}

/** Answers with the index that the walk is at. */
export function replyWalkIndex(call: Call): void {
  replyIndex(call, walkedAt);
}

/** Answers with the index and the element that the walk is at. */
export function replyPair(call: Call, word: number): void {
  call.reply.array(2);
  replyWalkIndex(call);
  replyElement(call, word);
}

function wordAt(call: Call, entry: number): number {
  return entry === 0 ? 0 : arraysOf(call.keyspaceOf(1)).find(entry, at);
}
