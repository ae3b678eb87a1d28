/** VRANDMEMBER: elements by chance, each as likely as any other. */
import type { VectorSets } from './store/vector-sets.ts';
import * as vectorErrors from './errors.ts';
import type { Call } from '../../commands/call/call.ts';
import { findCollection, wrongTypeEntry } from '../../commands/call/collection.ts';
import { refusesDraws } from '../../commands/call/draw-count.ts';
import * as errors from '../../protocol/errors.ts';
import { replyName } from './vector-argument.ts';
import { vectorSetType, vectorSetsOf } from './type.ts';

/** A set with at least so many times the elements that are asked for is not walked through: they are drawn. */
const sparseFactor = 3;

export function vrandmember(call: Call): void {
  if (call.argc > 3) return call.fail(errors.wrongArity('VRANDMEMBER'));
  const count = call.argc === 2 ? 1 : Number(call.int64(2) ?? Number.NaN);
  if (Number.isNaN(count)) return call.fail(vectorErrors.invalidDrawCount);
  if (count === 0) return call.reply.array(0);
  const entry = findCollection(call, 1, vectorSetType);
  if (entry === wrongTypeEntry) return;
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  if (call.argc === 3) replyChosen(call, vectorSets, entry, count);
  else if (entry === 0) call.reply.nil();
  else replyName(call, vectorSets, vectorSets.draw(entry, call.random));
}

/** Answers with different elements, or with so many draws if the count is below zero. */
function replyChosen(call: Call, sets: VectorSets, entry: number, count: number): void {
  if (entry === 0) return call.reply.array(0);
  if (refusesDraws(call, count)) return;
  const size = sets.length(entry);
  if (count < 0) {
    call.reply.array(-count);
    for (let left = -count; left > 0; left--) replyName(call, sets, sets.draw(entry, call.random));
    return;
  }
  call.reply.array(Math.min(count, size));
  if (count * sparseFactor <= size) replyDistinct(call, sets, entry, count);
  else replySample(call, sets, entry, Math.min(count, size));
}

function replyDistinct(call: Call, sets: VectorSets, entry: number, count: number): void {
  const drawn = new Set<number>();
  while (drawn.size < count) {
    const node = sets.draw(entry, call.random);
    if (drawn.has(node)) continue;
    drawn.add(node);
    replyName(call, sets, node);
  }
}

/** Walks through the set once, taking each element with the odds of those still wanted among those still to come (Knuth's algorithm S). */
function replySample(call: Call, sets: VectorSets, entry: number, count: number): void {
  let [wanted, left] = [count, sets.length(entry)];
  sets.each(entry, (node) => {
    if (wanted === 0 || call.random.below(left--) >= wanted) return;
    replyName(call, sets, node);
    wanted--;
  });
}
