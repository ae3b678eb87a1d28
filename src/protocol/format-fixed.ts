/**
 * Prints numbers with a fixed number of decimals as C's printf does for `%.4f`: exactly, and with ties rounded to the even digit.
 * JavaScript's toFixed rounds ties up, leaves out the sign of -0, and stops at 10^21.
 */
import { writeDigits, writeInteger } from '../base/decimal.ts';

const fixedEnd = 1e21;
const powersOfTen = [1, 10, 100, 1e3, 1e4, 1e5, 1e6];

/**
 * Prints what formatFixed does for 1 to 6 decimals, and returns its length. Returns -1 for a number that is not
 * positive, is large, or is so near a tie that the error of one multiplication could decide.
 */
export function writeFixed(bytes: Uint8Array, value: number, decimals: number): number {
  const power = powersOfTen[decimals]!;
  const scaled = value * power;
  const rounded = Math.round(scaled);
  if (!(value > 0 && scaled < 2 ** 40 && Math.abs(scaled - rounded) < 0.499)) return -1;
  const whole = Math.floor(rounded / power);
  const point = writeInteger(bytes, 0, whole);
  bytes[point] = 0x2e;
  writeDigits(bytes, point + 1, point + 1 + decimals, rounded - whole * power);
  return point + 1 + decimals;
}

export function formatFixed(value: number, decimals: number): string {
  if (Number.isNaN(value)) return '-nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  const magnitude = Math.abs(value);
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  if (magnitude >= fixedEnd) return `${sign}${BigInt(magnitude)}.${'0'.repeat(decimals)}`;
  const text = magnitude.toFixed(decimals);
  const lastDigit = Number(text.at(-1));
  // Ties are the odd multiples of 2^-(decimals + 1), which toFixed has rounded up.
  const isHalf = Math.abs((magnitude * 2 ** (decimals + 1)) % 2) === 1;
  return isHalf && lastDigit % 2 === 1 ? `${sign}${text.slice(0, -1)}${lastDigit - 1}` : sign + text;
}
