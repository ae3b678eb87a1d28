/** Puts drafts into slots (slots.ts), and frees what slots hold. After an ArenaFullError a slot is as before. */
import { copyBytes } from '../../../base/copy-bytes.ts';
import { uint32Range } from '../../../base/uint32-range.ts';
import { WordCopier } from '../../../base/word-copier.ts';
import { type Arena, Purpose } from '../../../memory/arena.ts';
import { Nodes } from './nodes.ts';
import { readDouble, readInteger } from './numbers.ts';
import {
  countWord, headerBytesOf, inlineBytesMax, isPacked, itemOf, setSlot, slotIntegerBytesMax, slotOfMember, Tag, tagOf,
} from './slots.ts';
import {
  Form, isForm, JsonType, nextItem, openObject, quote, skipString, skipValue, textBytesMax, typeOfText, unescapedLength,
} from './text.ts';
import { refOfSlot, type Values } from './values.ts';

const stringGrowth = 1.5;

export class Store {
  readonly nodes: Nodes;
  readonly #arena: Arena;
  readonly #values: Values;
  readonly #copier = new WordCopier();

  constructor(values: Values) {
    this.#arena = values.arena;
    this.#values = values;
    this.nodes = new Nodes(values.arena, values.keyspace);
  }

  /** Gives a slot the value [at, end) of a draft in place of its own. */
  set(slot: number, bytes: Uint8Array, at: number, end: number): void {
    if (isForm(bytes[at]!)) this.#setNode(slot, bytes[at]!, bytes, at);
    else this.#setText(slot, bytes, at, end);
  }

  /** Does what `set` does for a value whose end is not known, and returns that. */
  setNext(slot: number, bytes: Uint8Array, at: number): number {
    if (isForm(bytes[at]!)) return this.#setNode(slot, bytes[at]!, bytes, at);
    const end = skipValue(bytes, at);
    this.#setText(slot, bytes, at, end);
    return end;
  }

  /** Turns the text of a container into a node with the same children. */
  unpack(slot: number): void {
    const { u8 } = this.#arena;
    const at = this.#values.textAt(refOfSlot(slot));
    this.#setNode(slot, u8[at] === openObject ? Form.object : Form.array, u8, at);
  }

  /** Adds the escaped characters [at, end) to a long string. Returns false, and does nothing, if the slot holds none. */
  appendToLongString(slot: number, bytes: Uint8Array, at: number, end: number): boolean {
    const arena = this.#arena;
    if (tagOf(arena.i32, slot) !== Tag.longString) return false;
    let block = arena.i32[slot * 2]!;
    const usedBytes = headerBytesOf(Tag.longString) + arena.i32[block * 2]!;
    if (usedBytes + end - at > arena.capacityBytes(block)) {
      const larger = arena.alloc(Math.ceil(usedBytes * stringGrowth) + end - at, Purpose.value);
      copyBytes(arena.u8, larger * 8, arena.u8, block * 8, usedBytes);
      arena.free(block, Purpose.value);
      arena.i32[slot * 2] = block = larger;
    }
    const { i32, u8 } = arena;
    copyBytes(u8, block * 8 + usedBytes - 1, bytes, at, end - at);
    u8[block * 8 + usedBytes - 1 + end - at] = quote;
    i32[block * 2]! += end - at;
    i32[block * 2 + 1]! += unescapedLength(bytes, at, end);
    return true;
  }

  /** Frees what a slot holds, which is the integer 0 afterwards. */
  empty(slot: number): void {
    this.emptySome(slot, Infinity);
  }

  /**
   * Frees about `budget` values below a slot, the last ones first. Returns what is left of the budget: if that is negative, the slot
   * is not empty yet, and good for nothing but further calls.
   */
  emptySome(slot: number, budget: number): number {
    const left = this.#free(tagOf(this.#arena.i32, slot), this.#arena.i32[slot * 2]!, budget);
    if (left >= 0) setSlot(this.#arena.i32, slot, Tag.integer, 0);
    return left;
  }

  /** Returns the size of the blocks that a slot holds. */
  usedBytes(slot: number): number {
    const { i32 } = this.#arena;
    const tag = tagOf(i32, slot);
    const block = i32[slot * 2]!;
    if (tag !== Tag.node) return tag >= Tag.text ? this.#arena.capacityBytes(block) : 0;
    const { nodes } = this;
    const form = nodes.form(block);
    let bytes = nodes.usedBytes(block);
    for (let i = isPacked(form) ? 0 : nodes.count(block); i-- > 0;) {
      const member = form === Form.object ? nodes.memberAt(block, i) : 0;
      bytes += member === 0 ? this.usedBytes(itemOf(i32, block, i)) : this.#arena.capacityBytes(member) + this.usedBytes(slotOfMember(member));
    }
    return bytes;
  }

  #free(tag: number, block: number, budget: number): number {
    if (tag === Tag.node) return this.#freeNode(block, budget);
    if (tag >= Tag.text) this.#arena.free(block, Purpose.value);
    return budget;
  }

  #freeNode(node: number, budget: number): number {
    const { i32 } = this.#arena;
    const { nodes } = this;
    const form = nodes.form(node);
    let left = budget;
    for (let last = isPacked(form) ? -1 : nodes.count(node) - 1; last >= 0; last--) {
      const member = form === Form.object ? nodes.memberAt(node, last) : 0;
      left = left < 1 ? -1 : this.emptySome(member === 0 ? itemOf(i32, node, last) : slotOfMember(member), left);
      if (left < 0) return left;
      if (member !== 0) this.#arena.free(member, Purpose.structure);
      i32[node * 2 + countWord] = last;
      left = Math.max(0, left - 1);
    }
    nodes.free(node);
    return left;
  }

  #setText(slot: number, bytes: Uint8Array, at: number, end: number): void {
    const type = typeOfText(bytes, at);
    if (type !== JsonType.number && end - at > (type === JsonType.integer ? slotIntegerBytesMax : inlineBytesMax)) {
      this.#setBlock(slot, bytes, at, end - at);
      return;
    }
    this.empty(slot);
    const { f64, i32, u8 } = this.#arena;
    if (type === JsonType.number) {
      f64[slot] = readDouble(bytes, at);
    } else if (type === JsonType.integer) {
      const value = Number(readInteger(bytes, at));
      i32[slot * 2] = value | 0;
      i32[slot * 2 + 1] = (Tag.integer << 16) | (Math.floor(value / uint32Range) & 0xffff);
    } else {
      setSlot(i32, slot, Tag.inline, 0);
      copyBytes(u8, slot * 8, bytes, at, end - at);
    }
  }

  #setBlock(slot: number, bytes: Uint8Array, at: number, length: number): void {
    const arena = this.#arena;
    const tag = length > textBytesMax ? Tag.longString : Tag.text;
    const headerBytes = headerBytesOf(tag);
    const neededBytes = headerBytes + length + 1;
    let block = arena.i32[slot * 2]!;
    const capacity = tagOf(arena.i32, slot) === tag ? arena.capacityBytes(block) : 0;
    if (capacity < neededBytes || capacity > neededBytes + (neededBytes >> 2) + 8) {
      block = arena.alloc(neededBytes, Purpose.value);
      this.empty(slot);
      setSlot(arena.i32, slot, tag, block);
    }
    const { i32, u8 } = arena;
    i32[block * 2] = length;
    if (tag === Tag.longString) i32[block * 2 + 1] = unescapedLength(bytes, at + 1, at + length - 1);
    this.#copier.copy(u8, block * 8 + headerBytes, bytes, at, length);
    u8[block * 8 + headerBytes + length] = 0;
  }

  /** Returns the position behind the container. */
  #setNode(slot: number, form: number, bytes: Uint8Array, at: number): number {
    const node = this.nodes.create(form === Form.doubles ? Form.array : form);
    let end: number;
    try {
      end = this.#fill(node, form, bytes, at);
    } catch (error) {
      this.#freeNode(node, Infinity);
      throw error;
    }
    this.nodes.shrink(node);
    this.empty(slot);
    setSlot(this.#arena.i32, slot, Tag.node, node);
    return end;
  }

  #fill(node: number, form: number, bytes: Uint8Array, at: number): number {
    const { nodes } = this;
    let end = at + 1;
    for (let item = nextItem(bytes, at), index = 0; item !== 0; item = nextItem(bytes, end), index++) {
      if (form === Form.object) {
        const value = skipString(bytes, item) + 1;
        end = this.setNext(nodes.putMember(node, bytes, item + 1, value - 2), bytes, value);
        continue;
      }
      nodes.open(node, index, 1);
      const slot = itemOf(this.#arena.i32, node, index);
      end = form === Form.array ? this.setNext(slot, bytes, item) : skipValue(bytes, item);
      if (form === Form.doubles) this.#arena.f64[slot] = readDouble(bytes, item);
      else if (isPacked(form)) nodes.setFloat(node, index, readDouble(bytes, item));
    }
    return end + 1;
  }
}
