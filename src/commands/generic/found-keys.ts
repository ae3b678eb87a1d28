/** The keys that a walk has come to, and the reply with those of them that are wanted. */
import { keyLength, keyOffset, typeOfKey } from '../../keyspace/entry.ts';
import { findType, typeName } from '../../keyspace/family-types.ts';
import { AddressList } from '../../structures/address-list.ts';
import { touched } from '../../structures/touch-records.ts';
import type { Call } from '../call/call.ts';
import { matchesPattern } from '../call/scan-arguments.ts';

/** So many entries are brought into the processor's cache together. */
const touchedCount = 32;

export class FoundKeys {
  readonly #entries = new AddressList();
  readonly #slots = new AddressList();
  #showsHidden = false;

  get length(): number {
    return this.#entries.length;
  }

  /** `showsHidden` is for a walk that has chosen its slots. One that is hidden meanwhile would else seem empty. */
  begin(showsHidden = false): this {
    this.#showsHidden = showsHidden;
    this.#entries.clear();
    this.#slots.clear();
    return this;
  }

  /** Adds the next keys of a slot from a position on. Returns the position behind them, which is `scanEnd` once all were found. */
  collect(call: Call, slot: number, position: number): number {
    const next = call.keyspaceOfSlot(slot).scanSlot(call.db, slot, position, this.#entries);
    while (this.#slots.length < this.#entries.length) this.#slots.push(slot);
    return next;
  }

  /** Forgets the keys that are hidden, and those for which `isWanted` returns false. It is handed `argument`. */
  keep(call: Call, isWanted: KeyTest, argument: number): void {
    const entries = this.#entries;
    const slots = this.#slots;
    const count = entries.length;
    // The lists are filled again behind the place that is read.
    entries.clear();
    slots.clear();
    for (let i = 0; i < count; i++) {
      if (i % touchedCount === 0) this.#touch(call, i, Math.min(count, i + touchedCount));
      const entry = entries.at(i);
      const slot = slots.at(i);
      if ((!this.#showsHidden && call.control.isHidden(slot)) || !isWanted(call, slot, entry, argument)) continue;
      entries.push(entry);
      slots.push(slot);
    }
  }

  /**
   * Answers with the keys that match the pattern in argument `match` (0: all), and whose values have the type in argument `type` (0: any).
   * With `withTypes` each key is followed by its type.
   */
  reply(call: Call, match: number, type: number, withTypes = false): void {
    if (match !== 0) this.keep(call, matches, match);
    if (type !== 0) this.keep(call, hasType, findType(call.latin1(type)));
    this.keep(call, staysAlive, 0);
    call.reply.array(withTypes ? this.length * 2 : this.length);
    this.replyEach(call, withTypes);
  }

  /** Writes the keys as elements of an array, and forgets them. */
  replyEach(call: Call, withTypes = false): void {
    for (let i = 0; i < this.length; i++) {
      const { arena } = call.keyspaceOfSlot(this.#slots.at(i));
      const entry = this.#entries.at(i);
      call.reply.bulkIn(arena, keyOffset(arena, entry), keyLength(arena, entry));
      if (withTypes) call.reply.bulkLatin1(typeName(typeOfKey(arena, entry)));
    }
    this.#entries.release();
    this.#slots.release();
  }

  #touch(call: Call, start: number, end: number): void {
    let words = 0;
    for (let i = start; i < end; i++)
      words ^= call.keyspaceOfSlot(this.#slots.at(i)).arena.i32[this.#entries.at(i) * 2]!;
    touched.words = words;
  }
}

type KeyTest = (call: Call, slot: number, entry: number, argument: number) => boolean;

/** The keys of the command in hand. */
export const foundKeys: FoundKeys = new FoundKeys();

export function matches(call: Call, slot: number, entry: number, pattern: number): boolean {
  const { arena } = call.keyspaceOfSlot(slot);
  return matchesPattern(call, pattern, arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
}

export function isAlive(call: Call, slot: number, entry: number): boolean {
  return !call.isExpired(call.keyspaceOfSlot(slot), entry);
}

/** Removes the key if its time is over. */
function staysAlive(call: Call, slot: number, entry: number): boolean {
  if (isAlive(call, slot, entry)) return true;
  call.expire(call.keyspaceOfSlot(slot), slot, entry);
  return false;
}

function hasType(call: Call, slot: number, entry: number, type: number): boolean {
  return typeOfKey(call.keyspaceOfSlot(slot).arena, entry) === type;
}
