/** Reads the value of one key at a time, a hash or a JSON document, by the fields and paths that indexes and queries name. */
import {
  expiryFlag, expiryMs, fieldExpiryFlag, wasReadFlag, isCompressed, typeOfKey, ValueType,
} from '../../../keyspace/entry.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { comeBack } from '../../../persistence/cold-values.ts';
import { latin1 } from '../../../protocol/ascii.ts';
import type { ListpackValue } from '../../../structures/listpack-value.ts';
import { typeNamed } from '../../family-code.ts';
import { JsonType } from '../../json/document/text.ts';
import { TextBuffer } from '../../json/document/text-buffer.ts';
import type { Ref } from '../../json/document/values.ts';
import { writeValue } from '../../json/document/writer.ts';
import type { Documents } from '../../json/documents.ts';
import { JsonError } from '../../json/errors.ts';
import { compilePath } from '../../json/path/compile.ts';
import type { Path } from '../../json/path/query.ts';
import type { IndexDefinition } from '../schema.ts';

/** A JSON value as far as indexes look into it. An object, and an array within an array, is undefined. */
export type Item = string | number | boolean | null | undefined | readonly Item[];

/** A field of a hash or a JSON path, prepared for many documents. */
export class Place {
  readonly bytes: Uint8Array;
  #path: Path | undefined;

  constructor(text: string) {
    this.bytes = Buffer.from(text, 'latin1');
  }

  /** Throws JsonError. */
  get path(): Path {
    return this.#path ??= compilePath(this.bytes, 0, this.bytes.length);
  }
}

const jsonType = typeNamed('ReJSON-RL');
const digits = new Uint8Array(32);

export class Source {
  isJson = false;
  readonly #keyspace: Keyspace;
  readonly #text = new TextBuffer();
  #entry = 0;
  #nowMs = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /**
   * Makes an entry of database 0 the one that is read. Returns false if it is 0, of another type, or has expired by `nowMs`; fields that have
   * are passed over. A value on disk comes back. Throws ColdReadError or ArenaFullError.
   */
  open(keyType: IndexDefinition['keyType'], slot: number, entry: number, nowMs: number): boolean {
    const { arena, hashes } = this.#keyspace;
    this.isJson = keyType === 'JSON';
    if (entry === 0 || typeOfKey(arena, entry) !== (this.isJson ? jsonType : ValueType.hash) || this.#expiryOf(entry) <= nowMs) return false;
    this.#entry = comeBack(this.#keyspace, 0, slot, entry);
    this.#nowMs = nowMs;
    return !this.#hasExpiringFields() || !hashes.isOver(this.#entry, nowMs);
  }

  /**
   * Does the same for a query, whose reads keep a value plain or make it so. They leave the key's access clock alone,
   * and only a count or a mark, which idle compression takes away (eviction/idle-compression.ts).
   */
  use(keyType: IndexDefinition['keyType'], slot: number, entry: number, nowMs: number): boolean {
    const { arena, compressed } = this.#keyspace;
    if (entry === 0) return false;
    if (isCompressed(arena, entry)) compressed.noteRead(entry, true);
    else arena.i32[entry * 2 + 2]! |= wasReadFlag;
    return this.open(keyType, slot, entry, nowMs);
  }

  /** When the key or the next of its fields expires; Infinity for never. */
  get expiresMs(): number {
    const { hashes } = this.#keyspace;
    let nextMs = this.#expiryOf(this.#entry);
    if (!this.#hasExpiringFields()) return nextMs;
    if (hashes.earliestExpiry(this.#entry) > this.#nowMs) return Math.min(nextMs, hashes.earliestExpiry(this.#entry));
    for (hashes.startWalk(this.#entry); hashes.nextField();) if (hashes.expiryMs > this.#nowMs) nextMs = Math.min(nextMs, hashes.expiryMs);
    return nextMs;
  }

  /** Returns the value of a hash's field, which is good until the next is read. */
  field({ bytes }: Place): ListpackValue | undefined {
    const { hashes } = this.#keyspace;
    if (!hashes.find(this.#entry, bytes, 0, bytes.length) || this.#isExpired()) return undefined;
    const { value } = hashes;
    if (value.isInteger) value.setString(digits, 0, value.writeBytes(digits, 0));
    return value;
  }

  /** Returns all that a JSON path matches. Throws JsonError. */
  items(place: Place): Item[] {
    const matches = this.#json.select(this.#entry, place.path);
    const items: Item[] = [];
    for (let i = 0; i < matches.count; i++) items.push(this.#item(matches.ref(i), true));
    return items;
  }

  /** Returns a field, or the first match of a path, as replies have it. */
  text(place: Place): string | null {
    if (!this.isJson) {
      const value = this.field(place);
      return value === undefined ? null : latin1(value.bytes, value.offset, value.length);
    }
    const [ref = 0] = this.#matches(place, 1);
    const { values } = this.#json;
    const type = ref === 0 ? JsonType.null : values.type(ref);
    if (type === JsonType.null) return null;
    if (type === JsonType.boolean) return values.boolean(ref) ? '1' : '0';
    return type === JsonType.string ? values.string(ref) : this.#jsonText(ref);
  }

  /** Returns the matches of a path as a JSON array, or null if there are none. */
  allMatches(place: Place): string | null {
    const refs = this.#matches(place, Infinity);
    return refs.length === 0 ? null : `[${refs.map((ref) => this.#jsonText(ref)).join()}]`;
  }

  /** Returns names and values by turns. */
  content(): string[] {
    if (this.isJson) return ['$', this.#jsonText(this.#json.root(this.#entry))];
    const { hashes } = this.#keyspace;
    const content: string[] = [];
    for (hashes.startWalk(this.#entry); hashes.nextField();) if (!this.#isExpired()) content.push(textOf(hashes.field), textOf(hashes.value));
    return content;
  }

  get #json(): Documents {
    return this.#keyspace.kindOfType(jsonType) as Documents;
  }

  #expiryOf(entry: number): number {
    const { arena } = this.#keyspace;
    return (arena.i32[entry * 2]! & expiryFlag) === 0 ? Infinity : expiryMs(arena, entry);
  }

  #hasExpiringFields(): boolean {
    return (this.#keyspace.arena.i32[this.#entry * 2]! & fieldExpiryFlag) !== 0;
  }

  #isExpired(): boolean {
    const { expiryMs: atMs } = this.#keyspace.hashes;
    return atMs !== 0 && atMs <= this.#nowMs;
  }

  /** A name that is no path matches nothing. */
  #matches(place: Place, countMax: number): Ref[] {
    try {
      const matches = this.#json.select(this.#entry, place.path);
      const refs: Ref[] = [];
      while (refs.length < Math.min(matches.count, countMax)) refs.push(matches.ref(refs.length));
      return refs;
    } catch (error) {
      if (error instanceof JsonError) return [];
      throw error;
    }
  }

  #jsonText(ref: Ref): string {
    const text = this.#text;
    writeValue(text, this.#json.values, ref);
    const written = latin1(text.bytes, 0, text.length);
    text.clear();
    return written;
  }

  #item(ref: Ref, isOuter: boolean): Item {
    const { values } = this.#json;
    const type = values.type(ref);
    if (type === JsonType.string) return values.string(ref);
    if (type === JsonType.integer || type === JsonType.number) return values.double(ref);
    if (type === JsonType.null) return null;
    if (type === JsonType.boolean) return values.boolean(ref);
    if (type === JsonType.object || !isOuter) return undefined;
    const items: Item[] = [];
    for (let child = values.next(ref, 0, 0); child !== 0; child = values.next(ref, items.length, child)) items.push(this.#item(child, false));
    return items;
  }
}

function textOf(value: ListpackValue): string {
  return value.isInteger ? latin1(digits, 0, value.writeBytes(digits, 0)) : latin1(value.bytes, value.offset, value.length);
}
