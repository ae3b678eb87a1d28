/** The effects that make a large key again part by part (keyspace/value-parts.ts), whatever was there before. None of them is large. */
import { formatDouble } from '../base/format-double.ts';
import type { Effects } from '../effects/effects.ts';
import { expiryOf, isBlessed, keyLength, keyOffset, typeOf, typeOfKey, ValueType } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { partBytes, partsEnd, readPart } from '../keyspace/value-parts.ts';
import { stringBytes } from '../persistence/rdb/string-bytes.ts';
import { emitBlessing } from './emit-blessing.ts';
import { StreamParts } from './stream-parts.ts';

const addingCommands: Readonly<Record<number, string>> = {
  [ValueType.list]: 'RPUSH', [ValueType.set]: 'SADD', [ValueType.hash]: 'HSET', [ValueType.zset]: 'ZADD',
};
const longestInteger = 20;
const digits = new Uint8Array(longestInteger);

export class PartEmitter {
  readonly #keyspace: Keyspace;
  readonly #effects: Effects;
  #db = 0;
  #entry = 0;

  constructor(keyspace: Keyspace, effects: Effects) {
    this.#keyspace = keyspace;
    this.#effects = effects;
  }

  emitAll(db: number, entry: number): void {
    for (let position = 0; position !== partsEnd;) position = this.emit(db, entry, position);
  }

  /** Emits the part at `position`. Returns the position of the next part. */
  emit(db: number, entry: number, position: number): number {
    const { arena } = this.#keyspace;
    this.#db = db;
    this.#entry = entry;
    if (position === 0) this.#begin('DEL', 0);
    const next = this.#emitPart(typeOfKey(arena, entry), position);
    if (next !== partsEnd) return next;
    const expiry = expiryOf(arena, entry);
    if (expiry !== 'none') {
      this.#begin('PEXPIREAT', 1);
      this.#effects.text(String(expiry));
    }
    if (isBlessed(arena, entry)) emitBlessing(this.#effects, db, this.#keyspace, entry);
    return next;
  }

  #emitPart(type: number, position: number): number {
    if (type === ValueType.string) return this.#emitBytes(position);
    if (type !== ValueType.stream) return this.#emitElements(position);
    return new StreamParts(this.#effects, this.#db, this.#keyspace, this.#entry).emit(position);
  }

  #emitBytes(position: number): number {
    const bytes = stringBytes(this.#keyspace, this.#entry);
    const { length } = bytes;
    // With its last byte the string has its whole length, and is not moved again and again as it grows.
    if (position === 0) this.#emitRange(bytes, length - 1, length);
    const end = Math.min(length, position + partBytes);
    this.#emitRange(bytes, position, end);
    return end < length ? end : partsEnd;
  }

  #emitRange(bytes: Uint8Array, start: number, end: number): void {
    this.#begin('SETRANGE', 2);
    this.#effects.integer(start);
    this.#effects.bytes(bytes, start, end - start);
  }

  /** The part is read twice, since a command begins with the number of its arguments. */
  #emitElements(position: number): number {
    const [keyspace, effects, entry] = [this.#keyspace, this.#effects, this.#entry];
    let argc = 0;
    const next = readPart(keyspace, entry, position, { element: () => { argc += 1; }, member: () => { argc += 2; } });
    if (argc === 0) return next;
    this.#begin(addingCommands[typeOf(keyspace.arena, entry)]!, argc);
    return readPart(keyspace, entry, position, {
      element(value) {
        if (value.isInteger) effects.bytes(digits, 0, value.writeText(digits, 0));
        else effects.bytes(value.bytes, value.offset, value.length);
      },
      member(value, score) {
        effects.text(formatDouble(score));
        effects.bytes(value.bytes, value.offset, value.length);
      },
    });
  }

  /** Begins an effect that has `argc` arguments behind the key. */
  #begin(name: string, argc: number): void {
    const { arena } = this.#keyspace;
    this.#effects.command(this.#db, name, 1 + argc);
    this.#effects.bytes(arena.u8, keyOffset(arena, this.#entry), keyLength(arena, this.#entry));
  }
}
