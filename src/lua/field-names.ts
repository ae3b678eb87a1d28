/**
 * The names of a table's fields, in the order in which they came. Tables that have got the same names one after the other share
 * one list, as records do: each then keeps its values only, and where a name stands is found out once for all of them.
 *
 * A name that has come with nil belongs to the list as well, since Lua keeps a place for it, on which the order of the others
 * depends.
 */
import { placeKeys } from './key-order.ts';
import { LuaTable } from './table.ts';
import type { LuaValue } from './value.ts';

/** Names of records are short, and JSON needs no backslash for them. */
const plainName = /^[ !#-.0-[\]-~\x80-\xff]{0,40}$/;
/** The most fields of a record. */
const fieldsMax = 32;
/** The most names that may come next in a list. Tables with more are no records: their names are data. */
const followersMax = 32;
/** The number of new names after which all lists are forgotten, so that those of earlier texts take neither memory nor places. */
const newNamesMax = 1000;

export class FieldNames {
  /** The name that came next the last time. */
  likelyName = '';
  #likely: FieldNames | undefined = undefined;
  #likelyHasValue = true;
  readonly #names: readonly string[];
  /** Whether each name has a value. */
  readonly #haveValues: readonly boolean[];
  readonly #followers = new Map<string, FieldNames>();
  readonly #followersWithNil = new Map<string, FieldNames>();
  #places: ReadonlyMap<LuaValue, number> | undefined = undefined;
  #keys: readonly string[] = [];
  #keyPlaces: readonly number[] = [];

  constructor(names: readonly string[], haveValues: readonly boolean[]) {
    this.#names = names;
    this.#haveValues = haveValues;
  }

  /** Returns the list with one more name; undefined if it has that name already, or if no list is kept of such names. */
  followedBy(name: string, hasValue = true): FieldNames | undefined {
    if (this.#likely !== undefined && this.likelyName === name && this.#likelyHasValue === hasValue) return this.#likely;
    const followers = hasValue ? this.#followers : this.#followersWithNil;
    const follower = followers.get(name) ?? this.#newFollower(name, hasValue, followers);
    if (follower === undefined) return undefined;
    this.#likely = follower;
    this.#likelyHasValue = hasValue;
    this.likelyName = follower.#names.at(-1)!;
    return follower;
  }

  /** Returns the place of a name in the list. */
  placeOf(name: LuaValue): number | undefined {
    return this.#places === undefined ? this.#arrange().get(name) : this.#places.get(name);
  }

  /** Whether none of the names has come with nil. */
  get haveAllValues(): boolean {
    return !this.#haveValues.includes(false);
  }

  /** The names in the order in which Lua walks through the table, some perhaps without a value. */
  get keys(): readonly string[] {
    if (this.#places === undefined) this.#arrange();
    return this.#keys;
  }

  /** The place of each of `keys` in the list. */
  get keyPlaces(): readonly number[] {
    if (this.#places === undefined) this.#arrange();
    return this.#keyPlaces;
  }

  /** Returns the fields of a table with these names. */
  mapOf(values: readonly LuaValue[]): Map<LuaValue, LuaValue> {
    return new Map(this.#names.map((name, i) => [name, values[i]]));
  }

  #arrange(): ReadonlyMap<LuaValue, number> {
    const places = new Map<LuaValue, number>(this.#names.map((name, i) => [name, i]));
    this.#keys = (this.haveAllValues ? placeKeys(this.#names, 1).inOrder() : this.#keysOfTable()) as string[];
    this.#keyPlaces = this.#keys.map((name) => places.get(name)!);
    return (this.#places = places);
  }

  /** Returns the keys of a table that has got the names one by one. */
  #keysOfTable(): readonly LuaValue[] {
    const table = new LuaTable();
    for (const [i, name] of this.#names.entries()) table.set(name, this.#haveValues[i] ? true : undefined);
    return table.otherKeys;
  }

  #newFollower(name: string, hasValue: boolean, followers: Map<string, FieldNames>): FieldNames | undefined {
    if (++newNames > newNamesMax) {
      newNames = 0;
      noNames = new FieldNames([], []);
    }
    if (followers.size >= followersMax || this.#names.length >= fieldsMax || !plainName.test(name) || this.#names.includes(name)) return undefined;
    // A piece of a long text would keep all of it.
    const own = Buffer.from(name, 'latin1').toString('latin1');
    const follower = new FieldNames([...this.#names, own], [...this.#haveValues, hasValue]);
    followers.set(own, follower);
    return follower;
  }
}

let newNames = 0;
let noNames = new FieldNames([], []);

/** Returns the empty list, with which all others begin. */
export function noFieldNames(): FieldNames {
  return noNames;
}
