/**
 * Walks through the members of a set that does not change meanwhile: integer sets in ascending order,
 * listpacks as they lie, tables in hash order. One of these is kept and used again and again.
 */
import { AddressList } from '../../structures/address-list.ts';
import { ListpackValue } from '../../structures/listpack-value.ts';
import { scanEnd } from '../../structures/scan-end.ts';
import type { Sets } from './sets.ts';

export class SetCursor {
  /** The member that `next` has come to. It refers to the arena. */
  readonly member = new ListpackValue();
  readonly #records = new AddressList();
  #sets: Sets | undefined;
  #entry = 0;
  #isTable = false;
  /** How far the cursor is in a compact set, or which of a table's records is next. */
  #at = 0;
  /** The hash position of a table's next records. */
  #position = 0;
  /** Members that expire up to this time are left out; -Infinity if there are none. */
  #hiddenUntilMs = -Infinity;

  /** The walk leaves out the members whose time is over at `nowMs`. */
  start(sets: Sets, entry: number, nowMs = 0): this {
    this.#hiddenUntilMs = nowMs !== 0 && sets.earliestExpiry(entry) <= nowMs ? nowMs : -Infinity;
    this.#sets = sets;
    this.#entry = entry;
    this.#isTable = sets.isTable(entry);
    this.#at = 0;
    this.#position = 0;
    this.#records.clear();
    return this;
  }

  /** Goes on to the next member. Returns false when there is none. */
  next(): boolean {
    const sets = this.#sets!;
    if (!this.#isTable) {
      this.#at = sets.nextCompact(this.#entry, this.#at, this.member);
      return this.#at !== 0;
    }
    let record: number;
    do {
      while (this.#at === this.#records.length) {
        if (this.#position === scanEnd) return false;
        this.#records.clear();
        this.#at = 0;
        this.#position = sets.walkTable(this.#entry, this.#position, this.#records);
      }
      record = this.#records.at(this.#at++);
    } while (this.#hiddenUntilMs > 0 && sets.isRecordOverdue(this.#entry, record, this.#hiddenUntilMs));
    sets.readRecord(record, this.member);
    return true;
  }
}
