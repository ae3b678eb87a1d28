/** Reads JSON. Errors name what was found in place of what was expected, as those of the library cjson do. */
import { charge, countdown, look } from '../countdown.ts';
import { noFieldNames } from '../field-names.ts';
import { fault, type LuaError } from '../lua-error.ts';
import { parseNumber } from '../number-text.ts';
import { fitFor } from '../long-key-map.ts';
import { LuaTable } from '../table.ts';
import { putText } from '../text-bytes.ts';
import type { LuaValue, Userdata } from '../value.ts';
import type { JsonOptions } from './json-options.ts';

const [tab, lineFeed, carriageReturn, space, quote, backslash, zero, minus, point] = [9, 10, 13, 32, 34, 92, 48, 45, 46];
const [comma, colon, arrayBegin, arrayEnd, objectBegin, objectEnd] = [44, 58, 91, 93, 123, 125];
const numeral = /[+-]?(?:0x[\da-f]+\.?[\da-f]*(?:p[+-]?\d+)?|\d+\.?\d*(?:e[+-]?\d+)?|inf(?:inity)?|nan)/iy;
/** Matches numbers that C reads and JSON does not have. */
const invalidNumeral = /^\+|^-?0[\dx]|[in]/i;
const symbols: Readonly<Record<string, string>> = {
  '{': 'T_OBJ_BEGIN', '}': 'T_OBJ_END', '[': 'T_ARR_BEGIN', ']': 'T_ARR_END', ':': 'T_COLON', ',': 'T_COMMA', '\0': 'T_END',
};
const escapes: Readonly<Record<string, string>> = { '"': '"', '\\': '\\', '/': '/', b: '\b', t: '\t', n: '\n', f: '\f', r: '\r' };
/** Doubles hold integers and powers of ten of so many digits exactly, so that the quotient of two is the nearest double. */
const exactDigits = 15;
const powersOfTen = Float64Array.from({ length: exactDigits + 1 }, (_, i) => 10 ** i);
/** The short texts that were read last. Most come again and again, and a known one needs no new text. */
const knownTexts = Array.from({ length: 256 }, () => '');
const knownMax = 12;
/** The memory that a value takes, roughly. */
const bytesPerValue = 32;
const firstBytes = 4096;
/** A buffer that has grown further is given back. */
const retainedBytes = 1024 * 1024;

export class JsonDecoder {
  readonly #options: JsonOptions;
  readonly #null: Userdata;
  #text = '';
  /** The bytes of the text and a zero. They are read faster than characters. */
  #bytes = new Uint8Array(firstBytes);
  #at = 0;
  #depth = 0;
  /** The values of all tables that are not complete yet. */
  #values: LuaValue[] = [];
  #valueCount = 0;

  constructor(options: JsonOptions, nothing: Userdata) {
    this.#options = options;
    this.#null = nothing;
  }

  decode(text: string): LuaValue {
    const { length } = text;
    if (length >= this.#bytes.length) {
      charge(length);
      this.#bytes = new Uint8Array(length + 1);
    }
    putText(this.#bytes, 0, text);
    this.#bytes[length] = 0;
    if (length > 1 && (this.#bytes[0] === 0 || this.#bytes[1] === 0)) throw fault('JSON parser does not support UTF-16 or UTF-32');
    this.#text = text;
    this.#at = this.#depth = this.#valueCount = 0;
    this.#values = [];
    try {
      const value = this.#value();
      if (this.#next() !== 0) this.#fail('the end');
      return value;
    } finally {
      this.#text = '';
      this.#values = [];
      if (this.#bytes.length > retainedBytes) this.#bytes = new Uint8Array(firstBytes);
    }
  }

  #value(): LuaValue {
    if (--countdown[0]! < 0) look();
    const byte = this.#next();
    if (byte === quote) return this.#string('value');
    if (byte === objectBegin) return this.#object();
    if (byte === arrayBegin) return this.#array();
    if (byte === minus || (byte >= zero && byte < zero + 10)) return this.#number();
    return this.#word();
  }

  /** Skips blanks and returns the byte behind them. */
  #next(): number {
    const bytes = this.#bytes;
    let byte = bytes[this.#at]!;
    while (byte <= space && (byte === space || byte === lineFeed || byte === tab || byte === carriageReturn)) byte = bytes[++this.#at]!;
    return byte;
  }

  #enter(): void {
    if (++this.#depth > this.#options.decodeDepthMax) {
      throw fault(`Found too many nested data structures (${this.#depth}) at character ${this.#at + 1}`);
    }
    this.#at++;
  }

  #object(): LuaTable {
    this.#enter();
    const from = this.#valueCount;
    let names = noFieldNames();
    let fields: Map<LuaValue, LuaValue> | undefined;
    if (this.#next() !== objectEnd) {
      for (;;) {
        if (this.#next() !== quote) this.#fail('object key string');
        const name = this.#name(names.likelyName);
        if (this.#next() !== colon) this.#fail('colon');
        this.#at++;
        const value = this.#value();
        charge(bytesPerValue);
        const more = fields === undefined ? names.followedBy(name) : undefined;
        if (more === undefined) {
          fields = fitFor<LuaValue, LuaValue>(fields ?? names.mapOf(this.#take(from)), name).set(name, value);
        } else {
          names = more;
          this.#values[this.#valueCount++] = value;
        }
        const byte = this.#next();
        if (byte === objectEnd) break;
        if (byte !== comma) this.#fail('comma or object end');
        this.#at++;
      }
    }
    this.#at++;
    this.#depth--;
    return fields === undefined ? LuaTable.ofFields(names, this.#take(from)) : LuaTable.ofNames(fields);
  }

  #array(): LuaTable {
    this.#enter();
    const from = this.#valueCount;
    if (this.#next() !== arrayEnd) {
      for (;;) {
        const value = this.#value();
        this.#values[this.#valueCount++] = value;
        charge(bytesPerValue);
        const byte = this.#next();
        if (byte === arrayEnd) break;
        if (byte !== comma) this.#fail('comma or array end');
        this.#at++;
      }
    }
    this.#at++;
    this.#depth--;
    const table = LuaTable.grown(this.#take(from));
    if (this.#options.marksArrays) table.metatable = this.#options.arrayMetatable;
    return table;
  }

  /** Removes the values from number `from` on, which belong to a table that is complete. */
  #take(from: number): LuaValue[] {
    const values = this.#values.slice(from, this.#valueCount);
    this.#valueCount = from;
    return values;
  }

  // Numbers and words.

  #number(): number {
    const bytes = this.#bytes;
    const start = this.#at;
    const isNegative = bytes[start] === minus;
    const from = isNegative ? start + 1 : start;
    let at = from;
    let value = 0;
    let digit = bytes[at]! - zero;
    while (digit >= 0 && digit <= 9) {
      value = value * 10 + digit;
      digit = bytes[++at]! - zero;
    }
    let digitCount = at - from;
    if (digitCount === 0 || (digitCount > 1 && bytes[from] === zero)) return this.#anyNumber('value');
    if (digit === point - zero) {
      const fraction = at + 1;
      digit = bytes[++at]! - zero;
      while (digit >= 0 && digit <= 9) {
        value = value * 10 + digit;
        digit = bytes[++at]! - zero;
      }
      if (at === fraction) return this.#anyNumber('value');
      digitCount += at - fraction;
      if (digitCount <= exactDigits) value /= powersOfTen[at - fraction]!;
    }
    // Any other character belongs to the number, or is an error.
    const byte = digit + zero;
    if (digitCount > exactDigits || (byte > space && byte !== comma && byte !== arrayEnd && byte !== objectEnd)) return this.#anyNumber('value');
    this.#at = at;
    return isNegative ? -value : value;
  }

  /** Reads a number in any of the ways that C knows. */
  #anyNumber(expected: string): number {
    numeral.lastIndex = this.#at;
    const digits = numeral.exec(this.#text)?.[0];
    if (digits === undefined || (invalidNumeral.test(digits) && !this.#options.decodesInvalid)) {
      throw this.#fault(expected, /[-+\d]/.test(this.#text[this.#at]!) ? 'invalid number' : 'invalid token');
    }
    this.#at += digits.length;
    return parseNumber(digits)!;
  }

  #word(): LuaValue {
    const at = this.#at;
    if (this.#text.startsWith('true', at)) {
      this.#at += 4;
      return true;
    }
    if (this.#text.startsWith('false', at)) {
      this.#at += 5;
      return false;
    }
    if (this.#text.startsWith('null', at)) {
      this.#at += 4;
      return this.#null;
    }
    if (String.fromCharCode(this.#bytes[at]!) in symbols) this.#fail('value');
    return this.#anyNumber('value');
  }

  // Strings.

  /** Reads a string, which is compared with `likely` first. */
  #name(likely: string): string {
    const bytes = this.#bytes;
    const from = this.#at + 1;
    const { length } = likely;
    let i = 0;
    while (i < length && bytes[from + i] === likely.charCodeAt(i)) i++;
    if (i < length || bytes[from + length] !== quote) return this.#string('object key string');
    this.#at = from + length + 1;
    return likely;
  }

  #string(expected: string): string {
    const bytes = this.#bytes;
    const from = this.#at + 1;
    let at = from;
    let byte = bytes[at]!;
    while (byte !== quote && byte !== backslash && byte !== 0) byte = bytes[++at]!;
    if (byte !== quote) return this.#escapedString(expected);
    this.#at = at + 1;
    return at - from > knownMax || at === from ? this.#text.slice(from, at) : this.#knownText(from, at);
  }

  #knownText(from: number, end: number): string {
    const bytes = this.#bytes;
    const length = end - from;
    const place = (length + bytes[from]! * 3 + bytes[end - 1]! * 5) & (knownTexts.length - 1);
    const known = knownTexts[place]!;
    let i = known.length === length ? 0 : -1;
    while (i >= 0 && i < length) i = known.charCodeAt(i) === bytes[from + i] ? i + 1 : -1;
    return i === length ? known : (knownTexts[place] = this.#text.slice(from, end));
  }

  #escapedString(expected: string): string {
    const text = this.#text;
    let value = '';
    let from = ++this.#at;
    for (;;) {
      let byte = this.#bytes[this.#at]!;
      while (byte !== quote && byte !== backslash && byte !== 0) byte = this.#bytes[++this.#at]!;
      value += text.slice(from, this.#at);
      if (byte === 0) throw this.#fault(expected, 'unexpected end of string');
      if (byte === quote) break;
      value += this.#escape(expected);
      from = this.#at;
    }
    this.#at++;
    return value;
  }

  /** Reads a backslash and the characters behind it, and returns what they stand for. */
  #escape(expected: string): string {
    const letter = this.#text.charAt(this.#at + 1);
    const escaped = letter === 'u' ? this.#unicode() : escapes[letter];
    if (escaped === undefined) throw this.#fault(expected, `invalid ${letter === 'u' ? 'unicode ' : ''}escape code`);
    this.#at += letter !== 'u' ? 2 : escaped.length === 4 ? 12 : 6;
    return escaped;
  }

  /** Returns the bytes of \uXXXX, or of two that make one character; undefined if they make none. */
  #unicode(): string | undefined {
    const code = this.#hex(this.#at);
    if (code === undefined || (code & 0xfc00) === 0xdc00) return undefined;
    if ((code & 0xfc00) !== 0xd800) return Buffer.from(String.fromCharCode(code)).toString('latin1');
    const low = this.#hex(this.#at + 6);
    return low === undefined || (low & 0xfc00) !== 0xdc00 ? undefined : Buffer.from(String.fromCharCode(code, low)).toString('latin1');
  }

  #hex(at: number): number | undefined {
    const digits = /^\\u([\da-f]{4})$/i.exec(this.#text.slice(at, at + 6))?.[1];
    return digits === undefined ? undefined : Number.parseInt(digits, 16);
  }

  // Errors.

  /** Throws the error that tells what is found in place of what was expected. A token that is wrong itself has its own error. */
  #fail(expected: string): never {
    const start = this.#at;
    const byte = this.#bytes[start]!;
    let found = symbols[String.fromCharCode(byte)];
    if (byte === quote) {
      this.#string(expected);
      found = 'T_STRING';
    } else if (found === undefined) {
      const word = /(null)|true|false/y;
      word.lastIndex = start;
      const match = word.exec(this.#text);
      if (match === null) this.#anyNumber(expected);
      found = match === null ? 'T_NUMBER' : match[1] === undefined ? 'T_BOOLEAN' : 'T_NULL';
    }
    this.#at = start;
    throw this.#fault(expected, found);
  }

  #fault(expected: string, found: string): LuaError {
    return fault(`Expected ${expected} but found ${found} at character ${this.#at + 1}`);
  }
}
