/**
 * An index from 0 to 2^64 - 1, as arrays have them: two halves of 32 bits, so that nothing is allocated. The greatest number is the
 * index of no element.
 */
import { uint32Range } from '../../base/uint32-range.ts';

/** Numbers of so many digits are exact as doubles. */
const shortDigits = 15;
const longestDigits = 20;
const end = 2n ** 64n;

export class WideIndex {
  high = 0;
  low = 0;

  set(high: number, low: number): this {
    this.high = high;
    this.low = low;
    return this;
  }

  copy({ high, low }: WideIndex): this {
    return this.set(high, low);
  }

  /** Takes a number below 2^53. */
  setNumber(n: number): this {
    return this.set(Math.floor(n / uint32Range), n >>> 0);
  }

  setBig(n: bigint): this {
    return this.set(Number(n >> 32n), Number(n & 0xffff_ffffn));
  }

  /** Reads a decimal number as Redis spells it; false if it is none from 0 to 2^64 - 1. */
  setText(bytes: Uint8Array, offset: number, length: number): boolean {
    if (length === 0 || length > longestDigits || (length > 1 && bytes[offset] === 0x30)) return false;
    const headEnd = offset + Math.min(length, shortDigits);
    let head = 0;
    for (let i = offset; i < offset + length; i++) {
      const digit = bytes[i]! - 0x30;
      if (digit < 0 || digit > 9) return false;
      if (i < headEnd) head = head * 10 + digit;
    }
    if (length <= shortDigits) {
      this.setNumber(head);
      return true;
    }
    const n = BigInt(Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1'));
    if (n < end) this.setBig(n);
    return n < end;
  }

  get isLast(): boolean {
    return this.high === 0xffff_ffff && this.low === 0xffff_ffff;
  }

  /** Adds a number below 2^53; false if the sum is no index any more. The index is then of no use. */
  add(n: number): boolean {
    const low = this.low + n;
    this.high += Math.floor(low / uint32Range);
    this.low = low >>> 0;
    return this.high < uint32Range;
  }

  /** Goes on to the next index, or back to the one before, which there is. */
  step(by: 1 | -1): this {
    const low = this.low + by;
    if (low === uint32Range) return this.set(this.high + 1, 0);
    return low < 0 ? this.set(this.high - 1, 0xffff_ffff) : this.set(this.high, low);
  }

  isBefore({ high, low }: WideIndex): boolean {
    return this.high < high || (this.high === high && this.low < low);
  }

  /** Returns how far this index lies behind `other`, exactly up to 2^53. */
  distanceFrom({ high, low }: WideIndex): number {
    return (this.high - high) * uint32Range + this.low - low;
  }

  toBig(): bigint {
    return (BigInt(this.high) << 32n) | BigInt(this.low);
  }
}
