/**
 * V8 hashes a string of over 16,383 characters by its length alone, so in a Map all such keys of one length collide.
 * This Map hashes their contents. That costs a pass over a key for each use, so it only replaces a Map that has many.
 */

const hashedLengthMax = 16_383;
/** With fewer keys than this, comparing a long key with all of them is as fast as hashing it. */
const collidingKeysMax = 16;
const pieceWords = new Int32Array(2048);
const piece = Buffer.from(pieceWords.buffer);

/** Returns the map to which `key` should be added: `map` itself, or a copy that tells long keys apart. */
export function fitFor<Key, Value>(map: Map<Key, Value>, key: Key): Map<Key, Value> {
  if (!isLong(key) || map.size < collidingKeysMax || map instanceof LongKeyMap) return map;
  const copy = new LongKeyMap<Key, Value>();
  for (const [known, value] of map) copy.set(known, value);
  return copy;
}

/** Stands for a long key in the Map. */
class Box {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** `clear` and `forEach` are not adapted, and must not be used. */
class LongKeyMap<Key, Value> extends Map<Key, Value> {
  readonly #boxesByHash = new Map<number, Box[]>();
  /** Scripts mostly read a key and then write it. */
  #lastText = '';
  #lastHash = 0;

  override get(key: Key): Value | undefined {
    return super.get(this.#stored(key));
  }

  override has(key: Key): boolean {
    return super.has(this.#stored(key));
  }

  override set(key: Key, value: Value): this {
    const stored = this.#stored(key);
    if (!isLong(stored)) return super.set(stored, value);
    const [box, hash] = [new Box(stored), this.#hashOf(stored)];
    this.#boxesByHash.set(hash, [...(this.#boxesByHash.get(hash) ?? []), box]);
    return super.set(box as Key, value);
  }

  override delete(key: Key): boolean {
    const stored = this.#stored(key);
    if (stored instanceof Box) {
      const hash = this.#hashOf(stored.text);
      const others = this.#boxesByHash.get(hash)!.filter((box) => box !== stored);
      if (others.length === 0) this.#boxesByHash.delete(hash);
      else this.#boxesByHash.set(hash, others);
    }
    return super.delete(stored);
  }

  override keys(): MapIterator<Key> {
    return super.keys().map(unboxed);
  }

  override entries(): MapIterator<[Key, Value]> {
    return super.entries().map(([key, value]) => [unboxed(key), value]);
  }

  override [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.entries();
  }

  /** Returns the box of a long key that the Map has, and any other key as it is. */
  #stored(key: Key): Key {
    if (!isLong(key)) return key;
    return (this.#boxesByHash.get(this.#hashOf(key))?.find(({ text }) => text === key) as Key | undefined) ?? key;
  }

  #hashOf(text: string): number {
    if (text === this.#lastText) return this.#lastHash;
    this.#lastText = text;
    return (this.#lastHash = hashOf(text));
  }
}

/** A text is hashed in pieces, as words, which is several times as fast as by characters. */
function hashOf(text: string): number {
  let hash = text.length;
  for (let from = 0; from < text.length; from += piece.length) {
    const length = piece.write(text.slice(from, from + piece.length), 'latin1');
    for (let at = length; at % 4 !== 0; at++) piece[at] = 0;
    for (let i = 0; i * 4 < length; i++) {
      hash = Math.imul(hash ^ pieceWords[i]!, 0x9e3779b1);
      hash ^= hash >>> 15;
    }
  }
  return hash >> 2;
}

function isLong(key: unknown): key is string {
  return typeof key === 'string' && key.length > hashedLengthMax;
}

function unboxed<Key>(key: Key): Key {
  return key instanceof Box ? (key.text as Key) : key;
}
