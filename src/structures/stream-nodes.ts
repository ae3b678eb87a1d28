/**
 * The nodes of streams, which are records of an arena. A node has a listpack of entries (stream-entry.ts) and the id to which
 * their ids are relative.
 *
 *     words 0-3            word 4       word 5
 *     id of the first      listpack     1 if that is packed
 *
 * A packed listpack (packed-node.ts) has the counts of live and deleted entries in its first words. It is expanded
 * before a change.
 *
 * A listpack's block always has a few free bytes for counters that become longer, so deleting entries needs no other
 * memory. After an ArenaFullError everything is as before.
 */
import { copyBytes } from '../base/copy-bytes.ts';
import { Purpose, type Arena } from '../memory/arena.ts';
import type { BlockMover } from '../memory/block-mover.ts';
import { backlengthBytes, elementBytesAt, elementEquals, encodedBytesAt, encodedBytesOf, LISTPACK_END, writeElement } from './listpack-encoding.ts';
import { EMPTY_LISTPACK_BYTES, LISTPACK_HEADER_BYTES, UNKNOWN_COUNT } from './listpack-reader.ts';
import { ListpackValue } from './listpack-value.ts';
import { Listpack, LISTPACK_BYTES_MAX } from './listpack.ts';
import {
  copyHeaderBytes, copyPackedNode, freePackedNode, packNode, plainNodeBytes, readPackedNode,
} from './packed-node.ts';
import { ENTRY_ELEMENTS, EntryFlag, type StreamEntry } from './stream-entry.ts';
import { ID_WORDS, StreamId } from './stream-id.ts';

const RECORD_BYTES = 24;
/** Integers from 0 to before this take one byte in a listpack, and their length field takes another. */
const SMALL_END = 128;
const LISTPACK = ID_WORDS;
const IS_PACKED = LISTPACK + 1;
const [LIVE_COUNT, DELETED_COUNT] = [0, 1];
const SPARE_BYTES = 8;
/**
 * The most bytes that the elements beside fields and values take, with 11 bytes for each: count, deleted and field count of a
 * master entry with its end; flags, id, field count and size of an entry.
 */
const FIXED_BYTES = 110;

/** Arguments with an entry's fields and values, in turn. */
export interface FieldSource {
  readonly bytes: Uint8Array;
  offset(i: number): number;
  length(i: number): number;
}

const noArguments: FieldSource = { bytes: new Uint8Array(0), offset: () => 0, length: () => 0 };

/** The arguments of an entry that is to be appended. The same object is used for many entries, so that nothing is allocated. */
export class NewEntry {
  id = new StreamId();
  source = noArguments;
  /** The index of the first argument that is a field. */
  first = 0;
  pairCount = 0;

  of(id: StreamId, source: FieldSource, first: number, pairCount: number): this {
    this.id = id;
    this.source = source;
    this.first = first;
    this.pairCount = pairCount;
    return this;
  }
}

export class StreamNodes {
  readonly #arena: Arena;
  readonly #listpack: Listpack;
  readonly #value = new ListpackValue();
  /** The byte offset in the arena at which the next element is written, and the number of elements written so far. */
  #at = 0;
  #written = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#listpack = new Listpack(arena);
  }

  listpackOf(node: number): number {
    return this.#arena.i32[node * 2 + LISTPACK]!;
  }

  totalBytes(node: number): number {
    const listpack = this.listpackOf(node);
    return this.isPacked(node) ? plainNodeBytes(this.#arena, listpack) : this.#listpack.totalBytes(listpack);
  }

  isPacked(node: number): boolean {
    return this.#arena.i32[node * 2 + IS_PACKED] === 1;
  }

  /** Opens the node for reading with `entry`. */
  open(node: number, entry: StreamEntry): void {
    const listpack = this.listpackOf(node);
    if (this.isPacked(node)) entry.open(readPackedNode(this.#arena, listpack).u8, copyHeaderBytes, node * 2);
    else entry.open(this.#arena.u8, listpack * 8, node * 2);
  }

  /** The number of entries that are not deleted. */
  liveCount(node: number): number {
    if (this.isPacked(node)) return this.#arena.i32[this.listpackOf(node) * 2 + LIVE_COUNT]!;
    return this.#counter(node, LISTPACK_HEADER_BYTES);
  }

  deletedCount(node: number): number {
    if (this.isPacked(node)) return this.#arena.i32[this.listpackOf(node) * 2 + DELETED_COUNT]!;
    return this.#counter(node, this.#deletedPosition(node));
  }

  /** Compresses a plain node, if it shrinks. */
  pack(node: number): void {
    const listpack = this.listpackOf(node);
    const block = packNode(this.#arena, listpack * 8, this.totalBytes(node));
    if (block === 0) return;
    const { i32 } = this.#arena;
    i32[block * 2 + LIVE_COUNT] = this.liveCount(node);
    i32[block * 2 + DELETED_COUNT] = this.deletedCount(node);
    i32[node * 2 + LISTPACK] = block;
    i32[node * 2 + IS_PACKED] = 1;
    this.#listpack.free(listpack);
  }

  /** Makes a node one that can be changed. Its positions stay. Throws ArenaFullError. */
  expand(node: number): void {
    if (!this.isPacked(node)) return;
    const block = this.listpackOf(node);
    const bytes = this.totalBytes(node);
    const listpack = this.#listpack.create(bytes + SPARE_BYTES);
    copyBytes(this.#arena.u8, listpack * 8, readPackedNode(this.#arena, block).node, 0, bytes);
    this.#arena.i32[node * 2 + LISTPACK] = listpack;
    this.#arena.i32[node * 2 + IS_PACKED] = 0;
    freePackedNode(this.#arena, block);
  }

  /**
   * Creates a node without entries that has the id and the fields of the entry. It has room for the entry, or for `expectedBytes`
   * of entries if that is more.
   */
  create(entry: NewEntry, expectedBytes: number): number {
    const { id, source, first, pairCount } = entry;
    const bytes = EMPTY_LISTPACK_BYTES + boundOf(entry, true);
    const listpack = this.#listpack.create(Math.max(bytes, expectedBytes) + SPARE_BYTES);
    const node = this.#record(listpack);
    id.store(this.#arena.i32, node * 2);
    this.#begin(listpack);
    this.#putInteger(0, 0);
    this.#putInteger(0, 0);
    this.#putInteger(0, pairCount);
    for (let pair = 0; pair < pairCount; pair++) this.#putArgument(source, first + pair * 2);
    this.#putInteger(0, 0);
    this.#finish(listpack);
    return node;
  }

  /** Creates a node from the bytes of a listpack, which were validated before. */
  fromBytes(id: StreamId, bytes: Uint8Array): number {
    const listpack = this.#listpack.create(bytes.length + SPARE_BYTES);
    copyBytes(this.#arena.u8, listpack * 8, bytes, 0, bytes.length);
    const node = this.#record(listpack);
    id.store(this.#arena.i32, node * 2);
    return node;
  }

  /** Copies a node of this or of another arena. One that is packed stays so. */
  copyFrom(from: StreamNodes, source: number): number {
    const arena = this.#arena;
    const theirs = from.listpackOf(source);
    const node = arena.alloc(RECORD_BYTES, Purpose.structure);
    try {
      copyBytes(arena.u8, node * 8, from.#arena.u8, source * 8, RECORD_BYTES);
      const copy = from.isPacked(source) ? copyPackedNode(from.#arena, theirs, arena) : this.#copyPlain(from, source);
      arena.i32[node * 2 + LISTPACK] = copy;
    } catch (error) {
      arena.free(node, Purpose.structure);
      throw error;
    }
    return node;
  }

  #copyPlain(from: StreamNodes, source: number): number {
    const bytes = from.totalBytes(source);
    const listpack = this.#listpack.create(bytes + SPARE_BYTES);
    copyBytes(this.#arena.u8, listpack * 8, from.#arena.u8, from.listpackOf(source) * 8, bytes);
    return listpack;
  }

  /** Makes room for an entry, so that `append` needs no memory. The size is only computed exactly if a rough estimate is not enough. */
  reserve(node: number, entry: NewEntry, hasSameFields: boolean): void {
    const presentBytes = this.totalBytes(node) + SPARE_BYTES;
    const capacity = this.#arena.capacityBytes(this.listpackOf(node));
    if (presentBytes + boundOf(entry, !hasSameFields) <= capacity) return;
    this.#resize(node, presentBytes + this.#entryBytes(node, entry, hasSameFields));
  }

  /** Whether an entry has the same fields as the node's master entry. */
  hasFields(node: number, { source, first, pairCount }: NewEntry): boolean {
    const { u8 } = this.#arena;
    const countPosition = this.#after(node, this.#deletedPosition(node));
    if (this.#counter(node, countPosition) !== pairCount) return false;
    let at = this.listpackOf(node) * 8 + this.#after(node, countPosition);
    for (let i = first; i < first + pairCount * 2; i += 2) {
      this.#value.setBytes(source.bytes, source.offset(i), source.length(i));
      if (!elementEquals(u8, at, this.#value)) return false;
      at += elementBytesAt(u8, at);
    }
    return true;
  }

  /** Appends an entry for which `reserve` has made room. */
  append(node: number, { id, source, first, pairCount }: NewEntry, hasSameFields: boolean): void {
    this.#setCounter(node, LISTPACK_HEADER_BYTES, this.liveCount(node) + 1);
    const listpack = this.listpackOf(node);
    this.#begin(listpack);
    this.#putInteger(0, hasSameFields ? EntryFlag.sameFields : 0);
    this.#msDistance(node, id);
    this.#putInteger(this.#value.hi, this.#value.lo);
    this.#seqDistance(node, id);
    this.#putInteger(this.#value.hi, this.#value.lo);
    if (!hasSameFields) this.#putInteger(0, pairCount);
    for (let pair = 0; pair < pairCount; pair++) {
      if (!hasSameFields) this.#putArgument(source, first + pair * 2);
      this.#putArgument(source, first + pair * 2 + 1);
    }
    this.#putInteger(0, elementsOf(pairCount, hasSameFields));
    this.#finish(listpack);
  }

  /** Marks the entry at `position` as deleted. Its flags are a small integer, which takes a single byte. */
  markDeleted(node: number, position: number): void {
    this.expand(node);
    this.#arena.u8[this.listpackOf(node) * 8 + position]! |= EntryFlag.deleted;
  }

  /** Counts `count` entries as deleted that were live before. */
  countDeleted(node: number, count: number): void {
    const deleted = this.deletedCount(node) + count;
    this.#setCounter(node, LISTPACK_HEADER_BYTES, this.liveCount(node) - count);
    this.#setCounter(node, this.#deletedPosition(node), deleted);
  }

  /** Gives the free room of the listpack's block back, if there is memory to do so. */
  shrink(node: number): void {
    if (this.isPacked(node)) return;
    const listpack = this.listpackOf(node);
    const wanted = this.totalBytes(node) + SPARE_BYTES;
    const capacity = this.#arena.capacityBytes(listpack);
    if (wanted * 1.25 <= capacity) this.#move(node, listpack, this.#arena.tryAlloc(wanted, Purpose.value));
  }

  moveListpack(node: number, mover: BlockMover): void {
    mover.moveAt(node * 2 + LISTPACK);
  }

  free(node: number): void {
    if (this.isPacked(node)) freePackedNode(this.#arena, this.listpackOf(node));
    else this.#listpack.free(this.listpackOf(node));
    this.#arena.free(node, Purpose.structure);
  }

  usedBytes(node: number): number {
    return this.#arena.capacityBytes(node) + this.#arena.capacityBytes(this.listpackOf(node));
  }

  #record(listpack: number): number {
    const node = this.#arena.tryAlloc(RECORD_BYTES, Purpose.structure);
    if (node === 0) {
      this.#listpack.free(listpack);
      return this.#arena.alloc(RECORD_BYTES, Purpose.structure);
    }
    this.#arena.i32[node * 2 + LISTPACK] = listpack;
    this.#arena.i32[node * 2 + IS_PACKED] = 0;
    return node;
  }

  #resize(node: number, bytes: number): void {
    const listpack = this.listpackOf(node);
    const capacity = this.#arena.capacityBytes(listpack);
    if (bytes <= capacity) return;
    const generous = Math.min(Math.max(bytes, capacity * 2), LISTPACK_BYTES_MAX);
    const grown = this.#arena.tryAlloc(generous, Purpose.value);
    this.#move(node, listpack, grown === 0 ? this.#arena.alloc(bytes, Purpose.value) : grown);
  }

  #move(node: number, listpack: number, target: number): void {
    if (target === 0) return;
    const { i32, u8 } = this.#arena;
    copyBytes(u8, target * 8, u8, listpack * 8, i32[listpack * 2]!);
    i32[node * 2 + LISTPACK] = target;
    this.#listpack.free(listpack);
  }

  #entryBytes(node: number, { id, source, first, pairCount }: NewEntry, hasSameFields: boolean): number {
    let bytes = this.#integerBytes(0, 0) * 2;
    this.#msDistance(node, id);
    bytes += this.#valueBytes();
    this.#seqDistance(node, id);
    bytes += this.#valueBytes();
    if (!hasSameFields) bytes += this.#integerBytes(0, pairCount);
    for (let i = first + (hasSameFields ? 1 : 0); i < first + pairCount * 2; i += hasSameFields ? 2 : 1) {
      this.#value.setBytes(source.bytes, source.offset(i), source.length(i));
      bytes += this.#valueBytes();
    }
    return bytes + this.#integerBytes(0, elementsOf(pairCount, hasSameFields));
  }

  #integerBytes(hi: number, lo: number): number {
    this.#value.setWords(hi, lo);
    return this.#valueBytes();
  }

  #valueBytes(): number {
    const encodedBytes = encodedBytesOf(this.#value);
    return encodedBytes + backlengthBytes(encodedBytes);
  }

  #deletedPosition(node: number): number {
    return this.#after(node, LISTPACK_HEADER_BYTES);
  }

  /** The position of the element behind the one at `position`. */
  #after(node: number, position: number): number {
    return position + elementBytesAt(this.#arena.u8, this.listpackOf(node) * 8 + position);
  }

  #counter(node: number, position: number): number {
    const listpack = this.listpackOf(node);
    const first = this.#arena.u8[listpack * 8 + position]!;
    if (first < SMALL_END) return first;
    this.#listpack.read(listpack, position, this.#value);
    return this.#value.integer;
  }

  #setCounter(node: number, position: number, count: number): void {
    const listpack = this.listpackOf(node);
    if (count < SMALL_END && this.#arena.u8[listpack * 8 + position]! < SMALL_END) {
      this.#arena.u8[listpack * 8 + position] = count;
      return;
    }
    const value = this.#value;
    value.setInteger(count);
    const encodedBytes = encodedBytesOf(value);
    const { u8 } = this.#arena;
    const at = listpack * 8 + position;
    if (encodedBytesAt(u8, at) === encodedBytes) writeElement(u8, at, value, encodedBytes);
    else this.#arena.i32[node * 2 + LISTPACK] = this.#listpack.replace(listpack, position, value);
  }

  // The following methods write at the listpack's end, where there is room.

  #begin(listpack: number): void {
    this.#at = listpack * 8 + this.#arena.i32[listpack * 2]! - 1;
    this.#written = 0;
  }

  #finish(listpack: number): void {
    const { i32, u8 } = this.#arena;
    u8[this.#at] = LISTPACK_END;
    i32[listpack * 2] = this.#at + 1 - listpack * 8;
    const countAt = listpack * 8 + 4;
    const stated = u8[countAt]! | u8[countAt + 1]! << 8;
    if (stated === UNKNOWN_COUNT) return;
    const count = Math.min(stated + this.#written, UNKNOWN_COUNT);
    u8[countAt] = count;
    u8[countAt + 1] = count >>> 8;
  }

  #put(value: ListpackValue): void {
    const encodedBytes = encodedBytesOf(value);
    writeElement(this.#arena.u8, this.#at, value, encodedBytes);
    this.#at += encodedBytes + backlengthBytes(encodedBytes);
    this.#written++;
  }

  #putInteger(hi: number, lo: number): void {
    if (hi === 0 && lo >= 0 && lo < SMALL_END) {
      const { u8 } = this.#arena;
      u8[this.#at] = lo;
      u8[this.#at + 1] = 1;
      this.#at += 2;
      this.#written++;
      return;
    }
    this.#value.setWords(hi, lo);
    this.#put(this.#value);
  }

  #putArgument(source: FieldSource, i: number): void {
    this.#value.setBytes(source.bytes, source.offset(i), source.length(i));
    this.#put(this.#value);
  }

  /** Sets the value to the difference between the milliseconds of the id and those of the node's. */
  #msDistance(node: number, id: StreamId): void {
    const { i32 } = this.#arena;
    const at = node * 2;
    const borrow = (id.msLo >>> 0) < (i32[at + 1]! >>> 0) ? 1 : 0;
    this.#value.setWords((id.msHi - i32[at]! - borrow) | 0, (id.msLo - i32[at + 1]!) | 0);
  }

  #seqDistance(node: number, id: StreamId): void {
    const { i32 } = this.#arena;
    const at = node * 2 + 2;
    const borrow = (id.seqLo >>> 0) < (i32[at + 1]! >>> 0) ? 1 : 0;
    this.#value.setWords((id.seqHi - i32[at]! - borrow) | 0, (id.seqLo - i32[at + 1]!) | 0);
  }
}

/** Returns the number of elements of an entry before `size`. */
function elementsOf(pairCount: number, hasSameFields: boolean): number {
  return ENTRY_ELEMENTS + (hasSameFields ? pairCount : 1 + pairCount * 2);
}

/** Returns the most bytes that the elements of an entry take, with or without its fields. */
function boundOf({ source, first, pairCount }: NewEntry, withFields: boolean): number {
  let bytes = FIXED_BYTES;
  for (let i = first + (withFields ? 0 : 1); i < first + pairCount * 2; i += withFields ? 1 : 2) {
    const length = source.length(i);
    bytes += length + (length < 64 ? 2 : length < 4096 ? 4 : 10);
  }
  return bytes;
}
