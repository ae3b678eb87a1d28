/** Writes JSON. The keys of a table tell whether it is an array or an object. */
import { countdown, look } from '../countdown.ts';
import type { FieldNames } from '../field-names.ts';
import { fault } from '../lua-error.ts';
import { formatGeneral, formatNumber } from '../number-text.ts';
import { LuaTable } from '../table.ts';
import { typeName, type LuaValue, type Userdata } from '../value.ts';
import type { JsonOptions } from './json-options.ts';
import { integerEnd, JsonText } from './json-text.ts';

const [comma, colon, arrayBegin, arrayEnd, objectBegin, objectEnd] = [44, 58, 91, 93, 123, 125];
const shownDigits = 14;
/** Two numbers look the same in 14 digits if they differ by a smaller part than this, and one of them is short. */
const unseen = 4e-15;
/** The greatest index that the library's C integers hold. One above it turns into their least. */
const indexMax = 2 ** 31 - 1;
/** Thousandths below it have so few digits that they are short in that sense. */
const thousandthsEnd = 1e9;

export class JsonEncoder {
  readonly #options: JsonOptions;
  readonly #null: Userdata;
  readonly #text = new JsonText();
  #depth = 0;

  constructor(options: JsonOptions, nothing: Userdata) {
    this.#options = options;
    this.#null = nothing;
  }

  encode(value: LuaValue): string {
    this.#depth = 0;
    this.#text.begin();
    this.#value(value);
    return this.#text.end();
  }

  #value(value: LuaValue): void {
    if (typeof value === 'string') return this.#text.string(value);
    if (typeof value === 'number') return this.#number(value);
    if (value === undefined || value === this.#null) return this.#text.raw('null');
    if (typeof value === 'boolean') return this.#text.raw(value ? 'true' : 'false');
    if (value instanceof LuaTable) return this.#table(value);
    throw fault(`Cannot serialise ${typeName(value)}: type not supported`);
  }

  #number(value: number): void {
    const size = Math.abs(value);
    if (this.#options.precision === shownDigits && size < integerEnd && size !== 0) {
      if (Math.floor(size) === size) return this.#text.number(value < 0, size, 0);
      const thousandths = Math.round(size * 1000);
      if (thousandths < thousandthsEnd && Math.abs(thousandths / 1000 - size) < size * unseen) {
        return this.#text.number(value < 0, (thousandths / 1000) | 0, thousandths % 1000);
      }
    }
    const { encodesInvalid } = this.#options;
    if (Number.isFinite(value) || encodesInvalid === true) return this.#text.raw(Number.isNaN(value) ? 'nan' : this.#numeral(value));
    if (encodesInvalid === 'null') return this.#text.raw('null');
    throw fault('Cannot serialise number: must not be NaN or Inf');
  }

  #numeral(value: number): string {
    const { precision } = this.#options;
    return precision === shownDigits ? formatNumber(value) : formatGeneral(value, precision, false);
  }

  #table(table: LuaTable): void {
    if (++this.#depth > this.#options.encodeDepthMax) throw fault(`Cannot serialise, excessive nesting (${this.#depth})`);
    if (--countdown[0]! < 0) look();
    if (table.metatable === this.#options.arrayMetatable) {
      this.#array(table, table.length);
    } else if (table.fieldNames === undefined) {
      const length = this.#arrayLength(table);
      if (length > 0) this.#array(table, length);
      else this.#object(table);
    } else {
      this.#record(table.fieldNames, table.fieldValues!);
    }
    this.#depth--;
  }

  /** Returns the greatest index of an array, and 0 or less for an object. */
  #arrayLength(table: LuaTable): number {
    const { sparseRatio, sparseSafe, convertsSparse } = this.#options;
    let count = 0;
    let greatest = 0;
    const { array, otherKeys } = table;
    for (let i = 0; i < array.length; i++) {
      if (array[i] === undefined) continue;
      count++;
      greatest = i + 1;
    }
    // An index above the greatest hides those before it in the traversal.
    for (const key of otherKeys) {
      if (table.get(key) === undefined) continue;
      if (typeof key !== 'number' || key < 1 || Math.floor(key) !== key) return 0;
      count++;
      if (key > greatest) greatest = key > indexMax ? -indexMax - 1 : key;
    }
    if (sparseRatio === 0 || greatest <= count * sparseRatio || greatest <= sparseSafe) return greatest;
    if (!convertsSparse) throw fault('Cannot serialise table: excessively sparse array');
    return 0;
  }

  #array(table: LuaTable, length: number): void {
    this.#text.sign(arrayBegin);
    for (let i = 1; i <= length; i++) {
      if (i > 1) this.#text.sign(comma);
      this.#value(table.get(i));
    }
    this.#text.sign(arrayEnd);
  }

  /** Writes the fields of a record, whose names need no backslash. */
  #record(names: FieldNames, values: readonly LuaValue[]): void {
    const { keys, keyPlaces } = names;
    let sign = objectBegin;
    for (let i = 0; i < keys.length; i++) {
      const value = values[keyPlaces[i]!];
      if (value === undefined) continue;
      this.#text.sign(sign);
      sign = comma;
      this.#text.plainName(keys[i]!);
      this.#value(value);
    }
    if (sign === objectBegin) this.#text.sign(objectBegin);
    this.#text.sign(objectEnd);
  }

  #object(table: LuaTable): void {
    const { array, otherKeys } = table;
    let isFirst = true;
    this.#text.sign(objectBegin);
    for (let i = 0; i < array.length + otherKeys.length; i++) {
      const key = i < array.length ? i + 1 : otherKeys[i - array.length];
      const value = table.get(key);
      if (value === undefined) continue;
      if (!isFirst) this.#text.sign(comma);
      isFirst = false;
      this.#key(key);
      this.#text.sign(colon);
      this.#value(value);
    }
    this.#text.sign(objectEnd);
  }

  #key(key: LuaValue): void {
    if (typeof key === 'string') return this.#text.string(key);
    if (typeof key === 'number') {
      this.#text.raw('"');
      this.#number(key);
      return this.#text.raw('"');
    }
    throw fault(`Cannot serialise ${typeName(key)}: table key must be a number or string`);
  }
}
