/** Reads MessagePack. */
import { charge, countdown, look } from '../countdown.ts';
import { noFieldNames } from '../field-names.ts';
import { fault } from '../lua-error.ts';
import { LuaTable } from '../table.ts';
import { codeAt } from '../text-bytes.ts';
import type { LuaValue } from '../value.ts';

/** The memory that a value takes, roughly. */
const bytesPerValue = 32;
const depthMax = 1000;
/** The code of a string of at most 31 bytes has its length. */
const shortString = 0xa0;
const shortStringMax = 31;
/** The bytes of the number in hand. */
const numberBytes = new Uint8Array(8);
const view = new DataView(numberBytes.buffer);

export class MessageReader {
  /** Without a live instance, each full garbage collection would discard the optimized code that uses this class. */
  static readonly kept: MessageReader = new MessageReader('', 0);
  readonly #text: string;
  at: number;
  #depth = 0;

  constructor(text: string, offset: number) {
    this.#text = text;
    this.at = offset;
  }

  get isAtEnd(): boolean {
    return this.at >= this.#text.length;
  }

  read(): LuaValue {
    if (--countdown[0]! < 0) look();
    const code = codeAt(this.#text, this.#take(1));
    if (code < 0x80) return code;
    if (code >= 0xe0) return code - 0x100;
    if (code < 0x90) return this.#map(code & 15);
    if (code < 0xa0) return this.#list(code & 15);
    if (code < 0xc0) return this.#string(code & 31);
    switch (code) {
      case 0xc0: return undefined;
      case 0xc2: return false;
      case 0xc3: return true;
      case 0xca: return this.#number(4).getFloat32(0);
      case 0xcb: return this.#number(8).getFloat64(0);
      case 0xcc: case 0xcd: case 0xce: return this.#unsigned(1 << (code - 0xcc));
      case 0xd0: return this.#number(1).getInt8(0);
      case 0xd1: return this.#number(2).getInt16(0);
      case 0xd2: return this.#number(4).getInt32(0);
      // The library takes the longest numbers without a sign for ones with a sign.
      case 0xcf: case 0xd3: return Number(this.#number(8).getBigInt64(0));
      case 0xd9: case 0xda: case 0xdb: return this.#string(this.#unsigned(1 << (code - 0xd9)));
      case 0xdc: case 0xdd: return this.#list(this.#unsigned(2 << (code - 0xdc)));
      case 0xde: case 0xdf: return this.#map(this.#unsigned(2 << (code - 0xde)));
      default: throw fault('Bad data format in input.');
    }
  }

  /** Skips so many bytes and returns where they begin. */
  #take(bytes: number): number {
    const { at } = this;
    if (at + bytes > this.#text.length) throw fault('Missing bytes in input.');
    this.at += bytes;
    return at;
  }

  #unsigned(size: number): number {
    const at = this.#take(size);
    let value = 0;
    for (let i = 0; i < size; i++) value = value * 256 + codeAt(this.#text, at + i);
    return value;
  }

  /** Takes the bytes of a number. */
  #number(size: number): DataView {
    const at = this.#take(size);
    for (let i = 0; i < size; i++) numberBytes[i] = codeAt(this.#text, at + i);
    return view;
  }

  #string(length: number): string {
    const at = this.#take(length);
    charge(length);
    return this.#text.slice(at, at + length);
  }

  #list(length: number): LuaTable {
    this.#enter();
    const values: LuaValue[] = [];
    for (let i = 0; i < length; i++) values.push(this.read());
    this.#depth--;
    return LuaTable.grownFrom(values);
  }

  /** Reads a map as a record while its keys are names that come once each. */
  #map(length: number): LuaTable {
    this.#enter();
    let names = noFieldNames();
    const values: LuaValue[] = [];
    for (let i = 0; i < length; i++) {
      const key = this.#key(names.likelyName);
      const value = this.read();
      charge(bytesPerValue);
      const more = typeof key === 'string' ? names.followedBy(key, value !== undefined) : undefined;
      if (more === undefined) return this.#mixed(LuaTable.ofFields(names, values), key, value, length - i - 1);
      names = more;
      values.push(value);
    }
    this.#depth--;
    return LuaTable.ofFields(names, values);
  }

  /** Adds a field to a map that is no record, and the `left` ones behind it. */
  #mixed(table: LuaTable, firstKey: LuaValue, firstValue: LuaValue, left: number): LuaTable {
    setField(table, firstKey, firstValue);
    for (let i = 0; i < left; i++) {
      const key = this.read();
      setField(table, key, this.read());
      charge(bytesPerValue);
    }
    this.#depth--;
    return table;
  }

  /** Reads a key, which is compared with `likely` first. */
  #key(likely: string): LuaValue {
    const text = this.#text;
    const { length } = likely;
    const from = this.at + 1;
    if (length === 0 || length > shortStringMax || codeAt(text, this.at) !== shortString + length) return this.read();
    for (let i = 0; i < length; i++) if (codeAt(text, from + i) !== codeAt(likely, i)) return this.read();
    this.at = from + length;
    return likely;
  }

  #enter(): void {
    if (++this.#depth > depthMax) throw fault('Bad data format in input.');
  }
}

function setField(table: LuaTable, key: LuaValue, value: LuaValue): void {
  if (key === undefined || Number.isNaN(key)) throw fault(`table index is ${key === undefined ? 'nil' : 'NaN'}`);
  table.set(key, value);
}
