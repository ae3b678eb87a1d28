/** Makes Lua values of the reply that a command has written. */
import { assert } from '../base/assert.ts';
import { tableWith } from '../lua/libraries/library.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaValue } from '../lua/value.ts';
import { errorTable } from './error-table.ts';
import { textOfBytes } from '../lua/text-bytes.ts';

const type = (character: string): number => character.charCodeAt(0);
const ARRAY = type('*');
const BIG_NUMBER = type('(');
const BOOLEAN = type('#');
const BULK = type('$');
const DOUBLE = type(',');
const INTEGER = type(':');
const MAP = type('%');
/** The type of an error, and the sign of a negative number. */
const MINUS = type('-');
const NULL = type('_');
const SET = type('~');
const SIMPLE = type('+');
const VERBATIM = type('=');
const CR = 0x0d;
const DIGIT_ZERO = 0x30;

export class ReplyReader {
  #bytes: Uint8Array = new Uint8Array(0);
  #at = 0;

  /** Returns the value of the reply that begins at `at`. */
  read(bytes: Uint8Array, at: number): LuaValue {
    this.#bytes = bytes;
    this.#at = at;
    return this.#value();
  }

  #value(): LuaValue {
    switch (this.#bytes[this.#at++]) {
      case BULK: return this.#bulk(this.#integer());
      case INTEGER: return this.#integer();
      case SIMPLE: return LuaTable.ofNames(new Map().set('ok', this.#line()));
      case MINUS: return errorTable(this.#line());
      case ARRAY: return this.#array(this.#integer());
      case NULL: {
        this.#line();
        return undefined;
      }
      case BOOLEAN: return this.#line() === 't';
      case DOUBLE: return tableWith({ double: numberOf(this.#line()) });
      case BIG_NUMBER: return tableWith({ big_number: this.#line() });
      case VERBATIM: {
        const text = this.#bulk(this.#integer()) as string;
        return tableWith({ verbatim_string: tableWith({ format: text.slice(0, 3), string: text.slice(4) }) });
      }
      case MAP: return tableWith({ map: this.#pairs(this.#integer(), () => this.#value()) });
      case SET: return tableWith({ set: this.#pairs(this.#integer(), () => true) });
      default: assert(false, 'commands answer with what this reads');
    }
  }

  /** Reads an integer, as the double that is nearest to it. */
  #integer(): number {
    const bytes = this.#bytes;
    const isNegative = bytes[this.#at] === MINUS;
    if (isNegative) this.#at++;
    const from = this.#at;
    let value = 0;
    for (; bytes[this.#at] !== CR; this.#at++) value = value * 10 + (bytes[this.#at]! - DIGIT_ZERO);
    // Beyond 2^53, each step of the loop may have rounded.
    if (value > Number.MAX_SAFE_INTEGER) value = Number(textOfBytes(bytes, from, this.#at - from));
    this.#at += 2;
    return isNegative ? -value : value;
  }

  #line(): string {
    const from = this.#at;
    while (this.#bytes[this.#at] !== CR) this.#at++;
    this.#at += 2;
    return textOfBytes(this.#bytes, from, this.#at - 2 - from);
  }

  /** Reads a string of `length` bytes. The absent value is false in RESP2. */
  #bulk(length: number): string | false {
    if (length < 0) return false;
    const from = this.#at;
    this.#at += length + 2;
    return textOfBytes(this.#bytes, from, length);
  }

  #array(length: number): LuaValue {
    if (length < 0) return false;
    const values: LuaValue[] = [];
    let hasNil = false;
    for (let i = 0; i < length; i++) {
      const value = this.#value();
      hasNil ||= value === undefined;
      values.push(value);
    }
    return hasNil ? LuaTable.grownFrom(values) : LuaTable.grown(values);
  }

  #pairs(count: number, valueOf: () => LuaValue): LuaTable {
    const table = new LuaTable();
    for (let i = 0; i < count; i++) {
      const key = this.#value();
      const value = valueOf();
      if (key !== undefined) table.set(key, value);
    }
    return table;
  }
}

function numberOf(text: string): number {
  return text === 'inf' ? Infinity : text === '-inf' ? -Infinity : Number(text);
}
