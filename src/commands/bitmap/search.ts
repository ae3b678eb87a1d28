/** BITCOUNT and BITPOS: counting and finding bits of a string, or of a range of it in bytes or bits. */
import { ValueType, valueLength, valueOffset } from '../../keyspace/entry.ts';
import * as errors from '../../protocol/errors.ts';
import { countBits, countBitsBetween, findBit } from '../../structures/bits.ts';
import type { Call } from '../call/call.ts';
import { Extent } from '../call/extent-kinds.ts';
import { elementsOfPart, unitsOfRange } from '../call/weights.ts';
import { isReversedFromEnd } from '../string/range.ts';
import { BitRange } from './bit-range.ts';
import { shardRow } from './family.ts';

const inHand = new BitRange();

export const bitcount = shardRow('bitcount', {
  arity: -2, flags: ['readonly'], keys: 'RO access', extent: Extent.bytes,
  weigh: (call) => elementsOfPart(call, unitsOfRange(call, 2)),
  since: '2.6.0', summary: 'Counts the bits of a string value that are set.', syntax: 'BITCOUNT key [start end [BYTE | BIT]]',
  complexity: 'O(N)',
  execute: (call) => countSetBits(call, inHand),
});

export const bitpos = shardRow('bitpos', {
  arity: -3, flags: ['readonly'], keys: 'RO access', extent: Extent.bytes,
  weigh: (call) => elementsOfPart(call, unitsOfRange(call, 3)),
  since: '2.8.7', summary: 'Finds the first bit of a string value that is set, or clear.',
  syntax: 'BITPOS key bit [start [end [BYTE | BIT]]]', complexity: 'O(N)',
  execute: (call) => findFirstBit(call, inHand),
});

function countSetBits(call: Call, range: BitRange): void {
  if (call.argc === 3) return call.fail(errors.syntax);
  // BITPOS looks at the unit before the end.
  if (call.argc === 5 && Number.isNaN(call.int(3))) return call.fail(errors.notInteger);
  if (!range.read(call, 2)) return;
  const entry = call.findForRead(1);
  if (entry === 0) return call.reply.integer(0);
  const keyspace = call.keyspaceOf(1);
  if (!call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const offset = valueOffset(arena, entry);
  const length = valueLength(arena, entry);
  if (call.argc === 2) return call.reply.integer(countBits(arena, offset, length));
  if (isReversedFromEnd(call, range.start, range.end)) return call.reply.integer(0);
  range.fit(length);
  const { first, last } = range;
  call.reply.integer(first > last ? 0 : countBitsBetween(arena, offset, first, last));
}

function findFirstBit(call: Call, range: BitRange): void {
  const bit = call.int(2);
  if (Number.isNaN(bit)) return call.fail(errors.notInteger);
  if (bit !== 0 && bit !== 1) return call.fail(errors.bitPosValue);
  if (!range.read(call, 3)) return;
  const entry = call.findForRead(1);
  if (entry === 0) return call.reply.integer(bit === 1 ? -1 : 0);
  const keyspace = call.keyspaceOf(1);
  if (!call.hasType(keyspace, entry, ValueType.string)) return;
  const { arena } = keyspace;
  const length = valueLength(arena, entry);
  range.fit(length);
  const { first, last } = range;
  const found = first > last ? -1 : findBit(arena, valueOffset(arena, entry), first, last, bit);
  // The string goes on in zeros if no end is given.
  const isOpen = call.argc < 5 && bit === 0 && first <= last;
  call.reply.integer(found === -1 && isOpen ? length * 8 : found);
}
