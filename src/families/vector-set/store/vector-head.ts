/**
 * The block that a vector set begins with, at its entry's value address.
 *
 *   words 0-3    the ordered tree of its elements by name, and in the words that are the owner's: how many have an attribute, and the
 *                granules that all elements take
 *   words 4-7    the root of its graph (vector-graph.ts)
 *   word 8       the matrix by which vectors are reduced, a block of float32 row by row, or 0
 *   word 9       how many components a vector has before that, or 0
 *   words 10, 11 the number that was given to an element last: the low 32 bits, then the others
 */
import { uint32Range } from '../../../base/uint32-range.ts';

export const HeadWord = { names: 0, attributes: 2, granules: 3, graph: 4, matrix: 8, inputDimension: 9, lastId: 10 } as const;
export const headWords = 12;

export function lastIdOf(i32: Int32Array, head: number): number {
  return i32[head * 2 + HeadWord.lastId + 1]! * uint32Range + (i32[head * 2 + HeadWord.lastId]! >>> 0);
}

export function setLastId(i32: Int32Array, head: number, id: number): void {
  i32[head * 2 + HeadWord.lastId] = id | 0;
  i32[head * 2 + HeadWord.lastId + 1] = Math.floor(id / uint32Range);
}
