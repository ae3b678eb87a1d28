/** The values of filters (filter.ts) and what operators make of them. Texts have one character for each byte. */
import { parseLenient } from '../../base/parse-double.ts';

export type FilterValue = number | string | null | readonly FilterValue[];

export function isTrue(value: FilterValue): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value !== '';
}

/** Returns a number for each value: that of a text if it is one, else 0. */
export function toNumber(value: FilterValue): number {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return 0;
  const parsed = parseLenient(Buffer.from(value, 'latin1'), 0, value.length);
  return Number.isNaN(parsed) ? 0 : parsed;
}

export function areEqual(a: FilterValue, b: FilterValue): boolean {
  if (typeof a === 'string' && typeof b === 'string') return a === b;
  if (a === null || b === null) return a === b;
  return toNumber(a) === toNumber(b);
}

/** Whether a list has an element, or a text another one within it. */
export function contains(whole: FilterValue, part: FilterValue): boolean {
  if (typeof whole === 'string') return typeof part === 'string' && whole.includes(part);
  return Array.isArray(whole) && whole.some((element) => areEqual(part, element));
}
