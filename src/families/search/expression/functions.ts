/** The functions of expressions, but for `exists` and `case`, which do not evaluate all their arguments. */
import { distanceMeters } from '../../../structures/geo/geo-distance.ts';
import { computedStringBytesMax } from '../query/limits.ts';
import { SearchError } from '../search-error.ts';
import { lowerCase, upperCase } from '../text/words.ts';
import { dayOfYear, parseTime, printTime } from './time.ts';
import { toNumber, toText, type Value } from './values.ts';

export interface ExpressionFunction {
  readonly argumentsMin: number;
  readonly argumentsMax: number;
  /** `name` is for errors. */
  apply(values: readonly Value[], name: string): Value;
}

const splitPartsMax = 1024;
const timeFormatBytesMax = 256;

const taking = (argumentsMin: number, argumentsMax: number, apply: ExpressionFunction['apply']): ExpressionFunction => ({ argumentsMin, argumentsMax, apply });
const ofNumber = (apply: (value: number) => number): ExpressionFunction => taking(1, 1, ([value]) => apply(toNumber(value) ?? NaN));
const ofText = (apply: (text: string) => string): ExpressionFunction => taking(1, 1, ([value]) => (typeof value === 'string' ? apply(value) : null));
const ofTexts = (count: number, apply: (...texts: string[]) => Value): ExpressionFunction =>
  taking(count, count, (values, name) => apply(...values.map((_, i) => textAt(values, i, name))));
const ofDate = (apply: (date: Date) => number): ExpressionFunction => taking(1, 1, ([value]) => {
  const date = toNumber(value)! >= 0 ? dateOf(value!) : undefined;
  return date === undefined ? null : apply(date);
});
const roundedTo = (seconds: number): ExpressionFunction => ofDate((date) => Math.floor(date.getTime() / 1000 / seconds) * seconds);

export const functions: ReadonlyMap<string, ExpressionFunction> = new Map(Object.entries({
  abs: ofNumber(Math.abs),
  ceil: ofNumber(Math.ceil),
  floor: ofNumber(Math.floor),
  exp: ofNumber(Math.exp),
  log: ofNumber(Math.log),
  log2: ofNumber(Math.log2),
  sqrt: ofNumber(Math.sqrt),
  lower: ofText(lowerCase),
  upper: ofText(upperCase),
  strlen: ofTexts(1, (text) => text.length),
  startswith: ofTexts(2, (text, start) => Number(text.startsWith(start))),
  contains: ofTexts(2, occurrences),
  substr: taking(3, 3, substring),
  format: taking(1, Infinity, format),
  split: taking(1, 3, split),
  to_str: taking(1, 1, ([value]) => toText(value!)),
  to_number: taking(1, 1, ([value]) => toNumber(value) ?? fail(`to_number: cannot convert string '${toText(value!).slice(0, 128)}'`)),
  minute: roundedTo(60),
  hour: roundedTo(3600),
  day: roundedTo(86_400),
  month: ofDate((date) => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000),
  year: ofDate((date) => date.getUTCFullYear()),
  monthofyear: ofDate((date) => date.getUTCMonth()),
  dayofmonth: ofDate((date) => date.getUTCDate()),
  dayofweek: ofDate((date) => date.getUTCDay()),
  dayofyear: ofDate(dayOfYear),
  timefmt: taking(1, 2, (values, name) => {
    const [date, layout] = [dateOf(values[0]!), values.length === 1 ? '%FT%TZ' : timeFormat(textAt(values, 1, name))];
    return date === undefined || layout === '' ? null : printTime(date, layout);
  }),
  parsetime: ofTexts(2, (text, layout) => parseTime(text, timeFormat(layout))),
  geodistance: taking(2, 4, geoDistance),
}));

function textAt(values: readonly Value[], i: number, name: string): string {
  const value = values[i];
  return typeof value === 'string' ? value : fail(`Invalid type for argument ${i} in function '${name}': expected a string`);
}

/** Occurrences may overlap. */
function occurrences(text: string, part: string): number {
  if (part === '') return text.length + 1;
  let count = 0;
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) {
    if (++count * part.length > text.length + computedStringBytesMax) fail('contains: too many overlapping matches');
  }
  return count;
}

/** A negative offset counts from the end, and a negative length leaves so many bytes out. */
function substring(values: readonly Value[], name: string): string {
  const text = textAt(values, 0, name);
  const [offset, length] = [1, 2].map((i) =>
    (typeof values[i] === 'number' ? Math.trunc(values[i]) : fail(`Invalid type for argument ${i} in function '${name}': expected a number`))) as [number, number];
  const start = offset < 0 ? text.length + offset : offset;
  return start < 0 ? '' : copyOf(text, start, Math.max(start, length < 0 ? text.length + length : start + length));
}

function format(values: readonly Value[], name: string): string {
  const layout = textAt(values, 0, name);
  let [used, bytes] = [0, layout.length];
  return layout.replaceAll(/%([^]?)/g, (_, letter: string) => {
    if (letter === '%') return letter;
    if (letter === '') fail('Bad format string!');
    if (++used === values.length) fail('Not enough arguments for format');
    if (letter !== 's') fail('Unknown format specifier passed');
    const text = values[used] === null ? '(null)' : toText(values[used]!);
    if ((bytes += text.length) > computedStringBytesMax) fail(`format: the result is longer than ${computedStringBytesMax} bytes`);
    return text;
  });
}

/** Splits at any of the separators, strips any of the other characters from both ends of each part, and drops empty parts. */
function split(values: readonly Value[], name: string): string[] {
  const [text, separators = ',', stripped = ' '] = values.map((_, i) => textAt(values, i, name)) as [string, string?, string?];
  const [ends, strips] = [new Set(separators), new Set(stripped)];
  const parts: string[] = [];
  for (let at = 0; at < text.length && parts.length < splitPartsMax; at++) {
    let start = at;
    while (at < text.length && !ends.has(text[at]!)) at++;
    let end = at;
    while (start < end && strips.has(text[start]!)) start++;
    while (start < end && strips.has(text[end - 1]!)) end--;
    if (start < end) parts.push(copyOf(text, start, end));
  }
  return parts;
}

/** Each point is two numbers, or one string with a comma. The result is in meters. */
function geoDistance(values: readonly Value[]): number {
  const numbers = values.flatMap((value): Value[] => (typeof value === 'string' ? value.split(/, ?| /, 3) : [value])).map((value) => toNumber(value) ?? NaN);
  return numbers.length === 4 ? Math.round(distanceMeters(...numbers as [number, number, number, number]) * 100) / 100 : NaN;
}

/** A slice would keep the whole text alive, which the limit of memory does not count. */
function copyOf(text: string, start: number, end: number): string {
  return Buffer.from(text.slice(start, end), 'latin1').toString('latin1');
}

function dateOf(value: Value): Date | undefined {
  const date = new Date(Math.trunc(toNumber(value) ?? NaN) * 1000);
  return Number.isNaN(date.getTime()) ? undefined : date;
}

function timeFormat(layout: string): string {
  return layout.length > timeFormatBytesMax ? fail(`A time format is longer than ${timeFormatBytesMax} bytes`) : layout;
}

function fail(text: string): never {
  throw new SearchError(text);
}
