/** The work of the commands that search a vector set's graph, which has a small bound only in a small set. */
import type { Call } from '../../commands/call/call.ts';
import { onDisk, peekValue } from '../../commands/call/extent.ts';
import { vectorSetsOf, vectorSetType } from './type.ts';
import { reduceWord } from './vector-argument.ts';

/** So many components are compared, and so many bytes of a filter are evaluated, in the time of an element. */
const [componentsPerElement, filterBytesPerElement] = [64, 8];
const elementsOfComparison = 4;

/** At worst each element is compared with each: a removal searches for each neighbour. */
export function weighSearch(call: Call): number {
  const entry = peekValue(call, 1, vectorSetType);
  if (entry === onDisk) return Infinity;
  if (entry === 0) return call.is(2, reduceWord) ? Infinity : 0;
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const { dimension, inputDimension } = vectorSets.shapeOf(entry);
  const count = vectorSets.length(entry);
  const ofComparisons = count * count * (elementsOfComparison + dimension / componentsPerElement);
  return ofComparisons + (count * call.spanBytes) / filterBytesPerElement + inputDimension * dimension;
}
