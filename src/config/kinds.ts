/**
 * The kinds of options with a single value. The texts of errors are exactly those of Redis.
 *
 * Whole numbers are read as 64-bit integers and then kept as JavaScript numbers, so above 2^53 a value becomes the nearest
 * double. The units of memory k, m and g are powers of 1000, and kb, mb and gb are powers of 1024, in any letter case.
 */
import { parseMemorySize } from '../base/memory-size.ts';
import { defineOption, OptionError } from './option.ts';
import type { Option, Traits } from './option.ts';
import { quoteWord } from '../base/words.ts';

export const int32Max = 2 ** 31 - 1;
export const int32Min = -(2 ** 31);
export const uint32Max = 2 ** 32 - 1;
export const int64Max = 2n ** 63n - 1n;
export const uint64Max = 2n ** 64n - 1n;

type Bound = number | bigint;

export function yesNo(fallback: boolean, traits: Traits<boolean> = {}): Option<boolean> {
  return defineOption({
    fallback,
    domain: 'yes or no',
    kind: { type: 'bool' },
    parse: ([word]) => parseYesNo(word!),
    format: (value) => (value ? 'yes' : 'no'),
  }, traits);
}

/** An option that is yes or no in Redis, and has further names in Valkey. */
export function yesNoOr<const Name extends string>(
  fallback: boolean, names: readonly Name[], traits: Traits<boolean | NoInfer<Name>> = {},
): Option<boolean | Name> {
  return defineOption<boolean | Name>({
    fallback,
    domain: ['yes', 'no', ...names].join(', '),
    kind: { type: 'enum', values: ['yes', 'no', ...names] },
    parse: ([word]) => names.find((name) => name === word!.toLowerCase()) ?? parseYesNo(word!),
    format: (value) => (typeof value === 'string' ? value : value ? 'yes' : 'no'),
  }, traits);
}

export function integer(
  fallback: number, min: Bound, max: Bound, traits: Traits<number> = {},
): Option<number> {
  return defineOption({
    fallback,
    domain: rangeText(min, max, String),
    kind: { type: 'numeric', range: [min, max] },
    parse: ([word]) => within(parseInt64(word!), min, max),
    format: (value) => wholeText(value, max),
  }, traits);
}

/** An amount of memory, in bytes. */
export function memory(fallback: number, min: Bound, max: Bound, traits: Traits<number> = {}): Option<number> {
  return defineOption({
    fallback,
    domain: `memory, ${rangeText(min, max, (bytes) => memoryText(Number(bytes)))}`,
    kind: { type: 'numeric', range: [min, max] },
    parse: ([word]) => {
      const bytes = parseMemorySize(word!);
      if (bytes === undefined) throw new OptionError('argument must be a memory value');
      return within(bytes, min, max);
    },
    format: (value) => wholeText(value, max),
    fileText: memoryText,
  }, traits);
}

/** An amount of memory, or -1 for no limit. */
export function memoryOrNone(fallback: number, traits: Traits<number> = {}): Option<number> {
  return defineOption({
    fallback,
    domain: 'memory, or -1',
    kind: { type: 'numeric', range: [-1, int64Max] },
    parse: ([word]) => within(parseMemorySize(word!) ?? parseInt64(word!), -1, int64Max),
    format: (value) => wholeText(value, int64Max),
  }, traits);
}

export interface MemoryOrPercent {
  readonly unit: 'bytes' | 'percent';
  readonly amount: number;
}

export function memoryOrPercent(traits: Traits<MemoryOrPercent> = {}): Option<MemoryOrPercent> {
  return defineOption<MemoryOrPercent>({
    fallback: { unit: 'bytes', amount: 0 },
    domain: 'memory, or 0% to 100%',
    kind: { type: 'numeric', range: [-100, int64Max] },
    parse: ([word]) => {
      const bytes = parseMemorySize(word!);
      if (bytes !== undefined) return { unit: 'bytes', amount: within(bytes, -100, int64Max) };
      const percent = /^(0|[1-9]\d{0,17})%$/.exec(word!);
      if (percent === null) throw new OptionError('argument must be a memory or percent value');
      const amount = Number(percent[1]);
      if (amount > 100) throw new OptionError('percentage argument must be less or equal to 100');
      return { unit: amount === 0 ? 'bytes' : 'percent', amount };
    },
    format: ({ unit, amount }) => `${wholeText(amount, int64Max)}${unit === 'percent' ? '%' : ''}`,
    fileText: ({ unit, amount }) => (unit === 'percent' ? `${amount}%` : memoryText(amount)),
  }, traits);
}

/** File permissions, written in octal. */
export function octal(fallback: number, min: number, max: number, traits: Traits<number> = {}): Option<number> {
  return defineOption({
    fallback,
    domain: `${min.toString(8)} to ${max.toString(8)}, octal`,
    kind: { type: 'numeric', range: [min, max] },
    parse: ([word]) => {
      const digits = /^\s*([+-]?)([0-7]{0,20})$/.exec(word!);
      if (digits === null) throw new OptionError("argument couldn't be parsed as an octal number");
      const value = Number.parseInt(`${digits[1]}${digits[2] || '0'}`, 8);
      if (value < min || value > max) {
        throw new OptionError(`argument must be between ${min.toString(8)} and ${max.toString(8)} inclusive`);
      }
      return value;
    },
    format: (value) => value.toString(8),
  }, traits);
}

export function text(fallback: string, traits: Traits<string> = {}): Option<string> {
  return defineOption({
    fallback,
    domain: 'text',
    kind: { type: 'string' },
    parse: ([word]) => word!,
    format: (value) => value,
    fileText: quoteWord,
  }, traits);
}

/** One of several names, in any letter case. `synonyms` maps some of the accepted names to the names that the value gets. */
export function oneOf<const Name extends string>(
  fallback: NoInfer<Name>, names: readonly Name[], traits: Traits<NoInfer<Name>> = {}, synonyms: Record<string, Name> = {},
): Option<Name> {
  return defineOption<Name>({
    fallback,
    domain: names.join(', '),
    kind: { type: 'enum', values: names },
    parse: ([word]) => {
      const wanted = word!.toLowerCase();
      const name = names.find((candidate) => candidate.toLowerCase() === wanted);
      if (name === undefined) throw unknownName(names);
      return synonyms[name] ?? name;
    },
    format: (value) => value,
  }, traits);
}

export function unknownName(names: readonly string[]): OptionError {
  return new OptionError(`argument(s) must be one of the following: ${names.join(', ')}`);
}

/** Returns the bytes as text, with the largest unit that divides them: `1gb`, `100mb`, `1001`. */
export function memoryText(bytes: number): string {
  for (const [name, size] of [['gb', 2 ** 30], ['mb', 2 ** 20], ['kb', 2 ** 10]] as const) {
    if (bytes !== 0 && bytes % size === 0) return `${bytes / size}${name}`;
  }
  return wholeText(bytes, uint64Max);
}

function parseYesNo(word: string): boolean {
  const answer = word.toLowerCase();
  if (answer !== 'yes' && answer !== 'no') throw new OptionError("argument must be 'yes' or 'no'");
  return answer === 'yes';
}

function parseInt64(word: string): bigint {
  const value = /^(0|-?[1-9]\d{0,18})$/.test(word) ? BigInt(word) : undefined;
  if (value === undefined || value > int64Max || value < -int64Max - 1n) {
    throw new OptionError("argument couldn't be parsed into an integer");
  }
  return value;
}

function within(value: bigint, min: Bound, max: Bound): number {
  if (value < min || value > max) throw new OptionError(`argument must be between ${min} and ${max} inclusive`);
  return Number(value);
}

/** Describes the range. A bound that only comes from the size of integers is not mentioned. */
function rangeText(min: Bound, max: Bound, show: (bound: Bound) => string): string {
  return max >= int64Max ? `${show(min)} or more` : `${show(min)} to ${show(max)}`;
}

/** Returns the whole number as text. The double may have been rounded up beyond the bound, which is then returned instead. */
function wholeText(value: number, max: Bound): string {
  const exact = BigInt(value);
  return String(exact > max ? max : exact);
}
