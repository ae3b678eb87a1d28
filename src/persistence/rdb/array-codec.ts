/**
 * Arrays in RDB files, in the form of Redis 8.8:
 *
 *   the number of elements; 0, or 1 and the index of the last insertion; for each element its index, its kind and its value: an integer
 *   of 62 bits (1) or a double (2) in 8 bytes, a text of up to 7 bytes (3), or a longer one (0)
 */
import { doubleOfText, textOfDouble } from '../../keyspace/arrays/double-elements.ts';
import { ValueType } from '../../keyspace/entry.ts';
import { parseInteger64 } from '../../protocol/ascii.ts';
import { WideIndex } from '../../structures/wide-index.ts';
import { expectFormat } from './bad-format.ts';
import type { RdbReader } from './rdb-reader.ts';
import { RdbType, typeByte } from './rdb-types.ts';
import type { RdbWriter } from './rdb-writer.ts';
import type { TypeCodec } from './type-codec.ts';

const Kind = { text: 0, integer: 1, double: 2, shortText: 3 } as const;
const shortTextMax = 7;
const integerBits = 62;
const elementBytesLeast = 3;
const index = new WideIndex();

export const arrayCodec: TypeCodec = {
  type: ValueType.array,
  rdbTypes: [RdbType.array],
  write(writer, { arena, arrays }, entry) {
    writer.byte(typeByte(RdbType.array, writer.dialect === 'valkey'));
    const count = arrays.length(entry);
    writer.count(count);
    const isInserted = arrays.readInserted(entry, index);
    writer.count(isInserted ? 1 : 0);
    if (isInserted) writer.count64(index.toBig());
    index.setNumber(0);
    for (let left = count; left > 0; left--, index.step(1)) {
      const word = arrays.seek(entry, index, 1);
      writer.count64(index.toBig());
      writeElement(writer, arena.u8, arrays.elementOffset(word), arrays.elementLength(word));
    }
  },
  read(reader, _, { arrays }, entry) {
    arrays.begin(entry);
    const count = reader.countOf(elementBytesLeast);
    const isInserted = reader.count();
    expectFormat(isInserted <= 1, 'an array says whether anything was inserted');
    if (isInserted === 1) arrays.setInserted(entry, index.setBig(reader.count64()));
    for (let left = count; left > 0; left--) {
      index.setBig(reader.count64());
      const text = readElement(reader);
      expectFormat(!index.isLast && arrays.set(entry, index, text, 0, text.length), 'an array has each index once');
    }
  },
};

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
