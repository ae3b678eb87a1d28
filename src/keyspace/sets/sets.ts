/**
 * Sets: of integers alone an intset, few short members a listpack, any others a table, and those with members that expire a table of
 * another kind (expiring-members.ts). OBJECT ENCODING calls that `listpackex` where the set would else be compact, as in Redis.
 *
 * They grow from one form into the next and, as in Redis, never back. Members go in and out as
 * ListpackValues that know an integer when it is spelled as one (`setBytes`): that is how a compact
 * form keeps it. What is read refers to the arena and is good until the set changes.
 *
 * An entry without a value is an empty set; it gets its value with the first member. After an
 * ArenaFullError a set has the members it had, perhaps in another form.
 *
 * Whoever finds, draws, adds or removes many members does so in a batch, in which the set is otherwise only counted.
 */
import type { Random } from '../../base/random.ts';
import type { Arena } from '../../memory/arena.ts';
import { type BlockMover, moveEnd } from '../../memory/block-mover.ts';
import type { AddressList } from '../../structures/address-list.ts';
import type { IntegerList } from '../../structures/integer-list.ts';
import { Intset } from '../../structures/intset.ts';
import type { KeyHash } from '../../structures/key-hash.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import type { Listpack } from '../../structures/listpack.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import { beginChange } from '../change-mark.ts';
import { encodingOf, freeingPosition, setEncoding, setFreeingPosition, setValueAddress, valueAddress } from '../entry.ts';
import { isOverdue } from '../hashes/field-record.ts';
import { ExpiringMembers } from './expiring-members.ts';
import { MemberListpack } from './member-listpack.ts';
import { MemberTable } from './member-table.ts';
import { SetCursor } from './set-cursor.ts';
import type { ExpiringKind } from '../value-kind.ts';
import type { ValueLimits } from '../value-limits.ts';

export const SetEncoding = { intset: 0, listpack: 1, hashtable: 2, expiringFew: 3, expiringMany: 4 } as const;

const encodingNames: readonly string[] = ['intset', 'listpack', 'hashtable', 'listpackex', 'hashtable'];
/** The most members of an integer set, whatever the limits say. */
const INTSET_ENTRIES_MAX = 2 ** 30;
const LONGEST_INTEGER = 20;

export class Sets implements ExpiringKind {
  readonly element = new ListpackValue();
  /** When `element` expires. */
  expiryMs = 0;
  readonly #arena: Arena;
  readonly #limits: ValueLimits;
  readonly #intset: Intset;
  readonly #compact: MemberListpack;
  readonly #listpack: Listpack;
  readonly #table: MemberTable;
  readonly #expiring: ExpiringMembers;
  /** The next record of the walk through members that expire. */
  #nextRecord = 0;
  readonly #cursor = new SetCursor();
  readonly #edge = new ListpackValue();
  /** The memory for an integer as text. */
  readonly #digits = new Uint8Array(LONGEST_INTEGER);
  readonly #spelled = new ListpackValue();

  constructor(arena: Arena, hash: KeyHash, limits: ValueLimits) {
    this.#arena = arena;
    this.#limits = limits;
    this.#intset = new Intset(arena);
    this.#compact = new MemberListpack(arena);
    this.#listpack = this.#compact.listpack;
    this.#table = new MemberTable(arena, hash);
    this.#expiring = new ExpiringMembers(arena, hash);
  }

  // What every kind of value does.

  free(entry: number): void {
    this.#freeValue(valueAddress(this.#arena, entry), encodingOf(this.#arena, entry));
  }

  blockCount(entry: number): number {
    return this.isTable(entry) ? this.#tableOf(entry).count(valueAddress(this.#arena, entry)) : 1;
  }

  freeSome(entry: number, budget: number): boolean {
    const position = this.#tableOf(entry).freeSome(valueAddress(this.#arena, entry), freeingPosition(this.#arena, entry), budget);
    setFreeingPosition(this.#arena, entry, position);
    return position === scanEnd;
  }

  moveSome(entry: number, mover: BlockMover, position: number): number {
    return this.isTable(entry) ? this.#tableOf(entry).moveSome(valueAddress(this.#arena, entry), mover, position) : moveEnd;
  }

  usedBytes(entry: number): number {
    const addr = valueAddress(this.#arena, entry);
    if (addr === 0) return 0;
    return this.isTable(entry) ? this.#tableOf(entry).usedBytes(addr) : this.#arena.capacityBytes(addr);
  }

  length(entry: number): number {
    const addr = valueAddress(this.#arena, entry);
    if (addr === 0) return 0;
    switch (encodingOf(this.#arena, entry)) {
      case SetEncoding.intset:
        return this.#intset.count(addr);
      case SetEncoding.listpack:
        return this.#compact.count(entry);
      default:
        return this.#tableOf(entry).count(addr);
    }
  }

  encodingName(entry: number): string {
    return encodingNames[encodingOf(this.#arena, entry)]!;
  }

  // Members.

  /** Begins a batch that names about `count` members. `endBatch` has to follow, also after an error. */
  beginBatch(entry: number, count: number): void {
    this.#compact.beginBatch(entry, count);
  }

  /** Throws ArenaFullError only if the set has grown. */
  endBatch(): void {
    this.#compact.endBatch();
  }

  has(entry: number, member: ListpackValue): boolean {
    const addr = valueAddress(this.#arena, entry);
    if (addr === 0) return false;
    switch (encodingOf(this.#arena, entry)) {
      case SetEncoding.intset:
        return member.isInteger && this.#intset.has(addr, member);
      case SetEncoding.listpack:
        return this.#compact.has(entry, member);
      default: {
        const { bytes, offset, length } = this.#spell(member);
        return this.#tableOf(entry).has(addr, bytes, offset, length);
      }
    }
  }

  /**
   * Prepares an empty set for at least `count` members. If they are so many that it ends as a table, it is one from the beginning.
   */
  begin(entry: number, count: number): void {
    const { setMaxListpackEntries } = this.#limits;
    if (count > Math.max(setMaxListpackEntries, this.intsetEntriesMax)) this.#give(entry, this.#table.create(count), SetEncoding.hashtable);
  }

  /**
   * Adds a member, which must not refer to this set itself; false if it is there already. `isNew`: the caller knows that
   * it is not. Throws ArenaFullError.
   */
  add(entry: number, member: ListpackValue, isNew = false): boolean {
    beginChange(this.#arena, entry);
    const addr = valueAddress(this.#arena, entry);
    if (addr === 0) return this.#addFirst(entry, member);
    switch (encodingOf(this.#arena, entry)) {
      case SetEncoding.intset:
        return this.#addToIntset(entry, addr, member);
      case SetEncoding.listpack:
        return (isNew || !this.#compact.has(entry, member)) && this.#addToListpack(entry, member);
      default: {
        const { bytes, offset, length } = this.#spell(member);
        if (encodingOf(this.#arena, entry) === SetEncoding.expiringFew && !this.#isShort(member, this.#expiring.count(addr))) {
          setEncoding(this.#arena, entry, SetEncoding.expiringMany);
        }
        return this.#tableOf(entry).add(addr, bytes, offset, length, isNew);
      }
    }
  }

  /** Whether the set is, or would begin as, an intset that has room for `count` more integers. */
  takesIntegers(entry: number, count: number): boolean {
    const isIntset = valueAddress(this.#arena, entry) === 0 || encodingOf(this.#arena, entry) === SetEncoding.intset;
    return isIntset && this.length(entry) + count <= this.intsetEntriesMax;
  }

  /** Adds integers that it takes, all or none. The list then has those that were new. Throws ArenaFullError. */
  addIntegers(entry: number, integers: IntegerList): void {
    beginChange(this.#arena, entry);
    if (valueAddress(this.#arena, entry) === 0) this.#give(entry, this.#intset.create(), SetEncoding.intset);
    setValueAddress(this.#arena, entry, this.#intset.addAll(valueAddress(this.#arena, entry), integers));
  }

  /** Removes a member, which must not refer to this set itself; false if it is not there. */
  remove(entry: number, member: ListpackValue): boolean {
    beginChange(this.#arena, entry);
    const addr = valueAddress(this.#arena, entry);
    if (addr === 0) return false;
    switch (encodingOf(this.#arena, entry)) {
      case SetEncoding.intset: {
        const moved = member.isInteger ? this.#intset.remove(addr, member) : 0;
        if (moved !== 0) setValueAddress(this.#arena, entry, moved);
        return moved !== 0;
      }
      case SetEncoding.listpack:
        return this.#compact.remove(entry, member);
      default: {
        const { bytes, offset, length } = this.#spell(member);
        return this.#tableOf(entry).remove(addr, bytes, offset, length);
      }
    }
  }

  /** Reads a member of a set that is not empty, each as likely as any other. Returns its place, for `removeAt`. */
  draw(entry: number, random: Random, member: ListpackValue): number {
    const addr = valueAddress(this.#arena, entry);
    switch (encodingOf(this.#arena, entry)) {
      case SetEncoding.intset: {
        const index = random.below(this.#intset.count(addr));
        this.#intset.at(addr, index, member);
        return index;
      }
      case SetEncoding.listpack:
        return this.#compact.draw(entry, random, member);
      default: {
        const record = this.#tableOf(entry).random(addr, random);
        this.readRecord(record, member);
        return record;
      }
    }
  }

  /** Removes the member at a place that `draw` has told just now. */
  removeAt(entry: number, place: number): void {
    beginChange(this.#arena, entry);
    const addr = valueAddress(this.#arena, entry);
    switch (encodingOf(this.#arena, entry)) {
      case SetEncoding.intset:
        setValueAddress(this.#arena, entry, this.#intset.removeAt(addr, place));
        break;
      case SetEncoding.listpack:
        this.#compact.removeAt(entry, place);
        break;
      default:
        this.#tableOf(entry).removeRecord(addr, place);
    }
  }

  // Members that expire.

  /** Returns when a member expires, or 0 if it never does, or is not there. */
  expiryOf(entry: number, member: ListpackValue): number {
    if (!this.#mayExpire(entry)) return 0;
    const { bytes, offset, length } = this.#spell(member);
    return this.#expiring.expiry(valueAddress(this.#arena, entry), bytes, offset, length);
  }

  /** Whether the set has a member whose time is not over. */
  hasLive(entry: number, member: ListpackValue, nowMs: number): boolean {
    return this.has(entry, member) && !isOverdue(this.expiryOf(entry, member), nowMs);
  }

  /** Whether the time of a record of a set that is a table is over. */
  isRecordOverdue(entry: number, record: number, nowMs: number): boolean {
    return this.#mayExpire(entry) && isOverdue(this.#expiring.recordExpiry(record), nowMs);
  }

  /** Lets a member, which there is, expire at a time; never for 0. Throws ArenaFullError. */
  setExpiry(entry: number, member: ListpackValue, atMs: number): void {
    beginChange(this.#arena, entry);
    if (!this.#mayExpire(entry)) {
      if (atMs === 0) return;
      this.#toExpiring(entry);
    }
    this.#expiring.setExpiry(valueAddress(this.#arena, entry), this.#spell(member), atMs);
  }

  hasExpiries(entry: number): boolean {
    return this.earliestExpiry(entry) !== Infinity;
  }

  earliestExpiry(entry: number): number {
    return this.#mayExpire(entry) ? this.#expiring.earliest(valueAddress(this.#arena, entry)) : Infinity;
  }

  isOver(entry: number, nowMs: number): boolean {
    return this.earliestExpiry(entry) <= nowMs && this.dueCount(entry, nowMs) === this.length(entry);
  }

  dueCount(entry: number, nowMs: number): number {
    return this.#mayExpire(entry) ? this.#expiring.dueCount(valueAddress(this.#arena, entry), nowMs) : 0;
  }

  startExpiring(entry: number): void {
    this.#nextRecord = this.#mayExpire(entry) ? this.#expiring.firstExpiring(valueAddress(this.#arena, entry)) : 0;
  }

  nextExpiring(): void {
    this.readRecord(this.#nextRecord, this.element);
    this.expiryMs = this.#expiring.recordExpiry(this.#nextRecord);
    this.#nextRecord = this.#expiring.nextExpiring();
  }

  removeFirst(entry: number, count: number): void {
    beginChange(this.#arena, entry);
    this.#expiring.removeFirst(valueAddress(this.#arena, entry), count);
  }

  // What walks need (set-cursor.ts, SSCAN).

  isListpack(entry: number): boolean {
    return encodingOf(this.#arena, entry) === SetEncoding.listpack;
  }

  isTable(entry: number): boolean {
    return encodingOf(this.#arena, entry) >= SetEncoding.hashtable;
  }

  /**
   * Reads the member of a compact set behind the place `at`, which is 0 for the first. Returns its place, or 0 when there is none.
   */
  nextCompact(entry: number, at: number, member: ListpackValue): number {
    const addr = valueAddress(this.#arena, entry);
    if (addr === 0) return 0;
    if (encodingOf(this.#arena, entry) === SetEncoding.intset) {
      if (at === this.#intset.count(addr)) return 0;
      this.#intset.at(addr, at, member);
      return at + 1;
    }
    const p = at === 0 ? this.#listpack.first(addr) : this.#listpack.next(addr, at);
    if (p !== 0) this.#listpack.read(addr, p, member);
    return p;
  }

  /** Scans the records of the members of a set that is a table, as Table.scan does. */
  scanTable(entry: number, position: number, out: AddressList): number {
    return this.#tableOf(entry).scan(valueAddress(this.#arena, entry), position, out);
  }

  /** Scans many records at once, for whoever reads all of them. */
  walkTable(entry: number, position: number, out: AddressList): number {
    return this.#tableOf(entry).walk(valueAddress(this.#arena, entry), position, out);
  }

  readRecord(record: number, member: ListpackValue): void {
    member.setBytes(this.#arena.u8, this.#table.memberOffset(record), this.#table.memberLength(record));
  }

  // What the codec needs.

  /** Returns the length of an intset in bytes, from its address on. */
  intsetBytes(entry: number): number {
    return this.#intset.totalBytes(valueAddress(this.#arena, entry));
  }

  /** Gives an entry without a value a copy of a set that `from`, maybe of another shard, has at `source`. Throws ArenaFullError. */
  copyFrom(from: Sets, source: number, entry: number): void {
    const addr = valueAddress(from.#arena, source);
    const encoding = encodingOf(from.#arena, source);
    const { u8 } = from.#arena;
    if (encoding === SetEncoding.hashtable) this.#give(entry, this.#table.copyFrom(from.#table, addr), encoding);
    else if (encoding > SetEncoding.hashtable) this.#give(entry, this.#expiring.copyFrom(from.#expiring, addr), encoding);
    else if (encoding === SetEncoding.intset) this.takeIntset(entry, u8, addr * 8, from.#intset.totalBytes(addr));
    else this.#give(entry, this.#listpack.fromBytes(u8, addr * 8, from.#listpack.totalBytes(addr)), encoding);
  }

  /** Makes a copy of an intset, validated before, the value of an entry that has none. */
  takeIntset(entry: number, bytes: Uint8Array, offset: number, length: number): void {
    this.#give(entry, this.#intset.fromBytes(bytes, offset, length), SetEncoding.intset);
  }

  takeListpack(entry: number, bytes: Uint8Array): void {
    this.#give(entry, this.#listpack.fromBytes(bytes, 0, bytes.length), SetEncoding.listpack);
  }

  get intsetEntriesMax(): number {
    return Math.min(this.#limits.setMaxIntsetEntries, INTSET_ENTRIES_MAX);
  }

  #addFirst(entry: number, member: ListpackValue): boolean {
    if (member.isInteger) this.#give(entry, this.#intset.create(), SetEncoding.intset);
    else if (this.#isShort(member, 0)) this.#give(entry, this.#listpack.create(), SetEncoding.listpack);
    else this.#give(entry, this.#table.create(), SetEncoding.hashtable);
    return this.add(entry, member);
  }

  #addToIntset(entry: number, addr: number, member: ListpackValue): boolean {
    if (member.isInteger) {
      if (this.#intset.count(addr) < this.intsetEntriesMax) {
        const moved = this.#intset.add(addr, member);
        if (moved !== 0) setValueAddress(this.#arena, entry, moved);
        return moved !== 0;
      }
      if (this.#intset.has(addr, member)) return false;
      this.#toTable(entry);
    } else if (this.#isShort(member, this.#intset.count(addr)) && this.#isShortIntset(addr)) {
      this.#toListpack(entry);
    } else {
      this.#toTable(entry);
    }
    return this.add(entry, member);
  }

  #addToListpack(entry: number, member: ListpackValue): boolean {
    const compact = this.#compact;
    if (this.#isShort(member, compact.count(entry)) && compact.mayAdd(entry, member.byteLength() + LONGEST_INTEGER)) {
      compact.add(entry, member);
      return true;
    }
    this.#toTable(entry);
    return this.add(entry, member);
  }

  /** Whether a listpack of `count` members may take one more. */
  #isShort(member: ListpackValue, count: number): boolean {
    return count < this.#limits.setMaxListpackEntries && member.byteLength() <= this.#limits.setMaxListpackValue;
  }

  /** Whether the members of an intset may be in a listpack. The longest of them is the least or the greatest. */
  #isShortIntset(addr: number): boolean {
    const edge = this.#edge;
    const count = this.#intset.count(addr);
    if (count === 0) return true;
    this.#intset.at(addr, 0, edge);
    const leastLength = edge.textLength();
    this.#intset.at(addr, count - 1, edge);
    return Math.max(leastLength, edge.textLength()) <= this.#limits.setMaxListpackValue;
  }

  #toListpack(entry: number): void {
    let listpack = this.#listpack.create();
    try {
      for (const cursor = this.#cursor.start(this, entry); cursor.next();) listpack = this.#listpack.append(listpack, cursor.member);
    } catch (error) {
      this.#listpack.free(listpack);
      throw error;
    }
    this.free(entry);
    this.#give(entry, listpack, SetEncoding.listpack);
  }

  #toTable(entry: number): void {
    this.endBatch();
    const table = this.#table.create(this.length(entry) + 1);
    try {
      for (const cursor = this.#cursor.start(this, entry); cursor.next();) {
        const { bytes, offset, length } = this.#spell(cursor.member);
        this.#table.add(table, bytes, offset, length, true);
      }
    } catch (error) {
      this.#table.free(table);
      throw error;
    }
    this.free(entry);
    this.#give(entry, table, SetEncoding.hashtable);
  }

  /** Gives the members of a set room for expiries. */
  #toExpiring(entry: number): void {
    this.endBatch();
    const table = this.#expiring.create(this.length(entry));
    let isCompact = !this.isTable(entry) && this.length(entry) <= this.#limits.setMaxListpackEntries;
    try {
      for (const cursor = this.#cursor.start(this, entry); cursor.next();) {
        const { bytes, offset, length } = this.#spell(cursor.member);
        this.#expiring.add(table, bytes, offset, length);
        isCompact &&= length <= this.#limits.setMaxListpackValue;
      }
    } catch (error) {
      this.#expiring.free(table);
      throw error;
    }
    this.free(entry);
    this.#give(entry, table, isCompact ? SetEncoding.expiringFew : SetEncoding.expiringMany);
  }

  /** Returns the table of a set that is one. */
  #tableOf(entry: number): MemberTable | ExpiringMembers {
    return encodingOf(this.#arena, entry) === SetEncoding.hashtable ? this.#table : this.#expiring;
  }

  #mayExpire(entry: number): boolean {
    return encodingOf(this.#arena, entry) > SetEncoding.hashtable;
  }

  /** Returns the member as a range of bytes. */
  #spell(member: ListpackValue): ListpackValue {
    if (member.length >= 0) return member;
    this.#spelled.setString(this.#digits, 0, member.writeText(this.#digits, 0));
    return this.#spelled;
  }

  #give(entry: number, addr: number, encoding: number): void {
    setValueAddress(this.#arena, entry, addr);
    setEncoding(this.#arena, entry, encoding);
  }

  #freeValue(addr: number, encoding: number): void {
    if (encoding === SetEncoding.intset) this.#intset.free(addr);
    else if (encoding === SetEncoding.listpack) this.#listpack.free(addr);
    else if (encoding === SetEncoding.hashtable) this.#table.free(addr);
    else this.#expiring.free(addr);
  }
}
