/** Numbers as queries read and replies print them. */
import { formatGeneral } from '../../../base/format-general.ts';

const decimal = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const infinity = /^[+-]?inf(?:inity)?$/i;
const printedDigits = 12;

/** Returns NaN for what is no number. */
export function readNumber(text: string): number {
  if (decimal.test(text)) return Number(text);
  if (infinity.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  return NaN;
}

/** Returns NaN for what is no safe integer from 0 on. */
export function readCount(text: string): number {
  return /^\+?\d{1,15}$/.test(text) ? Number(text) : NaN;
}

/** Prints an integer whole, and other numbers with 12 digits. */
export function printNumber(value: number): string {
  if (Number.isSafeInteger(value)) return String(value);
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  return Number.isInteger(value) && Math.abs(value) < 2 ** 63 ? BigInt(value).toString() : formatGeneral(value, printedDigits);
}

/** Prints as C's `%f` does. */
export function printFixed(value: number): string {
  return Number.isFinite(value) ? value.toFixed(6) : printNumber(value);
}
