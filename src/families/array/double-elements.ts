/**
 * Redis stores an element such as `2.5` or `1.0` as a double if it prints that double as the same text, and if the double's two lowest bits,
 * which it needs for a tag, are 0. Elements are texts here. But its files have the doubles, and its sums are those of the doubles.
 */
import { formatDouble } from '../../base/format-double.ts';
import { grisu2 } from '../../base/grisu2.ts';

/** Up to here Redis prints a whole double digit by digit. */
const exactIntegerMax = 2 ** 62;
const textBytesMax = 30;
const digitZero = 0x30;
const bits = new DataView(new ArrayBuffer(8));

/** Returns the element that Redis has stored as this double. */
export function textOfDouble(value: number): string {
  if (!Number.isFinite(value)) return formatDouble(value);
  const magnitude = Math.abs(value);
  if (Number.isInteger(value) && magnitude <= exactIntegerMax) return `${formatDouble(value)}.0`;
  const { digits, exponent } = grisu2(magnitude);
  const [sign, text] = [value < 0 ? '-' : '', String(digits)];
  const leadingPower = exponent + text.length - 1;
  if (exponent >= 0 && exponent < 8) return `${sign}${text}${'0'.repeat(exponent)}.0`;
  if (exponent < 0 && (exponent > -7 || Math.abs(leadingPower) < 4)) {
    const padded = text.padStart(1 - exponent, '0');
    return `${sign}${padded.slice(0, exponent)}.${padded.slice(exponent)}`;
  }
  return `${sign}${text[0]}${text.length > 1 ? '.' : ''}${text.slice(1)}e${leadingPower < 0 ? '' : '+'}${leadingPower}`;
}

/** Returns the double as which Redis stores an element, or undefined if it stores none. */
export function doubleOfText(bytes: Uint8Array, offset: number, length: number): number | undefined {
  const lastByte = bytes[offset + length - 1]!;
  if (length < 3 || length > textBytesMax || lastByte < digitZero || lastByte > digitZero + 9) return undefined;
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + offset, length).toString('latin1');
  if (!/^-?\d+\.\d+$/.test(text)) return undefined;
  const value = Number(text);
  bits.setFloat64(0, value);
  return (bits.getUint8(7) & 3) === 0 && textOfDouble(value) === text ? value : undefined;
}
