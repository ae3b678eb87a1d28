/**
 * Reads the values of documents, whatever their form is (slots.ts). A value is named by a `Ref`, which is good until its document
 * changes. Nothing is allocated, except for strings and large integers.
 */
import type { Int64 } from '../../../base/int64.ts';
import { uint32Range } from '../../../base/uint32-range.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Arena } from '../../../memory/arena.ts';
import { keyLengthOf, keyOffsetOf } from '../../../structures/keyed-record.ts';
import { fromBits, readDouble, readInteger } from './numbers.ts';
import {
  countWord, formWord, headerBytesOf, isPacked, itemOf, memberIndexWord, slotOfMember, tableWord, Tag, tagOf,
} from './slots.ts';
import {
  areSame, Form, JsonType, letterT, nextItem, openObject, skipString, skipValue, typeOfText, unescape, unescapedLength,
} from './text.ts';

/**
 * A value within a text is its byte position in the arena. Any other is `-(4 * item + form)`, where the item is a packed float, or with
 * form 0 a slot. 0 is no value.
 */
export type Ref = number;

export function refOfSlot(slot: number): Ref {
  return -4 * slot;
}

/** Returns the slot of a value, or 0 if it has none of its own. */
export function slotOf(ref: Ref): number {
  return ref < 0 && (ref & 3) === 0 ? -ref / 4 : 0;
}

export class Values {
  readonly arena: Arena;
  /** Its table and its keyed hash also serve the members of objects. */
  readonly keyspace: Pick<Keyspace, 'table' | 'hashOf'>;
  /** The escaped name of the member that `next` or `child` has returned last, as a range of the arena. */
  nameAt = 0;
  nameEnd = 0;
  /** The index of the member that `member` has found last. */
  index = 0;

  constructor(keyspace: Keyspace) {
    this.arena = keyspace.arena;
    this.keyspace = keyspace;
  }

  type(ref: Ref): JsonType {
    const at = this.textAt(ref);
    if (at !== 0) return typeOfText(this.arena.u8, at);
    const node = this.nodeOf(ref);
    if (node !== 0) return this.arena.i32[node * 2 + formWord] === Form.object ? JsonType.object : JsonType.array;
    return this.#tag(ref) === Tag.integer ? JsonType.integer : JsonType.number;
  }

  isContainer(ref: Ref): boolean {
    return this.type(ref) >= JsonType.array;
  }

  /** Returns where the text of a value begins, or 0 if it is a node or a binary number. */
  textAt(ref: Ref): number {
    if (ref > 0) return ref;
    const tag = this.#tag(ref);
    if (tag === Tag.inline) return slotOf(ref) * 8;
    return tag === Tag.text || tag === Tag.longString ? this.#block(ref) * 8 + headerBytesOf(tag) : 0;
  }

  /** Returns the position behind the text of a value that has one. */
  textEnd(ref: Ref): number {
    const at = this.textAt(ref);
    return this.#tag(ref) >= Tag.text ? at + this.arena.i32[this.#block(ref) * 2]! : skipValue(this.arena.u8, at);
  }

  /** Returns the address of a value's node, or 0 if it is none. */
  nodeOf(ref: Ref): number {
    return this.#tag(ref) === Tag.node ? this.#block(ref) : 0;
  }

  boolean(ref: Ref): boolean {
    return this.arena.u8[this.textAt(ref)] === letterT;
  }

  integer(ref: Ref): Int64 {
    const { i32, u8 } = this.arena;
    if (this.#tag(ref) !== Tag.integer) return readInteger(u8, this.textAt(ref));
    const word = slotOf(ref) * 2;
    return ((i32[word + 1]! << 16) >> 16) * uint32Range + (i32[word]! >>> 0);
  }

  /** Returns a number of either type as a double. */
  double(ref: Ref): number {
    const { arena } = this;
    const at = this.textAt(ref);
    if (at !== 0) return readDouble(arena.u8, at);
    const form = -ref & 3;
    const item = (-ref - form) / 4;
    if (form !== 0) return fromBits(form, form === Form.float32 ? arena.i32[item]! : arena.u16[item]!);
    return this.#tag(ref) === Tag.integer ? Number(this.integer(ref)) : arena.f64[item]!;
  }

  /** Returns a string with one character for each byte of its UTF-8. */
  string(ref: Ref): string {
    return unescape(this.arena.u8, this.textAt(ref) + 1, this.textEnd(ref) - 1);
  }

  stringBytes(ref: Ref): number {
    if (this.#tag(ref) === Tag.longString) return this.arena.i32[this.#block(ref) * 2 + 1]!;
    return unescapedLength(this.arena.u8, this.textAt(ref) + 1, this.textEnd(ref) - 1);
  }

  /** Returns the name of the member that `next` or `child` has returned last, in the form that `string` has. */
  name(): string {
    return unescape(this.arena.u8, this.nameAt, this.nameEnd);
  }

  /** Returns the number of elements or members of a container. */
  count(container: Ref): number {
    const node = this.nodeOf(container);
    if (node !== 0) return this.arena.i32[node * 2 + countWord]!;
    let count = 0;
    for (let child = this.next(container, 0, 0); child !== 0; child = this.next(container, count, child)) count++;
    return count;
  }

  /** Returns the child at `index` of a container, or 0 behind the last. `previous` is the one before it, or 0 for the first. */
  next(container: Ref, index: number, previous: Ref): Ref {
    const at = this.textAt(container);
    if (at === 0) return this.#childOfNode(this.#block(container), index);
    const { u8 } = this.arena;
    const item = nextItem(u8, previous === 0 ? at : skipValue(u8, previous));
    if (item === 0 || u8[at] !== openObject) return item;
    this.nameAt = item + 1;
    this.nameEnd = skipString(u8, item) - 1;
    return this.nameEnd + 2;
  }

  /** Returns the child at `index` of a container, or 0 if it has fewer. */
  child(container: Ref, index: number): Ref {
    const node = this.nodeOf(container);
    if (node !== 0) return this.#childOfNode(node, index);
    let child = this.next(container, 0, 0);
    for (let i = 1; i <= index && child !== 0; i++) child = this.next(container, i, child);
    return child;
  }

  /** Returns the value of an object's member by its escaped name, or 0. */
  member(object: Ref, name: Uint8Array): Ref {
    const node = this.nodeOf(object);
    if (node !== 0) {
      const member = this.keyspace.table.find(node * 2 + tableWord, this.keyspace.hashOf(name, 0, name.length), name, 0, name.length);
      if (member === 0) return 0;
      this.index = this.arena.i32[member * 2 + memberIndexWord]!;
      return refOfSlot(slotOfMember(member));
    }
    this.index = 0;
    for (let child = this.next(object, 0, 0); child !== 0; child = this.next(object, ++this.index, child)) {
      if (this.nameEnd - this.nameAt === name.length && areSame(this.arena.u8, this.nameAt, name, 0, name.length)) return child;
    }
    return 0;
  }

  #childOfNode(node: number, index: number): Ref {
    const { i32 } = this.arena;
    if (index >= i32[node * 2 + countWord]!) return 0;
    const form = i32[node * 2 + formWord]!;
    const item = itemOf(i32, node, index);
    if (form !== Form.object) return refOfSlot(item) - (isPacked(form) ? form : 0);
    const member = i32[item]!;
    this.nameAt = keyOffsetOf(i32, member);
    this.nameEnd = this.nameAt + keyLengthOf(i32, member);
    return refOfSlot(slotOfMember(member));
  }

  /** Returns the tag of a value's slot, or 0 if it has none. */
  #tag(ref: Ref): number {
    const slot = slotOf(ref);
    return slot === 0 ? 0 : tagOf(this.arena.i32, slot);
  }

  #block(ref: Ref): number {
    return this.arena.i32[slotOf(ref) * 2]!;
  }
}
