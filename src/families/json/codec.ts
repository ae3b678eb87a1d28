/**
 * Documents in RDB files and payloads. The versions of the module type `ReJSON-RL`:
 *
 *   0, 1   a tree of items: a type, then what that needs
 *   2      JSON text, and the name of an index
 *   3      JSON text. Valkey and Redis up to 8.6 write it, and all read it.
 *   4      CBOR, from Redis 8.8 on
 *
 * Version 3 is written, except for a document with packed floats, which text would turn into other doubles.
 */
import { BadFormatError, expectFormat } from '../../persistence/rdb/bad-format.ts';
import type { ModuleReader, ModuleWriter } from '../../persistence/rdb/module-items.ts';
import { CborReader, writeCbor } from './cbor.ts';
import { Draft, storedDepthMax } from './document/draft.ts';
import { TextBuffer } from './document/text-buffer.ts';
import { closeArray, closeObject, colon, comma, openArray, openObject } from './document/text.ts';
import type { Ref, Values } from './document/values.ts';
import { packedFormOf, writeValue } from './document/writer.ts';
import { JsonError } from './errors.ts';

const Version = { indexedText: 2, text: 3, cbor: 4 } as const;
const TreeType = { null: 0x01, string: 0x02, double: 0x04, integer: 0x08, boolean: 0x10, object: 0x20, array: 0x40, member: 0x80 } as const;
const digitOne = 0x31;

const text = new TextBuffer();
const draft = new Draft();

export function versionOf(values: Values, root: Ref): number {
  return hasPackedFloats(values, root) ? Version.cbor : Version.text;
}

export function writeDocument(writer: ModuleWriter, values: Values, root: Ref): void {
  try {
    if (hasPackedFloats(values, root)) writeCbor(text, values, root);
    else writeValue(text, values, root);
    writer.string(text.bytes, 0, text.length);
  } finally {
    text.clear();
  }
}

/** Reads a document and hands its draft to `use`. Throws BadFormatError. */
export function readDocument(reader: ModuleReader, use: (draft: Draft) => void): void {
  try {
    const json = readText(reader);
    draft.isStored = true;
    draft.parse(json, 0, json.length);
    use(draft);
  } catch (error) {
    throw error instanceof JsonError ? new BadFormatError(`a document is JSON: ${error.message}`) : error;
  } finally {
    text.clear();
    draft.clear();
  }
  if (reader.version !== Version.indexedText || reader.unsigned() === 0) return;
  reader.string();
  reader.string();
}

function hasPackedFloats(values: Values, ref: Ref): boolean {
  if (values.nodeOf(ref) === 0) return false;
  if (packedFormOf(values, ref) !== 0) return true;
  for (let index = values.count(ref); index-- > 0;) if (hasPackedFloats(values, values.child(ref, index))) return true;
  return false;
}

function readText(reader: ModuleReader): Uint8Array {
  if (reader.version === Version.cbor) new CborReader(reader.string(), text).readAll();
  else if (reader.version < Version.indexedText) readTree(reader, 0);
  else return reader.string();
  return text.bytes.subarray(0, text.length);
}

function readTree(reader: ModuleReader, depth: number): void {
  const type = reader.unsigned();
  switch (type) {
    case TreeType.null: return text.latin1('null');
    case TreeType.boolean: return text.latin1(String(reader.string()[0] === digitOne));
    case TreeType.integer: return text.integer(BigInt.asIntN(64, reader.unsigned64()));
    case TreeType.double: return text.double(reader.double());
    case TreeType.string: return readString(reader);
    default: expectFormat((type === TreeType.object || type === TreeType.array) && depth < storedDepthMax, 'a node of a document has a known type');
  }
  text.byte(type === TreeType.object ? openObject : openArray);
  for (let left = reader.countOf(2); left > 0; left--) {
    if (type === TreeType.object) {
      expectFormat(reader.unsigned() === TreeType.member, 'an object consists of members');
      readString(reader);
      text.byte(colon);
    }
    readTree(reader, depth + 1);
    if (left > 1) text.byte(comma);
  }
  text.byte(type === TreeType.object ? closeObject : closeArray);
}

function readString(reader: ModuleReader): void {
  const bytes = reader.string();
  text.string(bytes, 0, bytes.length);
}
