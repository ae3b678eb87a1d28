/** VCARD, VDIM, VEMB, VGETATTR, VINFO and VISMEMBER. */
import { valueAddress } from '../../keyspace/entry.ts';
import type { VectorSets } from './store/vector-sets.ts';
import { wordBytes } from '../../protocol/ascii.ts';
import * as vectorErrors from './errors.ts';
import { savedVectorBytes, VectorForm } from './graph/vector-form.ts';
import { floatAt, NodeWord, vectorOffset } from './graph/vector-node.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { onDisk, peekValue } from '../../commands/call/extent.ts';
import { handledElement } from '../../commands/call/weights.ts';
import { findElement, replyAttribute } from './vector-argument.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

const rawWord = wordBytes('raw');
/** The names of the forms of vectors, in the order of VectorForm. */
const formNames = ['f32', 'int8', 'bin'] as const;

export function vcard(call: Call): void {
  const entry = findCollection(call, 1, vectorSetType);
  if (entry !== wrongTypeEntry) call.reply.integer(entry === 0 ? 0 : vectorSetsOf(call.keyspaceOf(1)).length(entry));
}

export function vdim(call: Call): void {
  const entry = findCollection(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) call.fail(vectorErrors.noVectorKey);
  else call.reply.integer(vectorSetsOf(call.keyspaceOf(1)).shapeOf(entry).dimension);
}

/** Bounds VEMB, which formats a double for each component. */
export function weighVector(call: Call): number {
  const entry = peekValue(call, 1, vectorSetType);
  if (entry === 0 || entry === onDisk) return entry === 0 ? 0 : Infinity;
  return vectorSetsOf(call.keyspaceOf(1)).shapeOf(entry).dimension * handledElement;
}

export function vemb(call: Call): void {
  for (let i = 3; i < call.argc; i++) if (!call.is(i, rawWord)) return call.fail(vectorErrors.unknownVembOption);
  const { entry, node } = findElement(call);
  if (node < 0) return;
  if (node === 0) return call.reply.nil();
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  if (call.argc > 3) return replyRaw(call, vectorSets, entry, node);
  const vector = vectorSets.vectorOf(entry, node);
  call.reply.array(vector.length);
  for (let i = 0; i < vector.length; i++) call.reply.double(vector[i]!);
}

export function vgetattr(call: Call): void {
  const { node } = findElement(call);
  if (node < 0) return;
  if (node === 0) call.reply.nil();
  else replyAttribute(call, vectorSetsOf(call.keyspaceOf(1)), node);
}

export function vismember(call: Call): void {
  const { node } = findElement(call);
  if (node >= 0) call.reply.boolean(node > 0);
}

export function vinfo(call: Call): void {
  const entry = findCollection(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return;
  if (entry === 0) return call.reply.nilArray();
  const { arena } = call.keyspaceOf(1);
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const { form, degree, dimension, inputDimension } = vectorSets.shapeOf(entry);
  const facts: readonly (readonly [name: string, value: number])[] = [
    ['hnsw-m', degree],
    ['vector-dim', dimension],
    ['projection-input-dim', inputDimension],
    ['size', vectorSets.length(entry)],
    ['max-level', vectorSets.layer(entry)],
    ['attributes-count', vectorSets.attributeCount(entry)],
    // No other vector set of the shard is at the same address.
    ['vset-uid', valueAddress(arena, entry)],
    ['hnsw-max-node-uid', vectorSets.lastId(entry)],
  ];
  call.reply.map(facts.length + 1);
  call.reply.simple('quant-type');
  call.reply.simple(formNames[form]!);
  for (const [name, value] of facts) {
    call.reply.simple(name);
    call.reply.integer(value);
  }
}

/** Answers with the vector as it is kept, the length that it had, and for bytes what 127 stands for. */
function replyRaw(call: Call, sets: VectorSets, entry: number, node: number): void {
  const { arena } = sets;
  const { form, dimension } = sets.shapeOf(entry);
  const hasRange = form === VectorForm.bytes;
  call.reply.array(hasRange ? 4 : 3);
  call.reply.simple(formNames[form]!);
  call.reply.bulk(arena.u8, vectorOffset(arena.i32, node), savedVectorBytes(form, dimension));
  call.reply.double(floatAt(arena, node * 2 + NodeWord.length));
  if (hasRange) call.reply.double(floatAt(arena, node * 2 + NodeWord.range));
}
