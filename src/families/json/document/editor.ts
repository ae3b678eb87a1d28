/**
 * Changes one value of a document at a time. `begin` and `descend` lead to it by indexes. On the way, a text that would outgrow
 * `textBytesMax` with the change becomes a node. So a change either rewrites one short text or touches one node.
 *
 * After an ArenaFullError the document has the same content as before.
 */
import type { Arena } from '../../../memory/arena.ts';
import { fitsForm, readDouble } from './numbers.ts';
import { isPacked, itemOf, slotOfMember } from './slots.ts';
import type { Store } from './store.ts';
import { TextBuffer } from './text-buffer.ts';
import { comma, JsonType, nextItem, quote, skipValue, textBytesMax, typeOfText } from './text.ts';
import { type Ref, refOfSlot, slotOf, type Values } from './values.ts';

/** The quotes, the colon and the comma of a member. */
export const memberOverheadBytes = 4;
const composed = new TextBuffer();

export class Editor {
  /** The value that has been reached. It is good until it is changed. */
  ref: Ref = 0;
  readonly #arena: Arena;
  readonly #values: Values;
  readonly #store: Store;
  /** The slot of the value or of the text that it lies in; for a packed float, the slot of its array. */
  #slot = 0;
  #index = 0;
  #addedBytes = 0;

  constructor(values: Values, store: Store) {
    this.#arena = values.arena;
    this.#values = values;
    this.#store = store;
  }

  /** Begins at the root for a change that adds at most `addedBytes` of text. That is Infinity for a draft that is not plain. */
  begin(document: number, addedBytes: number): void {
    this.#slot = document;
    this.ref = refOfSlot(document);
    this.#addedBytes = addedBytes;
  }

  /** Goes to a child of the container that has been reached. */
  descend(index: number): this {
    this.#enter();
    this.ref = this.#values.child(this.ref, index);
    this.#slot = slotOf(this.ref) || this.#slot;
    this.#index = index;
    return this;
  }

  /** Replaces the value by [at, end) of a draft. */
  replace(bytes: Uint8Array, at: number, end: number): void {
    if (this.ref > 0) {
      this.#splice(this.ref, this.#values.textEnd(this.ref), bytes, at, end);
    } else if (slotOf(this.ref) !== 0) {
      this.#store.set(this.#slot, bytes, at, end);
    } else {
      const node = this.#values.nodeOf(refOfSlot(this.#slot));
      if (!this.#fits(node, bytes, at)) this.#store.nodes.widen(node);
      this.#setElement(node, this.#index, bytes, at);
    }
  }

  /** Adds the escaped characters [at, end) to the string. */
  appendToString(bytes: Uint8Array, at: number, end: number): void {
    if (this.#store.appendToLongString(this.#slot, bytes, at, end)) return;
    const closingQuote = this.#values.textEnd(this.ref) - 1;
    this.#splice(closingQuote, closingQuote, bytes, at, end);
  }

  /** Inserts the `count` values of a draft, which commas separate, before the array's element at `index`. */
  insertElements(index: number, count: number, { bytes, length }: TextBuffer): void {
    const node = this.#enter();
    if (node !== 0) {
      this.#insertIntoNode(node, index, count, bytes);
      return;
    }
    const next = this.#values.child(this.ref, index);
    const at = next === 0 ? this.#values.textEnd(this.ref) - 1 : next;
    this.#keepUpTo(at);
    if (next === 0 && index > 0) composed.byte(comma);
    composed.copy(bytes, 0, length);
    if (next !== 0) composed.byte(comma);
    this.#keepFrom(at);
  }

  /** Removes the elements of the array for which `isRemoved` is true. All of them lie in [from, end). */
  removeElements(from: number, end: number, isRemoved?: (index: number) => boolean): void {
    const node = this.#values.nodeOf(this.ref);
    if (node !== 0) {
      this.#removeFromNode(node, from, end, isRemoved);
      return;
    }
    const { u8 } = this.#arena;
    const array = this.#values.textAt(this.ref);
    this.#keepUpTo(array + 1);
    const emptyLength = composed.length;
    for (let item = nextItem(u8, array), index = 0; item !== 0; index++) {
      const itemEnd = skipValue(u8, item);
      if (index < from || index >= end || isRemoved?.(index) === false) {
        if (composed.length > emptyLength) composed.byte(comma);
        composed.copy(u8, item, itemEnd);
      }
      item = nextItem(u8, itemEnd);
    }
    this.#keepFrom(this.#values.textEnd(this.ref) - 1);
  }

  /** Removes all elements of the array but those in [from, end). */
  keepElements(from: number, end: number): void {
    const count = this.#values.count(this.ref);
    const node = this.#values.nodeOf(this.ref);
    if (node === 0) return this.removeElements(0, count, (index) => index < from || index >= end);
    this.#removeFromNode(node, end, count);
    return this.#removeFromNode(node, 0, from);
  }

  /** Adds a member with an escaped name that the object does not have, and the value [at, end) of a draft. */
  addMember(name: Uint8Array, bytes: Uint8Array, at: number, end: number): void {
    const node = this.#enter();
    if (node !== 0) {
      const { nodes } = this.#store;
      const slot = nodes.putMember(node, name, 0, name.length);
      try {
        this.#store.set(slot, bytes, at, end);
      } catch (error) {
        nodes.removeMember(node, nodes.count(node) - 1);
        throw error;
      }
      return;
    }
    const closer = this.#values.textEnd(this.ref) - 1;
    this.#keepUpTo(closer);
    if (closer > this.#values.textAt(this.ref) + 1) composed.byte(comma);
    composed.byte(quote);
    composed.copy(name, 0, name.length);
    composed.latin1('":');
    composed.copy(bytes, at, end);
    this.#keepFrom(closer);
  }

  /** Removes the object's member at `index`. As in Redis, the last one takes its place. */
  removeMember(index: number): void {
    const values = this.#values;
    const node = values.nodeOf(this.ref);
    if (node !== 0) {
      this.#store.empty(slotOfMember(this.#store.nodes.memberAt(node, index)));
      this.#store.nodes.removeMember(node, index);
      return;
    }
    const closer = values.textEnd(this.ref) - 1;
    values.child(this.ref, values.count(this.ref) - 1);
    const last = values.nameAt - 1;
    const removedEnd = values.textEnd(values.child(this.ref, index));
    const removed = values.nameAt - 1;
    this.#keepUpTo(removed === last && index > 0 ? removed - 1 : removed);
    if (removed !== last) {
      composed.copy(this.#arena.u8, last, closer);
      composed.copy(this.#arena.u8, removedEnd, last - 1);
    }
    this.#keepFrom(closer);
  }

  /** Makes sure that the container has room for the change. Returns its node, or 0 if it stays text. */
  #enter(): number {
    const values = this.#values;
    const at = this.ref < 0 ? values.textAt(this.ref) : 0;
    if (at !== 0 && values.textEnd(this.ref) - at + this.#addedBytes > textBytesMax) this.#store.unpack(this.#slot);
    return values.nodeOf(this.ref);
  }

  #insertIntoNode(node: number, index: number, count: number, bytes: Uint8Array): void {
    const { nodes } = this.#store;
    for (let i = 0, at = 0; i < count && isPacked(nodes.form(node)); i++, at = skipValue(bytes, at) + 1) {
      if (!this.#fits(node, bytes, at)) nodes.widen(node);
    }
    nodes.open(node, index, count);
    try {
      for (let i = 0, at = 0; i < count; i++) at = this.#setElement(node, index + i, bytes, at) + 1;
    } catch (error) {
      this.#removeFromNode(node, index, index + count);
      throw error;
    }
  }

  #removeFromNode(node: number, from: number, end: number, isRemoved?: (index: number) => boolean): void {
    const { nodes } = this.#store;
    const hasSlots = !isPacked(nodes.form(node));
    let keptEnd = from;
    for (let index = from; index < end; index++) {
      if (isRemoved?.(index) === false) nodes.shift(node, keptEnd++, index, 1);
      else if (hasSlots) this.#store.empty(itemOf(this.#arena.i32, node, index));
    }
    nodes.close(node, keptEnd, end - keptEnd);
  }

  /** Whether a packed array can take a value of a draft. */
  #fits(node: number, bytes: Uint8Array, at: number): boolean {
    return typeOfText(bytes, at) === JsonType.number && fitsForm(this.#store.nodes.form(node), readDouble(bytes, at));
  }

  /** Returns the position behind the value. */
  #setElement(node: number, index: number, bytes: Uint8Array, at: number): number {
    const { nodes } = this.#store;
    if (!isPacked(nodes.form(node))) return this.#store.setNext(itemOf(this.#arena.i32, node, index), bytes, at);
    nodes.setFloat(node, index, readDouble(bytes, at));
    return skipValue(bytes, at);
  }

  /** Replaces [from, to) of the slot's text by [at, end) of a plain draft. */
  #splice(from: number, to: number, bytes: Uint8Array, at: number, end: number): void {
    if (to - from === end - at) {
      const { u8 } = this.#arena;
      for (let i = 0; i < end - at; i++) u8[from + i] = bytes[at + i]!;
      return;
    }
    this.#keepUpTo(from);
    composed.copy(bytes, at, end);
    this.#keepFrom(to);
  }

  /** Begins the slot's new text with what its old one has before `position`. */
  #keepUpTo(position: number): void {
    composed.clear();
    composed.copy(this.#arena.u8, this.#values.textAt(refOfSlot(this.#slot)), position);
  }

  /** Ends the slot's new text with what its old one has from `position` on, and stores it. */
  #keepFrom(position: number): void {
    composed.copy(this.#arena.u8, position, this.#values.textEnd(refOfSlot(this.#slot)));
    this.#store.set(this.#slot, composed.bytes, 0, composed.length);
    composed.clear();
  }
}
