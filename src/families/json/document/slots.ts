/**
 * The layout of a document in the arena. A container of up to `textBytesMax` is canonical text in one block, so a small document costs
 * little more than its text. A larger one is a node, whose children have a slot each and are found without a scan.
 *
 *   document   words 0-1 the slot of the root, word 2 the granules of all its blocks
 *   slot       8 bytes: a double, or else a tag in the upper 16 bits, which no double of JSON has, and 48 bits:
 *                integer       the integer
 *                inline        a text of up to 6 bytes
 *                text          the address of a block: word 0 the length, then the text and a zero byte
 *                long string   the address of a block: word 0 the length, word 1 the length without quotes and escapes, then the text
 *                node          the address of a node
 *   node       word 0 count, word 1 the address of the items, word 2 unused items before the first, word 3 form (text.ts);
 *              in an object, words 4-7 are a table (structures/table.ts) of its members
 *   items      slots, packed floats, or the addresses of members, in their order. They are a block without a header, since vectors
 *              fill a size class exactly.
 *   member     a keyed record: word 0 its head, word 1 its index, words 2-3 the slot of its value, then its escaped name
 *
 * A slot is named by its address, since it is one granule.
 */
import { Form } from './text.ts';

export const Tag = { integer: 0xfff9, inline: 0xfffa, text: 0xfffb, longString: 0xfffc, node: 0xfffd } as const;

export const documentBytes = 16;
export const documentGranulesWord = 2;
export const inlineBytesMax = 6;
/** An integer of up to so many characters fits into a slot. */
export const slotIntegerBytesMax = 14;

export const countWord = 0;
export const itemsWord = 1;
export const firstWord = 2;
export const formWord = 3;
export const tableWord = 4;

export const memberIndexWord = 1;
export const memberHeaderWords = 4;

/** Returns the tag of a slot. That of a double is below all of `Tag`. */
export function tagOf(i32: Int32Array, slot: number): number {
  return i32[slot * 2 + 1]! >>> 16;
}

export function setSlot(i32: Int32Array, slot: number, tag: number, address: number): void {
  i32[slot * 2] = address;
  i32[slot * 2 + 1] = tag << 16;
}

/** Returns the size of the header of a block of text. */
export function headerBytesOf(tag: number): number {
  return tag === Tag.text ? 4 : 8;
}

export function isPacked(form: number): boolean {
  return form <= Form.float32;
}

export function itemBytesOf(form: number): number {
  if (form === Form.array) return 8;
  return form === Form.object || form === Form.float32 ? 4 : 2;
}

/** Returns where an item of a node is in the arena, counted in items of its size. */
export function itemOf(i32: Int32Array, node: number, index: number): number {
  return i32[node * 2 + itemsWord]! * (8 / itemBytesOf(i32[node * 2 + formWord]!)) + i32[node * 2 + firstWord]! + index;
}

export function slotOfMember(member: number): number {
  return member + 1;
}
