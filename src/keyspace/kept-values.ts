/**
 * Values of types that have no commands here: they are kept as they came, byte for byte, so that a data set that holds some moves
 * as a whole. All that works for any key works for them, such as DEL, EXPIRE, RENAME, COPY and DUMP.
 *
 *   the value    word 0 its length in bytes, word 1 its type in RDB files (persistence/rdb/rdb-types.ts), then the bytes
 */
import { Purpose, type Arena } from '../memory/arena.ts';
import { moveEnd } from '../memory/block-mover.ts';
import { copyBlock } from '../structures/table-copy.ts';
import { setEncoding, setValueAddress, valueAddress, valueHeaderBytes } from './entry.ts';
import type { ValueKind } from './value-kind.ts';

export class KeptValues implements ValueKind {
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  free(entry: number): void {
    this.#arena.free(valueAddress(this.#arena, entry), Purpose.value);
  }

  blockCount(): number {
    return 1;
  }

  freeSome(entry: number): boolean {
    this.free(entry);
    return true;
  }

  moveSome(): number {
    return moveEnd;
  }

  usedBytes(entry: number): number {
    return this.#arena.capacityBytes(valueAddress(this.#arena, entry));
  }

  /** Nobody knows how many elements there are, so the value counts as one. */
  length(): number {
    return 1;
  }

  encodingName(): string {
    return 'raw';
  }

  rdbType(entry: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2 + 1]!;
  }

  /** Returns the position of the value's bytes in the arena. */
  offset(entry: number): number {
    return valueAddress(this.#arena, entry) * 8 + valueHeaderBytes;
  }

  byteLength(entry: number): number {
    return this.#arena.i32[valueAddress(this.#arena, entry) * 2]!;
  }

  /** Gives an entry without a value these bytes. Throws ArenaFullError. */
  give(entry: number, rdbType: number, bytes: Uint8Array): void {
    const addr = this.#arena.alloc(valueHeaderBytes + bytes.length, Purpose.value);
    const { i32, u8 } = this.#arena;
    i32[addr * 2] = bytes.length;
    i32[addr * 2 + 1] = rdbType;
    u8.set(bytes, addr * 8 + valueHeaderBytes);
    this.#install(entry, addr);
  }

  /** Gives an entry without a value a copy of what `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: KeptValues, source: number, entry: number): void {
    this.#install(entry, copyBlock(from.#arena, valueAddress(from.#arena, source), valueHeaderBytes + from.byteLength(source), this.#arena));
  }

  #install(entry: number, addr: number): void {
    setValueAddress(this.#arena, entry, addr);
    setEncoding(this.#arena, entry, 0);
  }
}
