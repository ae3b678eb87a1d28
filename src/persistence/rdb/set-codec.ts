/**
 * Sets in RDB files. A set of integers is written as an intset, all others member by member, which redis-server 7.0 reads. A set
 * that is read takes the form that its members and the limits give it. Where members expire, Redis 8.12 has two forms, both behind the
 * earliest expiry, in 8 bytes of milliseconds:
 *
 *   setListpackEx    a listpack of member and expiry (0: none)
 *   setMetadata      a count, and for each member 0 or its expiry less the earliest plus 1, and the member
 */
import { fieldExpiryFlag, valueAddress, ValueType } from '../../keyspace/entry.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { SetEncoding } from '../../keyspace/sets/sets.ts';
import { SetCursor } from '../../keyspace/sets/set-cursor.ts';
import { encodingOf } from '../../keyspace/entry.ts';
import { intsetAt, validateIntset } from '../../structures/intset-reader.ts';
import { firstOf, nextOf, readAt } from '../../structures/listpack-reader.ts';
import { hasRepeats } from '../../structures/listpack-repeats.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { expectFormat } from './bad-format.ts';
import type { RdbReader } from './rdb-reader.ts';
import { RdbType, typeByte } from './rdb-types.ts';
import type { RdbWriter } from './rdb-writer.ts';
import type { TypeCodec } from './type-codec.ts';

const LONGEST_INTEGER = 20;
const cursor = new SetCursor();
const digits = new Uint8Array(LONGEST_INTEGER);
const given = new ListpackValue();
/** Expiries are below this in Redis. */
const expiryEnd = 2 ** 48;

export const setCodec: TypeCodec = {
  type: ValueType.set,
  rdbTypes: [RdbType.set, RdbType.setIntset, RdbType.setListpack, RdbType.setListpackEx, RdbType.setMetadata],
  write,
  read(reader, rdbType, keyspace, entry) {
    if (rdbType === RdbType.set) readMembers(reader, keyspace, entry);
    else if (rdbType === RdbType.setIntset) readIntset(reader, keyspace, entry);
    else if (rdbType === RdbType.setMetadata) readExpiringMembers(reader, keyspace, entry);
    else if (rdbType === RdbType.setListpackEx) readExpiringListpack(reader, keyspace, entry);
    else readListpack(reader, keyspace, entry);
  },
};

function write(writer: RdbWriter, { arena, sets }: Keyspace, entry: number): void {
  if (encodingOf(arena, entry) === SetEncoding.intset) {
    writer.byte(RdbType.setIntset);
    writer.blob(arena.u8, valueAddress(arena, entry) * 8, sets.intsetBytes(entry));
    return;
  }
  const earliest = writer.dialect === 'plain' ? Infinity : sets.earliestExpiry(entry);
  writer.byte(earliest === Infinity ? RdbType.set : typeByte(RdbType.setMetadata, writer.dialect === 'valkey'));
  if (earliest !== Infinity) writer.int64(BigInt(earliest));
  writer.count(sets.length(entry));
  for (cursor.start(sets, entry); cursor.next();) {
    const { member } = cursor;
    if (earliest !== Infinity) {
      const atMs = sets.expiryOf(entry, member);
      writer.count(atMs === 0 ? 0 : atMs - earliest + 1);
    }
    if (member.isInteger) writer.string(digits, 0, member.writeText(digits, 0));
    else writer.string(member.bytes, member.offset, member.length);
  }
}

function readMembers(reader: RdbReader, { sets }: Keyspace, entry: number): void {
  const count = reader.countOf(1);
  sets.begin(entry, count);
  sets.beginBatch(entry, count);
  try {
    for (let left = count; left > 0; left--) {
      reader.readText();
      given.setBytes(reader.text, reader.textAt, reader.textBytes);
      expectFormat(sets.add(entry, given), 'a set has each member once');
    }
  } finally {
    given.clear();
    sets.endBatch();
  }
}

function readExpiringMembers(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  const earliest = readEarliest(reader);
  for (let left = reader.countOf(2); left > 0; left--) {
    const stated = reader.count();
    reader.readText();
    given.setBytes(reader.text, reader.textAt, reader.textBytes);
    expectFormat(keyspace.sets.add(entry, given), 'a set has each member once');
    giveExpiry(keyspace, entry, stated === 0 ? 0 : earliest + stated - 1);
  }
  markExpiries(keyspace, entry);
}

function readExpiringListpack(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  readEarliest(reader);
  const bytes = reader.listpack();
  expectFormat(reader.elementCount % 2 === 0, 'every member has an expiry or 0');
  const expiry = new ListpackValue();
  for (let p = firstOf(bytes, 0); p !== 0;) {
    readAt(bytes, 0, p, given);
    if (!given.isInteger) given.setBytes(given.bytes, given.offset, given.length);
    p = nextOf(bytes, 0, p);
    readAt(bytes, 0, p, expiry);
    expectFormat(expiry.isInteger, 'an expiry of a member is in range');
    if (keyspace.sets.add(entry, given)) giveExpiry(keyspace, entry, expiry.integer);
    else reader.isMended = true;
    p = nextOf(bytes, 0, p);
  }
  markExpiries(keyspace, entry);
}

function readEarliest(reader: RdbReader): number {
  const earliest = Number(reader.int64());
  expectFormat(earliest >= 0 && earliest < expiryEnd, 'the earliest expiry is in range');
  return earliest;
}

/** Lets the member that was added last expire; never for 0. */
function giveExpiry({ sets }: Keyspace, entry: number, atMs: number): void {
  expectFormat(atMs >= 0 && atMs < expiryEnd, 'an expiry of a member is in range');
  if (atMs !== 0) sets.setExpiry(entry, given, atMs);
}

/** Notes in the entry, which is in no table yet, whether members expire. */
function markExpiries({ arena, sets }: Keyspace, entry: number): void {
  if (sets.hasExpiries(entry)) arena.i32[entry * 2]! |= fieldExpiryFlag;
}

function readIntset(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  const bytes = reader.string();
  const count = validateIntset(bytes, 0, bytes.length, false);
  expectFormat(count > 0, 'an intset is whole');
  const isSound = validateIntset(bytes, 0, bytes.length, true) === count;
  reader.isMended ||= !isSound;
  const { sets } = keyspace;
  if (isSound && count <= sets.intsetEntriesMax) {
    sets.takeIntset(entry, bytes, 0, bytes.length);
    return;
  }
  const member = new ListpackValue();
  for (let index = 0; index < count; index++) {
    intsetAt(bytes, 0, index, member);
    sets.add(entry, member);
  }
}

/** Whether a listpack is within the limits, has a member that is no integer, has none twice, and has no integer as text. */
function staysListpack(bytes: Uint8Array, count: number, { limits }: Keyspace): boolean {
  if (count > limits.setMaxListpackEntries) return false;
  let hasText = false;
  for (let p = firstOf(bytes, 0); p !== 0; p = nextOf(bytes, 0, p)) {
    readAt(bytes, 0, p, given);
    if (given.byteLength() > limits.setMaxListpackValue || (!given.isInteger && given.setText(bytes, given.offset, given.length))) return false;
    hasText ||= !given.isInteger;
  }
  return hasText && !hasRepeats(bytes, count, 1);
}

function readListpack(reader: RdbReader, keyspace: Keyspace, entry: number): void {
  const bytes = reader.listpack();
  if (staysListpack(bytes, reader.elementCount, keyspace)) return keyspace.sets.takeListpack(entry, bytes);
  const member = new ListpackValue();
  for (let p = firstOf(bytes, 0); p !== 0; p = nextOf(bytes, 0, p)) {
    readAt(bytes, 0, p, member);
    if (!member.isInteger) member.setBytes(member.bytes, member.offset, member.length);
    const isNew = keyspace.sets.add(entry, member);
    reader.isMended ||= !isNew;
  }
}
