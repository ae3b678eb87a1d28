/** VLINKS: the graph of a vector set, as one element sees it. */
import { wordBytes } from '../../protocol/ascii.ts';
import * as errors from '../../protocol/errors.ts';
import { firstLink, linkCount, listOf } from './graph/node-links.ts';
import { layerOf } from './graph/vector-node.ts';
import { findElement, replyName } from './vector-argument.ts';
import type { Call } from '../../commands/call/call.ts';
import { vectorSetsOf } from './type.ts';

const scoresWord = wordBytes('withscores');

export function vlinks(call: Call): void {
  const withScores = call.argc === 4 && call.is(3, scoresWord);
  if (call.argc > 4 || (call.argc === 4 && !withScores)) return call.fail(errors.wrongArity('VLINKS'));
  const { entry, node } = findElement(call);
  if (node < 0) return;
  if (node === 0) return call.reply.nil();
  const vectorSets = vectorSetsOf(call.keyspaceOf(1));
  const { i32 } = vectorSets.arena;
  const { comparer } = vectorSets.graphOf(entry);
  comparer.takeNode(node);
  call.reply.array(layerOf(i32, node) + 1);
  for (let layer = layerOf(i32, node); layer >= 0; layer--) {
    const list = listOf(i32, node, layer);
    const count = linkCount(i32, list);
    if (withScores) call.reply.map(count);
    else call.reply.array(count);
    for (let place = 0; place < count; place++) {
      const other = i32[list + firstLink + place]!;
      replyName(call, vectorSets, other);
      if (withScores) call.reply.double(Math.fround(1 - comparer.distanceTo(other) / 2));
    }
  }
}
