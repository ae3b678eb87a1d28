/**
 * Hashes in RDB files and payloads. Without expiries they are what redis-server 7.0 knows: a listpack, or a
 * count and the fields with their values. With expiries they are what Redis 7.4 has made of these two, both
 * behind the earliest expiry, in 8 bytes of milliseconds:
 *
 *   hashListpackEx    a listpack of field, value, expiry (0: none), in the order of the expiries
 *   hashMetadata      a count, and for each field 0 or its expiry less the earliest plus 1, field, value
 *
 * Release candidates of 7.4 wrote both without the earliest expiry, and so each field's own as it is.
 *
 * Valkey 9 has a form of its own, which it is sent: a count, and for each field its name, value and expiry (-1: none). The reader also
 * knows the older forms of small hashes, zipmap and ziplist, and the newer form with shared names (hash-template.ts).
 */
import { copyBytes } from '../../base/copy-bytes.ts';
import { fieldExpiryFlag, ValueType } from '../../keyspace/entry.ts';
import { NewField } from '../../keyspace/hashes/new-field.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { LISTPACK_END } from '../../structures/listpack-encoding.ts';
import { LISTPACK_HEADER_BYTES, nextOf, readAt, UNKNOWN_COUNT } from '../../structures/listpack-reader.ts';
import { hasRepeats } from '../../structures/listpack-repeats.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { expectFormat } from './bad-format.ts';
import { readTemplateHash } from './hash-template.ts';
import type { RdbReader } from './rdb-reader.ts';
import { RdbType, valkeyTypes } from './rdb-types.ts';
import type { RdbWriter } from './rdb-writer.ts';
import type { TypeCodec } from './type-codec.ts';
import { eachOfZiplist } from './ziplist.ts';
import { readZipmap } from './zipmap.ts';

/** Expiries are below this, in Redis and here. */
const EXPIRY_END = 2 ** 46;
const LONGEST_INTEGER = 20;
const VALKEY_FIELD_BYTES_LEAST = 10;

const element = new ListpackValue();
const read = new NewField();
const digits = new Uint8Array(LONGEST_INTEGER);

export const hashCodec: TypeCodec = {
  type: ValueType.hash,
  rdbTypes: [
    RdbType.hash, RdbType.hashZipmap, RdbType.hashZiplist, RdbType.hashListpack, RdbType.hashMetadata, RdbType.hashListpackEx,
    RdbType.earlyHashMetadata, RdbType.earlyHashListpackEx, RdbType.hashTemplateListpack, RdbType.hashTemplateStrings, RdbType.valkeyHash,
  ],
  write(writer, keyspace, entry) {
    const { arena, hashes } = keyspace;
    const earliest = writer.dialect === 'plain' ? Infinity : hashes.earliestExpiry(entry);
    if (earliest !== Infinity && writer.dialect === 'valkey') return writeValkeyFields(writer, keyspace, entry);
    if (hashes.isTable(entry)) return writeFields(writer, keyspace, entry, earliest);
    if (earliest === Infinity && hashes.isWide(entry)) return writeNarrowed(writer, keyspace, entry);
    writer.byte(earliest === Infinity ? RdbType.hashListpack : RdbType.hashListpackEx);
    if (earliest !== Infinity) writer.int64(BigInt(earliest));
    return writer.blob(arena.u8, hashes.listpackOffset(entry), hashes.listpackBytes(entry));
  },
  read(reader, rdbType, keyspace, entry) {
    switch (rdbType) {
      case RdbType.hashListpack: return readListpack(reader, keyspace, entry, 2);
      case RdbType.hashListpackEx:
        reader.int64();
        return readListpack(reader, keyspace, entry, 3);
      case RdbType.earlyHashListpackEx: return readListpack(reader, keyspace, entry, 3);
      case RdbType.hash: return readFields(reader, keyspace, entry);
      case RdbType.earlyHashMetadata: return readFields(reader, keyspace, entry, 0);
      case RdbType.hashMetadata: return readFields(reader, keyspace, entry, readEarliest(reader) - 1);
      case RdbType.valkeyHash: return readValkeyFields(reader, keyspace, entry);
      case RdbType.hashTemplateListpack:
      case RdbType.hashTemplateStrings: return setAll(keyspace, entry, readTemplateHash(reader, rdbType));
      case RdbType.hashZiplist: return setAll(keyspace, entry, readZiplist(reader.string()));
      default: return setAll(keyspace, entry, readZipmap(reader.string()));
    }
  },
};

/** Writes the fields one by one, as those of a table are. */
export function writeFields(writer: RdbWriter, { hashes }: Keyspace, entry: number, earliest: number): void {
  const expires = earliest !== Infinity;
  writer.byte(expires ? RdbType.hashMetadata : RdbType.hash);
  if (expires) writer.int64(BigInt(earliest));
  writer.count(hashes.length(entry));
  hashes.startWalk(entry);
  while (hashes.nextField()) {
    if (expires) writer.count(hashes.expiryMs === 0 ? 0 : hashes.expiryMs - earliest + 1);
    writeText(writer, hashes.field);
    writeText(writer, hashes.value);
  }
}

function writeValkeyFields(writer: RdbWriter, { hashes }: Keyspace, entry: number): void {
  writer.byte(RdbType.valkeyHash - valkeyTypes);
  writer.count(hashes.length(entry));
  hashes.startWalk(entry);
  while (hashes.nextField()) {
    writeText(writer, hashes.field);
    writeText(writer, hashes.value);
    writer.int64(BigInt(hashes.expiryMs || -1));
  }
}

/**
 * Writes a listpack of triplets without expiries as one of pairs: copies the first two elements of each field and leaves out the
 * third.
 */
function writeNarrowed(writer: RdbWriter, { arena, hashes }: Keyspace, entry: number): void {
  const base = hashes.listpackOffset(entry);
  const narrow = Buffer.alloc(hashes.listpackBytes(entry));
  let end = LISTPACK_HEADER_BYTES;
  for (let p = LISTPACK_HEADER_BYTES; p !== 0;) {
    const third = nextOf(arena.u8, base, nextOf(arena.u8, base, p));
    copyBytes(narrow, end, arena.u8, base + p, third - p);
    end += third - p;
    p = nextOf(arena.u8, base, third);
  }
  narrow[end] = LISTPACK_END;
  narrow.writeUInt32LE(end + 1, 0);
  narrow.writeUInt16LE(Math.min(hashes.length(entry) * 2, UNKNOWN_COUNT), 4);
  writer.byte(RdbType.hashListpack);
  writer.blob(narrow, 0, end + 1);
}

/** Writes an element as a string. */
export function writeText(writer: RdbWriter, value: ListpackValue): void {
  if (value.isInteger) writer.string(digits, 0, value.writeText(digits, 0));
  else writer.string(value.bytes, value.offset, value.length);
}

/** Reads a hash that is a listpack with `width` elements for each field. */
function readListpack(reader: RdbReader, keyspace: Keyspace, entry: number, width: 2 | 3): void {
  const bytes = reader.listpack();
  const fieldCount = Math.floor(reader.elementCount / width);
  let before = 0;
  let isInOrder = true;
  let p = LISTPACK_HEADER_BYTES;
  for (let left = width === 3 ? fieldCount : 0; left > 0; left--) {
    p = nextOf(bytes, 0, nextOf(bytes, 0, p));
    readAt(bytes, 0, p, element);
    expectFormat(element.isInteger && element.integer >= 0 && element.integer < EXPIRY_END, 'an expiry of a field is in range');
    const atMs = element.integer || Infinity;
    isInOrder &&= atMs >= before;
    before = atMs;
    p = nextOf(bytes, 0, p);
  }
  const isSound = !hasRepeats(bytes, fieldCount, width) && reader.elementCount === fieldCount * width;
  reader.isMended ||= !isSound;
  if (isInOrder && isSound && fieldCount > 0) keyspace.hashes.adopt(entry, bytes, 0, bytes.length, width);
  else setEach(keyspace, entry, { bytes, fieldCount, width });
  markExpiries(keyspace, entry);
}

/** Sets the fields of a listpack one by one. Of a field that is there twice, the first counts, as for HGET of redis-server. */
function setEach({ hashes }: Keyspace, entry: number, { bytes, fieldCount, width }: { bytes: Uint8Array; fieldCount: number; width: 2 | 3 }): void {
  hashes.begin(entry);
  let p = LISTPACK_HEADER_BYTES;
  const next = (): Buffer => {
    readAt(bytes, 0, p, element);
    p = nextOf(bytes, 0, p);
    return textOf(element);
  };
  for (let left = fieldCount; left > 0; left--) {
    const [field, value] = [next(), next()];
    const atMs = width === 3 ? Number(next()) : 0;
    if (hashes.find(entry, field, 0, field.length)) continue;
    hashes.set(entry, read.named(field, 0, field.length).of(value, 0, value.length));
    hashes.setExpiry(entry, field, 0, field.length, atMs);
  }
}

function readEarliest(reader: RdbReader): number {
  const earliest = Number(reader.int64());
  expectFormat(earliest >= 0 && earliest < EXPIRY_END, 'the earliest expiry is in range');
  return earliest;
}

/** Reads a count and the fields one by one. With `expiriesFrom`, 0 or an expiry counted from that moment stands before each field. */
function readFields(reader: RdbReader, keyspace: Keyspace, entry: number, expiriesFrom?: number): void {
  const { hashes } = keyspace;
  const count = reader.countOf(expiriesFrom === undefined ? 2 : 3);
  hashes.begin(entry, count);
  hashes.beginBatch(entry, count);
  try {
    readEach(reader, keyspace, entry, count, expiriesFrom);
  } finally {
    hashes.endBatch();
  }
  markExpiries(keyspace, entry);
}

function readEach(reader: RdbReader, { hashes }: Keyspace, entry: number, count: number, expiriesFrom?: number): void {
  for (let left = count; left > 0; left--) {
    const stated = expiriesFrom === undefined ? 0 : reader.count();
    const atMs = stated === 0 ? 0 : stated + expiriesFrom!;
    expectFormat(atMs < EXPIRY_END, 'an expiry of a field is in range');
    reader.readText();
    const { text, textAt, textBytes } = reader;
    reader.readText();
    // redis-server takes a small hash with a field twice, and refuses a large one.
    if (!hashes.isTable(entry) && hashes.find(entry, text, textAt, textBytes)) {
      reader.isMended = true;
      continue;
    }
    const isNew = hashes.set(entry, read.named(text, textAt, textBytes).of(reader.text, reader.textAt, reader.textBytes));
    expectFormat(isNew, 'a hash has no field twice');
    if (atMs !== 0) hashes.setExpiry(entry, text, textAt, textBytes, atMs);
  }
}

/** Reads a hash of Valkey 9. Valkey has no bound for expiries; those beyond our bound, thousands of years ahead, are set to it. */
function readValkeyFields(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  keyspace.hashes.begin(entry);
  for (let left = reader.countOf(VALKEY_FIELD_BYTES_LEAST); left > 0; left--) {
    const field = reader.string();
    setNew(keyspace, entry, field, reader.string());
    const atMs = Number(reader.int64());
    expectFormat(atMs >= -1, 'an expiry of a field is in range');
    if (atMs !== -1) keyspace.hashes.setExpiry(entry, field, 0, field.length, Math.min(Math.max(atMs, 1), EXPIRY_END - 1));
  }
  markExpiries(keyspace, entry);
}

/** Returns the fields and values of a ziplist in turn. */
function readZiplist(bytes: Uint8Array): Uint8Array[] {
  const parts: Uint8Array[] = [];
  eachOfZiplist(bytes, element, () => parts.push(textOf(element)));
  return parts;
}

/** Sets fields and values that come in turn. */
function setAll(keyspace: Keyspace, entry: number, parts: readonly Uint8Array[]): void {
  expectFormat(parts.length % 2 === 0, 'every field has a value');
  keyspace.hashes.begin(entry);
  keyspace.hashes.beginBatch(entry, parts.length / 2);
  try {
    for (let i = 0; i < parts.length; i += 2) setNew(keyspace, entry, parts[i]!, parts[i + 1]!);
  } finally {
    keyspace.hashes.endBatch();
  }
}

function setNew(keyspace: Keyspace, entry: number, field: Uint8Array, value: Uint8Array): void {
  const isNew = keyspace.hashes.set(entry, read.named(field, 0, field.length).of(value, 0, value.length));
  expectFormat(isNew, 'a hash has no field twice');
}

/** Notes in the entry, which is in no table yet, whether fields expire. */
function markExpiries({ arena, hashes }: Keyspace, entry: number): void {
  if (hashes.hasExpiries(entry)) arena.i32[entry * 2]! |= fieldExpiryFlag;
}

/** Returns a copy of the element's bytes. */
function textOf(value: ListpackValue): Buffer {
  const end = value.isInteger ? value.writeText(digits, 0) : 0;
  return value.isInteger ? Buffer.from(digits.subarray(0, end)) : Buffer.from(value.bytes.subarray(value.offset, value.offset + value.length));
}
