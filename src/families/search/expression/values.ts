/** The values of expressions, and how they convert and compare. */
import { printNumber, readNumber } from '../query/numbers.ts';
import { SearchError } from '../search-error.ts';

export type Value = number | string | null | readonly Value[];

/** Lists that a reply shows otherwise: all matches of a JSON path as their text, and names and values by turns as a map. */
export const jsonTexts = new WeakMap<readonly Value[], string>();
export const maps = new WeakSet<readonly Value[]>();
/** Lists whose numbers RESP3 has as doubles. All others are strings. */
export const withDoubles = new WeakSet<readonly Value[]>();

/** Returns undefined for what is no number. An empty string is 0, as for C's `strtod`. */
export function toNumber(value: Value | undefined): number | undefined {
  if (typeof value === 'number') return value;
  if (typeof value !== 'string') return undefined;
  const number = value === '' ? 0 : readNumber(value);
  return Number.isNaN(number) ? undefined : number;
}

export function toText(value: Value): string {
  if (typeof value === 'number') return printNumber(value);
  return typeof value === 'string' ? value : '';
}

export function isTrue(value: Value): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0;
}

export function areEqual(a: Value, b: Value): boolean {
  return order(a, b) === 0;
}

/** Compares for `<` and its like, where a string beside a number has to be one. */
export function compareStrictly(a: Value, b: Value): number {
  const result = order(a, b);
  if (result === undefined) throw new SearchError('Error converting string to number');
  return result;
}

/** Compares for sorting: values that are absent come last in both directions, and a number comes before a string that is none. */
export function compareForSorting(a: Value | undefined, b: Value | undefined, isDescending: boolean): number {
  if (a === undefined || a === null || b === undefined || b === null) return Number(a === undefined || a === null) - Number(b === undefined || b === null);
  return (order(a, b) ?? (typeof a === 'number' ? -1 : 1)) * (isDescending ? -1 : 1);
}

/** Returns a text that is the same for equal values of one type, and for no others. */
export function identityOf(value: Value | undefined): string {
  if (typeof value === 'string') return `$${value.length}:${value}`;
  if (typeof value === 'number') return `#${value};`;
  return value === undefined || value === null ? '_' : `[${value.map(identityOf).join('')}]`;
}

function order(a: Value, b: Value): number | undefined {
  if (a === null || b === null) return Number(a !== null) - Number(b !== null);
  if (typeof a === 'object' || typeof b === 'object') return order(typeof a === 'object' ? a[0] ?? null : a, typeof b === 'object' ? b[0] ?? null : b);
  const [left, right] = typeof a === typeof b ? [a, b] : [toNumber(a), toNumber(b)];
  if (left === undefined || right === undefined) return undefined;
  return left < right ? -1 : Number(left > right);
}
