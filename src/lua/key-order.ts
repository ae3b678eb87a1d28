/**
 * Finds the places that keys take in the hash part of a Lua table from the order in which they came: a traversal goes by places.
 *
 * Each key has a main place, which follows from its value and the size. A key that finds its own taken goes to the last free
 * place, unless the one that is there is not at home either: then that one moves. A key without a value keeps its place until
 * one comes that is at home there. A full table is laid out anew, from its last place to its first.
 */
import { fitFor } from './long-key-map.ts';
import type { LuaValue } from './value.ts';

/** Returns the places of all keys, none of which has taken another's. The hash part had `firstSize` places at first. */
export function placeKeys(keys: readonly LuaValue[], firstSize: number): Places {
  let places = new Places(Math.max(1, firstSize));
  for (const [index, key] of keys.entries()) {
    if (index === places.size) places = places.doubled();
    places.add(key);
  }
  return places;
}

/** The last question and its answer, since the tables of a list often have the same keys. */
let lastKeys: readonly LuaValue[] = [];
let lastFirstSize = -1;
let lastOrder: readonly LuaValue[] = [];

/** Returns the keys, none of which has taken another's place, in the order of a traversal. */
export function orderOf(hash: ReadonlyMap<LuaValue, LuaValue>, firstSize: number): readonly LuaValue[] {
  if (firstSize === lastFirstSize && areLast(hash)) return lastOrder;
  const keys = [...hash.keys()];
  lastOrder = placeKeys(keys, firstSize).inOrder();
  lastKeys = keys;
  lastFirstSize = firstSize;
  return lastOrder;
}

function areLast(hash: ReadonlyMap<LuaValue, LuaValue>): boolean {
  if (hash.size !== lastKeys.length) return false;
  let i = 0;
  for (const key of hash.keys()) if (key !== lastKeys[i++]) return false;
  return true;
}

export class Places {
  readonly size: number;
  readonly #keys: LuaValue[] = [];
  readonly #hashes: number[] = [];
  #lastFree: number;
  /** The place of each key, from the first time that one was asked for which is not at home. */
  #placeByKey: Map<LuaValue, number> | undefined = undefined;
  /** No key before this place has a value. The table raises it, and lowers it when a key gets a value again. */
  firstInUse = 0;

  constructor(size: number) {
    this.size = this.#lastFree = size;
    for (let i = 0; i < size; i++) {
      this.#keys.push(undefined);
      this.#hashes.push(0);
    }
  }

  /** The key in each place, or undefined. The array follows later changes. */
  get keys(): readonly LuaValue[] {
    return this.#keys;
  }

  /** Returns the place of a key, or -1. */
  placeOf(key: LuaValue): number {
    const home = this.#homeOf(key, hashOf(key));
    if (this.#keys[home] === key) return home;
    if (this.#placeByKey === undefined) {
      this.#placeByKey = new Map();
      for (const [place, known] of this.#keys.entries()) this.#notePlace(known, place);
    }
    return this.#placeByKey.get(key) ?? -1;
  }

  /** Returns the keys in the order of a traversal. */
  inOrder(): LuaValue[] {
    return this.#keys.filter((key) => key !== undefined);
  }

  doubled(): Places {
    const next = new Places(this.size * 2);
    for (let i = this.size - 1; i >= 0; i--) next.add(this.#keys[i], this.#hashes[i]!);
    return next;
  }

  /** Returns the key that is where `key` is at home. */
  homeKeyOf(key: LuaValue): LuaValue {
    return this.#keys[this.#homeOf(key, hashOf(key))];
  }

  /** Puts a key where it is at home, whichever is there. */
  takeHome(key: LuaValue): void {
    const hash = hashOf(key);
    const home = this.#homeOf(key, hash);
    this.#placeByKey?.delete(this.#keys[home]);
    this.#put(home, key, hash);
  }

  /** Adds a key. There has to be a free place. */
  add(key: LuaValue, hash = hashOf(key)): void {
    const keys = this.#keys;
    const home = this.#homeOf(key, hash);
    let place = home;
    if (keys[home] !== undefined) {
      do this.#lastFree--; while (keys[this.#lastFree] !== undefined);
      const free = this.#lastFree;
      if (this.#homeOf(keys[home], this.#hashes[home]!) === home) {
        place = free;
      } else {
        this.#put(free, keys[home], this.#hashes[home]!);
      }
    }
    this.#put(place, key, hash);
  }

  #put(place: number, key: LuaValue, hash: number): void {
    this.#keys[place] = key;
    this.#hashes[place] = hash;
    if (place < this.firstInUse) this.firstInUse = place;
    this.#notePlace(key, place);
  }

  #notePlace(key: LuaValue, place: number): void {
    if (this.#placeByKey !== undefined) this.#placeByKey = fitFor(this.#placeByKey, key).set(key, place);
  }

  /** Returns a key's main place: for strings and booleans the hash's last bits, for all else its remainder by an odd number. */
  #homeOf(key: LuaValue, hash: number): number {
    if (typeof key === 'string' || typeof key === 'boolean') return hash & (this.size - 1);
    return hash % ((this.size - 1) | 1);
  }
}

const double = new Float64Array(1);
const words = new Uint32Array(double.buffer);

function hashOf(key: LuaValue): number {
  if (typeof key === 'string') return hashOfString(key);
  if (typeof key === 'boolean') return key ? 1 : 0;
  // Lua hashes an object's address, on which no script can rely. A constant gives the same order in every thread.
  if (typeof key !== 'number' || key === 0) return 0;
  double[0] = key;
  return (words[0]! + words[1]!) >>> 0;
}

/** Hashes all bytes of a string, beginning with the last. */
function hashOfString(text: string): number {
  let hash = text.length;
  for (let i = text.length - 1; i >= 0; i--) hash ^= (hash << 5) + (hash >>> 2) + text.charCodeAt(i);
  return hash >>> 0;
}
