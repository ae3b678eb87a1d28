/** BITRANGEINTARRAY: where the bits of a range are that are set, or clear. */
import { ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import type { Arena } from '../../memory/arena.ts';
import * as errors from '../../protocol/errors.ts';
import { countBitsBetween, findBit } from '../../structures/bits.ts';
import type { Call } from '../call/call.ts';
import { CommandOptions } from '../call/options.ts';
import { isReversedFromEnd } from '../string/range.ts';
import { BitRange, wholeBytes } from './bit-range.ts';
import { bytesPerElement, elementsToRead } from '../call/extent.ts';
import { Extent } from '../call/extent-kinds.ts';
import { shardRow } from './family.ts';

/** What a call asks for. */
class Request {
  readonly range = new BitRange();
  /** The value of the bits that are looked for. */
  bit = 1;
  /** How many of them are wanted, if that is limited. In a range of bytes the byte of the last one is answered whole. */
  limit = Infinity;
}

const inHand = new Request();
const options = new CommandOptions<Request>()
  .on('byte', 0, ({ range }) => { range.unitBits = wholeBytes; })
  .on('bit', 0, ({ range }) => { range.unitBits = 1; })
  .on('zeros', 0, (request) => { request.bit = 0; })
  .on('limit', 1, (request, call, i) => {
    const limit = call.int64(i);
    if (limit === undefined) return call.fail(errors.notInteger);
    if (limit < 0n) return call.fail(errors.limitNegative);
    request.limit = Number(limit);
  });

export const bitrangeintarray = shardRow('bitrangeintarray', {
  arity: -4, flags: ['readonly'], keys: 'RO access',
  since: '8.12.0', summary: 'Returns the positions of the bits of a range that are set, or clear.',
  syntax: 'BITRANGEINTARRAY key start end [BYTE | BIT] [LIMIT count] [ZEROS]',
  complexity: 'O(N+M) with N bytes in the range and M positions returned',
  weigh: (call) => elementsToRead(call, Extent.bytes) * bytesPerElement * 8,
  execute(call) {
    if (!read(call, inHand)) return;
    const { range } = inHand;
    const entry = call.findForRead(1);
    if (entry === 0) return call.reply.array(0);
    const keyspace = call.keyspaceOf(1);
    if (!call.hasType(keyspace, entry, ValueType.string)) return;
    const { arena } = keyspace;
    range.fit(valueLength(arena, entry));
    if (isReversedFromEnd(call, range.start, range.end) || range.first > range.last) return call.reply.array(0);
    reply(call, arena, valueOffset(arena, entry), inHand);
  },
});

function read(call: Call, request: Request): boolean {
  const { range } = request;
  range.start = call.int(2);
  range.end = call.int(3);
  range.unitBits = wholeBytes;
  request.bit = 1;
  request.limit = Infinity;
  if (Number.isNaN(range.start) || Number.isNaN(range.end)) call.fail(errors.notInteger);
  return !call.failed && options.read(call, 4, request);
}

/** Goes through the bits once to answer, and before that as far as a limit allows, so that nothing is kept of them. */
function reply(call: Call, arena: Arena, offset: number, { range, bit, limit }: Request): void {
  const { first } = range;
  let { last } = range;
  if (limit < countOf(arena, offset, first, last, bit)) last = endOfPage(arena, offset, range, bit, limit);
  call.reply.array(first > last ? 0 : countOf(arena, offset, first, last, bit));
  for (let at = first; at <= last; at++) {
    at = findBit(arena, offset, at, last, bit);
    if (at === -1) return;
    call.reply.integer(at);
  }
}

function countOf(arena: Arena, offset: number, first: number, last: number, bit: number): number {
  const set = countBitsBetween(arena, offset, first, last);
  return bit === 1 ? set : last - first + 1 - set;
}

/** Returns the last bit to answer about if the range has more than `limit` of those that are wanted. */
function endOfPage(arena: Arena, offset: number, range: BitRange, bit: number, limit: number): number {
  let last = range.first - 1;
  for (let left = limit; left > 0; left--) last = findBit(arena, offset, last + 1, range.last, bit);
  return range.unitBits === 1 || limit === 0 ? last : last - last % 8 + 7;
}
