/**
 * A key of an RDB file with its value, as ranges of bytes. One object is filled anew for each key, so that nothing is allocated.
 * `find` reads the usual record where it lies, and leaves all others to the slower way (rdb-file.ts):
 *
 *   [252 <expiry, 8 bytes>]  [248 <seconds without a use> | 249 <how often it is used>]  <type>  <key>  <value>
 */
import { uint32Range } from '../../base/uint32-range.ts';
import type { ValueInFile } from '../value-in-file.ts';
import { BadFormatError } from './bad-format.ts';
import { type KeyUse, Opcode, type RdbKey } from './rdb-file.ts';
import { RdbReader } from './rdb-reader.ts';
import { rdbTypeOf, valkeyVersionMin } from './rdb-types.ts';
import { skipParts, valueShapes } from './value-shapes.ts';

/** Expiries below 2^53 are exact as numbers; this is the bound for their upper 32 bits. */
const exactHighMax = 2 ** 21;
const footerBytes = 10;
const nothing = new Uint8Array(0);

export class FoundKey implements KeyUse {
  db = 0;
  slot = 0;
  /** Milliseconds since 1970; 0 for none. It is a bigint only where a number would not be exact. */
  expiresAt: number | bigint = 0;
  idleSeconds: number | undefined;
  frequency: number | undefined;
  isBlessed = false;
  key: Uint8Array = nothing;
  keyAt = 0;
  keyBytes = 0;
  rdbType = 0;
  /** The value as it stands in the file, from `valueAt` up to `end`. */
  value: Uint8Array = nothing;
  valueAt = 0;
  end = 0;
  /** Stands in place of those bytes for a large value. */
  inFile: ValueInFile | undefined;
  /** The file offset behind the value, for error messages. */
  offset = 0;
  readonly #reader = new RdbReader(nothing, 0, 0);

  /** Looks at the record at `at`. Returns false if it is no usual one, is damaged, or goes on behind `limit`. */
  find(bytes: Uint8Array, at: number, limit: number, isValkey: boolean): boolean {
    try {
      return this.#read(this.#reader.pointAt(bytes, at, limit), isValkey);
    } catch (error) {
      if (error instanceof BadFormatError) return false;
      throw error;
    }
  }

  /** Takes a key that was read in the slower way. */
  take({ key, expiresAt, idleSeconds, frequency, isBlessed, payload, inFile }: RdbKey): void {
    this.name(key, expiresAt);
    this.idleSeconds = idleSeconds;
    this.frequency = frequency;
    this.isBlessed = isBlessed;
    this.inFile = inFile;
    this.value = payload;
    this.valueAt = 1;
    this.end = payload.length - footerBytes;
    this.rdbType = rdbTypeOf(payload[0]!, payload.readUInt16LE(this.end) >= valkeyVersionMin);
  }

  name(key: Uint8Array, expiresAt: bigint): void {
    this.key = key;
    this.keyAt = 0;
    this.keyBytes = key.length;
    this.expiresAt = expiresAt <= Number.MAX_SAFE_INTEGER ? Number(expiresAt) : expiresAt;
  }

  #read(reader: RdbReader, isValkey: boolean): boolean {
    let type = reader.byte();
    this.expiresAt = 0;
    if (type === Opcode.expiryMs) {
      const low = reader.uint32();
      const high = reader.uint32();
      if (high >= exactHighMax || high + low === 0) return false;
      this.expiresAt = high * uint32Range + low;
      type = reader.byte();
    }
    this.idleSeconds = type === Opcode.idle ? reader.count() : undefined;
    this.frequency = type === Opcode.frequency ? reader.byte() : undefined;
    this.isBlessed = false;
    this.inFile = undefined;
    if (type === Opcode.idle || type === Opcode.frequency) type = reader.byte();
    this.rdbType = rdbTypeOf(type, isValkey);
    const shape = valueShapes.get(this.rdbType);
    if (shape === undefined) return false;
    reader.readText();
    this.key = reader.text;
    this.keyAt = reader.textAt;
    this.keyBytes = reader.textBytes;
    this.value = reader.bytes;
    this.valueAt = reader.pos;
    if (shape.length === 1 && shape[0] === 'string') reader.skipString();
    else skipParts(reader, shape);
    this.end = reader.pos;
    return true;
  }
}
