/**
 * The forms in which a vector set keeps its vectors, with the numbers that they have in files. Every vector is brought to length 1 first.
 *
 *   floats   32 bits a component
 *   bytes    a signed byte each, of which 127 stands for the largest component of that vector
 *   bits     a bit each, which is 1 for what is above 0
 *   points   floats of any length, compared by their squared Euclidean distance. Only search indexes have them
 *
 * All is calculated as Redis does it, with each step rounded to 32 bits, so that equal vectors are equal bytes.
 */
export const VectorForm = { floats: 0, bytes: 1, bits: 2, points: 3 } as const;

export const dimensionMax = 65_536;
const byteMax = 127;
const { fround } = Math;

/** Returns the bytes of a vector in files and replies. */
export function savedVectorBytes(form: number, dimension: number): number {
  return form === VectorForm.bytes ? dimension : form === VectorForm.bits ? Math.ceil(dimension / 64) * 8 : dimension * 4;
}

/** Returns the bytes of a vector in memory, where zeros fill it up to what is compared in one step. */
export function vectorBytes(form: number, dimension: number): number {
  return form === VectorForm.bits ? savedVectorBytes(form, dimension) : Math.ceil(savedVectorBytes(form, dimension) / 16) * 16;
}

/** Brings a vector to length 1, and returns the length that it had. One of zeros stays, with the length 1. */
export function normalize(vector: Float32Array, dimension: number): number {
  let sum = 0;
  let at = 0;
  for (; at + 3 < dimension; at += 4) {
    const [a, b, c, d] = [vector[at]!, vector[at + 1]!, vector[at + 2]!, vector[at + 3]!];
    sum = fround(sum + fround(fround(fround(fround(a * a) + fround(b * b)) + fround(c * c)) + fround(d * d)));
  }
  for (; at < dimension; at++) sum = fround(sum + fround(vector[at]! * vector[at]!));
  if (sum === 0) return 1;
  const length = fround(Math.sqrt(sum));
  for (let i = 0; i < dimension; i++) vector[i] = vector[i]! / length;
  return length;
}

/** Writes a vector of length 1 in its form into zeroed bytes from `offset` on. Returns what 127 stands for in a vector of bytes, else 0. */
export function encodeVector(form: number, vector: Float32Array, dimension: number, out: Uint8Array, offset: number): number {
  if (form === VectorForm.bytes) return encodeBytes(vector, dimension, out, offset);
  if (form !== VectorForm.bits) out.set(new Uint8Array(vector.buffer, vector.byteOffset, dimension * 4), offset);
  else for (let i = 0; i < dimension; i++) if (vector[i]! > 0) out[offset + (i >>> 3)]! |= 1 << (i & 7);
  return 0;
}

function encodeBytes(vector: Float32Array, dimension: number, out: Uint8Array, offset: number): number {
  let largest = 0;
  for (let i = 0; i < dimension; i++) {
    const size = Math.abs(vector[i]!);
    if (size > largest) largest = size;
  }
  if (largest === 0) return 0;
  const scale = fround(byteMax / largest);
  for (let i = 0; i < dimension; i++) {
    const scaled = fround(vector[i]! * scale);
    out[offset + i] = scaled < 0 ? -Math.floor(0.5 - scaled) : Math.floor(scaled + 0.5);
  }
  return largest;
}

/** A vector in its form, with the length that it had and what 127 stands for in it. */
export interface EncodedVector {
  readonly bytes: Uint8Array;
  readonly offset: number;
  readonly length: number;
  readonly range: number;
}

/** Gives back the vector as it came, as exactly as its form allows. One of bits has lost its length. */
export function decodeVector(form: number, { bytes, offset, length, range }: EncodedVector, dimension: number, out: Float32Array): void {
  if (form === VectorForm.bits) {
    for (let i = 0; i < dimension; i++) out[i] = (bytes[offset + (i >>> 3)]! >>> (i & 7)) & 1 ? 1 : -1;
    return;
  }
  if (form !== VectorForm.bytes) new Uint8Array(out.buffer, out.byteOffset, dimension * 4).set(bytes.subarray(offset, offset + dimension * 4));
  else for (let i = 0; i < dimension; i++) out[i] = fround(((bytes[offset + i]! << 24) >> 24) * range) / byteMax;
  for (let i = 0; i < dimension; i++) out[i] = out[i]! * length;
}
