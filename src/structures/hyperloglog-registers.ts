/** Reads and writes the registers of HyperLogLogs. `at` is the position at which the registers of a dense one begin. */
import { Encoding, encodingAt, HEADER_BYTES, REGISTER_BITS, REGISTER_COUNT, REGISTER_MAX } from './hyperloglog-format.ts';
import { mergeSparse } from './hyperloglog-sparse.ts';
import { mergePacked, pack } from './kernels/register-kernels.ts';

/** All registers of a HyperLogLog, with a byte for each. */
export class Registers {
  readonly bytes = new Uint8Array(REGISTER_COUNT);
  /** The same registers, four at a time. */
  readonly words = new Int32Array(this.bytes.buffer);

  clear(): void {
    this.words.fill(0);
  }
}

export function readRegister(u8: Uint8Array, at: number, index: number): number {
  const bit = index * REGISTER_BITS;
  const byte = at + (bit >>> 3);
  const shift = bit & 7;
  // The last register ends at the end of its byte, and there may be no byte after it.
  const pair = shift > 2 ? u8[byte]! | (u8[byte + 1]! << 8) : u8[byte]!;
  return (pair >>> shift) & REGISTER_MAX;
}

export function writeRegister(u8: Uint8Array, at: number, index: number, value: number): void {
  const bit = index * REGISTER_BITS;
  const byte = at + (bit >>> 3);
  const shift = bit & 7;
  u8[byte] = (u8[byte]! & ~(REGISTER_MAX << shift)) | (value << shift);
  if (shift > 2) u8[byte + 1] = (u8[byte + 1]! & ~(REGISTER_MAX >>> (8 - shift))) | (value >>> (8 - shift));
}

/** Raises a register to `value`. Returns false if it is that high already. */
export function raiseRegister(u8: Uint8Array, at: number, index: number, value: number): boolean {
  if (readRegister(u8, at, index) >= value) return false;
  writeRegister(u8, at, index, value);
  return true;
}

/** Raises each of `registers` to that of the HyperLogLog of `length` bytes at `offset`. Returns false if that one is corrupt. */
export function mergeInto({ bytes: registers }: Registers, u8: Uint8Array, offset: number, length: number): boolean {
  if (encodingAt(u8, offset) === Encoding.sparse) return mergeSparse(registers, u8, offset + HEADER_BYTES, offset + length);
  mergePacked(registers, u8, offset + HEADER_BYTES);
  return true;
}

/** Writes all registers of the dense HyperLogLog at `offset`. */
export function packRegisters({ bytes: registers }: Registers, u8: Uint8Array, offset: number): void {
  pack(registers, u8, offset + HEADER_BYTES);
}
