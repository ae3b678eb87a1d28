/**
 * A Lua table: an array for the keys 1 to n, and a map. It also knows how Lua would have laid the same table out, since that
 * is what scripts see of it: the order of `pairs`, and `#` where there are holes.
 *
 * A record is a table read from a text. Instead of a map it has a list of names, which it shares with other records, until it
 * gets or loses a name.
 *
 * Lua keeps a hash part whose size is a power of two and lays it out anew when a new key finds it full. It then moves the
 * integer keys 1 to n into the array part, for the greatest power of two n of which more than half are in use. A key
 * whose value has become nil keeps its place until then.
 */
import type { FieldNames } from './field-names.ts';
import { orderOf, placeKeys, type Places } from './key-order.ts';
import { fitFor } from './long-key-map.ts';
import type { LuaValue } from './value.ts';

/** The number of keys that could be in the array part, by power of two. They are counted anew for each layout. */
const counts = new Int32Array(32);
/** A table with more keys keeps their places once it is walked, instead of finding them anew after each change. */
const fewKeysMax = 32;

export class LuaTable {
  metatable: LuaTable | undefined = undefined;
  /** Whether scripts cannot change the table. */
  isReadOnly = false;
  /** The values of the keys from 1 on. */
  array: LuaValue[] = [];
  /** The names of its fields while it is a record, which has no other keys and no map. */
  fieldNames: FieldNames | undefined = undefined;
  /** The values of a record's fields, in the order of the names. */
  fieldValues: LuaValue[] | undefined = undefined;
  #hash: Map<LuaValue, LuaValue> | undefined = undefined;
  /** The size that Lua's array part would have: at least that of `array`. */
  #arraySize = 0;
  #hashSize = 0;
  /** Whether no element of `array` is nil. */
  #isDense = true;
  /** The hash part's size when its first keys were put into it, in the order of `hash`. */
  #firstHashSize = 0;
  #hasNumbers = false;
  /** Whether a key of `hash` has lost its value, so that a new one may take its place. */
  #hasRemoved = false;
  /**
   * The places of the keys of `hash`, once one has taken another's or many have been walked. Before that they follow
   * from the order of the keys.
   */
  #places: Places | undefined = undefined;
  #order: readonly LuaValue[] | undefined = undefined;
  /** The index at which `next` has found its last key. */
  #nextIndex = 0;

  /** Makes a table of `array`, which has no nil, and takes it over. */
  static ofArray(array: LuaValue[]): LuaTable {
    const table = new LuaTable();
    table.array = array;
    table.#arraySize = array.length;
    return table;
  }

  /** Makes the table that has got the elements of `array` one by one, and takes it over. */
  static grown(array: LuaValue[]): LuaTable {
    const table = LuaTable.ofArray(array);
    table.#arraySize = powerOfTwo(array.length);
    return table;
  }

  /** Makes the table that has got the elements of `values` one by one, of which some may be nil, and may take them over. */
  static grownFrom(values: LuaValue[]): LuaTable {
    if (!values.includes(undefined)) return LuaTable.grown(values);
    const table = new LuaTable();
    for (let i = 0; i < values.length; i++) table.set(i + 1, values[i]);
    return table;
  }

  /** Makes the table that has got the keys of `hash` one by one, and takes it over. The keys are strings, each with a value. */
  static ofNames(hash: Map<LuaValue, LuaValue>): LuaTable {
    const table = new LuaTable();
    if (hash.size > 0) table.#takeHash(hash);
    return table;
  }

  /** Makes a record. `values` are in the order of the names, and are taken over. */
  static ofFields(names: FieldNames, values: LuaValue[]): LuaTable {
    const table = new LuaTable();
    if (values.length === 0) return table;
    table.fieldNames = names;
    table.fieldValues = values;
    return table;
  }

  /** Makes an empty table with room for so many keys, as a constructor does. */
  static ofSize(arraySize: number, hashSize: number): LuaTable {
    const table = new LuaTable();
    table.#arraySize = arraySize;
    table.#hashSize = table.#firstHashSize = powerOfTwo(hashSize);
    return table;
  }

  /** Makes the array part at least so large. Lua lays the other keys out anew for that. */
  widenArray(size: number): void {
    if (size > this.#arraySize) this.#moveInto(size, this.#hashSize);
  }

  get(key: LuaValue): LuaValue {
    if (typeof key === 'number' && key >= 1 && key <= this.array.length && Number.isInteger(key)) return this.array[key - 1];
    return this.named(key);
  }

  /** Returns the value of a key that is none of the array's. */
  named(key: LuaValue): LuaValue {
    if (this.#hash !== undefined) return this.#hash.get(key);
    if (this.fieldNames === undefined) return undefined;
    const place = this.fieldNames.placeOf(key);
    return place === undefined ? undefined : this.fieldValues![place];
  }

  /** Everything beside the array. Asking for it makes a record a table like others. */
  get hash(): Map<LuaValue, LuaValue> | undefined {
    if (this.fieldNames !== undefined) this.#endRecord(this.fieldNames);
    return this.#hash;
  }

  /** Sets the value of a key, which is neither nil nor NaN. */
  set(key: LuaValue, value: LuaValue): void {
    if (typeof key === 'number' && key >= 1 && Number.isInteger(key) && key <= this.#arraySize) this.#setInArray(key, value);
    else this.#setInHash(key, value);
  }

  /** A border: an n of which t[n] is not nil and t[n + 1] is, or 0. If there are several, it is the one that Lua finds. */
  get length(): number {
    const { array } = this;
    if (this.#isDense && (array.length < this.#arraySize || this.#hash === undefined)) return array.length;
    if (this.#arraySize > 0 && array[this.#arraySize - 1] === undefined) return this.#search(0, this.#arraySize);
    let low = this.#arraySize;
    let high = low + 1;
    while (this.get(high) !== undefined) {
      low = high;
      high *= 2;
    }
    return this.#search(low, high);
  }

  /** The keys behind those of `array` in a traversal; some may have lost their value. */
  get otherKeys(): readonly LuaValue[] {
    if (this.fieldNames !== undefined) return this.fieldNames.keys;
    if (this.#hash === undefined) return [];
    return (this.#order ??= this.#places?.inOrder() ?? orderOf(this.#hash, this.#firstHashSize));
  }

  /** The same keys for a traversal that may end early. Those of a large table have gaps, and cost nothing to get. */
  get walkedKeys(): readonly LuaValue[] {
    if (this.#hash === undefined || this.#hash.size <= fewKeysMax) return this.otherKeys;
    return (this.#places ??= placeKeys([...this.#hash.keys()], this.#firstHashSize)).keys;
  }

  /** Returns an index in `walkedKeys` before which no key has a value. */
  startOf(keys: readonly LuaValue[]): number {
    const places = this.#places;
    if (places?.keys !== keys) return 0;
    while (places.firstInUse < keys.length && this.named(keys[places.firstInUse]) === undefined) places.firstInUse++;
    return places.firstInUse;
  }

  /** Returns the key behind `key` in a traversal that has a value; undefined at the end, and null if `key` is not there. */
  next(key: LuaValue): LuaValue | null {
    const { array } = this;
    let index = 0;
    if (typeof key === 'number' && key >= 1 && key <= array.length && Number.isInteger(key)) index = key;
    else if (key !== undefined) index = -1;
    if (index >= 0) {
      for (; index < array.length; index++) if (array[index] !== undefined) return index + 1;
    }
    if (this.#hash === undefined && this.fieldNames === undefined) return index < 0 ? null : undefined;
    const order = this.walkedKeys;
    let at = index >= 0 ? this.startOf(order) : this.#indexIn(order, key) + 1;
    if (index < 0 && at === 0) return null;
    while (at < order.length && this.named(order[at]) === undefined) at++;
    this.#nextIndex = at;
    return order[at];
  }

  #indexIn(keys: readonly LuaValue[], key: LuaValue): number {
    if (keys[this.#nextIndex] === key) return this.#nextIndex;
    return this.#places?.keys === keys ? this.#places.placeOf(key) : keys.indexOf(key);
  }

  #setInArray(key: number, value: LuaValue): void {
    const { array } = this;
    if (key > array.length) {
      if (value === undefined) return;
      if (key > array.length + 1) this.#isDense = false;
      while (array.length < key - 1) array.push(undefined);
      array.push(value);
    } else if (value !== undefined) {
      array[key - 1] = value;
    } else if (key === array.length) {
      array.pop();
    } else {
      array[key - 1] = undefined;
      this.#isDense = false;
    }
  }

  #takeHash(hash: Map<LuaValue, LuaValue>): void {
    this.#hash = hash;
    this.#hashSize = powerOfTwo(hash.size);
    this.#firstHashSize = 1;
  }

  #endRecord(names: FieldNames): void {
    const hash = names.mapOf(this.fieldValues!);
    this.fieldNames = this.fieldValues = undefined;
    if (names.haveAllValues) this.#takeHash(hash);
    else for (const [name, value] of hash) this.set(name, value);
  }

  /** Sets a field of a record. Returns false if another field would have a value then, or none, and so the record has ended. */
  #setField(names: FieldNames, key: LuaValue, value: LuaValue): boolean {
    const place = names.placeOf(key);
    if (place === undefined || value === undefined || this.fieldValues![place] === undefined) {
      this.#endRecord(names);
      return false;
    }
    this.fieldValues![place] = value;
    return true;
  }

  #setInHash(key: LuaValue, value: LuaValue): void {
    if (this.fieldNames !== undefined && this.#setField(this.fieldNames, key, value)) return;
    const hash = this.#hash && (this.#hash = fitFor(this.#hash, key));
    if (this.#places !== undefined && this.#hasRemoved && value !== undefined) this.#noteRevived(this.#places, key);
    if (hash !== undefined && ((hash.size < this.#hashSize && !this.#hasRemoved) || hash.has(key))) {
      const { size } = hash;
      hash.set(key, value);
      if (value === undefined) this.#hasRemoved = true;
      if (hash.size === size) return;
      this.#places?.add(key);
      this.#order = undefined;
      if (typeof key === 'number') this.#hasNumbers = true;
      return;
    }
    if (hash !== undefined && this.#hasRemoved && this.#takePlace(hash, key, value)) return;
    if (hash === undefined && this.#hashSize > 0) this.#hash = new Map();
    else this.#layOut(key);
    this.set(key, value);
  }

  /** Has traversals begin early enough for a key that had lost its value, if `key` is one. */
  #noteRevived(places: Places, key: LuaValue): void {
    if (places.firstInUse === 0 || this.#hash!.get(key) !== undefined || !this.#hash!.has(key)) return;
    places.firstInUse = Math.min(places.firstInUse, places.placeOf(key));
  }

  /** Adds a key, perhaps in the place of one that has lost its value. Returns false if there is no room. */
  #takePlace(hash: Map<LuaValue, LuaValue>, key: LuaValue, value: LuaValue): boolean {
    const places = (this.#places ??= placeKeys([...hash.keys()], this.#firstHashSize));
    const home = places.homeKeyOf(key);
    if (home !== undefined && hash.get(home) === undefined) {
      hash.delete(home);
      places.takeHome(key);
    } else if (hash.size < this.#hashSize) {
      places.add(key);
    } else {
      return false;
    }
    hash.set(key, value);
    this.#order = undefined;
    if (typeof key === 'number') this.#hasNumbers = true;
    return true;
  }

  /** Makes room for a new key. */
  #layOut(newKey: LuaValue): void {
    const hash = this.#hash;
    if (hash === undefined && this.#isDense && newKey === this.array.length + 1) {
      // A full list gets its next item.
      this.#arraySize = powerOfTwo(newKey);
      return;
    }
    if (typeof newKey !== 'number' && this.#arraySize === 0 && !this.#hasNumbers && !this.#hasRemoved && this.#places === undefined) {
      // No key can be in the array part.
      this.#hashSize = powerOfTwo(1 + (hash === undefined ? 0 : hash.size));
      if (hash === undefined) this.#firstHashSize = this.#hashSize;
      this.#hash ??= new Map();
      return;
    }
    counts.fill(0);
    let live = 1;
    tally(newKey);
    if (hash !== undefined && (this.#hasNumbers || this.#hasRemoved)) {
      for (const [key, value] of hash) {
        if (value === undefined) continue;
        tally(key);
        live++;
      }
    } else {
      live += hash === undefined ? 0 : hash.size;
    }
    live += this.#countArray();
    const [arraySize, inArray] = arraySizeByCounts();
    const hashSize = powerOfTwo(live - inArray);
    if (arraySize === this.#arraySize && hash !== undefined && this.#places === undefined && live - inArray === hash.size + (isIndexUpTo(newKey, arraySize) ? 0 : 1)) {
      this.#hashSize = hashSize;
      return;
    }
    this.#moveInto(arraySize, hashSize);
  }

  #moveInto(arraySize: number, hashSize: number): void {
    const { array } = this;
    const hash = this.#hash;
    const old = this.otherKeys;
    const leaving = array.length > arraySize ? array.splice(arraySize) : [];
    this.#arraySize = arraySize;
    this.#hashSize = this.#firstHashSize = hashSize;
    this.#order = undefined;
    this.#hasNumbers = false;
    this.#hasRemoved = false;
    this.#places = undefined;
    this.#hash = undefined;
    leaving.forEach((value, index) => { if (value !== undefined) this.set(arraySize + index + 1, value); });
    for (let i = old.length - 1; i >= 0; i--) {
      const value = hash!.get(old[i]);
      if (value !== undefined) this.set(old[i], value);
    }
    this.#isDense = !array.includes(undefined);
  }

  /** Adds the elements of the array, and returns how many there are. */
  #countArray(): number {
    const { array } = this;
    let total = 0;
    for (let slice = 0, from = 0, to = 1; from < array.length; slice++, from = to, to *= 2) {
      const end = Math.min(to, array.length);
      let used = end - from;
      if (!this.#isDense) for (let i = from; i < end; i++) if (array[i] === undefined) used--;
      counts[slice]! += used;
      total += used;
    }
    return total;
  }

  /** Returns a border between `low`, which has a value, and `high`, which has none. */
  #search(low: number, high: number): number {
    let [from, to] = [low, high];
    while (to - from > 1) {
      const middle = Math.floor((from + to) / 2);
      if (this.get(middle) === undefined) to = middle;
      else from = middle;
    }
    return from;
  }
}

/** Counts a key that could be in the array part: `counts[i]` are those above 2^(i-1) and up to 2^i. */
function tally(key: LuaValue): void {
  if (isIndexUpTo(key, 2 ** 26)) counts[32 - Math.clz32(key - 1)]! += 1;
}

function isIndexUpTo(key: LuaValue, limit: number): key is number {
  return typeof key === 'number' && key >= 1 && key <= limit && Number.isInteger(key);
}

/** Returns the size of the array part, and how many keys are going to be in it. */
function arraySizeByCounts(): [size: number, used: number] {
  let [size, used, below] = [0, 0, 0];
  for (let i = 0, power = 1; i < counts.length; i++, power *= 2) {
    below += counts[i]!;
    if (counts[i]! > 0 && below > power / 2) [size, used] = [power, below];
  }
  return [size, used];
}

function powerOfTwo(count: number): number {
  let size = count === 0 ? 0 : 1;
  while (size < count) size *= 2;
  return size;
}
