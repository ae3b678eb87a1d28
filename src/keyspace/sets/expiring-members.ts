/**
 * A set of which members expire: the table of a large hash (hashes/field-table.ts), whose fields are the members and have no values. It
 * answers as member-table.ts does.
 */
import type { Random } from '../../base/random.ts';
import type { Arena } from '../../memory/arena.ts';
import type { BlockMover } from '../../memory/block-mover.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { KeyHash } from '../../structures/key-hash.ts';
import { keyLengthOf, keyOffsetOf } from '../../structures/keyed-record.ts';
import { recordExpiry } from '../hashes/field-record.ts';
import { FieldTable } from '../hashes/field-table.ts';
import { NewField } from '../hashes/new-field.ts';

const nothing = new Uint8Array(0);

export class ExpiringMembers {
  readonly #arena: Arena;
  readonly #fields: FieldTable;
  readonly #new = new NewField().of(nothing, 0, 0);
  readonly #scratch = new AddressList();

  constructor(arena: Arena, hash: KeyHash) {
    this.#arena = arena;
    this.#fields = new FieldTable(arena, hash);
  }

  /** Makes an empty set with room for `count` members, and returns its address. */
  create(count = 0): number {
    return this.#fields.create(count);
  }

  /** Copies a set that `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: ExpiringMembers, source: number): number {
    return this.#fields.copyFrom(from.#fields, source);
  }

  free(addr: number): void {
    this.#fields.free(addr, this.#scratch);
  }

  freeSome(addr: number, from: number, budget: number): number {
    return this.#fields.freeSome(addr, from, budget, this.#scratch);
  }

  moveSome(addr: number, mover: BlockMover, position: number): number {
    return this.#fields.moveSome(addr, mover, position);
  }

  count(addr: number): number {
    return this.#fields.count(addr);
  }

  usedBytes(addr: number): number {
    return this.#fields.usedBytes(addr);
  }

  has(addr: number, bytes: Uint8Array, offset: number, length: number): boolean {
    return this.#find(addr, bytes, offset, length) !== 0;
  }

  /** Adds a member. Returns false if it is there already. After an ArenaFullError all is as before. */
  add(addr: number, bytes: Uint8Array, offset: number, length: number): boolean {
    const hash = this.#fields.hashOf(bytes, offset, length);
    if (this.#fields.find(addr, hash, bytes, offset, length) !== 0) return false;
    this.#fields.add(addr, hash, this.#new.named(bytes, offset, length));
    return true;
  }

  /** Removes a member. Returns false if it is not there. */
  remove(addr: number, bytes: Uint8Array, offset: number, length: number): boolean {
    const record = this.#find(addr, bytes, offset, length);
    if (record !== 0) this.#fields.remove(addr, this.#fields.hashOf(bytes, offset, length), record);
    return record !== 0;
  }

  removeRecord(addr: number, record: number): void {
    const { i32, u8 } = this.#arena;
    this.#fields.remove(addr, this.#fields.hashOf(u8, keyOffsetOf(i32, record), keyLengthOf(i32, record)), record);
  }

  random(addr: number, random: Random): number {
    return this.#fields.random(addr, random);
  }

  scan(addr: number, position: number, out: AddressList): number {
    return this.#fields.scan(addr, position, out);
  }

  walk(addr: number, position: number, out: AddressList): number {
    return this.#fields.walk(addr, position, out);
  }

  /** Returns when a member expires, or 0 if never, or if it is not there. */
  expiry(addr: number, bytes: Uint8Array, offset: number, length: number): number {
    const record = this.#find(addr, bytes, offset, length);
    return record === 0 ? 0 : this.recordExpiry(record);
  }

  recordExpiry(record: number): number {
    return recordExpiry(this.#arena.i32, record);
  }

  /** Lets a member, which there is, expire at a time; never for 0. Throws ArenaFullError. */
  setExpiry(addr: number, { bytes, offset, length }: { bytes: Uint8Array; offset: number; length: number }, atMs: number): void {
    const hash = this.#fields.hashOf(bytes, offset, length);
    const record = this.#fields.find(addr, hash, bytes, offset, length);
    if (atMs === 0) this.#fields.clearExpiry(addr, record);
    else this.#fields.setExpiry(addr, hash, record, atMs);
  }

  earliest(addr: number): number {
    return this.#fields.earliest(addr);
  }

  dueCount(addr: number, nowMs: number): number {
    return this.#fields.dueCount(addr, nowMs);
  }

  firstExpiring(addr: number): number {
    return this.#fields.firstExpiring(addr);
  }

  nextExpiring(): number {
    return this.#fields.nextExpiring();
  }

  removeFirst(addr: number, count: number): void {
    this.#fields.removeFirst(addr, count);
  }

  #find(addr: number, bytes: Uint8Array, offset: number, length: number): number {
    return this.#fields.find(addr, this.#fields.hashOf(bytes, offset, length), bytes, offset, length);
  }
}
