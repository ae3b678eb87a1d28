/** Formats numbers for a narrow column, with three or four digits. */
import { formatBytesHuman } from '../base/memory-size.ts';

/** Returns a count such as `9999`, `10.0k` or `1.23M`. */
export function formatCount(count: number): string {
  if (count < 10_000) return String(Math.round(count));
  const units = ['k', 'M', 'G', 'T'];
  let [value, at] = [count / 1000, 0];
  // A value that would be rounded to four digits takes the next unit.
  for (; value >= 999.5 && at < units.length - 1; at++) value /= 1000;
  return `${threeDigits(value)}${units[at]}`;
}

/** Returns an amount of bytes as INFO writes it, such as `512B` or `1.05M`. */
export function formatAmount(bytes: number): string {
  return formatBytesHuman(Math.round(bytes));
}

/** Returns a rough number of keys, such as `1 key` or `83.3k keys`. */
export function formatKeys(count: number): string {
  return count === 1 ? '1 key' : `${formatCount(count)} keys`;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`;
}

function threeDigits(value: number): string {
  if (value < 9.995) return value.toFixed(2);
  return value < 99.95 ? value.toFixed(1) : value.toFixed(0);
}
