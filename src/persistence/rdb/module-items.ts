/** Reads and writes the items of a module's value in RDB files (module-data.ts): each is a mark and an integer, a double or a string. */
import { expectFormat } from './bad-format.ts';
import { doubleMark, numberMark, stringMark } from './module-data.ts';
import type { RdbReader } from './rdb-reader.ts';
import type { RdbWriter } from './rdb-writer.ts';

export class ModuleWriter {
  /** The writer below, for types that are no module's in Redis. */
  readonly rdb: RdbWriter;

  constructor(rdb: RdbWriter) {
    this.rdb = rdb;
  }

  /** Writes an integer from 0 to 2^53 - 1. */
  unsigned(value: number): void {
    this.rdb.byte(numberMark);
    this.rdb.count(value);
  }

  /** Writes any uint64 or int64. */
  unsigned64(value: bigint): void {
    this.rdb.byte(numberMark);
    this.rdb.count64(BigInt.asUintN(64, value));
  }

  double(value: number): void {
    this.rdb.byte(doubleMark);
    this.rdb.double(value);
  }

  /** Writes a string; the decimal form of an int32 is packed as a number, as in Redis. */
  string(bytes: Uint8Array, offset: number, length: number): void {
    this.rdb.byte(stringMark);
    this.rdb.string(bytes, offset, length);
  }

  /** Writes a string that is never packed as a number. */
  blob(bytes: Uint8Array, offset: number, length: number): void {
    this.rdb.byte(stringMark);
    this.rdb.blob(bytes, offset, length);
  }
}

/** Every method throws BadFormatError if the next item is of another kind. */
export class ModuleReader {
  /** The reader below, for types that are no module's in Redis. */
  readonly rdb: RdbReader;
  /** The version of the encoding, from the module id. */
  readonly version: number;

  constructor(rdb: RdbReader, version: number) {
    this.rdb = rdb;
    this.version = version;
  }

  /** Whether the mark that ends the items comes next. */
  get isAtEnd(): boolean {
    return this.rdb.bytes[this.rdb.pos] === 0;
  }

  /** Reads an integer, which has to be below 2^53. */
  unsigned(): number {
    this.#expect(numberMark);
    return this.rdb.count();
  }

  unsigned64(): bigint {
    this.#expect(numberMark);
    return this.rdb.count64();
  }

  /** Reads the count of elements that take at least `leastBytes` each of the rest of the payload. */
  countOf(leastBytes: number): number {
    this.#expect(numberMark);
    return this.rdb.countOf(leastBytes);
  }

  double(): number {
    this.#expect(doubleMark);
    return this.rdb.double();
  }

  /** Returns a string's bytes, which may be a part of the payload. */
  string(): Uint8Array {
    this.#expect(stringMark);
    return this.rdb.string();
  }

  #expect(mark: number): void {
    expectFormat(this.rdb.byte() === mark, 'an item of a module is of the kind that belongs there');
  }
}
