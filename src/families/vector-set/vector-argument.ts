/** Vectors and names of elements as arguments, and elements in replies. */
import { parseDouble } from '../../base/parse-double.ts';
import type { ByteRange, VectorSets } from './store/vector-sets.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import { dimensionMax } from './graph/vector-form.ts';
import { nameAt } from './graph/vector-node.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

export const reduceWord = wordBytes('reduce');
const floatsWord = wordBytes('fp32');
const valuesWord = wordBytes('values');

export interface VectorArgument {
  readonly components: Float32Array;
  /** The number of components to which the vector is to be reduced, or 0. */
  readonly reduced: number;
  /** The argument behind the vector. */
  readonly next: number;
}

/** Reads `[REDUCE dim] FP32 bytes` or `[REDUCE dim] VALUES count component …` from argument `i` on. Returns undefined if it is none. */
export function readVector(call: Call, i: number, mayBeReduced: boolean): VectorArgument | undefined {
  if (!mayBeReduced || call.argc <= i + 2 || !call.is(i, reduceWord)) return readComponents(call, i, 0);
  const reduced = call.int(i + 1);
  const vector = reduced > 0 ? readComponents(call, i + 2, reduced) : undefined;
  return vector !== undefined && reduced <= vector.components.length ? vector : undefined;
}

export function argumentRange(call: Call, i: number): ByteRange {
  return { bytes: call.bytes, offset: call.offset(i), length: call.length(i) };
}

/** Finds the element of argument 2. Returns 0 if it or the key is not there, and -1 after an error reply. */
export function findElement(call: Call): { readonly entry: number; readonly node: number } {
  const entry = findCollection(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return { entry, node: -1 };
  return { entry, node: entry === 0 ? 0 : vectorSetsOf(call.keyspaceOf(1)).find(entry, argumentRange(call, 2)) };
}

export function replyName(call: Call, sets: VectorSets, node: number): void {
  call.reply.bulk(sets.arena.u8, node * 8 + nameAt, sets.nameLength(node));
}

export function replyAttribute(call: Call, sets: VectorSets, node: number): void {
  const offset = sets.attributeOffset(node);
  if (offset === 0) call.reply.nil();
  else call.reply.bulk(sets.arena.u8, offset, sets.attributeLength(node));
}

function readComponents(call: Call, i: number, reduced: number): VectorArgument | undefined {
  if (i + 1 >= call.argc) return undefined;
  if (call.is(i, floatsWord)) return readFloats(call, i, reduced);
  const count = call.is(i, valuesWord) ? call.int(i + 1) : 0;
  if (!(count >= 1 && count <= dimensionMax && i + 1 + count < call.argc)) return undefined;
  const components = new Float32Array(count);
  for (let at = 0; at < count; at++) {
    const value = parseDouble(call.bytes, call.offset(i + 2 + at), call.length(i + 2 + at));
    if (Number.isNaN(value)) return undefined;
    components[at] = value;
  }
  return { components, reduced, next: i + 2 + count };
}

function readFloats(call: Call, i: number, reduced: number): VectorArgument | undefined {
  const length = call.length(i + 1);
  if (length % 4 !== 0 || length < 4 || length > dimensionMax * 4) return undefined;
  const components = new Float32Array(length / 4);
  const offset = call.offset(i + 1);
  new Uint8Array(components.buffer).set(call.bytes.subarray(offset, offset + length));
  return { components, reduced, next: i + 2 };
}
