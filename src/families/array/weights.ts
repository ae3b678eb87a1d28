/** Bounds the work of the commands on ranges of an array (`weigh` of rows). */
import type { Call } from '../../commands/call/call.ts';
import { copiedBytesPerElement, onDisk, peekValue, removedElement } from '../../commands/call/extent.ts';
import { elementsOfValue } from '../../commands/call/weights.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import type { Weigh } from '../family-code.ts';
import { changesRingSize } from './ring.ts';
import { arraysOf, arrayType } from './type.ts';

const [globWord, expressionWord] = [wordBytes('glob'), wordBytes('re')];
/** What an element counts as that is found by its index. */
const foundElement = 2;

const weighRange: Weigh = (call) => elementsOf(call, Math.min(spanOf(call, 2), lengthOf(call)));

export const weights: Record<string, Weigh> = {
  argetrange: (call) => (lengthOf(call) === Infinity ? Infinity : elementsOf(call, spanOf(call, 2))),
  arop: weighRange,
  arscan: weighRange,
  ardelrange(call) {
    let count = 0;
    for (let i = 2; i + 1 < call.argc; i += 2) count += spanOf(call, i);
    return elementsOf(call, Math.min(count, lengthOf(call)));
  },
  // Each further predicate reads all bytes again. Patterns have no such bound.
  argrep(call) {
    for (let i = 4; i < call.argc; i++) if (call.is(i, globWord) || call.is(i, expressionWord)) return Infinity;
    return call.argc < 8 ? 0 : elementsOfValue(call, 1, Infinity) * ((call.argc - 6) >> 1);
  },
  arring(call) {
    const entry = peekValue(call, 1, arrayType);
    if (entry === onDisk) return Infinity;
    return entry !== 0 && changesRingSize(call, entry) ? elementsOf(call, lengthOf(call)) * removedElement : 0;
  },
};

/** Returns the number of indexes between arguments `i` and `i + 1`. */
function spanOf(call: Call, i: number): number {
  return Math.abs(call.int(i + 1) - call.int(i)) + 1 || Infinity;
}

function lengthOf(call: Call): number {
  const entry = peekValue(call, 1, arrayType);
  return entry === onDisk ? Infinity : entry === 0 ? 0 : arraysOf(call.keyspaceOf(1)).length(entry);
}

function elementsOf(call: Call, count: number): number {
  return count * (foundElement + call.keyspaceOf(1).arena.largestElementBytes / copiedBytesPerElement);
}
