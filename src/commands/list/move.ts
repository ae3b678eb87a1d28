/**
 * LMOVE, RPOPLPUSH, LMOVEM, and BLMOVE, BRPOPLPUSH, BLMOVEM, whose clients wait for the source: elements go from an end of a
 * list to an end of another, or of the same. The keys may live on two shards. Between two lists the elements are pushed before
 * they are popped, so that the pop, which cannot fail, follows when nothing can go wrong any more.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { beginEffect, noteChange } from '../log-change.ts';
import type { Call } from '../call/call.ts';
import { Extent } from '../call/extent-kinds.ts';
import { wrongTypeEntry } from '../call/collection.ts';
import type { WaitKind } from '../call/key-waits.ts';
import { readTimeout } from '../call/timeout.ts';
import { oneKey } from '../table/key-specs.ts';
import { CopiedElements } from './copied-elements.ts';
import { findList, logPop, pushElements, readSide, takeElements, value } from './elements.ts';
import { shardRow } from './family.ts';

const countWord = wordBytes('count');
const exactlyWord = wordBytes('exactly');
const oneByOneWord = wordBytes('obo');
const bulkWord = wordBytes('bulk');
/** The bytes that blocks may take which grow with a small change. */
const roomBytes = 256 * 1024;
const elements = new CopiedElements();
const keys = [...oneKey('RW access delete'), ...oneKey('RW insert', 2)];
const always = (): true => true;

/** From which end to which elements go, and for whom. */
class Move {
  fromLeft = false;
  toLeft = false;
  /** Index of the argument that is the timeout; 0 if the client does not wait. */
  timeoutAt = 0;
  /** The command that is the effect of a move within one list. */
  name = 'LMOVE';

  /** Reads the sides, which are arguments 3 and 4, and the timeout; false after an error reply. */
  read(call: Call, name: string, timeoutAt: number): boolean {
    const fromLeft = readSide(call, 3);
    const toLeft = fromLeft === undefined ? undefined : readSide(call, 4);
    return fromLeft !== undefined && toLeft !== undefined && this.set(call, fromLeft, toLeft, name, timeoutAt);
  }

  /** Sets all, having checked the timeout; false after an error reply. */
  set(call: Call, fromLeft: boolean, toLeft: boolean, name: string, timeoutAt: number): boolean {
    this.fromLeft = fromLeft;
    this.toLeft = toLeft;
    this.name = name;
    this.timeoutAt = timeoutAt;
    return timeoutAt === 0 || readTimeout(call, timeoutAt) !== undefined;
  }
}

const inHand = new Move();

export const lmove = shardRow('lmove', {
  arity: 5, flags: ['write', 'denyoom'], keys,
  since: '6.2.0', summary: 'Takes an element from an end of a list and adds it at an end of another.',
  syntax: 'LMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT>',
  movesValue: true, extent: Extent.end,
  execute: (call) => moveBetweenSides(call, 0),
});

export const blmove = shardRow('blmove', {
  arity: 6, flags: ['write', 'denyoom', 'blocking'], keys,
  since: '6.2.0', summary: 'Takes an element from an end of a list, waiting for one if need be, and adds it at an end of another.',
  syntax: 'BLMOVE source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout',
  movesValue: true, extent: Extent.end,
  mayWait: always, waitsToMove: true,
  execute: (call) => moveBetweenSides(call, 5),
});

export const rpoplpush = shardRow('rpoplpush', {
  arity: 3, flags: ['write', 'denyoom'], keys,
  since: '1.2.0', summary: 'Takes the last element of a list and adds it at the head of another.', syntax: 'RPOPLPUSH source destination',
  movesValue: true, extent: Extent.end,
  execute: (call) => moveUp(call, 0),
});

export const brpoplpush = shardRow('brpoplpush', {
  arity: 4, flags: ['write', 'denyoom', 'blocking'], keys,
  since: '2.2.0', summary: 'Takes the last element of a list, waiting for one if need be, and adds it at the head of another.',
  syntax: 'BRPOPLPUSH source destination timeout',
  movesValue: true, extent: Extent.end,
  mayWait: always, waitsToMove: true,
  execute: (call) => moveUp(call, 3),
});

export const lmovem = shardRow('lmovem', {
  arity: -5, flags: ['write', 'denyoom'], keys, extent: Extent.counted,
  since: '8.10.0', summary: 'Takes elements from an end of a list and adds them at an end of another, so many at most or exactly.',
  syntax: 'LMOVEM source destination <LEFT | RIGHT> <LEFT | RIGHT> [<COUNT count | EXACTLY exactly> <OBO | BULK>]',
  complexity: 'O(N) with N elements moved',
  execute: (call) => moveAmount(call, 0),
});

export const blmovem = shardRow('blmovem', {
  arity: -6, flags: ['write', 'denyoom', 'blocking'], keys, extent: Extent.counted,
  since: '8.10.0', summary: 'Takes elements from an end of a list, waiting for them if need be, and adds them at an end of another.',
  syntax: 'BLMOVEM source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout [<COUNT count | EXACTLY exactly> <OBO | BULK>]',
  complexity: 'O(N) with N elements moved',
  mayWait: always, waitsToMove: true,
  execute: (call) => moveAmount(call, 5),
});

function moveBetweenSides(call: Call, timeoutAt: number): void {
  if (inHand.read(call, 'LMOVE', timeoutAt)) moveOne(call, inHand);
}

function moveUp(call: Call, timeoutAt: number): void {
  if (inHand.set(call, false, true, 'RPOPLPUSH', timeoutAt)) moveOne(call, inHand);
}

function moveAmount(call: Call, timeoutAt: number): void {
  if (!inHand.read(call, 'LMOVEM', timeoutAt)) return;
  const amount = readAmount(call, timeoutAt === 0 ? 5 : 6);
  if (amount !== undefined) moveSeveral(call, inHand, amount);
}

/** How many elements are to be moved, and whether one by one. */
interface Amount {
  count: number;
  isExact: boolean;
  isOneByOne: boolean;
}

const one: Amount = { count: 1, isExact: false, isOneByOne: false };
const given: Amount = { ...one };

function readAmount(call: Call, first: number): Amount | undefined {
  if (call.argc === first) return one;
  const isWhole = call.argc === first + 3;
  const isExact = call.is(first, exactlyWord);
  const isOneByOne = isWhole && call.is(first + 2, oneByOneWord);
  const isKnown = isWhole && (isExact || call.is(first, countWord)) && (isOneByOne || call.is(first + 2, bulkWord));
  const count = isKnown ? call.int(first + 1) : 0;
  given.count = count;
  given.isExact = isExact;
  given.isOneByOne = isOneByOne;
  if (count > 0) return given;
  call.fail(isKnown ? errors.countNotPositive : errors.syntax);
  return undefined;
}

function moveOne(call: Call, move: Move): void {
  const source = findList(call, 1);
  if (source === wrongTypeEntry) return;
  if (source === 0) return mayWaitForSource(call, move) ? undefined : call.reply.nil();
  const target = findList(call, 2);
  if (target === wrongTypeEntry || !isWanted(call, move)) return;
  copyEnd(call, source, move.fromLeft, 1);
  if (isOneList(call, source, target)) turn(call, source, move);
  else carry(call, source, target, move);
  elements.reply(call.reply, 0);
  elements.clear();
}

function moveSeveral(call: Call, move: Move, { count, isExact, isOneByOne }: Amount): void {
  const source = findList(call, 1);
  if (source === wrongTypeEntry) return;
  const length = source === 0 ? 0 : call.keyspaceOf(1).lists.length(source);
  if (length === 0 || (isExact && length < count)) {
    const kind = isExact ? { name: 0, variant: count, keepsOrder: true as const } : undefined;
    return mayWaitForSource(call, move, kind) ? undefined : call.reply.nilArray();
  }
  const target = findList(call, 2);
  if (target === wrongTypeEntry || !isWanted(call, move)) return;
  copyEnd(call, source, move.fromLeft, Math.min(count, length));
  // Popped from the right they come in reverse; at the left of the destination the last pushed is the first.
  elements.isReversed = !isOneByOne && move.fromLeft === move.toLeft;
  if (isOneList(call, source, target)) turn(call, source, move);
  else carry(call, source, target, move);
  call.reply.array(elements.count);
  for (let i = 0; i < elements.count; i++) elements.reply(call.reply, move.toLeft ? elements.count - 1 - i : i);
  elements.clear();
}

/** Makes the client wait for elements. Returns false if it does not wait. */
function mayWaitForSource(call: Call, { timeoutAt }: Move, kind?: WaitKind): boolean {
  if (timeoutAt === 0) return false;
  const words = Array.from({ length: call.argc }, (_, i) => i);
  return call.host.waits.begin(readTimeout(call, timeoutAt)!, [
    { key: 1, type: ValueType.list, words, target: 2, kind },
  ]);
}

/** Whether there still is somebody for whom elements are moved. */
function isWanted(call: Call, { timeoutAt }: Move): boolean {
  return timeoutAt === 0 || call.host.waits.claim();
}

function isOneList(call: Call, source: number, target: number): boolean {
  return source === target && call.keyspaceOf(1) === call.keyspaceOf(2);
}

function assureRoomForElements(call: Call): void {
  call.keyspaceOf(2).assureRoom(roomBytes + elements.bytes * 2);
}

/** Moves the elements that were copied to another list and leaves the effects. The push is told first, as in Redis. */
function carry(call: Call, source: number, target: number, { fromLeft, toLeft }: Move): void {
  assureRoomForElements(call);
  pushElements(call, 2, target, toLeft, elements);
  const isGone = takeElements(call, 1, source, fromLeft, elements.count);
  const { effects } = call;
  effects.beginTransaction();
  noteChange(call, 2, toLeft ? KeyEvent.lpush : KeyEvent.rpush);
  logPop(call, 1, fromLeft, elements.count, isGone);
  logPush(call, toLeft);
  effects.endTransaction();
}

/** Moves elements within one list, which takes no more memory than before; the command itself is the effect. */
function turn(call: Call, entry: number, move: Move): void {
  const { fromLeft, toLeft } = move;
  assureRoomForElements(call);
  const { lists } = call.keyspaceOf(1);
  lists.remove(entry, fromLeft ? 0 : lists.length(entry) - elements.count, elements.count);
  pushElements(call, 1, entry, toLeft, elements);
  lists.settle(entry, true);
  noteChange(call, 1, toLeft ? KeyEvent.lpush : KeyEvent.rpush);
  logTurn(call, move, fromLeft ? KeyEvent.lpop : KeyEvent.rpop);
}

/** The command itself, without its timeout, is the effect. */
function logTurn(call: Call, { name, timeoutAt }: Move, event: KeyEvent): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, 1, event);
  effects.command(call.db, name, call.argc - (timeoutAt === 0 ? 1 : 2));
  for (let i = 1; i < call.argc; i++) if (i !== timeoutAt) effects.bytes(call.bytes, call.offset(i), call.length(i));
}

/** Leaves the effect of the elements that were pushed, `LPUSH key element ...`, which has been told already. */
function logPush(call: Call, toLeft: boolean): void {
  const { effects } = call;
  if (!effects.enabled) return;
  noteChange(call, 2, KeyEvent.none);
  beginEffect(call, 2, toLeft ? 'LPUSH' : 'RPUSH', 1 + elements.count);
  for (let i = 0; i < elements.count; i++) elements.log(effects, i);
}

/** Copies `count` elements in the order in which they are popped. */
function copyEnd(call: Call, entry: number, isLeft: boolean, count: number): void {
  const { lists } = call.keyspaceOf(1);
  const { cursor } = lists;
  elements.clear();
  elements.isReversed = false;
  lists.seek(entry, isLeft ? 0 : lists.length(entry) - 1, cursor);
  for (let left = count; left > 0; left--) {
    cursor.read(value);
    elements.add(value);
    if (isLeft) cursor.next();
    else cursor.prev();
  }
}
