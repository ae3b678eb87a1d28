/** VRANGE: elements in the order of their names. */
import type { ByteRange } from './store/vector-sets.ts';
import * as errors from '../../protocol/errors.ts';
import * as vectorErrors from './errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { replyName } from './vector-argument.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

const minus = 0x2d;
const plus = 0x2b;
const included = 0x5b;
const excluded = 0x28;

/** One end of a range: before or behind all names, or a name that belongs to the range or not. */
type Bound = 'first' | 'last' | { readonly name: ByteRange; readonly isIncluded: boolean };

export function vrange(call: Call): void {
  if (call.argc > 5) return call.fail(errors.wrongArity('VRANGE'));
  const limit = call.argc === 4 ? -1 : Number(call.int64(4) ?? Number.NaN);
  if (Number.isNaN(limit)) return call.fail(vectorErrors.invalidRangeCount);
  const [start, end] = [readBound(call, 2), readBound(call, 3)];
  if (start === undefined) return call.fail(vectorErrors.invalidRangeStart);
  if (end === undefined) return call.fail(vectorErrors.invalidRangeEnd);
  if (start === 'last' || end === 'first') return call.fail(vectorErrors.swappedRange);
  const entry = findCollection(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.array(0);
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const from = start === 'first' ? 0 : vectorSets.rankOfName(entry, start.name, !start.isIncluded);
  const to = end === 'last' ? vectorSets.length(entry) : vectorSets.rankOfName(entry, end.name, end.isIncluded);
  const count = Math.max(0, limit < 0 ? to - from : Math.min(limit, to - from));
  call.reply.array(count);
  vectorSets.eachFrom(entry, from, count, (node) => replyName(call, vectorSets, node));
}

function readBound(call: Call, i: number): Bound | undefined {
  const [offset, length] = [call.offset(i), call.length(i)];
  const first = length === 0 ? 0 : call.bytes[offset]!;
  if (length === 1 && first === minus) return 'first';
  if (length === 1 && first === plus) return 'last';
  if (length < 2 || (first !== included && first !== excluded)) return undefined;
  return { name: { bytes: call.bytes, offset: offset + 1, length: length - 1 }, isIncluded: first === included };
}
