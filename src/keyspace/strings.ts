/**
 * Strings under their keys. A short one stands in its entry, a longer one in a block of its own, where it can grow
 * (entry.ts). Addresses of entries change: what is returned holds from then on.
 */
import { copyBytes, zeroBytes } from '../base/copy-bytes.ts';
import { storeArgument } from '../base/store-bytes.ts';
import { ArenaFullError, Purpose, type Arena } from '../memory/arena.ts';
import { changeMark, Replaced, replacement } from './change-mark.ts';
import { disposableRequest } from './disposable-request.ts';
import {
  expiryFlag, expiryOf, hasExpiryRoom, isOutside, keyEnd, keyLength, keyOffset, maxInlineValueBytes, newEntry,
  type NextExpiry, outsideFlag, ownExpiryFlag, setEncoding, typeShift, valueAddress, ValueType, valueHeaderBytes,
  valueLength, valueOffset, writeKey,
} from './entry.ts';
import type { Keyspace } from './keyspace.ts';
import { NewString } from './new-string.ts';

export class Strings {
  readonly #arena: Arena;
  readonly #keyspace: Keyspace;
  readonly #own = new NewString();

  constructor(keyspace: Keyspace) {
    this.#arena = keyspace.arena;
    this.#keyspace = keyspace;
  }

  /** Stores a string and returns the address of its entry. Throws ArenaFullError. */
  put(string: NewString): number {
    return this.store(string, this.reserve(string));
  }

  /**
   * The first half of `put`, after which the old value can still be read. Returns the entry that the string is to have,
   * which may be the present one. Throws ArenaFullError.
   */
  reserve(string: NewString): number {
    changeMark.isSet = true;
    const { entry } = string;
    return entry !== 0 && this.#fitsInPlace(entry, string.valueBytes, string.expiry) ? entry : this.#newEntry(string);
  }

  /** The second half. It can lack memory only for a new key. */
  store(string: NewString, target: number): number {
    if (string.isDisposable && target !== string.entry) return this.#storeMoved(string, target);
    const { entry, value, valueAt, valueBytes, expiry } = string;
    const { i32 } = this.#arena;
    storeArgument(this.#arena, valueOffset(this.#arena, target), value, valueAt, valueBytes);
    if (target !== entry) {
      this.#keyspace.install(string.db, string.slot, entry, target);
      return target;
    }
    replacement.replaced = Replaced.sameType;
    i32[entry * 2] = (i32[entry * 2]! & ~(15 << 24)) | (string.encoding << 24);
    i32[entry * 2 + 1] = valueBytes;
    if (typeof expiry !== 'string') this.#keyspace.setExpiry(string.db, string.slot, entry, expiry);
    return entry;
  }

  /** Changes the length of a string value, keeping its bytes up to there and zeroing new ones. Returns the entry. */
  resize(db: number, slot: number, entry: number, valueBytes: number, encoding: number): number {
    changeMark.isSet = true;
    const oldBytes = valueLength(this.#arena, entry);
    if (oldBytes === valueBytes) {
      setEncoding(this.#arena, entry, encoding);
      return entry;
    }
    const target = this.#resizeInPlace(entry, valueBytes, encoding) ? entry : this.#move(db, slot, entry, valueBytes, encoding);
    const start = valueOffset(this.#arena, target);
    zeroBytes(this.#arena.u8, start + oldBytes, start + valueBytes);
    return target;
  }

  /** Returns by how much a string that lives outside can grow without moving; 0 for any other. */
  spareBytes(entry: number): number {
    if (!isOutside(this.#arena, entry)) return 0;
    const capacity = this.#arena.capacityBytes(valueAddress(this.#arena, entry));
    return capacity - valueHeaderBytes - valueLength(this.#arena, entry);
  }

  /**
   * Makes an entry for a string of `valueBytes`, in no table yet, whose contents are still to be written. Throws ArenaFullError.
   */
  prepare(key: Uint8Array, keyAt: number, keyBytes: number, valueBytes: number, encoding: number): number {
    return this.#newEntry(this.#own.into(0, 0, 0).under(key, keyAt, keyBytes).of(key, 0, valueBytes, encoding));
  }

  /** The value is moved last, since a command that lacks memory is tried again. */
  #storeMoved(string: NewString, target: number): number {
    this.#keyspace.install(string.db, string.slot, string.entry, target);
    const offset = valueOffset(this.#arena, target);
    disposableRequest.move(this.#arena.u8, offset, string.valueAt, string.valueBytes);
    string.value = this.#arena.u8;
    string.valueAt = offset;
    return target;
  }

  #fitsInPlace(entry: number, valueBytes: number, expiry: NextExpiry): boolean {
    const head = this.#arena.i32[entry * 2]!;
    if ((head & outsideFlag) !== 0 || ((head >>> typeShift) & 31) !== ValueType.string) return false;
    if ((head & expiryFlag) !== 0 && expiry === 'none') return false;
    if (typeof expiry !== 'string' && !hasExpiryRoom(this.#arena, entry)) return false;
    if (valueBytes === this.#arena.i32[entry * 2 + 1]!) return true;
    const bytes = keyEnd(this.#arena, entry) + valueBytes;
    const capacity = this.#arena.capacityBytes(entry);
    return valueBytes <= maxInlineValueBytes && bytes <= capacity && bytes * 2 > capacity;
  }

  /** Allocates an entry for a string whose value is not yet written. */
  #newEntry(string: NewString): number {
    const { entry: old, valueBytes, expiry } = string;
    const outside = valueBytes > maxInlineValueBytes;
    const next = expiry === 'keep' ? (old === 0 ? 'none' : expiryOf(this.#arena, old)) : expiry;
    const entry = newEntry(this.#arena, string.keyBytes, outside ? 0 : valueBytes, next);
    writeKey(this.#arena, entry, string.key, string.keyAt, string.keyBytes);
    const value = outside ? this.#arena.tryAlloc(valueHeaderBytes + valueBytes, Purpose.flat) : 0;
    if (outside && value === 0) {
      this.#arena.free(entry, Purpose.entry);
      throw new ArenaFullError(valueBytes);
    }
    const { i32 } = this.#arena;
    if (expiry === 'keep' && old !== 0) i32[entry * 2] = (i32[entry * 2]! & ~ownExpiryFlag) | (i32[old * 2]! & ownExpiryFlag);
    i32[entry * 2]! |= (ValueType.string << typeShift) | (string.encoding << 24) | (outside ? outsideFlag : 0);
    i32[entry * 2 + 1] = outside ? value : valueBytes;
    if (outside) i32[value * 2] = valueBytes;
    return entry;
  }

  #resizeInPlace(entry: number, valueBytes: number, encoding: number): boolean {
    const { i32 } = this.#arena;
    const at = entry * 2;
    if ((i32[at]! & outsideFlag) === 0) {
      const bytes = keyEnd(this.#arena, entry) + valueBytes;
      if (bytes > this.#arena.capacityBytes(entry)) return false;
      i32[at + 1] = valueBytes;
    } else {
      const capacity = this.#arena.capacityBytes(i32[at + 1]!);
      if (valueHeaderBytes + valueBytes > capacity) return false;
      i32[i32[at + 1]! * 2] = valueBytes;
    }
    i32[at] = (i32[at]! & ~(15 << 24)) | (encoding << 24);
    return true;
  }

  /**
   * Moves a string to where it has room to grow, so that appends are amortised: a quarter more, but at most 1 MiB, and not out of
   * the entry.
   */
  #move(db: number, slot: number, entry: number, valueBytes: number, encoding: number): number {
    const { u8 } = this.#arena;
    const keepBytes = Math.min(valueLength(this.#arena, entry), valueBytes);
    const spareMax = valueBytes > maxInlineValueBytes ? 1 << 20 : maxInlineValueBytes - valueBytes;
    const spare = Math.min(valueBytes >> 2, spareMax);
    const string = this.#own.into(db, slot, entry).under(u8, keyOffset(this.#arena, entry), keyLength(this.#arena, entry));
    const fresh = this.#newEntry(string.of(u8, 0, valueBytes + spare, encoding, 'keep'));
    this.#resizeInPlace(fresh, valueBytes, encoding);
    copyBytes(this.#arena.u8, valueOffset(this.#arena, fresh), this.#arena.u8, valueOffset(this.#arena, entry), keepBytes);
    this.#keyspace.install(db, slot, entry, fresh);
    return fresh;
  }
}
