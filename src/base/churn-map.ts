/**
 * A Map and a Set for many keys, of which the same few are removed and added again and again.
 *
 * V8 leaves each deleted entry in its bucket until the whole table is rebuilt, so such a key would take time in
 * proportion to the table's size. Here it keeps its entry for a while, and takes that again. So the keys of a large
 * table are only roughly in the order in which they came.
 */

/** A smaller table deletes at once. A larger one does so when it has a removed key for so many others. */
const keysPerRemoved = 64;

export class ChurnMap<Key, Value extends NonNullable<unknown>> {
  size = 0;
  /** A removed key has the value undefined. */
  readonly #entries = new Map<Key, Value | undefined>();
  /** The keys that have been removed since the last sweep. Some may be back. */
  #removed: Set<Key> | undefined = undefined;
  #rotation: MapIterator<[Key, Value | undefined]> | undefined = undefined;

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  has(key: Key): boolean {
    return this.#entries.get(key) !== undefined;
  }

  set(key: Key, value: Value): void {
    if (!this.has(key)) this.size++;
    this.#entries.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.has(key)) return false;
    this.size--;
    if (this.size < keysPerRemoved) this.#entries.delete(key);
    else {
      this.#entries.set(key, undefined);
      (this.#removed ??= new Set()).add(key);
    }
    if (this.#removed !== undefined && this.#removed.size * keysPerRemoved > this.size) this.#sweep(this.#removed);
    return true;
  }

  clear(): void {
    this.#entries.clear();
    this.#removed = this.#rotation = undefined;
    this.size = 0;
  }

  /** Returns one key after the other, the old ones first. A new iterator would pass all deleted entries each time. */
  nextKey(): Key | undefined {
    while (this.size > 0) {
      const { done, value: entry } = (this.#rotation ??= this.#entries.entries()).next();
      if (done === true) this.#rotation = undefined;
      else if (entry[1] !== undefined) return entry[0];
    }
    return undefined;
  }

  keys(): IteratorObject<Key, undefined> {
    return this.#entries.keys().filter((key) => this.has(key));
  }

  forEach(action: (value: Value, key: Key) => void): void {
    this.#entries.forEach((value, key) => value === undefined || action(value, key));
  }

  #sweep(removed: ReadonlySet<Key>): void {
    for (const key of removed) if (!this.has(key)) this.#entries.delete(key);
    this.#removed = undefined;
  }
}

export class ChurnSet<Key> extends ChurnMap<Key, true> {
  add(key: Key): void {
    this.set(key, true);
  }

  [Symbol.iterator](): IteratorObject<Key, undefined> {
    return this.keys();
  }
}

export type ReadonlyChurnSet<Key> = Pick<ChurnSet<Key>, 'size' | 'has' | typeof Symbol.iterator>;
