/** Writes MessagePack, each value in its shortest form. */
import { charge } from '../countdown.ts';
import { LuaTable } from '../table.ts';
import type { LuaValue } from '../value.ts';

/** Tables that are nested more deeply are written as nil. */
const depthMax = 16;
const firstBytes = 256;
/** The bits that x86 gives to a result that is no number. */
const notANumber = 0xfff8000000000000n;

export class MessageWriter {
  /** Without a live instance, each full garbage collection would discard the optimized code that uses this class. */
  static readonly kept: MessageWriter = new MessageWriter();
  #bytes = Buffer.allocUnsafe(firstBytes);
  #at = 0;
  #depth = 0;

  text(): string {
    return this.#bytes.toString('latin1', 0, this.#at);
  }

  write(value: LuaValue): void {
    if (typeof value === 'string') this.#string(value);
    else if (typeof value === 'number') this.#number(value);
    else if (typeof value === 'boolean') this.#byte(value ? 0xc3 : 0xc2);
    else if (value instanceof LuaTable && this.#depth < depthMax) this.#table(value);
    else this.#byte(0xc0);
  }

  #table(table: LuaTable): void {
    this.#depth++;
    const entries: LuaValue[] = [];
    for (const [index, value] of table.array.entries()) if (value !== undefined) entries.push(index + 1, value);
    for (const key of table.otherKeys) if (table.get(key) !== undefined) entries.push(key, table.get(key));
    const count = entries.length / 2;
    if (isList(entries)) {
      this.#head(count, 0x90, 15, [0, 0xdc, 0xdd]);
      for (let i = 1; i <= count; i++) this.write(table.get(i));
    } else {
      this.#head(count, 0x80, 15, [0, 0xde, 0xdf]);
      for (const each of entries) this.write(each);
    }
    this.#depth--;
  }

  #string(text: string): void {
    this.#head(text.length, 0xa0, 31, [0xd9, 0xda, 0xdb]);
    this.#room(text.length);
    this.#at += this.#bytes.write(text, this.#at, 'latin1');
  }

  /** Writes a length: up to `shortMax` in the first byte itself, else in one, two or four bytes behind their code. A code of 0 does not exist. */
  #head(length: number, short: number, shortMax: number, [one, two, four]: readonly [number, number, number]): void {
    if (length <= shortMax) return this.#byte(short | length);
    if (length <= 0xff && one !== 0) return this.#integer(one, 1, BigInt(length));
    return length <= 0xffff ? this.#integer(two, 2, BigInt(length)) : this.#integer(four, 4, BigInt(length));
  }

  #number(value: number): void {
    if (!Number.isInteger(value) || value >= 2 ** 63 || value < -(2 ** 63)) return this.#double(value);
    if (value >= 0 ? value < 0x80 : value >= -32) return this.#byte(value & 0xff);
    const power = value >= 0
      ? (value <= 0xff ? 0 : value <= 0xffff ? 1 : value <= 0xffffffff ? 2 : 3)
      : (value >= -0x80 ? 0 : value >= -0x8000 ? 1 : value >= -0x80000000 ? 2 : 3);
    return this.#integer((value >= 0 ? 0xcc : 0xd0) + power, 1 << power, BigInt(value));
  }

  #integer(code: number, size: number, value: bigint): void {
    this.#byte(code);
    this.#room(size);
    this.#bytes.writeUIntBE(Number(BigInt.asUintN(size * 8, value) >> (size === 8 ? 32n : 0n)), this.#at, Math.min(size, 4));
    if (size === 8) this.#bytes.writeUInt32BE(Number(BigInt.asUintN(32, value)), this.#at + 4);
    this.#at += size;
  }

  #double(value: number): void {
    const isShort = Math.fround(value) === value;
    if (Number.isNaN(value)) return this.#integer(0xcb, 8, notANumber);
    this.#byte(isShort ? 0xca : 0xcb);
    this.#room(8);
    this.#at = isShort ? this.#bytes.writeFloatBE(value, this.#at) : this.#bytes.writeDoubleBE(value, this.#at);
  }

  #byte(byte: number): void {
    this.#room(1);
    this.#bytes[this.#at++] = byte;
  }

  #room(bytes: number): void {
    if (this.#at + bytes <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(Math.max(this.#bytes.length * 2, this.#at + bytes));
    charge(larger.length);
    this.#bytes.copy(larger, 0, 0, this.#at);
    this.#bytes = larger;
  }
}

/** Tells whether the keys are 1 to n. */
function isList(entries: readonly LuaValue[]): boolean {
  let greatest = 0;
  for (let i = 0; i < entries.length; i += 2) {
    const key = entries[i];
    if (typeof key !== 'number' || key < 1 || !Number.isInteger(key)) return false;
    greatest = Math.max(greatest, key);
  }
  return greatest === entries.length / 2;
}
