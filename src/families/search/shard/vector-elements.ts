/** Blobs of all element types as vectors of 32-bit floats, in which all distances are computed. */
import { elementBytes, type VectorField } from '../schema.ts';

/** The blob at `offset` has the size that the field needs. */
export function decodeVector({ elementType, dimension }: VectorField, bytes: Uint8Array, offset: number): Float32Array {
  const size = dimension * elementBytes[elementType];
  // The pool of small buffers gives memory that is aligned to 8 bytes, and spares an allocation outside the heap.
  const copy = Buffer.allocUnsafe(size);
  copy.set(bytes.subarray(offset, offset + size));
  const { buffer, byteOffset } = copy;
  if (elementType === 'FLOAT32') return new Float32Array(buffer, byteOffset, dimension);
  if (elementType === 'BFLOAT16') return new Float32Array(Uint32Array.from(new Uint16Array(buffer, byteOffset, dimension), (bits) => bits << 16).buffer);
  const Elements = { FLOAT64: Float64Array, FLOAT16: Float16Array, INT8: Int8Array, UINT8: Uint8Array }[elementType];
  return new Float32Array(new Elements(buffer, byteOffset, dimension));
}

export function isFinite(vector: Float32Array): boolean {
  for (let i = 0; i < vector.length; i++) if (!Number.isFinite(vector[i])) return false;
  return true;
}
