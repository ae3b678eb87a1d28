/** Finds a key with a string value in an RDB file, and decodes the value. Keys and values of 16 KB or more are left to the slower way. */
import { FoundKey } from './found-key.ts';
import { RdbReader } from './rdb-reader.ts';
import { RdbType } from './rdb-types.ts';

const longBytes = 2 ** 14;

/** `value` has the text itself: `valueBytes` bytes from `valueAt` on. */
export class PlainString extends FoundKey {
  valueBytes = 0;
  readonly #reader = new RdbReader(this.value, 0, 0);

  /** Throws BadFormatError. */
  override find(bytes: Uint8Array, at: number, limit: number, isValkey: boolean): boolean {
    if (!super.find(bytes, at, limit, isValkey) || this.rdbType !== RdbType.string) return false;
    if (this.keyBytes >= longBytes || this.end - this.valueAt >= longBytes) return false;
    const reader = this.#reader.pointAt(bytes, this.valueAt, this.end);
    reader.readText();
    this.value = reader.text;
    this.valueAt = reader.textAt;
    this.valueBytes = reader.textBytes;
    return this.valueBytes < longBytes;
  }
}
