/** How much of its value a command asks for that returns a range: of a list, or of a sorted set. */
import { equalsIgnoreCase, parseInteger, wordBytes } from '../../protocol/ascii.ts';

/** The arguments of a command, which need not be executed yet. */
export interface Arguments {
  readonly argc: number;
  readonly bytes: Uint8Array;
  offset(i: number): number;
  length(i: number): number;
}

/** The argument behind a range with which options begin. */
const firstRangeOption = 4;
const limitWord = wordBytes('limit');
const kindWords = [wordBytes('byscore'), wordBytes('bylex')];

/**
 * Returns how many of `length` elements are asked for at most. `isByRank`: arguments 2 and 3 are ranks unless an option says otherwise.
 * With an infinite length the arguments alone decide, as with `LIMIT 0 10` or the ranks 0 to 9.
 */
export function askedElements(call: Arguments, isByRank: boolean, length: number): number {
  let limit = length;
  let hasRanks = isByRank;
  for (let i = firstRangeOption; i < call.argc; i++) {
    if (isWord(call, i, limitWord) && i + 2 < call.argc) limit = integer(call, i + 2);
    else if (isWord(call, i, kindWords[0]!) || isWord(call, i, kindWords[1]!)) hasRanks = false;
  }
  // A negative limit is none, and whatever is no number gets an error.
  if (!hasRanks) return limit >= 0 ? Math.min(limit, length) : length;
  const [start, stop] = [integer(call, 2), integer(call, 3)];
  const first = Math.max(0, start < 0 ? start + length : start);
  const last = Math.min(length - 1, stop < 0 ? stop + length : stop);
  const elements = Math.max(0, last - first + 1);
  return Number.isNaN(elements) ? length : elements;
}

export function isWord(call: Arguments, i: number, word: Uint8Array): boolean {
  return equalsIgnoreCase(call.bytes, call.offset(i), call.length(i), word);
}

function integer(call: Arguments, i: number): number {
  return parseInteger(call.bytes, call.offset(i), call.length(i));
}
