/** The members of a set that is a listpack, each searched by itself or, in a batch, as rows (listpack-rows.ts). */
import type { Random } from '../../base/random.ts';
import type { Arena } from '../../memory/arena.ts';
import { ListpackRows, ROWS_LEAST_NAMES } from '../../structures/listpack-rows.ts';
import type { ListpackValue } from '../../structures/listpack-value.ts';
import { Listpack } from '../../structures/listpack.ts';
import { setValueAddress, valueAddress } from '../entry.ts';

/** A thread has one batch at a time. */
const rows = new ListpackRows();

export class MemberListpack {
  readonly listpack: Listpack;
  readonly #arena: Arena;
  /** The set that is in a batch, or 0, and the number of members that the batch names. */
  #batched = 0;
  #batchCount = 0;
  /** The rows are opened at their first use, since the set may become a listpack during the batch. */
  #isOpen = false;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.listpack = new Listpack(arena);
  }

  beginBatch(entry: number, count: number): void {
    this.#batched = count < ROWS_LEAST_NAMES ? 0 : entry;
    this.#batchCount = count;
  }

  endBatch(): void {
    const entry = this.#batched;
    this.#batched = 0;
    if (!this.#isOpen) return;
    this.#isOpen = false;
    setValueAddress(this.#arena, entry, rows.write(this.#arena, this.listpack));
  }

  count(entry: number): number {
    return this.#usesRows(entry) ? rows.count : this.listpack.count(valueAddress(this.#arena, entry));
  }

  has(entry: number, member: ListpackValue): boolean {
    return this.#usesRows(entry) ? rows.find(member) >= 0 : this.#find(entry, member) !== 0;
  }

  mayAdd(entry: number, bytes: number): boolean {
    return this.#usesRows(entry) ? rows.mayAdd(bytes) : this.listpack.mayAdd(valueAddress(this.#arena, entry), bytes);
  }

  /** Adds a member that the set does not have. */
  add(entry: number, member: ListpackValue): void {
    if (this.#usesRows(entry)) rows.add(member);
    else setValueAddress(this.#arena, entry, this.listpack.append(valueAddress(this.#arena, entry), member));
  }

  remove(entry: number, member: ListpackValue): boolean {
    if (this.#usesRows(entry)) {
      const row = rows.find(member);
      if (row >= 0) rows.remove(row);
      return row >= 0;
    }
    const p = this.#find(entry, member);
    if (p !== 0) setValueAddress(this.#arena, entry, this.listpack.delete(valueAddress(this.#arena, entry), p));
    return p !== 0;
  }

  /** Reads a random member, and returns its place: its row or its position. */
  draw(entry: number, random: Random, member: ListpackValue): number {
    if (this.#usesRows(entry)) {
      const row = rows.draw(random);
      rows.read(row, 0, member);
      return row;
    }
    const addr = valueAddress(this.#arena, entry);
    const p = this.listpack.seek(addr, random.below(this.listpack.count(addr)));
    this.listpack.read(addr, p, member);
    return p;
  }

  removeAt(entry: number, place: number): void {
    if (this.#usesRows(entry)) rows.remove(place);
    else setValueAddress(this.#arena, entry, this.listpack.delete(valueAddress(this.#arena, entry), place));
  }

  #usesRows(entry: number): boolean {
    if (entry !== this.#batched) return false;
    if (!this.#isOpen) rows.open(this.#arena, valueAddress(this.#arena, entry), 1, this.#batchCount);
    return (this.#isOpen = true);
  }

  #find(entry: number, member: ListpackValue): number {
    const addr = valueAddress(this.#arena, entry);
    return this.listpack.find(addr, this.listpack.first(addr), member, 0);
  }
}
