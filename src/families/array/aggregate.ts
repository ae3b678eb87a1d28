/** AROP: the sum, the least, the greatest and bitwise results of an array's numbers, and how many elements there are. */
import {
  addLongDoubles, compareLongDoubles, formatLongDoubleGeneral, type LongDouble, parseLongDouble, truncateLongDouble,
} from '../../base/long-double.ts';
import { INT64_MAX, INT64_MIN } from '../../base/int64.ts';
import { doubleOfText } from './double-elements.ts';
import { matchWantsValue, unknownOperation } from './errors.ts';
import { parseInteger64 } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { WideIndex } from './wide-index.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { WordChoice } from '../../commands/call/word-choice.ts';
import { readIndex } from './elements.ts';
import { beginWalk, nextOfWalk } from './read.ts';
import { arrayType, arraysOf } from './type.ts';

const [start, end] = [new WideIndex(), new WideIndex()];
/** With so many digits, a double is the long double that is nearest to its text. */
const exactDigits = 25;
const int64Max: LongDouble = { negative: false, significand: INT64_MAX << 1n, exponent: -1 };
const operations = new WordChoice('sum', 'min', 'max', 'and', 'or', 'xor', 'match', 'used');

const bitwise: Readonly<Record<string, (a: bigint, b: bigint) => bigint>> = {
  and: (a, b) => a & b,
  or: (a, b) => a | b,
  xor: (a, b) => a ^ b,
};
const numeric: Readonly<Record<string, (a: LongDouble, b: LongDouble) => LongDouble>> = {
  sum: addLongDoubles,
  min: (a, b) => (compareLongDoubles(b, a) < 0 ? b : a),
  max: (a, b) => (compareLongDoubles(b, a) > 0 ? b : a),
};

export function arop(call: Call): void {
  if (!readIndex(call, 2, start) || !readIndex(call, 3, end)) return;
  const operation = operations.at(call, 4);
  if (operation === undefined) return call.fail(unknownOperation);
  if (operation === 'match' && call.argc !== 6) return call.fail(matchWantsValue);
  if (operation !== 'match' && call.argc !== 5) return call.fail(errors.wrongArity('arop'));
  const entry = findCollection(call, 1, arrayType);
  if (entry === wrongTypeEntry) return;
  if (operation === 'match' || operation === 'used') call.reply.integer(countMatching(call, entry, operation === 'match' ? 5 : 0));
  else if (operation in bitwise) replyBits(call, entry, bitwise[operation]!);
  else replyNumber(call, entry, numeric[operation]!);
}

/** Counts the elements that are equal to argument `i`, or all for 0. */
function countMatching(call: Call, entry: number, i: number): number {
  let count = 0;
  for (let word = beginWalk(call, entry, start, end); word !== 0; word = nextOfWalk()) {
    if (i === 0 || isEqual(call, word, i)) count++;
  }
  return count;
}

function isEqual(call: Call, word: number, i: number): boolean {
  const { arena: { u8 } } = call.keyspaceOf(1);
  const arrays = arraysOf(call.keyspaceOf(1));
  const length = call.length(i);
  if (arrays.elementLength(word) !== length) return false;
  const [own, given] = [arrays.elementOffset(word), call.offset(i)];
  for (let at = 0; at < length; at++) if (u8[own + at] !== call.bytes[given + at]) return false;
  return true;
}

/** Elements that are no numbers, or are too large for an int64, do not count. Fractions are cut off. */
function replyBits(call: Call, entry: number, combine: (a: bigint, b: bigint) => bigint): void {
  const { arena: { u8 } } = call.keyspaceOf(1);
  const arrays = arraysOf(call.keyspaceOf(1));
  let result: bigint | undefined;
  for (let word = beginWalk(call, entry, start, end); word !== 0; word = nextOfWalk()) {
    const [offset, length] = [arrays.elementOffset(word), arrays.elementLength(word)];
    const n = parseInteger64(u8, offset, length) ?? truncated(numberOf(u8, offset, length));
    if (n !== undefined) result = result === undefined ? n : combine(result, n);
  }
  if (result === undefined) call.reply.nil();
  else call.reply.integer64(BigInt.asIntN(64, result));
}

function truncated(number: LongDouble | undefined): bigint | undefined {
  if (number === undefined || !Number.isFinite(number.exponent)) return undefined;
  const n = truncateLongDouble(number);
  return n >= INT64_MIN && compareLongDoubles(number, int64Max) <= 0 ? n : undefined;
}

/** An element that Redis stores as a double counts as that double, and any other with the precision of a long double. */
function numberOf(bytes: Uint8Array, offset: number, length: number): LongDouble | undefined {
  const double = doubleOfText(bytes, offset, length);
  if (double === undefined || double === 0) return parseLongDouble(bytes, offset, length);
  const exact = Buffer.from(double.toPrecision(exactDigits));
  return parseLongDouble(exact, 0, exact.length);
}

function replyNumber(call: Call, entry: number, combine: (a: LongDouble, b: LongDouble) => LongDouble): void {
  const { arena: { u8 } } = call.keyspaceOf(1);
  const arrays = arraysOf(call.keyspaceOf(1));
  let result: LongDouble | undefined;
  for (let word = beginWalk(call, entry, start, end); word !== 0; word = nextOfWalk()) {
    const number = numberOf(u8, arrays.elementOffset(word), arrays.elementLength(word));
    if (number !== undefined) result = result === undefined ? number : combine(result, number);
  }
  if (result === undefined) call.reply.nil();
  else call.reply.bulkString(formatLongDoubleGeneral(result));
}
