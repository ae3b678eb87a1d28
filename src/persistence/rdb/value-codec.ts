/**
 * A key's value in Redis's RDB format, as DUMP sends it:
 *
 *   type byte, value, version (2 bytes, little-endian), CRC-64 of all before (8 bytes, little-endian)
 *
 * The same values stand in RDB files, RESTORE effects, COPY and migration. Each type but string has a
 * codec of its own; what it writes is read by redis-server 7.0, except where the value has something
 * that only newer versions know.
 */
import { assert } from '../../base/assert.ts';
import { addPool } from '../../base/spare-memory.ts';
import { freshBuffer } from '../../base/system-memory.ts';
import {
  isCold, isCompressed, type NextExpiry, typeOf, typeOfKey, valueLength, valueOffset, ValueType,
} from '../../keyspace/entry.ts';
import { expandedBytes } from '../../keyspace/expanded-bytes.ts';
import { isTable } from '../../keyspace/flat-form.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { NewString } from '../../keyspace/new-string.ts';
import { readCold } from '../../keyspace/read-cold.ts';
import { encodingOfBytes } from '../../keyspace/string-encoding.ts';
import { hasFlatForm, viewOf } from '../../keyspace/value-view.ts';
import { BadFormatError, expectFormat } from './bad-format.ts';
import { Crc64 } from './crc64.ts';
import { activeTimesOf, readActiveTimes, splitColdRecord, writeActiveTimes } from './active-times.ts';
import { codecOfNextModule, familyCodecs } from './family-codec.ts';
import { keptCodecs } from './kept-codec.ts';
import { listCodec } from './list-codec.ts';
import { hashCodec, writeFields } from './hash-codec.ts';
import { PackingWriter } from './packing-writer.ts';
import { PassingWriter, type TakeBytes } from './passing-writer.ts';
import { RdbReader } from './rdb-reader.ts';
import { payloadVersion, RdbType, rdbTypeOf, typeByte, valkeyTypes, valkeyVersionMin } from './rdb-types.ts';
import { type RdbDialect, RdbWriter } from './rdb-writer.ts';
import { bitsOfRoaring } from './roaring.ts';
import { sortedSetCodec } from './sorted-set-codec.ts';
import { setCodec } from './set-codec.ts';
import { streamCodec } from './stream-codec.ts';
import type { TypeCodec } from './type-codec.ts';
import { skipParts, valueShapes } from './value-shapes.ts';

const coreCodecs: readonly TypeCodec[] = [listCodec, sortedSetCodec, setCodec, streamCodec, hashCodec];
const codecs: readonly TypeCodec[] = [...coreCodecs, ...keptCodecs, ...familyCodecs];
const writers = new Map(codecs.map((codec) => [codec.type, codec]));
const readers = new Map(codecs.flatMap((codec) => codec.rdbTypes.map((rdbType) => [rdbType, codec] as const)));

/** The version that payloads are written with: that of redis-server 7.0, so that it restores what we dump. */
const WRITTEN_VERSION = 10;
/** The newest version that is read, which is Valkey 10's. Types that are not known are refused one by one. */
export const READ_VERSION_MAX = 82;
export const FOOTER_BYTES = 10;
const CHECKSUM_BYTES = 8;
const STRING_BYTES_MAX = 2 ** 29;

/** Holds values that are dumped. A value that takes more than `keptBytes` of memory gets a writer that nobody keeps. */
const kept = { writer: new RdbWriter(), dropUnused: (): void => void (kept.writer = new RdbWriter()) };
addPool(kept);
const keptBytes = 2 ** 23;
const nothing = Buffer.alloc(0);
const payloadReader = new RdbReader(nothing, 0, 0);
const checksum = new Crc64();

/** Returns the value of an entry as DUMP sends it. It is valid until the next value is dumped. */
export function dumpValue(
  keyspace: Keyspace,
  entry: number,
  dialect: RdbDialect = 'redis',
  write = writeValue,
): Buffer {
  return writePayload(keyspace, entry, dialect, write).view();
}

/** Does the same, and returns the writer that has the payload. */
export function writePayload(keyspace: Keyspace, entry: number, dialect: RdbDialect, write = writeValue): RdbWriter {
  if (kept.writer.bytes.length > 2 * keptBytes) kept.dropUnused();
  // A payload is seldom longer than this, and what is not written to takes no memory.
  const likelyBytes = keyspace.entryBytes(entry) + FOOTER_BYTES;
  const dumped = likelyBytes > keptBytes ? new RdbWriter() : kept.writer;
  if (likelyBytes > dumped.bytes.length) dumped.bytes = freshBuffer(likelyBytes);
  writeUnchecked(dumped, keyspace, entry, dialect, write);
  const { low, high } = checksumOf(dumped.bytes, 0, dumped.length);
  dumped.int32(low);
  dumped.int32(high);
  return dumped;
}

/**
 * Hands the payload of a large value to `take` in parts, so that it is never in memory as a whole. `begin` is told its
 * length first, for which the value is walked twice. A value that is kept compressed gets a compressed payload, so that
 * a receiver with the same limits has room for that.
 */
export function passPayload(keyspace: Keyspace, entry: number, begin: (bytes: number) => void, take: TakeBytes): void {
  const Writer = expandedBytes(keyspace, entry) > keyspace.entryBytes(entry) ? PackingWriter : PassingWriter;
  const counted = new Writer();
  writeUnchecked(counted, keyspace, entry, 'redis');
  begin(counted.writtenBytes + CHECKSUM_BYTES);
  const sum = new Crc64();
  const takeChecked: TakeBytes = (bytes, offset, length) => {
    sum.update(bytes, offset, length);
    take(bytes, offset, length);
  };
  takeChecked(counted.bytes, 0, 1);
  const writer = new Writer(takeChecked);
  writeUnchecked(writer, keyspace, entry, 'redis');
  assert(writer.writtenBytes === counted.writtenBytes, 'a value is written the same way twice');
  writer.flush();
  const { low, high } = sum;
  writer.int32(low);
  writer.int32(high);
  writer.flush();
}

/** Writes a payload up to its checksum. */
function writeUnchecked(
  dumped: RdbWriter, keyspace: Keyspace, entry: number, dialect: RdbDialect, write = writeValue,
): void {
  dumped.length = 0;
  dumped.dialect = dialect;
  dumped.isForClient = dialect !== 'plain';
  write(dumped, keyspace, entry);
  if (dumped.bytes[0] === RdbType.streamListpacks2) writeActiveTimes(dumped, activeTimesOf(keyspace, entry));
  // A payload says by its version whose type it holds, so the type has its own number.
  const rdbType = rdbTypeOf(dumped.bytes[0]!, dialect === 'valkey');
  dumped.bytes[0] = typeByte(rdbType, rdbType >= valkeyTypes);
  dumped.byte(payloadVersion(rdbType, WRITTEN_VERSION));
  dumped.byte(0);
}

/** Writes the RDB type and the value of an entry. Throws ColdReadError. */
export function writeValue(writer: RdbWriter, keyspace: Keyspace, entry: number): void {
  const { arena } = keyspace;
  if (isCompressed(arena, entry)) return writeCompressed(writer, keyspace, entry);
  if (isCold(arena, entry)) return writeCold(writer, splitColdRecord(readCold(keyspace, entry)).value);
  if (typeOf(arena, entry) !== ValueType.string) {
    writers.get(typeOf(arena, entry))!.write(writer, keyspace, entry);
    return;
  }
  writer.byte(RdbType.string);
  writer.string(arena.u8, valueOffset(arena, entry), valueLength(arena, entry));
}

function writeCompressed(writer: RdbWriter, keyspace: Keyspace, entry: number): void {
  if (!hasFlatForm(keyspace, entry)) return writeDocument(writer, readCold(keyspace, entry));
  if (typeOfKey(keyspace.arena, entry) === ValueType.string) {
    const text = keyspace.compressed.read(entry);
    writer.byte(RdbType.string);
    return writer.string(text, 0, text.length);
  }
  const view = viewOf(keyspace, entry);
  if (isTable(keyspace.arena, entry)) return writeFields(writer, view.keyspace, view.entry, Infinity);
  return writeValue(writer, view.keyspace, view.entry);
}

/** A JSON document is one string behind a module's id and a mark, which a snapshot may compress in its own way. */
function writeDocument(writer: RdbWriter, value: Buffer): void {
  const reader = new RdbReader(value, 0, value.length, true);
  writer.byte(reader.byte());
  writer.count64(reader.count64());
  writer.count(reader.count());
  const text = reader.string();
  writer.string(text, 0, text.length);
  writer.raw(value, reader.pos, value.length - reader.pos);
}

/** Writes a value that is on disk as it is there. Strings are told apart, since a snapshot compresses them. */
function writeCold(writer: RdbWriter, value: Buffer): void {
  // The newer types have other numbers in Valkey's files.
  const rdbType = rdbTypeOf(value[0]!, false);
  writer.byte(rdbType > RdbType.streamListpacks3 ? typeByte(rdbType, writer.dialect === 'valkey') : rdbType);
  if (value[0] !== RdbType.string) return writer.raw(value, 1, value.length - 1);
  const text = new RdbReader(value, 1, value.length - 1, true).string();
  writer.string(text, 0, text.length);
}

/**
 * Whether the footer of a payload has a version that is known, and the right checksum, or zeros in its place, which say that none
 * was made.
 */
export function hasValidFooter(bytes: Uint8Array, offset: number, length: number): boolean {
  if (length < FOOTER_BYTES) return false;
  const footer = offset + length - FOOTER_BYTES;
  const version = versionAt(bytes, footer);
  if (version > READ_VERSION_MAX) return false;
  const statedLow = int32At(bytes, footer + 2);
  const statedHigh = int32At(bytes, footer + 6);
  if ((statedLow | statedHigh) === 0) return true;
  const { low, high } = checksumOf(bytes, offset, length - 8);
  return statedLow === low && statedHigh === high;
}

/** Whether Redis 7.0 and all later servers take a valid payload, to judge by its type and version. */
export function isCommonPayload(bytes: Uint8Array, offset: number, length: number): boolean {
  const version = versionAt(bytes, offset + length - FOOTER_BYTES);
  return bytes[offset]! <= RdbType.streamListpacks2 && version <= WRITTEN_VERSION;
}

function checksumOf(bytes: Uint8Array, offset: number, length: number): Crc64 {
  checksum.low = checksum.high = 0;
  return checksum.update(bytes, offset, length);
}

/** What a payload holds. */
export interface PayloadSize {
  rdbType: number;
  /** The number of its strings, and their bytes without compression. */
  stringCount: number;
  stringBytes: number;
}

/** Measures a payload without building its value. Returns false if it is malformed, or its form tells nothing. */
export function measurePayload(bytes: Uint8Array, offset: number, length: number, size: PayloadSize): boolean {
  if (length <= FOOTER_BYTES) return false;
  const rdbType = beginPayload(bytes, offset, length);
  const shape = rdbType === RdbType.bitmap ? undefined : valueShapes.get(rdbType);
  try {
    if (shape === undefined) return false;
    skipParts(payloadReader, shape);
    size.rdbType = rdbType;
    size.stringCount = payloadReader.skippedCount;
    size.stringBytes = payloadReader.skippedBytes;
    return true;
  } catch (error) {
    if (error instanceof BadFormatError) return false;
    throw error;
  } finally {
    endPayload();
  }
}

/** Points `payloadReader` at the value of a payload, and returns its type. */
function beginPayload(bytes: Uint8Array, offset: number, length: number): number {
  payloadReader.pointAt(bytes, offset, offset + length - FOOTER_BYTES).byte();
  return payloadTypeOf(bytes, offset, length);
}

/** Returns the type of a payload with a valid footer. */
export function payloadTypeOf(bytes: Uint8Array, offset: number, length: number): number {
  return rdbTypeOf(bytes[offset]!, versionAt(bytes, offset + length - FOOTER_BYTES) >= valkeyVersionMin);
}

/** Lets the payload be collected, which may be large. */
function endPayload(): void {
  payloadReader.pointAt(nothing, 0, 0);
}

/** The place where a value is to be stored. */
export interface RestoreTarget {
  readonly keyspace: Keyspace;
  readonly db: number;
  readonly slot: number;
  readonly key: Uint8Array;
  readonly keyAt: number;
  readonly keyBytes: number;
  readonly expiry: NextExpiry;
  /** The entry that is replaced, or 0. */
  readonly old: number;
  /** Whether the payload comes from a log, as in RdbReader. */
  readonly isStored?: boolean;
  /** Called if the value contradicted itself and was put right, so that it is no longer what the payload says. */
  readonly onMended?: () => void;
  /** Called while a value is read in windows, with the bytes that it is about to take. It may move other keys. */
  readonly makeRoom?: ((bytes: number) => void) | undefined;
}

/**
 * Stores the value of a payload with a valid footer. Returns its entry, or 0 for a value without elements. Throws BadFormatError
 * or ArenaFullError; nothing has changed then.
 */
export function restorePayload(bytes: Uint8Array, offset: number, length: number, target: RestoreTarget): number {
  try {
    payloadReader.isStored = target.isStored === true;
    return readValue(payloadReader, beginPayload(bytes, offset, length), target);
  } finally {
    endPayload();
  }
}

/** Stores a value that `writeValue` has written. Returns its entry. Throws ArenaFullError; nothing has changed then. */
export function restoreValue(value: Uint8Array, target: RestoreTarget): number {
  const reader = new RdbReader(value, 0, value.length, true);
  return readValue(reader, rdbTypeOf(reader.byte(), false), target);
}

/** Whether it is a list, set, hash, sorted set or stream. Only their codecs can use a reader that has a source. */
export function isCoreType(rdbType: number): boolean {
  return coreCodecs.some(({ rdbTypes }) => rdbTypes.includes(rdbType));
}

const restored = new NewString();

/** Reads a value, which has to fill the rest of the payload, and stores it as `restorePayload` does. */
export function readValue(reader: RdbReader, rdbType: number, target: RestoreTarget): number {
  const { keyspace, db, slot, key, keyAt, keyBytes, expiry, old } = target;
  if (rdbType === RdbType.string || rdbType === RdbType.bitmap) {
    if (rdbType === RdbType.string) reader.readText();
    else readBitmap(reader);
    const { text, textAt, textBytes } = reader;
    if (!reader.isAtEnd) target.onMended?.();
    const encoding = encodingOfBytes(text, textAt, textBytes);
    return keyspace.strings.put(restored.into(db, slot, old).under(key, keyAt, keyBytes).of(text, textAt, textBytes, encoding, expiry));
  }
  const codec = rdbType === RdbType.module ? codecOfNextModule(reader) : readers.get(rdbType);
  if (codec === undefined) throw new BadFormatError('the type of a value is known');
  const entry = keyspace.prepare(key, keyAt, keyBytes, codec.type, expiry);
  try {
    codec.read(reader, rdbType, keyspace, entry);
  } catch (error) {
    keyspace.discard(entry);
    throw error;
  }
  if (codec.type !== ValueType.stream && keyspace.kindOf(entry).length(entry) === 0) {
    keyspace.discard(entry);
    return 0;
  }
  keyspace.install(db, slot, old, entry);
  if (rdbType === RdbType.streamListpacks2 && !reader.isAtEnd) readActiveTimes(reader, keyspace, entry);
  // Whatever else follows the value in a payload means nothing, as in Redis.
  if (reader.isMended || !reader.isAtEnd) target.onMended?.();
  return entry;
}

/** Leaves the bits as the reader's text. */
function readBitmap(reader: RdbReader): void {
  const length = reader.count();
  expectFormat(length <= STRING_BYTES_MAX, 'a string has at most 512 MB');
  reader.text = bitsOfRoaring(reader.string(), length);
  reader.textAt = 0;
  reader.textBytes = reader.text.length;
}

/** Returns the number of bytes that an entry's value takes in an RDB file. */
export function savedBytes(keyspace: Keyspace, entry: number): number {
  const writer = new PassingWriter();
  writeValue(writer, keyspace, entry);
  return writer.writtenBytes - 1;
}

function versionAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8);
}

function int32At(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
