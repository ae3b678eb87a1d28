/** What the commands of the ZRANGE family ask for. The older ones fix by their names what ZRANGE is told by its options. */
import type { SortedSets } from '../../keyspace/sorted-sets/sorted-sets.ts';
import * as errors from '../../protocol/errors.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { Bounds, type RangeKind } from './bounds.ts';

/** The count that stands for no limit: all members that an offset leaves. */
const all = -1;

/** How a command is told its range: what its name fixes, and the options for the rest. */
export interface RangeForm {
  readonly kind?: RangeKind;
  readonly isReverse?: boolean;
  readonly options: CommandOptions<RangeRequest>;
}

export class RangeRequest {
  readonly bounds = new Bounds();
  kind: RangeKind | undefined;
  isReverse = false;
  hasScores = false;
  /** Whether a missing key is answered with nil (XX). */
  needsKey = false;
  offset = 0;
  count = all;

  /** Reads the range that begins at argument `first`, and the options behind it; false after an error reply. */
  read(call: Call, first: number, form: RangeForm): boolean {
    this.kind = form.kind;
    this.isReverse = form.isReverse ?? false;
    this.hasScores = false;
    this.needsKey = false;
    this.offset = 0;
    this.count = all;
    return form.options.read(call, first + 2, this) && this.#readBounds(call, first, this.kind ?? 'rank');
  }

  /** Returns how many members of a sorted set are asked for. `bounds` has the ranks of the range then. */
  find(call: Call, sortedSets: SortedSets, entry: number): number {
    const { bounds, offset, count } = this;
    if (!bounds.find(call, sortedSets, entry, this.isReverse)) return 0;
    const inRange = bounds.to - bounds.from;
    if (offset < 0 || offset >= inRange) return 0;
    return count < 0 ? inRange - offset : Math.min(count, inRange - offset);
  }

  #readBounds(call: Call, first: number, kind: RangeKind): boolean {
    if (kind === 'rank') {
      if (this.count !== all) return refuse(call, errors.limitByRank);
      this.offset = 0;
    }
    if (kind === 'member' && this.hasScores) return refuse(call, errors.scoresByLex);
    const isSwapped = this.isReverse && kind !== 'rank';
    return this.bounds.read(call, kind, isSwapped ? first + 1 : first, isSwapped ? first : first + 1);
  }
}

/** The form of ZRANGESTORE, and that of ZRANGE. */
export const storedRange: RangeForm = { options: newerOptions() };
export const repliedRange: RangeForm = { options: withReplyOptions(newerOptions()) };

const olderOptions = withReplyOptions(new CommandOptions<RangeRequest>().on('limit', 2, takeLimit));

/** Returns the form of a command whose name says what ZRANGE is told by its options. */
export function olderRange(kind: RangeKind, isReverse: boolean): RangeForm {
  return { kind, isReverse, options: olderOptions };
}

function newerOptions(): CommandOptions<RangeRequest> {
  return new CommandOptions<RangeRequest>()
    .on('limit', 2, takeLimit)
    .on('rev', 0, (request, call) => {
      if (request.isReverse) call.fail(errors.syntax);
      request.isReverse = true;
    })
    .on('bylex', 0, (request, call) => takeKind(request, call, 'member'))
    .on('byscore', 0, (request, call) => takeKind(request, call, 'score'));
}

function withReplyOptions(options: CommandOptions<RangeRequest>): CommandOptions<RangeRequest> {
  return options
    .on('withscores', 0, (request) => { request.hasScores = true; })
    .on('xx', 0, (request) => { request.needsKey = true; });
}

function takeLimit(request: RangeRequest, call: Call, i: number): void {
  request.offset = call.int(i);
  request.count = call.int(i + 1);
  if (Number.isNaN(request.offset) || Number.isNaN(request.count)) call.fail(errors.notInteger);
}

function takeKind(request: RangeRequest, call: Call, kind: RangeKind): void {
  if (request.kind !== undefined) call.fail(errors.syntax);
  request.kind = kind;
}

function refuse(call: Call, error: string): false {
  call.fail(error);
  return false;
}
