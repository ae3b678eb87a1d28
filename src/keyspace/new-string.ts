/**
 * A string that is to be stored, and where: one value through all layers. Whoever stores strings has one and fills it anew for
 * each, so that nothing is allocated.
 */
import type { NextExpiry } from './entry.ts';

const nothing = new Uint8Array(0);

export class NewString {
  db = 0;
  slot = 0;
  /** The entry that is under the key now, or 0. */
  entry = 0;
  key: Uint8Array = nothing;
  keyAt = 0;
  keyBytes = 0;
  value: Uint8Array = nothing;
  valueAt = 0;
  valueBytes = 0;
  encoding = 0;
  expiry: NextExpiry = 'none';
  /** Whether the value lies in the disposable request. `Strings.store` then points `value` at the stored bytes. */
  isDisposable = false;

  /** Chooses the place of the string. `entry` is what is under its key now, or 0. */
  into(db: number, slot: number, entry: number): this {
    this.db = db;
    this.slot = slot;
    this.entry = entry;
    return this;
  }

  under(key: Uint8Array, offset: number, length: number): this {
    this.key = key;
    this.keyAt = offset;
    this.keyBytes = length;
    return this;
  }

  of(value: Uint8Array, offset: number, length: number, encoding: number, expiry: NextExpiry = 'none'): this {
    this.value = value;
    this.valueAt = offset;
    this.valueBytes = length;
    this.encoding = encoding;
    this.expiry = expiry;
    this.isDisposable = false;
    return this;
  }
}
