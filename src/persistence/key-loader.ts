/** Reads the keys of a file in RDB format, some at a time, and hands each to whoever stores it. */
import { keySlot } from '../base/crc16.ts';
import { NewString } from '../keyspace/new-string.ts';
import type { FileWindow } from './file-window.ts';
import { BadFormatError } from './rdb/bad-format.ts';
import { PlainString } from './rdb/plain-string.ts';
import type { KeyUse, RdbFile, RdbKey, RdbKeyName } from './rdb/rdb-file.ts';

/** Stores keys that are loaded. */
export interface KeyTarget {
  /** Stores a string. Everything in `string` is filled in except the entry that the key has already. */
  putString(string: NewString, use: KeyUse): void;
  /** Stores a value of any type. Returns false if it has no elements, so that there is no such key. Throws BadFormatError. */
  putValue(key: RdbKey, slot: number): boolean;
}

export interface KeyLoad {
  readonly target: KeyTarget;
  /** Whether keys of the slot are loaded. May throw if the file should have none of that slot. */
  readonly isWanted: (slot: number) => boolean;
  /** Keys that expire before this moment are left out; with 0, none are. */
  readonly nowMs: number;
}

/** A payload of more bytes has memory of its own, which is given back at once: a thread that only loads may not collect garbage for long. */
const largePayloadBytes = 2 ** 20;

export class KeyLoader {
  keyCount = 0;
  expiredCount = 0;
  readonly #file: RdbFile;
  readonly #window: FileWindow;
  readonly #load: KeyLoad;
  readonly #plain = new PlainString();
  readonly #string = new NewString();

  /** `window` is the one through which `file` reads. */
  constructor(file: RdbFile, window: FileWindow, load: KeyLoad) {
    this.#file = file;
    this.#window = window;
    this.#load = load;
  }

  /** Looks at up to `countMax` keys, fewer if one takes longer. Returns false at the end of the keys. Throws PersistenceError. */
  step(countMax: number): boolean {
    const { target, isWanted, nowMs } = this.#load;
    const [file, plain, string] = [this.#file, this.#plain, this.#string];
    for (let left = countMax; left > 0; left--) {
      if (!file.nextPlain(plain)) return this.#loadOther();
      // The bytes are fetched anew for each key, since reading on may have replaced the buffer.
      const { bytes } = this.#window;
      const slot = keySlot(bytes, plain.keyAt, plain.keyBytes);
      if (!isWanted(slot)) continue;
      if (plain.expiresAt !== 0 && plain.expiresAt < nowMs) {
        this.expiredCount++;
        continue;
      }
      try {
        plain.into(string, bytes);
      } catch (error) {
        throw file.explain(error);
      }
      target.putString(string.into(file.db, slot, 0), plain);
      this.keyCount++;
    }
    return true;
  }

  #loadOther(): boolean {
    const load = this.#load;
    const { target, isWanted } = load;
    let slot = 0;
    const key = this.#file.next(({ key: name, expiresAt }: RdbKeyName) => {
      slot = keySlot(name, 0, name.length);
      if (!isWanted(slot)) return false;
      const isExpired = expiresAt !== 0n && expiresAt < load.nowMs;
      if (isExpired) this.expiredCount++;
      return !isExpired;
    }, false);
    if (key === undefined) return false;
    try {
      if (target.putValue(key, slot)) this.keyCount++;
    } catch (error) {
      if (!(error instanceof BadFormatError) || !this.#file.leftOut.takesRest) throw this.#file.explainValue(error, key);
      this.#file.leftOut.noteKey('a value that is damaged');
    }
    if (key.payload.length > largePayloadBytes) (key.payload.buffer as ArrayBuffer).transfer(0);
    return true;
  }
}
