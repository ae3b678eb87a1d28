/**
 * The compressed values of one shard, and their counts in the arena's root words. To commands such a value is cold like one on disk
 * (persistence/cold-values.ts). Its entry has the address of one block:
 *
 *   word 0   bits 0-23 the length of the frame, 24-31 the number of its dictionary
 *   word 1   the length of the value in RDB format, which is what the frame holds
 *   word 2   the bytes of memory that the key took more before
 *   word 3   the length of the string, or the number of elements
 *   the frame
 */
import { zstd } from '../base/zstd.ts';
import type { DictionaryTrainer } from '../cold/dictionary-trainer.ts';
import { type Arena, Purpose } from '../memory/arena.ts';
import { valueAddress } from './entry.ts';

const BlockWord = { frame: 0, plainBytes: 1, savedBytes: 2, length: 3 } as const;
const headerBytes = 16;
const frameMask = 0xffffff;
const dictionaryShift = 24;

/** Root words, and behind them float64 figures. */
const Word = { count: 64, largeCount: 65, sweptDb: 67, sweptSlot: 68, sweptPosition: 69 } as const;
const Figure = {
  bytes: 35, savedBytes: 36, compressions: 37, failures: 38, decompressions: 39, sweptAtMs: 40,
} as const;

/** It takes more than some dozen microseconds to decompress a larger value. */
const smallBytesMax = 32 * 1024;
/** A dictionary gains next to nothing for a larger value, and slows its compression. */
const dictionaryUseBytesMax = 16 * 1024;
/** Memory for decompressed values up to this size is kept. */
const keptBytes = 256 * 1024;
let kept: Buffer | undefined;

/** How far the search for idle values is. */
export interface SweepPlace {
  db: number;
  slot: number;
  position: number;
}

/** Each command asks this, so it touches no object but the arena. */
export function hasLargeCompressed({ i32, rootIndex }: Arena): boolean {
  return i32[rootIndex + Word.largeCount] !== 0;
}

export class CompressedValues {
  /** The keyspaces of a thread share it. Without one there are no dictionaries. */
  trainer: DictionaryTrainer | undefined;
  readonly #arena: Arena;
  readonly #words: Int32Array;
  readonly #figures: Float64Array;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#words = arena.i32.subarray(arena.rootIndex);
    this.#figures = new Float64Array(arena.i32.buffer, arena.rootIndex * 4, Figure.sweptAtMs + 1);
  }

  // Figures, which may be read at any time.

  get count(): number {
    return this.#words[Word.count]!;
  }

  /** The number of dictionaries of the whole node. */
  get dictionaryCount(): number {
    return this.trainer?.dictionaries.newest ?? 0;
  }

  figure(name: keyof typeof Figure): number {
    return this.#figures[Figure[name]]!;
  }

  // What whoever holds the shard keeps here for the next one.

  setFigure(name: keyof typeof Figure, value: number): void {
    this.#figures[Figure[name]] = value;
  }

  addTo(name: keyof typeof Figure, change: number): void {
    this.#figures[Figure[name]]! += change;
  }

  get sweepPlace(): SweepPlace {
    return { db: this.#words[Word.sweptDb]!, slot: this.#words[Word.sweptSlot]!, position: this.#words[Word.sweptPosition]! >>> 0 };
  }

  set sweepPlace({ db, slot, position }: SweepPlace) {
    this.#words.set([db, slot, position], Word.sweptDb);
  }

  // Values.

  /** Returns a block of at most `mostBytes` with a value in RDB format, or 0 if it does not shrink so far. Throws ArenaFullError. */
  store(plain: Uint8Array, mostBytes: number, usesDictionary: boolean): number {
    const trainer = usesDictionary && plain.length <= dictionaryUseBytesMax ? this.trainer : undefined;
    trainer?.note(plain);
    const number = trainer?.dictionaries.newest ?? 0;
    const frame = zstd().compress(plain, Math.max(0, mostBytes - headerBytes), trainer?.dictionaries.at(number));
    if (frame === undefined) return 0;
    const block = this.#arena.alloc(headerBytes + frame.length, Purpose.flat);
    const { i32, u8 } = this.#arena;
    i32[block * 2 + BlockWord.frame] = frame.length | (number << dictionaryShift);
    i32[block * 2 + BlockWord.plainBytes] = plain.length;
    i32[block * 2 + BlockWord.savedBytes] = 0;
    u8.set(frame, block * 8 + headerBytes);
    this.#count(block, 1);
    return block;
  }

  /** Notes what a new block stands for. */
  describe(block: number, length: number, savedBytes: number): void {
    this.#arena.i32[block * 2 + BlockWord.length] = length;
    this.#arena.i32[block * 2 + BlockWord.savedBytes] = savedBytes;
    this.addTo('savedBytes', savedBytes);
  }

  free(block: number): void {
    this.#count(block, -1);
    this.#arena.free(block, Purpose.flat);
  }

  /** Returns an entry's value in RDB format. It is valid until the next one is read. */
  read(entry: number): Buffer {
    const head = this.#wordOf(entry, BlockWord.frame);
    const bytes = this.plainBytes(entry);
    const plain = bytes > keptBytes ? Buffer.allocUnsafeSlow(bytes) : (kept ??= Buffer.allocUnsafeSlow(keptBytes)).subarray(0, bytes);
    const at = valueAddress(this.#arena, entry) * 8 + headerBytes;
    zstd().decompress(this.#arena.u8.subarray(at, at + (head & frameMask)), plain, this.trainer?.dictionaries.at(head >>> dictionaryShift));
    return plain;
  }

  hasDictionary(entry: number): boolean {
    return this.#wordOf(entry, BlockWord.frame) >>> dictionaryShift !== 0;
  }

  plainBytes(entry: number): number {
    return this.#wordOf(entry, BlockWord.plainBytes);
  }

  /** Returns the length of an entry's string, or the number of its elements. */
  length(entry: number): number {
    return this.#wordOf(entry, BlockWord.length);
  }

  #wordOf(entry: number, word: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2 + word]!;
  }

  #count(block: number, sign: number): void {
    const { i32 } = this.#arena;
    this.#words[Word.count]! += sign;
    if (i32[block * 2 + BlockWord.plainBytes]! > smallBytesMax) this.#words[Word.largeCount]! += sign;
    this.addTo('bytes', sign * this.#arena.capacityBytes(block));
    this.addTo('savedBytes', sign * i32[block * 2 + BlockWord.savedBytes]!);
  }
}
