/**
 * Some megabytes of a file that is being loaded, in shared memory. One thread writes the chunk's records, and chains those of each shard.
 * Then all shards store theirs side by side.
 *
 *   record   int32 [0] the next record of its shard, or 0   [1] Kind   [2] the database
 *   key      int32 [3] slot   [4] RDB type   [5] the key's length   [6] frequency, or -1   [7] Flag
 *            float64 [4] the value's length   [5] idle seconds, or -1   [6] file offset   [7] expiry; then the key and the value
 *   effect   int32 [3] the number of arguments   [4] slot; then the arguments' offsets and lengths, and their bytes
 *   flush    int32 [3] modulus   [4] residue; for a swap also [5] the other database
 *
 * A value that is still in its file is represented by its ValueInFile, as `v8.serialize` writes that.
 * A record is named by its offset in units of 8 bytes.
 */
import { loadSectionsMax, loadStepBytes } from '../base/capacities.ts';
import { copyBytes, copyOf } from '../base/copy-bytes.ts';
import { v8 } from '../base/lazy-modules.ts';
import { shrinkRing } from '../base/system-memory.ts';
import { WordCopier } from '../base/word-copier.ts';
import { FoundKey } from './rdb/found-key.ts';
import type { Effect, ReplayTarget } from './recovery.ts';
import type { ValueInFile } from './value-in-file.ts';

/** Plain data and shared memory. */
export interface Chunk {
  readonly memory: SharedArrayBuffer;
  readonly sections: readonly Section[];
  readonly recordCount: number;
}

export interface Section {
  /** The first record of each shard, or 0. */
  readonly firsts: readonly number[];
  /** A command with keys of two shards, which comes after all records of this section and before those of the next. */
  readonly joint?: { readonly db: number; readonly words: readonly Uint8Array[] };
}

const Kind = { key: 0, effect: 1, functions: 2, flush: 3, swap: 4 } as const;
const Word = { next: 0, kind: 1, db: 2 } as const;
const KeyWord = { slot: 3, rdbType: 4, keyBytes: 5, frequency: 6, flags: 7 } as const;
const KeyFloat = { valueBytes: 4, idleSeconds: 5, offset: 6, expiresAt: 7 } as const;
const EffectWord = { argc: 3, slot: 4, index: 5 } as const;
const SlotsWord = { modulus: 3, residue: 4, otherDb: 5 } as const;
const Flag = { isBlessed: 1, hasInt64Expiry: 2, isInFile: 4 } as const;
const keyHeadBytes = 64;
/** A chunk has room for this much more than it is meant to take, so that only a large record makes it grow. */
export const slackBytes: number = 2 * 2 ** 20;
const copiedBytesMax = 2 ** 30;
/** So many keys are looked up together. */
const recordsPerStep = 32;

/** Gives a chunk's pages back. Its memory is freed only when each thread that has seen it has collected its garbage. */
export function releaseChunk(memory: SharedArrayBuffer): void {
  shrinkRing(new Uint8Array(memory));
}

class Views {
  readonly u8: Uint8Array<SharedArrayBuffer>;
  readonly i32: Int32Array;
  readonly f64: Float64Array;

  constructor(memory: SharedArrayBuffer) {
    this.u8 = new Uint8Array(memory);
    this.i32 = new Int32Array(memory);
    this.f64 = new Float64Array(memory);
  }

  /** The expiry of a key that has `hasInt64Expiry`. */
  int64ExpiryOf(record: number): BigInt64Array {
    return new BigInt64Array(this.u8.buffer, (record + KeyFloat.expiresAt) * 8, 1);
  }
}

export class ChunkWriter implements ReplayTarget {
  readonly #firsts: Int32Array;
  readonly #lasts: Int32Array;
  readonly #copier = new WordCopier();
  readonly #sections: Section[] = [];
  #views = new Views(new SharedArrayBuffer(0));
  /** Where the next record goes; 0 while no chunk is begun. */
  #next = 0;
  #fullBytes = 0;
  #recordCount = 0;

  constructor(shardCount: number) {
    this.#firsts = new Int32Array(shardCount);
    this.#lasts = new Int32Array(shardCount);
  }

  get isFull(): boolean {
    return this.#next * 8 >= this.#fullBytes || this.#sections.length >= loadSectionsMax;
  }

  /** Begins a chunk in memory of more than `slackBytes`, unless one is begun. */
  begin(memory: SharedArrayBuffer): void {
    if (this.#next !== 0) return;
    this.#views = new Views(memory);
    this.#fullBytes = memory.byteLength - slackBytes;
    this.#next = 1;
    this.#recordCount = 0;
    this.#firsts.fill(0);
  }

  /** A chunk that has outgrown its memory has another. */
  end(): Chunk {
    this.#next = 0;
    this.#sections.push({ firsts: [...this.#firsts] });
    return { memory: this.#views.u8.buffer, sections: this.#sections.splice(0), recordCount: this.#recordCount };
  }

  put(found: FoundKey): void {
    const { keyBytes, expiresAt, inFile } = found;
    const place = inFile === undefined ? undefined : v8().serialize(inFile);
    const valueBytes = place === undefined ? found.end - found.valueAt : place.length;
    const record = this.#add(found.slot % this.#firsts.length, Kind.key, found.db, keyHeadBytes + keyBytes + valueBytes);
    const { i32, f64 } = this.#views;
    i32[record * 2 + KeyWord.slot] = found.slot;
    i32[record * 2 + KeyWord.rdbType] = found.rdbType;
    i32[record * 2 + KeyWord.keyBytes] = keyBytes;
    i32[record * 2 + KeyWord.frequency] = found.frequency ?? -1;
    i32[record * 2 + KeyWord.flags] = (found.isBlessed ? Flag.isBlessed : 0) | (typeof expiresAt === 'bigint' ? Flag.hasInt64Expiry : 0);
    f64[record + KeyFloat.valueBytes] = valueBytes;
    f64[record + KeyFloat.idleSeconds] = found.idleSeconds ?? -1;
    f64[record + KeyFloat.offset] = found.offset;
    if (typeof expiresAt === 'bigint') this.#views.int64ExpiryOf(record)[0] = expiresAt;
    else f64[record + KeyFloat.expiresAt] = expiresAt;
    const keyAt = record * 8 + keyHeadBytes;
    if (place !== undefined) {
      i32[record * 2 + KeyWord.flags]! |= Flag.isInFile;
      // The value counts towards the chunk's size, so that it is stored while the reader goes on.
      this.#fullBytes = Math.max(0, this.#fullBytes - inFile!.length);
      this.#copy(keyAt, found.key, found.keyAt, keyBytes);
      return this.#copy(keyAt + keyBytes, place, 0, valueBytes);
    }
    if (found.key === found.value) return this.#copy(keyAt, found.key, found.keyAt, keyBytes + valueBytes);
    this.#copy(keyAt, found.key, found.keyAt, keyBytes);
    return this.#copy(keyAt + keyBytes, found.value, found.valueAt, valueBytes);
  }

  apply(effect: Effect, slot: number, otherSlot = slot): void {
    if ((slot - otherSlot) % this.#firsts.length === 0) return this.#addEffect(slot, Kind.effect, effect);
    const { db, bytes, index, argc } = effect;
    const words = Array.from({ length: argc }, (_, i) => copyOf(bytes, index[i * 2]!, index[i * 2]! + index[i * 2 + 1]!));
    this.#sections.push({ firsts: [...this.#firsts], joint: { db, words } });
    this.#firsts.fill(0);
  }

  changeFunctions(effect: Effect): void {
    this.#addEffect(0, Kind.functions, effect);
  }

  flush(db: number, modulus: number, residue: number): void {
    this.#addToAll(Kind.flush, db, [modulus, residue]);
  }

  swap(first: number, second: number, modulus: number, residue: number): void {
    this.#addToAll(Kind.swap, first, [modulus, residue, second]);
  }

  #addToAll(kind: number, db: number, words: readonly number[]): void {
    for (let shard = 0; shard < this.#firsts.length; shard++) {
      const record = this.#add(shard, kind, db, (SlotsWord.modulus + words.length) * 4);
      this.#views.i32.set(words, record * 2 + SlotsWord.modulus);
    }
  }

  #addEffect(slot: number, kind: number, { db, bytes, index, argc }: Effect): void {
    const from = index[0]!;
    const length = index[argc * 2 - 2]! + index[argc * 2 - 1]! - from;
    const headBytes = (EffectWord.index + argc * 2) * 4;
    const record = this.#add(slot % this.#firsts.length, kind, db, headBytes + length);
    const { i32 } = this.#views;
    const to = record * 8 + headBytes;
    i32[record * 2 + EffectWord.argc] = argc;
    i32[record * 2 + EffectWord.slot] = slot;
    for (let i = 0, at = record * 2 + EffectWord.index; i < argc * 2; i += 2) {
      i32[at + i] = index[i]! - from + to;
      i32[at + i + 1] = index[i + 1]!;
    }
    this.#copy(to, bytes, from, length);
  }

  #add(shard: number, kind: number, db: number, bytes: number): number {
    const record = this.#next;
    this.#next += Math.ceil(bytes / 8);
    if (this.#next > this.#views.f64.length) this.#grow(record * 8);
    const { i32 } = this.#views;
    i32[record * 2 + Word.next] = 0;
    i32[record * 2 + Word.kind] = kind;
    i32[record * 2 + Word.db] = Math.min(db, 2 ** 31 - 1);
    if (this.#firsts[shard] === 0) this.#firsts[shard] = record;
    else i32[this.#lasts[shard]! * 2 + Word.next] = record;
    this.#lasts[shard] = record;
    this.#recordCount++;
    return record;
  }

  #grow(usedBytes: number): void {
    const { u8 } = this.#views;
    this.#views = new Views(new SharedArrayBuffer(this.#next * 8 + slackBytes));
    copyBytes(this.#views.u8, 0, u8, 0, usedBytes);
  }

  #copy(to: number, source: Uint8Array, from: number, length: number): void {
    for (let done = 0; done < length; done += copiedBytesMax) {
      this.#copier.copy(this.#views.u8, to + done, source, from + done, Math.min(copiedBytesMax, length - done));
    }
  }
}

/** Brings the buckets of the next keys into the processor's cache together. */
export interface KeyPrefetch {
  add(db: number, slot: number, key: Uint8Array, offset: number, length: number): void;
  run(): void;
}

/** Reads the records of one shard. */
export class ChunkReader {
  /** The record that is read next; 0 behind the last. */
  next = 0;
  recordCount = 0;
  readonly #views: Views;
  readonly #found = new FoundKey();
  readonly #effect: { -readonly [Name in keyof Effect]: Effect[Name] };

  constructor(memory: SharedArrayBuffer, first: number) {
    this.#views = new Views(memory);
    this.#found.key = this.#found.value = this.#views.u8;
    this.#effect = { db: 0, bytes: this.#views.u8, index: new Int32Array(16), argc: 0 };
    this.next = first;
  }

  /** Hands the target a few records, at least one. */
  step(target: ReplayTarget, prefetch: KeyPrefetch, countMax = recordsPerStep): void {
    const { i32 } = this.#views;
    for (const end = this.#lookAhead(prefetch, countMax); this.next !== end; this.next = i32[this.next * 2 + Word.next]!) {
      if (i32[this.next * 2 + Word.kind] === Kind.key) target.put(this.#keyAt(this.next));
      else this.#replay(target, this.next * 2);
      this.recordCount++;
    }
  }

  /** Returns the record at which the step ends. */
  #lookAhead(prefetch: KeyPrefetch, countMax: number): number {
    const { i32, f64, u8 } = this.#views;
    let record = this.next;
    for (let count = 0, bytes = 0; record !== 0 && count < countMax && bytes < loadStepBytes; count++) {
      const at = record * 2;
      if (i32[at + Word.kind] === Kind.key) {
        prefetch.add(i32[at + Word.db]!, i32[at + KeyWord.slot]!, u8, record * 8 + keyHeadBytes, i32[at + KeyWord.keyBytes]!);
        bytes += (i32[at + KeyWord.flags]! & Flag.isInFile) === 0 ? f64[record + KeyFloat.valueBytes]! : loadStepBytes;
      }
      record = i32[at + Word.next]!;
    }
    prefetch.run();
    return record;
  }

  #keyAt(record: number): FoundKey {
    const { i32, f64 } = this.#views;
    const found = this.#found;
    const flags = i32[record * 2 + KeyWord.flags]!;
    const frequency = i32[record * 2 + KeyWord.frequency]!;
    const idleSeconds = f64[record + KeyFloat.idleSeconds]!;
    found.db = i32[record * 2 + Word.db]!;
    found.slot = i32[record * 2 + KeyWord.slot]!;
    found.rdbType = i32[record * 2 + KeyWord.rdbType]!;
    found.frequency = frequency < 0 ? undefined : frequency;
    found.idleSeconds = idleSeconds < 0 ? undefined : idleSeconds;
    found.isBlessed = (flags & Flag.isBlessed) !== 0;
    found.expiresAt = (flags & Flag.hasInt64Expiry) === 0 ? f64[record + KeyFloat.expiresAt]! : this.#views.int64ExpiryOf(record)[0]!;
    found.offset = f64[record + KeyFloat.offset]!;
    found.keyAt = record * 8 + keyHeadBytes;
    found.keyBytes = i32[record * 2 + KeyWord.keyBytes]!;
    found.valueAt = found.keyAt + found.keyBytes;
    found.end = found.valueAt + Math.trunc(f64[record + KeyFloat.valueBytes]!);
    found.inFile = (flags & Flag.isInFile) === 0 ? undefined : placeOf(found);
    return found;
  }

  #replay(target: ReplayTarget, at: number): void {
    const { i32 } = this.#views;
    const kind = i32[at + Word.kind];
    const db = i32[at + Word.db]!;
    if (kind === Kind.flush) return target.flush(db, i32[at + SlotsWord.modulus]!, i32[at + SlotsWord.residue]!);
    if (kind === Kind.swap) return target.swap(db, i32[at + SlotsWord.otherDb]!, i32[at + SlotsWord.modulus]!, i32[at + SlotsWord.residue]!);
    const effect = this.#effect;
    effect.db = db;
    effect.argc = i32[at + EffectWord.argc]!;
    if (effect.index.length < effect.argc * 2) effect.index = new Int32Array(effect.argc * 2);
    for (let i = 0; i < effect.argc * 2; i++) effect.index[i] = i32[at + EffectWord.index + i]!;
    return kind === Kind.functions ? target.changeFunctions(effect) : target.apply(effect, i32[at + EffectWord.slot]!);
  }
}

function placeOf({ value, valueAt, end }: FoundKey): ValueInFile {
  return v8().deserialize(copyOf(value, valueAt, end)) as ValueInFile;
}
