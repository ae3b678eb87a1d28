/**
 * The record of one element of a vector set, in an arena. Others are linked to it by its address.
 *
 *   word 0     the list of its links on the lowest layer
 *   word 1     a block with the lists of the layers above, or 0
 *   word 2     the length of the name in bytes
 *   word 3     the block of the attribute, or 0: its length, then its bytes
 *   words 4, 5 its number, which grows with each element: the low 32 bits, then 21 bits; above them its highest layer in 8 bits
 *   word 6     the length that the vector had, a float32
 *   word 7     what 127 stands for in a vector of bytes, a float32
 *   bytes 32 … the name; at the next multiple of 8 the vector, in the form that vector-form.ts describes
 */
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Arena } from '../../../memory/arena.ts';

export const NodeWord = { links: 0, upper: 1, nameLength: 2, attribute: 3, id: 4, length: 6, range: 7 } as const;
export const nameLengthAt: number = NodeWord.nameLength * 4;
export const rangeAt: number = NodeWord.range * 4;
export const nameAt = 32;
/** The highest layer that a node can reach, as in Redis. */
export const layerMax = 16;

const layerShift = 24;
const highBits = 0x1f_ffff;
const floats = new Float32Array(1);
const floatWords = new Int32Array(floats.buffer);

/** Returns where the vector of a node begins, as an offset in bytes. */
export function vectorOffset(i32: Int32Array, node: number): number {
  return node * 8 + nameAt + ((i32[node * 2 + NodeWord.nameLength]! + 7) & ~7);
}

/** Returns the size of a node. */
export function nodeBytes(nameLength: number, vectorBytes: number): number {
  return nameAt + ((nameLength + 7) & ~7) + vectorBytes;
}

export function layerOf(i32: Int32Array, node: number): number {
  return i32[node * 2 + NodeWord.id + 1]! >>> layerShift;
}

export function idOf(i32: Int32Array, node: number): number {
  return (i32[node * 2 + NodeWord.id + 1]! & highBits) * uint32Range + (i32[node * 2 + NodeWord.id]! >>> 0);
}

export function setIdAndLayer(i32: Int32Array, node: number, id: number, layer: number): void {
  i32[node * 2 + NodeWord.id] = id | 0;
  i32[node * 2 + NodeWord.id + 1] = Math.floor(id / uint32Range) | (layer << layerShift);
}

/** Returns the float32 in an Int32 word. */
export function floatAt({ i32 }: Arena, index: number): number {
  floatWords[0] = i32[index]!;
  return floats[0]!;
}

export function setFloatAt({ i32 }: Arena, index: number, value: number): void {
  floats[0] = value;
  i32[index] = floatWords[0]!;
}
