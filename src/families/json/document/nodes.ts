/**
 * The items of nodes (slots.ts): making room for them and closing gaps. What the slots hold is the caller's affair. After an
 * ArenaFullError a node is as before.
 */
import { copyAligned, copyBytes } from '../../../base/copy-bytes.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { type Arena, Purpose } from '../../../memory/arena.ts';
import { keyLengthOf, keyOffsetOf, LONG_KEY } from '../../../structures/keyed-record.ts';
import { fromBits, toBits } from './numbers.ts';
import {
  countWord, firstWord, formWord, itemBytesOf, itemOf, itemsWord, memberHeaderWords, memberIndexWord, setSlot, slotOfMember, tableWord, Tag,
} from './slots.ts';
import { Form } from './text.ts';

const arrayWords = 4;
const objectWords = 8;
const growth = 1.5;
/** Items that fill less than this part of their block move to a smaller one. */
const sparseShare = 0.25;

export class Nodes {
  readonly #arena: Arena;
  readonly #keyspace: Pick<Keyspace, 'table' | 'hashOf'>;

  constructor(arena: Arena, keyspace: Pick<Keyspace, 'table' | 'hashOf'>) {
    this.#arena = arena;
    this.#keyspace = keyspace;
  }

  create(form: number): number {
    const words = form === Form.object ? objectWords : arrayWords;
    const node = this.#arena.alloc(words * 4, Purpose.structure);
    const { i32 } = this.#arena;
    for (let word = 0; word < words; word++) i32[node * 2 + word] = 0;
    i32[node * 2 + formWord] = form;
    return node;
  }

  /** Frees a node whose children and members have been freed. */
  free(node: number): void {
    const items = this.#arena.i32[node * 2 + itemsWord]!;
    if (items !== 0) this.#arena.free(items, Purpose.value);
    if (this.form(node) === Form.object) this.#keyspace.table.clear(node * 2 + tableWord);
    this.#arena.free(node, Purpose.structure);
  }

  /** Returns the size of a node's own blocks, without members and children. */
  usedBytes(node: number): number {
    const items = this.#arena.i32[node * 2 + itemsWord]!;
    const tableBytes = this.form(node) === Form.object ? this.#keyspace.table.usedBytes(node * 2 + tableWord) : 0;
    return this.#arena.capacityBytes(node) + (items === 0 ? 0 : this.#arena.capacityBytes(items)) + tableBytes;
  }

  count(node: number): number {
    return this.#arena.i32[node * 2 + countWord]!;
  }

  form(node: number): number {
    return this.#arena.i32[node * 2 + formWord]!;
  }

  /** Makes room for `count` items before the one at `index`. New slots hold the integer 0. */
  open(node: number, index: number, count: number): void {
    const total = this.count(node) + count;
    if (this.#arena.i32[node * 2 + firstWord]! + total > this.#capacity(node)) this.#move(node, Math.ceil(total * growth));
    this.shift(node, index + count, index, total - count - index);
    const { i32 } = this.#arena;
    i32[node * 2 + countWord] = total;
    if (this.form(node) === Form.array) for (let i = 0; i < count; i++) setSlot(i32, itemOf(i32, node, index + i), Tag.integer, 0);
  }

  /** Removes `count` items from `index` on, by moving the shorter side. It never fails. */
  close(node: number, index: number, count: number): void {
    const behind = this.count(node) - index - count;
    const { i32 } = this.#arena;
    if (index < behind) {
      this.shift(node, count, 0, index);
      i32[node * 2 + firstWord]! += count;
    } else {
      this.shift(node, index, index + count, behind);
    }
    i32[node * 2 + countWord]! -= count;
    if (this.count(node) + 1 < this.#capacity(node) * sparseShare) this.shrink(node);
  }

  /** Moves `count` items from one index to another. */
  shift(node: number, to: number, from: number, count: number): void {
    if (count === 0 || to === from) return;
    const { i32, u8 } = this.#arena;
    const size = itemBytesOf(this.form(node));
    const first = itemOf(i32, node, 0);
    u8.copyWithin((first + to) * size, (first + from) * size, (first + from + count) * size);
  }

  /** Gives back the room that the items do not need, if there is memory to do so. */
  shrink(node: number): void {
    if (this.count(node) === this.#capacity(node)) return;
    const items = this.#arena.tryAlloc(this.count(node) * itemBytesOf(this.form(node)), Purpose.value);
    if (items !== 0) this.#moveTo(node, items);
  }

  setFloat(node: number, index: number, value: number): void {
    const { i32, u16 } = this.#arena;
    const form = this.form(node);
    if (form === Form.float32) i32[itemOf(i32, node, index)] = toBits(form, value);
    else u16[itemOf(i32, node, index)] = toBits(form, value);
  }

  /** Turns packed floats into slots. */
  widen(node: number): void {
    const count = this.count(node);
    const form = this.form(node);
    const items = this.#arena.alloc(count * 8, Purpose.value);
    const { i32, u16, f64 } = this.#arena;
    const first = itemOf(i32, node, 0);
    for (let i = 0; i < count; i++) f64[items + i] = fromBits(form, form === Form.float32 ? i32[first + i]! : u16[first + i]!);
    i32[node * 2 + formWord] = Form.array;
    this.#setItems(node, items);
  }

  /** Returns the slot of the member whose escaped name is [at, end). A new one is added at the end, with the integer 0. */
  putMember(node: number, name: Uint8Array, at: number, end: number): number {
    const { table } = this.#keyspace;
    const hash = this.#keyspace.hashOf(name, at, end - at);
    const known = table.find(node * 2 + tableWord, hash, name, at, end - at);
    if (known !== 0) return slotOfMember(known);
    const index = this.count(node);
    if (this.#arena.i32[node * 2 + firstWord]! + index >= this.#capacity(node)) this.#move(node, Math.ceil((index + 1) * growth));
    const member = this.#newMember(name, at, end - at);
    try {
      table.insert(node * 2 + tableWord, hash, member);
    } catch (error) {
      this.#arena.free(member, Purpose.structure);
      throw error;
    }
    this.open(node, index, 1);
    this.#place(node, index, member);
    return slotOfMember(member);
  }

  memberAt(node: number, index: number): number {
    return this.#arena.i32[itemOf(this.#arena.i32, node, index)]!;
  }

  /** Removes a member whose value has been freed. As in Redis, the last one takes its place. */
  removeMember(node: number, index: number): void {
    const { i32, u8 } = this.#arena;
    const member = this.memberAt(node, index);
    const last = this.count(node) - 1;
    this.#keyspace.table.remove(node * 2 + tableWord, this.#keyspace.hashOf(u8, keyOffsetOf(i32, member), keyLengthOf(i32, member)), member);
    this.#place(node, index, this.memberAt(node, last));
    this.#arena.free(member, Purpose.structure);
    this.close(node, last, 1);
  }

  #newMember(name: Uint8Array, at: number, length: number): number {
    const headerWords = memberHeaderWords + (length >= LONG_KEY ? 1 : 0);
    const member = this.#arena.alloc(headerWords * 4 + length, Purpose.structure);
    const { i32, u8 } = this.#arena;
    i32[member * 2] = Math.min(length, LONG_KEY) | (headerWords << 16);
    if (length >= LONG_KEY) i32[member * 2 + memberHeaderWords] = length;
    setSlot(i32, slotOfMember(member), Tag.integer, 0);
    copyBytes(u8, keyOffsetOf(i32, member), name, at, length);
    return member;
  }

  #place(node: number, index: number, member: number): void {
    const { i32 } = this.#arena;
    i32[itemOf(i32, node, index)] = member;
    i32[member * 2 + memberIndexWord] = index;
  }

  #capacity(node: number): number {
    const items = this.#arena.i32[node * 2 + itemsWord]!;
    return items === 0 ? 0 : this.#arena.capacityBytes(items) / itemBytesOf(this.form(node));
  }

  #move(node: number, capacity: number): void {
    this.#moveTo(node, this.#arena.alloc(capacity * itemBytesOf(this.form(node)), Purpose.value));
  }

  #moveTo(node: number, items: number): void {
    const { i32, u8 } = this.#arena;
    const size = itemBytesOf(this.form(node));
    copyAligned(u8, items * 8, u8, itemOf(i32, node, 0) * size, this.count(node) * size);
    this.#setItems(node, items);
  }

  #setItems(node: number, items: number): void {
    const { i32 } = this.#arena;
    if (i32[node * 2 + itemsWord] !== 0) this.#arena.free(i32[node * 2 + itemsWord]!, Purpose.value);
    i32[node * 2 + itemsWord] = items;
    i32[node * 2 + firstWord] = 0;
  }
}
