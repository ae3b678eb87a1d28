/**
 * VADD. It is its own effect: the vector comes as the client has sent it, and everything else follows from what the set is, so replicas and
 * logs have the same vectors and links.
 */
import { KeyEvent } from '../../effects/key-events.ts';
import type { ByteRange, VectorSetShape } from './store/vector-sets.ts';
import * as errors from '../../protocol/errors.ts';
import * as vectorErrors from './errors.ts';
import { VectorForm } from './graph/vector-form.ts';
import type { Call } from '../../commands/call/call.ts';
import { createCollection, findCollectionForWrite, removeIfEmpty, wrongTypeEntry } from '../../commands/call/collection.ts';
import { CommandOptions } from '../../commands/call/options.ts';
import { logVerbatim } from '../../commands/log-change.ts';
import { argumentRange, readVector, type VectorArgument } from './vector-argument.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

const usualDegree = 16;
const leastDegree = 4;
const mostDegree = 4096;
const usualEffort = 200;
const mostEffort = 1_000_000;

/** What the words behind the element ask for. */
class Addition {
  form: number = VectorForm.bytes;
  degree = usualDegree;
  effort = usualEffort;
  attribute: ByteRange | undefined;
}

const options = new CommandOptions<Addition>({ unknown: () => vectorErrors.unknownVaddOption })
  // The element is added at once in any case, so there is nothing that others could change meanwhile.
  .on('cas', 0, () => {})
  .on('noquant', 0, (addition) => { addition.form = VectorForm.floats; })
  .on('q8', 0, (addition) => { addition.form = VectorForm.bytes; })
  .on('bin', 0, (addition) => { addition.form = VectorForm.bits; })
  .on('ef', 1, (addition, call, i) => {
    addition.effort = call.int(i);
    if (!(addition.effort > 0 && addition.effort <= mostEffort)) call.fail(vectorErrors.invalidVectorEffort);
  })
  .on('m', 1, (addition, call, i) => {
    addition.degree = call.int(i);
    if (!(addition.degree >= leastDegree && addition.degree <= mostDegree)) call.fail(vectorErrors.invalidVectorDegree);
  })
  .on('setattr', 1, (addition, call, i) => { addition.attribute = argumentRange(call, i); });

export function vadd(call: Call): void {
  const vector = readVector(call, 2, true);
  if (vector === undefined) return call.fail(vectorErrors.invalidVector);
  if (vector.next >= call.argc) return call.fail(errors.wrongArity('VADD'));
  const addition = new Addition();
  if (options.read(call, vector.next + 1, addition)) add(call, vector, addition);
}

function add(call: Call, vector: VectorArgument, addition: Addition): void {
  const found = findCollectionForWrite(call, 1, vectorSetType);
  if (found === wrongTypeEntry) return;
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const error = found === 0 ? undefined : mismatch(vectorSets.shapeOf(found), vector, addition);
  if (error !== undefined) return call.fail(error);
  const entry = found === 0 ? createSet(call, vector, addition) : found;
  try {
    const isNew = vectorSets.put(entry, {
      name: argumentRange(call, vector.next), vector: vectorSets.reduce(entry, vector.components), attribute: addition.attribute, effort: addition.effort,
    });
    logVerbatim(call, 'VADD', KeyEvent.unnamed);
    call.changes++;
    call.reply.boolean(isNew);
  } catch (error_) {
    removeIfEmpty(call, 1, entry);
    throw error_;
  }
}

function createSet(call: Call, { components, reduced }: VectorArgument, { form, degree }: Addition): number {
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const entry = createCollection(call, 1, vectorSetType);
  const isReduced = reduced > 0;
  try {
    vectorSets.create(entry, { form, degree, dimension: isReduced ? reduced : components.length, inputDimension: isReduced ? components.length : 0 });
  } catch (error) {
    removeIfEmpty(call, 1, entry);
    throw error;
  }
  if (isReduced) vectorSets.writeUsualMatrix(entry);
  return entry;
}

/** Returns the error if a set is of another shape than what is to be added. */
function mismatch(shape: VectorSetShape, { components, reduced }: VectorArgument, { form, degree }: Addition): string | undefined {
  const { dimension, inputDimension } = shape;
  const given = components.length;
  if (shape.form !== form) return vectorErrors.otherVectorForm;
  if (shape.degree !== degree) return vectorErrors.otherVectorDegree;
  if ((inputDimension === 0 ? given : reduced) !== dimension) return vectorErrors.otherDimension(given, dimension);
  if (inputDimension === 0) return reduced > 0 ? vectorErrors.noProjection : undefined;
  return given === inputDimension ? undefined : vectorErrors.otherInputDimension(given, inputDimension);
}
