/**
 * Arrays in RDB files, in the form of Redis 8.8:
 *
 *   the number of elements; 0, or 1 and the index of the last insertion; for each element its index, its kind and its value: an integer
 *   of 62 bits (1) or a double (2) in 8 bytes, a text of up to 7 bytes (3), or a longer one (0)
 */
import { doubleOfText, textOfDouble } from './double-elements.ts';
import { parseInteger64 } from '../../protocol/ascii.ts';
import { WideIndex } from './wide-index.ts';
import { expectFormat } from '../../persistence/rdb/bad-format.ts';
import type { RdbReader } from '../../persistence/rdb/rdb-reader.ts';
import type { RdbWriter } from '../../persistence/rdb/rdb-writer.ts';
import type { Sha1Digest } from '../../base/sha1-digest.ts';
import type { FamilyKind } from '../../persistence/rdb/family-codec.ts';
import type { ModuleReader, ModuleWriter } from '../../persistence/rdb/module-items.ts';
import { Arrays } from './arrays.ts';

const Kind = { text: 0, integer: 1, double: 2, shortText: 3 } as const;
const shortTextMax = 7;
const integerBits = 62;
const elementBytesLeast = 3;
const index = new WideIndex();

export class StoredArrays extends Arrays implements FamilyKind {
  write({ rdb: writer }: ModuleWriter, entry: number): void {
    writer.count(this.length(entry));
    const isInserted = this.readInserted(entry, index);
    writer.count(isInserted ? 1 : 0);
    if (isInserted) writer.count64(index.toBig());
    this.#each(entry, (word) => {
      writer.count64(index.toBig());
      writeElement(writer, this.arena.u8, this.elementOffset(word), this.elementLength(word));
    });
  }

  read({ rdb: reader }: ModuleReader, entry: number): void {
    this.begin(entry);
    const count = reader.countOf(elementBytesLeast);
    const isInserted = reader.count();
    expectFormat(isInserted <= 1, 'an array says whether anything was inserted');
    if (isInserted === 1) this.setInserted(entry, index.setBig(reader.count64()));
    for (let left = count; left > 0; left--) {
      index.setBig(reader.count64());
      const text = readElement(reader);
      expectFormat(!index.isLast && this.set(entry, index, text, 0, text.length), 'an array has each index once');
    }
  }

  digest(digest: Sha1Digest, entry: number): void {
    this.#each(entry, (word) => {
      const offset = this.elementOffset(word);
      digest.mix(Buffer.from(String(index.toBig()))).mix(this.arena.u8.slice(offset, offset + this.elementLength(word)));
    });
  }

  /** Visits the elements in order, with their index in `index`. */
  #each(entry: number, visit: (word: number) => void): void {
    for (let word = this.seek(entry, index.setNumber(0), 1); word !== 0; word = this.next(entry, word, index, 1)) {
      visit(word);
    }
  }
}

/** Redis keeps an element in the form that it reads: a number that came as a text would take more memory, and be added up with other rounding. */
function writeElement(writer: RdbWriter, bytes: Uint8Array, offset: number, length: number): void {
  const integer = parseInteger64(bytes, offset, length);
  if (integer !== undefined && BigInt.asIntN(integerBits, integer) === integer) {
    writer.count(Kind.integer);
    return writer.int64(integer);
  }
  const double = doubleOfText(bytes, offset, length);
  if (double !== undefined) {
    writer.count(Kind.double);
    return writer.double(double);
  }
  writer.count(length <= shortTextMax ? Kind.shortText : Kind.text);
  writer.string(bytes, offset, length);
}

function readElement(reader: RdbReader): Uint8Array {
  const kind = reader.count();
  expectFormat(kind <= Kind.shortText, 'an element has a kind that is known');
  if (kind === Kind.integer) return Buffer.from(String(reader.int64()));
  return kind === Kind.double ? Buffer.from(textOfDouble(reader.double())) : reader.string();
}
