/**
 * The library `struct`: values in the layout of C structures. A format is a row of options:
 *
 *   > < =    big, little, this host's byte order        !n   alignment of at most n bytes, 8 without n
 *   b B h H i I l L T   integers, signed and unsigned   f d  floating point   x  a byte of padding
 *   s        text with a zero at its end                cn   n bytes; c0 all of them, or as many as the last number said
 */
import { badArgument, numberArgument, optionalInteger, textArgument } from '../arguments.ts';
import { charge, countSteps } from '../countdown.ts';
import { fault } from '../lua-error.ts';
import { giving } from '../result-kinds.ts';
import type { LuaTable } from '../table.ts';
import type { LuaFunction, LuaValue } from '../value.ts';
import { tableWith } from './library.ts';

const integerBytesMax = 32;
const usualAlignment = 8;
const sizes: Readonly<Record<string, number>> = { b: 1, B: 1, h: 2, H: 2, l: 8, L: 8, T: 8, f: 4, d: 8, x: 1 };

interface Field {
  readonly letter: string;
  readonly size: number;
  /** The number of bytes that are skipped before the field. */
  readonly padding: number;
  readonly isLittle: boolean;
}

/** Walks through a format. */
class Format {
  readonly #text: string;
  #at = 0;
  #isLittle = true;
  #alignment = 1;

  constructor(text: string) {
    countSteps(text.length);
    this.#text = text;
  }

  /** Returns the next field, which has `offset` bytes before it. */
  next(offset: number): Field | undefined {
    while (this.#at < this.#text.length) {
      const letter = this.#text[this.#at++]!;
      if (!this.#isControl(letter)) {
        const size = this.#sizeOf(letter);
        return { letter, size, padding: this.#padding(letter, size, offset), isLittle: this.#isLittle };
      }
    }
    return undefined;
  }

  #isControl(letter: string): boolean {
    if (letter === '>') this.#isLittle = false;
    else if (letter === '<' || letter === '=') this.#isLittle = true;
    else if (letter === '!') this.#alignment = this.#alignmentOf(this.#number(usualAlignment));
    else return letter === ' ';
    return true;
  }

  #alignmentOf(bytes: number): number {
    if (bytes === 0 || (bytes & (bytes - 1)) !== 0) throw fault(`alignment ${bytes} is not a power of 2`);
    return bytes;
  }

  #sizeOf(letter: string): number {
    if (letter === 'c') return this.#number(1);
    if (letter !== 'i' && letter !== 'I') return sizes[letter] ?? 0;
    const size = this.#number(4);
    if (size > integerBytesMax) throw fault(`integral size ${size} is larger than limit of ${integerBytesMax}`);
    return size;
  }

  #padding(letter: string, size: number, offset: number): number {
    if (size === 0 || letter === 'c') return 0;
    const alignment = Math.min(size, this.#alignment);
    return alignment > 1 ? (alignment - (offset & (alignment - 1))) & (alignment - 1) : 0;
  }

  #number(fallback: number): number {
    const digits = /^\d+/.exec(this.#text.slice(this.#at, this.#at + 12))?.[0];
    if (digits === undefined) return fallback;
    this.#at += digits.length;
    if (Number(digits) > 2 ** 31 - 1) throw fault('integral size overflow');
    return Number(digits);
  }
}

const pack: LuaFunction = (...args) => {
  const format = new Format(textArgument(args[0], 1, 'pack', args.length));
  let text = '';
  let argument = 1;
  for (let field = format.next(0); field !== undefined; field = format.next(text.length)) {
    text += '\0'.repeat(field.padding);
    if (field.letter === 'x') {
      text += '\0';
      continue;
    }
    text += packed(field, args[argument++], argument);
    charge(field.size);
  }
  return text;
};

function packed({ letter, size, isLittle }: Field, value: LuaValue, i: number): string {
  if (letter === 's' || letter === 'c') {
    const text = textArgument(value, i, 'pack', i);
    if (letter === 's') return `${text}\0`;
    if (text.length < size) throw badArgument(i + 1, 'pack', 'string too short');
    return size === 0 ? text : text.slice(0, size);
  }
  if (!/[bBhHiIlLTfd]/.test(letter)) throw fault(`invalid format option '${letter}'`);
  const number = numberArgument(value, i, 'pack', i);
  const bytes = letter === 'f' || letter === 'd' ? doubleBytes(number, size) : integerBytes(number, size);
  return (isLittle ? bytes : Buffer.from(bytes.toReversed())).toString('latin1');
}

/** Returns the bytes of a float or a double, the lowest first. */
function doubleBytes(value: number, size: number): Buffer {
  const bytes = Buffer.alloc(size);
  if (size === 4) bytes.writeFloatLE(value);
  else bytes.writeDoubleLE(value);
  return bytes;
}

function integerBytes(value: number, size: number): Buffer {
  const bytes = Buffer.alloc(size);
  let rest = BigInt.asUintN(64, BigInt(Number.isFinite(value) ? Math.trunc(value) : 0));
  for (let i = 0; i < size; i++, rest >>= 8n) bytes[i] = Number(rest & 0xffn);
  return bytes;
}

/** Returns the values, and behind them where the next one would begin. */
const unpack: LuaFunction = function unpack(formatText, data, from) {
  const format = new Format(textArgument(formatText, 1, 'unpack', arguments.length));
  const text = textArgument(data, 2, 'unpack', arguments.length);
  let at = optionalInteger(from, 1, 3, 'unpack') - 1;
  if (at < 0) throw badArgument(3, 'unpack', 'offset must be 1 or greater');
  const values: LuaValue[] = [];
  for (let field = format.next(at); field !== undefined; field = format.next(at)) {
    at += field.padding;
    let { size } = field;
    if (field.letter === 'c' && size === 0) size = previousSize(values);
    if (at + size > text.length) throw badArgument(2, 'unpack', 'data string too short');
    if (field.letter === 's') {
      size = text.indexOf('\0', at) - at + 1;
      if (size <= 0) throw fault('unfinished string in data');
      values.push(text.slice(at, at + size - 1));
    } else if (field.letter !== 'x') {
      values.push(unpacked(field, text.slice(at, at + size)));
    }
    at += size;
  }
  return [...values, at + 1];
};

function previousSize(values: LuaValue[]): number {
  const size = values.pop();
  if (typeof size !== 'number' || size < 0) throw fault("format 'c0' needs a previous size");
  return size;
}

function unpacked({ letter, size, isLittle }: Field, text: string): LuaValue {
  if (letter === 'c') return text;
  if (!/[bBhHiIlLTfd]/.test(letter)) throw fault(`invalid format option '${letter}'`);
  const bytes = Buffer.from(text, 'latin1');
  if (!isLittle) bytes.reverse();
  if (letter === 'f') return bytes.readFloatLE();
  if (letter === 'd') return bytes.readDoubleLE();
  let value = 0n;
  for (let i = Math.min(size, 8) - 1; i >= 0; i--) value = (value << 8n) | BigInt(bytes[i]!);
  const isSigned = letter === letter.toLowerCase();
  return Number(isSigned ? BigInt.asIntN(Math.min(size, 8) * 8, value) : value);
}

const size: LuaFunction = function size(formatText) {
  const format = new Format(textArgument(formatText, 1, 'size', arguments.length));
  let bytes = 0;
  for (let field = format.next(0); field !== undefined; field = format.next(bytes)) {
    if (field.letter === 's' || (field.letter === 'c' && field.size === 0)) {
      throw badArgument(1, 'size', `option '${field.letter === 's' ? 's' : 'c0'}' has no fixed size`);
    }
    bytes += field.padding + field.size;
  }
  return bytes;
};

export function structLibrary(): LuaTable {
  return tableWith({ pack: giving('string', pack), unpack, size: giving('number', size) });
}
