/**
 * Stores a value that is still in its file (value-in-file.ts). A string is read straight into the shard's memory, and a
 * list, set, hash, sorted set or stream a window at a time. The codecs of other types get all their bytes at once.
 */
import { noteShortLived } from '../../base/young-garbage.ts';
import { expiryOf, setEncoding, StringEncoding, valueLength, valueOffset } from '../../keyspace/entry.ts';
import { NewString } from '../../keyspace/new-string.ts';
import { encodingOfBytes } from '../../keyspace/string-encoding.ts';
import { hasWrongRdbChecksum } from '../checksums.ts';
import type { Files } from '../files.ts';
import type { ValueInFile } from '../value-in-file.ts';
import { withFile } from '../with-file.ts';
import { readActiveTimes } from './active-times.ts';
import { expectFormat } from './bad-format.ts';
import { RdbReader, type RdbSource, type RoomFor } from './rdb-reader.ts';
import { RdbType, rdbTypeOf, valkeyVersionMin } from './rdb-types.ts';
import { FOOTER_BYTES, isCoreType, READ_VERSION_MAX, readValue, type RestoreTarget } from './value-codec.ts';

const windowBytes = 128 * 1024;

/**
 * Does what `readValue` does. `rdbType` counts only for the value of an RDB file. Also throws what the file system
 * throws.
 */
export function restoreFromFile(files: Files, value: ValueInFile, rdbType: number, target: RestoreTarget): number {
  return withFile(files, value.path, 'read', (file) => {
    const source = new FileSource(files, file, value.offset, value.length, target.makeRoom);
    if (value.form === 'payload') return restorePayloadIn(source, value, target);
    const reader = RdbReader.from(source);
    if (value.form === 'string') return restoreString(target, (roomFor) => reader.copyInto(roomFor(value.length)));
    const entry = restoreInWindows(reader, rdbType, target);
    const times = value.activeTimes;
    if (times !== undefined) readActiveTimes(new RdbReader(times, 0, times.length), target.keyspace, entry);
    return entry;
  });
}

function restorePayloadIn(source: FileSource, { path, offset, length }: ValueInFile, target: RestoreTarget): number {
  const version = Buffer.from(source.read(length - FOOTER_BYTES, FOOTER_BYTES)).readUInt16LE();
  const isSound = version <= READ_VERSION_MAX && !hasWrongRdbChecksum(source.files, path, offset, length);
  expectFormat(isSound, 'a payload has a version that is known, and the right checksum');
  source.length -= FOOTER_BYTES;
  const reader = RdbReader.from(source);
  return restoreInWindows(reader, rdbTypeOf(reader.byte(), version >= valkeyVersionMin), target);
}

/** Does what `readValue` does, for a reader that has a source. */
export function restoreInWindows(reader: RdbReader, rdbType: number, target: RestoreTarget): number {
  if (rdbType === RdbType.string) return restoreString(target, (roomFor) => reader.readTextInto(roomFor));
  if (isCoreType(rdbType)) return readValue(reader, rdbType, target);
  const bytes = reader.raw(reader.leftBytes);
  return readValue(new RdbReader(bytes, 0, bytes.length, true), rdbType, target);
}

/** `fill` asks once for the string's memory, and writes all of it. */
function restoreString(target: RestoreTarget, fill: (roomFor: RoomFor) => void): number {
  const { keyspace, db, slot, key, keyAt, keyBytes, expiry, old } = target;
  const { arena } = keyspace;
  const nextExpiry = expiry !== 'keep' ? expiry : old === 0 ? 'none' : expiryOf(arena, old);
  let entry = 0;
  try {
    fill((length) => {
      target.makeRoom?.(length);
      const string = new NewString().into(db, slot, 0).under(key, keyAt, keyBytes);
      entry = keyspace.strings.reserve(string.of(key, 0, length, StringEncoding.raw, nextExpiry));
      return arena.u8.subarray(valueOffset(arena, entry), valueOffset(arena, entry) + length);
    });
  } catch (error) {
    if (entry !== 0) keyspace.discard(entry);
    throw error;
  }
  setEncoding(arena, entry, encodingOfBytes(arena.u8, valueOffset(arena, entry), valueLength(arena, entry)));
  keyspace.install(db, slot, old, entry);
  return entry;
}

/** Returns the memory in which a source gives at least `count` of the bytes that it has left. */
export function newWindow(count: number, leftBytes: number, makeRoom: RestoreTarget['makeRoom']): Uint8Array {
  const length = Math.min(Math.max(count, windowBytes), leftBytes);
  noteShortLived(length);
  makeRoom?.(length);
  return new Uint8Array(length);
}

class FileSource implements RdbSource {
  readonly files: Files;
  length: number;
  readonly #file: number;
  readonly #start: number;
  readonly #makeRoom: RestoreTarget['makeRoom'];

  constructor(files: Files, file: number, start: number, length: number, makeRoom: RestoreTarget['makeRoom']) {
    this.#makeRoom = makeRoom;
    this.files = files;
    this.#file = file;
    this.#start = start;
    this.length = length;
  }

  read(offset: number, count: number): Uint8Array {
    const bytes = newWindow(count, this.length - offset, this.#makeRoom);
    for (let done = 0; done < bytes.length;) {
      // One call reads less than 2 GiB.
      const piece = bytes.subarray(done, done + 2 ** 30);
      const readBytes = this.files.read(this.#file, piece, 0, piece.length, this.#start + offset + done);
      expectFormat(readBytes > 0, 'a file stays as it is while it is loaded');
      done += readBytes;
    }
    return bytes;
  }
}
