/** The keys that a walk has come to, and the reply with those of them that are wanted. */
import { keyLength, keyOffset, typeOfKey } from '../../keyspace/entry.ts';
import { findType, typeName } from '../../keyspace/family-types.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { AddressList } from '../../structures/address-list.ts';
import type { Call } from '../call/call.ts';
import { matchesPattern } from '../call/scan-arguments.ts';

export class FoundKeys {
  readonly #call: Call;
  readonly #entries = new AddressList();
  readonly #slots: number[] = [];
  readonly #showsHidden: boolean;

  /** `showsHidden` is for a walk that has chosen its slots itself. One that is hidden meanwhile would else seem to be empty. */
  constructor(call: Call, showsHidden = false) {
    this.#call = call;
    this.#showsHidden = showsHidden;
  }

  get length(): number {
    return this.#entries.length;
  }

  clear(): void {
    this.#entries.clear();
    this.#slots.length = 0;
  }

  /** Adds the next keys of a slot from a position on. Returns the position behind them, which is `scanEnd` once all were found. */
  collect(slot: number, position: number): number {
    const next = this.#call.keyspaceOfSlot(slot).scanSlot(this.#call.db, slot, position, this.#entries);
    while (this.#slots.length < this.#entries.length) this.#slots.push(slot);
    return next;
  }

  /** Calls `visit` for each key that is not hidden. Returns how often it answered true. */
  each(visit: (keyspace: Keyspace, entry: number, slot: number) => boolean): number {
    let count = 0;
    for (let i = 0; i < this.#entries.length; i++) {
      const slot = this.#slots[i]!;
      if (!this.#showsHidden && this.#call.control.isHidden(slot)) continue;
      if (visit(this.#call.keyspaceOfSlot(slot), this.#entries.at(i), slot)) count++;
    }
    return count;
  }

  /**
   * Answers with the keys that match the pattern in argument `match` (0: all), and whose values have the type in argument `type` (0: any).
   * With `withTypes` each key is followed by its type.
   */
  reply(match: number, type: number, withTypes = false): void {
    const call = this.#call;
    const deferred = call.reply.arrayDeferred();
    const wantedType = type === 0 ? undefined : findType(call.latin1(type));
    const count = this.each((keyspace, entry, slot) => {
      if (match !== 0 && !matches(call, match, keyspace, entry)) return false;
      if (wantedType !== undefined && typeOfKey(keyspace.arena, entry) !== wantedType) return false;
      if (call.isExpired(keyspace, entry)) {
        call.expire(keyspace, slot, entry);
        return false;
      }
      replyKey(call, keyspace, entry);
      if (withTypes) call.reply.bulkLatin1(typeName(typeOfKey(keyspace.arena, entry)));
      return true;
    });
    call.reply.closeArray(deferred, withTypes ? count * 2 : count);
  }
}

export function replyKey(call: Call, { arena }: Keyspace, entry: number): void {
  call.reply.bulk(arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
}

export function matches(call: Call, pattern: number, { arena }: Keyspace, entry: number): boolean {
  return matchesPattern(call, pattern, arena.u8, keyOffset(arena, entry), keyLength(arena, entry));
}
