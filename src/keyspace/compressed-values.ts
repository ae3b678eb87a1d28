/**
 * The compressed values of one shard, and their counts in the arena's root words. To commands such a value is cold like
 * one on disk (persistence/cold-values.ts). It stands in its entry, behind the key:
 *
 *   word 1   bits 0-22 the length of the record, 23-24 the number of reads in quick succession, 25-30 its dictionary
 *   record   varints: the length of the flat form (flat-form.ts), the granules that the key took before, and for a
 *            collection the number of its elements; then the packed flat form (base/zstd.ts)
 */
import { ScratchBuffer } from '../base/scratch-buffer.ts';
import { type Dictionary, pack, unpack } from '../base/zstd.ts';
import type { DictionaryTrainer, Shown } from '../cold/dictionary-trainer.ts';
import type { Arena } from '../memory/arena.ts';
import { rootWord } from '../memory/root-words.ts';
import { packedNodeFigure } from '../structures/packed-node.ts';
import { inlineOffset, newColdEntry, outsideFlag, recordBytesMask, typeOfKey, typeShift, ValueType } from './entry.ts';

const [readsShift, readsMask, dictionaryShift] = [23, 3, 25];

const Word = {
  count: rootWord('compressedCount'),
  largeCount: rootWord('compressedLargeCount'),
  hugeCount: rootWord('compressedHugeCount'),
} as const;
/** Float64 values in the arena's root words. */
/** `randomFailures` are those among the failures that were strings which look random. */
const Figure = { bytes: 0, savedBytes: 1, compressions: 2, failures: 3, decompressions: 4, randomFailures: 5 } as const;
const figureCount = Object.keys(Figure).length;
const figuresWord = rootWord('compressedFigures', 2 * figureCount);

/** So many reads, each soon after the one before (commands/call/clock-after-use.ts), make a value plain. */
export const readsOfUse = 3;
/** It takes more than some dozen microseconds to decompress a larger value. */
export const smallBytesMax: number = 32 * 1024;
/** A command that decompresses more is no short work. */
export const commandBytesMax: number = 256 * 1024;
/** A dictionary gains next to nothing for a larger value, and slows its compression. */
const dictionaryUseBytesMax = 16 * 1024;
const decompressed = new ScratchBuffer();

/** A value that is to be compressed. The same object serves many. */
export interface FlatValue extends Shown {
  /** The length of the string, or the number of elements. */
  length: number;
  /** The memory of its key now, and the most that its packed form may take. */
  entryBytes: number;
  mostBytes: number;
  usesDictionary: boolean;
  /** The prefix that its key gets, or -1. */
  prefix: number;
}

/** The record that was read last. */
class Record {
  bytes: Uint8Array = new Uint8Array(0);
  at = 0;
  packedBytes = 0;
  plainBytes = 0;
  entryBytes = 0;
  length = 0;
  dictionary: Dictionary | undefined;

  read(arena: Arena, entry: number): this {
    this.bytes = arena.u8;
    this.at = inlineOffset(arena, entry);
    const end = this.at + (arena.i32[entry * 2 + 1]! & recordBytesMask);
    this.plainBytes = this.#varint();
    this.entryBytes = this.#varint() * 8;
    this.length = typeOfKey(arena, entry) === ValueType.string ? this.plainBytes : this.#varint();
    this.packedBytes = end - this.at;
    return this;
  }

  #varint(): number {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.bytes[this.at++]!;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  }
}

/** Each command asks this, so it touches no object but the arena. For a command of one key, more counts as small. */
export function hasLargeCompressed({ i32, rootIndex }: Arena, hasOneKey: boolean): boolean {
  return i32[rootIndex + (hasOneKey ? Word.hugeCount : Word.largeCount)] !== 0;
}

export class CompressedValues {
  /** The keyspaces of a thread share it. Without one there are no dictionaries. */
  trainer: DictionaryTrainer | undefined;
  /** Whether the node, or a database, is close to its memory limit. The thread's MemoryGuard sets it. */
  isMemoryShort: () => boolean = () => false;
  readonly #arena: Arena;
  readonly #words: Int32Array;
  readonly #figures: Float64Array;
  readonly #record = new Record();

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#words = arena.i32.subarray(arena.rootIndex);
    this.#figures = new Float64Array(arena.i32.buffer, (arena.rootIndex + figuresWord) * 4, figureCount);
  }

  // Figures, which may be read at any time.

  get count(): number {
    return this.#words[Word.count]!;
  }

  /** The number of dictionaries of the whole node. */
  get dictionaryCount(): number {
    return this.trainer?.dictionaries.count ?? 0;
  }

  /** The bytes include those of the packed nodes of lists and streams. */
  figure(name: keyof typeof Figure): number {
    const ofNodes = name === 'bytes' || name === 'savedBytes' ? packedNodeFigure(this.#arena, name) : 0;
    return this.#figures[Figure[name]]! + ofNodes;
  }

  addTo(name: keyof typeof Figure, change: number): void {
    this.#figures[Figure[name]]! += change;
  }

  // Values.

  /**
   * Returns an entry, in no table yet, with the key of `entry` and its value compressed; 0 if that does not shrink so
   * far. Throws ArenaFullError.
   */
  store(entry: number, value: FlatValue): number {
    const trainer = value.usesDictionary && value.plain.length <= dictionaryUseBytesMax ? this.trainer : undefined;
    value.type = (this.#arena.i32[entry * 2]! >>> typeShift) & 7;
    const dictionary = trainer?.dictionaries.acquire(value.type) ?? 0;
    let fresh = 0;
    try {
      const packed = pack(value.plain, value.mostBytes, trainer?.dictionaries.at(dictionary));
      if (packed !== undefined) fresh = this.#newEntry(entry, value, packed, dictionary);
      value.packedBytes = (packed ?? value.plain).length;
    } finally {
      if (fresh === 0) trainer?.dictionaries.release(dictionary);
    }
    trainer?.show(value);
    return fresh;
  }

  /** Has to be called before an entry is freed. */
  release(entry: number): void {
    this.#count(entry, -1);
    this.trainer?.dictionaries.release(this.#dictionaryOf(entry));
  }

  /** Has to be called when an entry is replaced by a copy of another size. */
  noteMove(entry: number, copy: number): void {
    this.#figures[Figure.savedBytes]! += this.#arena.capacityBytes(entry) - this.#arena.capacityBytes(copy);
  }

  /** Writes the flat form of an entry's value to the beginning of `target`. This changes nothing in the shard. */
  readInto(entry: number, target: Uint8Array): void {
    const record = this.#record.read(this.#arena, entry);
    record.dictionary = this.trainer?.dictionaries.at(this.#dictionaryOf(entry));
    unpack(record, target);
  }

  /** Returns that form, which is valid until the next one is read. */
  read(entry: number): Buffer {
    const bytes = this.plainBytes(entry);
    const plain = decompressed.of(bytes);
    this.readInto(entry, plain);
    return plain.subarray(0, bytes);
  }

  hasDictionary(entry: number): boolean {
    return this.#dictionaryOf(entry) !== 0;
  }

  plainBytes(entry: number): number {
    return this.#record.read(this.#arena, entry).plainBytes;
  }

  /** Returns the memory that the key took before its value was compressed. */
  expandedBytes(entry: number): number {
    return this.#record.read(this.#arena, entry).entryBytes;
  }

  /** Returns the length of an entry's string, or the number of its elements. */
  length(entry: number): number {
    return this.#record.read(this.#arena, entry).length;
  }

  /** Counts a read. Readers that share a lock may race here, which at worst loses one. */
  noteRead(entry: number, followsQuickly: boolean): void {
    const { i32 } = this.#arena;
    const word = i32[entry * 2 + 1]!;
    const reads = followsQuickly ? Math.min(readsOfUse, ((word >> readsShift) & readsMask) + 1) : 1;
    i32[entry * 2 + 1] = (word & ~(readsMask << readsShift)) | (reads << readsShift);
  }

  forgetReads(entry: number): void {
    if (this.quickReads(entry) > 0) this.#arena.i32[entry * 2 + 1]! &= ~(readsMask << readsShift);
  }

  /** Returns how many reads have followed each other quickly, up to `readsOfUse`. */
  quickReads(entry: number): number {
    return (this.#arena.i32[entry * 2 + 1]! >> readsShift) & readsMask;
  }

  #count(entry: number, sign: number): void {
    const { plainBytes, packedBytes, entryBytes } = this.#record.read(this.#arena, entry);
    this.#words[Word.count]! += sign;
    if (plainBytes > smallBytesMax) this.#words[Word.largeCount]! += sign;
    if (plainBytes > commandBytesMax) this.#words[Word.hugeCount]! += sign;
    this.#figures[Figure.bytes]! += sign * packedBytes;
    this.#figures[Figure.savedBytes]! += sign * (entryBytes - this.#arena.capacityBytes(entry));
  }

  #dictionaryOf(entry: number): number {
    return this.#arena.i32[entry * 2 + 1]! >>> dictionaryShift;
  }

  #newEntry(
    entry: number,
    { plain, entryBytes, length, type, prefix }: FlatValue,
    packed: Uint8Array,
    dictionary: number,
  ): number {
    const arena = this.#arena;
    const hasLength = type !== ValueType.string;
    const bytes =
      varintBytes(plain.length) + varintBytes(entryBytes >> 3) + (hasLength ? varintBytes(length) : 0) + packed.length;
    const fresh = newColdEntry(arena, entry, bytes, prefix);
    const { i32, u8 } = arena;
    i32[fresh * 2]! |= outsideFlag;
    i32[fresh * 2 + 1] = bytes | (dictionary << dictionaryShift);
    const at = writeVarint(u8, writeVarint(u8, inlineOffset(arena, fresh), plain.length), entryBytes >> 3);
    u8.set(packed, hasLength ? writeVarint(u8, at, length) : at);
    this.#count(fresh, 1);
    return fresh;
  }
}

function varintBytes(value: number): number {
  return Math.ceil((32 - Math.clz32(value | 1)) / 7);
}

/** Returns the offset behind it. */
function writeVarint(bytes: Uint8Array, offset: number, value: number): number {
  let at = offset;
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) bytes[at++] = rest | 0x80;
  bytes[at] = rest;
  return at + 1;
}
