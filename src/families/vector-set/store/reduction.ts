/**
 * Vectors with fewer components, each of which mixes all that came. The usual matrix has the signs of a Hadamard matrix, so every server
 * reduces alike; sets from files may have others.
 */
import type { Arena } from '../../../memory/arena.ts';

const { fround } = Math;

/** Writes the usual matrix to an offset in bytes. */
export function writeUsualMatrix({ buffer }: Arena, offset: number, inputs: number, outputs: number): void {
  const matrix = new Float32Array(buffer, offset, inputs * outputs);
  const scale = fround(1 / Math.sqrt(inputs));
  for (let row = 0; row < outputs; row++) {
    for (let column = 0; column < inputs; column++) matrix[row * inputs + column] = isOdd(row & column) ? -scale : scale;
  }
}

/** Returns a vector reduced by the matrix whose block begins at Int32 index `matrix`. */
export function reduceVector(arena: Arena, matrix: number, vector: Float32Array, inputs: number, outputs: number): Float32Array {
  const rows = new Float32Array(arena.buffer, matrix * 4, inputs * outputs);
  const reduced = new Float32Array(outputs);
  for (let row = 0; row < outputs; row++) {
    let sum = 0;
    for (let column = 0; column < inputs; column++) sum = fround(sum + fround(rows[row * inputs + column]! * vector[column]!));
    reduced[row] = sum;
  }
  return reduced;
}

/** Whether a number has an odd number of bits. */
function isOdd(bits: number): boolean {
  let folded = bits ^ (bits >>> 16);
  folded ^= folded >>> 8;
  folded ^= folded >>> 4;
  return ((0x6996 >>> (folded & 15)) & 1) === 1;
}
