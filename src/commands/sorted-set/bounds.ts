/**
 * The bounds of ranges in arguments: by rank, by score and by member. They are read first, and later, when
 * the sorted set is known, they become ranks: the range is [from, to).
 */
import { formatDouble } from '../../base/format-double.ts';
import { parseLenient, parseShort } from '../../base/parse-double.ts';
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';

export type RangeKind = 'rank' | 'score' | 'member';

const openParenthesis = 0x28;
const openBracket = 0x5b;
const plus = 0x2b;
const minus = 0x2d;

/** What a bound of members stands for. */
const Limit = { lowest: 0, highest: 1, including: 2, excluding: 3 } as const;
type Limit = (typeof Limit)[keyof typeof Limit];

export class Bounds {
  /** The ranks of a range, `to` not included. */
  from = 0;
  to = 0;
  #kind: RangeKind = 'rank';
  /** The argument indexes of both bounds. */
  #minAt = 0;
  #maxAt = 0;
  /** The bounds of a range of ranks or scores. */
  #min = 0;
  #max = 0;
  #minLimit: Limit = Limit.including;
  #maxLimit: Limit = Limit.including;

  get areRanks(): boolean {
    return this.#kind === 'rank';
  }

  /** Reads the bounds from two arguments; false after an error reply. */
  read(call: Call, kind: RangeKind, minAt: number, maxAt: number): boolean {
    this.#kind = kind;
    this.#minAt = minAt;
    this.#maxAt = maxAt;
    if (kind === 'score') return this.#readScores(call);
    return kind === 'rank' ? this.#readRanks(call) : this.#readMembers(call);
  }

  /** Sets `from` and `to` for a sorted set; false when nothing is in the range. Ranks count from the other end in reverse. */
  find(call: Call, sortedSets: SortedSets, entry: number, isReverse = false): boolean {
    if (this.#kind === 'rank') {
      this.#findRanks(sortedSets.length(entry), isReverse);
    } else if (this.#kind === 'score') {
      this.from = sortedSets.rankOfScore(entry, this.#min, this.#minLimit === Limit.excluding);
      this.to = sortedSets.rankOfScore(entry, this.#max, this.#maxLimit === Limit.including);
    } else {
      this.from = this.#rankOfMember(call, sortedSets, entry, false);
      this.to = this.#rankOfMember(call, sortedSets, entry, true);
    }
    return this.from < this.to;
  }

  /** Whether a bound is a score in a form that Valkey may refuse, such as a hexadecimal or an empty one. */
  hasUnusualScore(call: Call): boolean {
    if (this.#kind !== 'score') return false;
    const min = scoreOf(call, this.#minAt, this.#minLimit, parseShort);
    return Number.isNaN(min) || Number.isNaN(scoreOf(call, this.#maxAt, this.#maxLimit, parseShort));
  }

  /** Returns both bounds of a range of scores, with decimal numbers. */
  decimalScores(): [string, string] {
    return [scoreText(this.#min, this.#minLimit), scoreText(this.#max, this.#maxLimit)];
  }

  /** The rank at which the range begins or, for `isMax`, ends. */
  #rankOfMember(call: Call, sortedSets: SortedSets, entry: number, isMax: boolean): number {
    const i = isMax ? this.#maxAt : this.#minAt;
    const limit = isMax ? this.#maxLimit : this.#minLimit;
    if (limit === Limit.lowest) return 0;
    if (limit === Limit.highest) return sortedSets.length(entry);
    return sortedSets.rankOfBytes(entry, call.bytes, call.offset(i) + 1, call.length(i) - 1, (limit === Limit.including) === isMax);
  }

  #readRanks(call: Call): boolean {
    this.#min = call.int(this.#minAt);
    this.#max = call.int(this.#maxAt);
    return !(Number.isNaN(this.#min) || Number.isNaN(this.#max)) || refuse(call, errors.notInteger);
  }

  #readScores(call: Call): boolean {
    this.#minLimit = scoreLimit(call, this.#minAt);
    this.#maxLimit = scoreLimit(call, this.#maxAt);
    this.#min = scoreOf(call, this.#minAt, this.#minLimit);
    this.#max = scoreOf(call, this.#maxAt, this.#maxLimit);
    return !(Number.isNaN(this.#min) || Number.isNaN(this.#max)) || refuse(call, errors.scoreBoundNotFloat);
  }

  #readMembers(call: Call): boolean {
    const min = memberLimit(call, this.#minAt);
    const max = memberLimit(call, this.#maxAt);
    if (min === undefined || max === undefined) return refuse(call, errors.memberBoundInvalid);
    this.#minLimit = min;
    this.#maxLimit = max;
    return true;
  }

  #findRanks(count: number, isReverse: boolean): void {
    const first = Math.max(0, this.#min < 0 ? count + this.#min : this.#min);
    const last = Math.min(count - 1, this.#max < 0 ? count + this.#max : this.#max);
    this.from = isReverse ? count - 1 - last : first;
    this.to = isReverse ? count - first : last + 1;
  }
}

function refuse(call: Call, error: string): false {
  call.fail(error);
  return false;
}

function scoreLimit(call: Call, i: number): Limit {
  return call.length(i) > 0 && call.bytes[call.offset(i)] === openParenthesis ? Limit.excluding : Limit.including;
}

function scoreText(score: number, limit: Limit): string {
  return (limit === Limit.excluding ? '(' : '') + formatDouble(score);
}

function scoreOf(call: Call, i: number, limit: Limit, parse = parseLenient): number {
  const skipped = limit === Limit.excluding ? 1 : 0;
  return parse(call.bytes, call.offset(i) + skipped, call.length(i) - skipped);
}

/** Reads a bound of members. Returns undefined for what is none. As in Redis, + and - may be followed by a NUL and more. */
function memberLimit(call: Call, i: number): Limit | undefined {
  const length = call.length(i);
  const first = length === 0 ? 0 : call.bytes[call.offset(i)]!;
  if (first === openParenthesis) return Limit.excluding;
  if (first === openBracket) return Limit.including;
  const isAlone = length === 1 || call.bytes[call.offset(i) + 1] === 0;
  if (!isAlone) return undefined;
  if (first === plus) return Limit.highest;
  return first === minus ? Limit.lowest : undefined;
}
