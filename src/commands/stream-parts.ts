/**
 * The effects that make a large stream part by part (part-emitter.ts), in commands that Redis and Valkey know:
 *
 *   RESTORE   the stream without entries, which has its groups, pending entries and producers
 *   XADD      each entry
 *   XSETID    the last id and the counters
 *
 * XCLAIM would not do for groups, since an entry can be pending after it was deleted. A stream that only RESTORE can
 * have made, such as one with an entry without fields, is in the end replaced by its whole payload.
 */
import type { Effects } from '../effects/effects.ts';
import { keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { readLong64 } from '../keyspace/streams/group-records.ts';
import { HeadWord } from '../keyspace/streams/stream-head.ts';
import { partsEnd, readNodes } from '../keyspace/value-parts.ts';
import { writeWithoutEntries } from '../persistence/rdb/stream-codec.ts';
import { dumpValue } from '../persistence/rdb/value-codec.ts';
import { elementBytesAt, readElement } from '../structures/listpack-encoding.ts';
import { ListpackValue } from '../structures/listpack-value.ts';
import { StreamEntry } from '../structures/stream-entry.ts';
import { ID_TEXT_BYTES, StreamId } from '../structures/stream-id.ts';
import { emitPayload } from './emit-payload.ts';

const text = new Uint8Array(ID_TEXT_BYTES);
const value = new ListpackValue();
const lastId = new StreamId();
const maxDeletedId = new StreamId();

export class StreamParts {
  readonly #effects: Effects;
  readonly #db: number;
  readonly #keyspace: Keyspace;
  readonly #entry: number;

  constructor(effects: Effects, db: number, keyspace: Keyspace, entry: number) {
    this.#effects = effects;
    this.#db = db;
    this.#keyspace = keyspace;
    this.#entry = entry;
  }

  /** Emits the part at `position`, without the key's expiry. Returns the position of the next part. */
  emit(position: number): number {
    const [keyspace, entry] = [this.#keyspace, this.#entry];
    const opened = new StreamEntry(keyspace.arena);
    if (position === 0) this.#restore(dumpValue(keyspace, entry, 'plain', writeWithoutEntries));
    let isUsual = true;
    const next = readNodes(keyspace, entry, position, (node) => {
      keyspace.streams.nodes.open(node, opened);
      isUsual &&= this.#addEntries(opened);
    });
    if (isUsual && (next !== partsEnd || this.#setIds())) return next;
    this.#restore(dumpValue(keyspace, entry, 'plain'));
    return partsEnd;
  }

  #restore(payload: Buffer): void {
    emitPayload(this.#effects, this.#db, this.#keyspace, this.#entry, { payload, expiry: 'none' });
  }

  /** Returns false at an entry that XADD would refuse. */
  #addEntries(opened: StreamEntry): boolean {
    for (let position = opened.firstPosition; opened.read(position); position = opened.nextPosition()) {
      if (opened.isDeleted) continue;
      const { u8, base, fieldCount, hasSameFields } = opened;
      if (fieldCount === 0) return false;
      this.#begin('XADD', 1 + fieldCount * 2);
      this.#id(opened.id);
      let field = base + opened.masterFieldsPosition;
      let data = base + opened.dataPosition;
      for (let left = fieldCount; left > 0; left--) {
        if (hasSameFields) field = this.#element(u8, field);
        else data = this.#element(u8, data);
        data = this.#element(u8, data);
      }
    }
    return true;
  }

  /** Returns false if XSETID would refuse the stream's numbers. */
  #setIds(): boolean {
    const { arena, streams } = this.#keyspace;
    const at = streams.headOf(this.#entry) * 2;
    lastId.load(arena.i32, at + HeadWord.lastId);
    maxDeletedId.load(arena.i32, at + HeadWord.maxDeletedId);
    const added = readLong64(arena.i32, at + HeadWord.entriesAdded);
    if (added < streams.length(this.#entry) || lastId.compare(maxDeletedId) < 0) return false;
    this.#begin('XSETID', 5);
    this.#id(lastId);
    this.#effects.text('ENTRIESADDED');
    this.#effects.text(String(added));
    this.#effects.text('MAXDELETEDID');
    this.#id(maxDeletedId);
    return true;
  }

  /** Begins an effect that has `argc` arguments behind the key. */
  #begin(name: string, argc: number): void {
    const { arena } = this.#keyspace;
    this.#effects.command(this.#db, name, 1 + argc);
    this.#effects.bytes(arena.u8, keyOffset(arena, this.#entry), keyLength(arena, this.#entry));
  }

  #id(id: StreamId): void {
    this.#effects.bytes(text, 0, id.writeText(text, 0));
  }

  /** Emits the element of a listpack at `at`, and returns where the next one is. */
  #element(u8: Uint8Array, at: number): number {
    readElement(u8, at, value);
    if (value.isInteger) this.#effects.bytes(text, 0, value.writeText(text, 0));
    else this.#effects.bytes(value.bytes, value.offset, value.length);
    return at + elementBytesAt(u8, at);
  }
}
