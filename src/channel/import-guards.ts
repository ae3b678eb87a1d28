/**
 * Keeps `tessera import` from overwriting what clients write. The import arms a guard for each of its databases. A
 * client's write trips it, and the import's writes are refused from then on (shard/import-writes.ts).
 *
 * Both happen under the locks of the command's keys. So an import's write to a key sees each earlier write to that key.
 */
import type { Layout } from './layout.ts';

const State = { off: 0, armed: 1, tripped: 2 } as const;
/** A command's context has 16 bits for its database (records.ts). */
const databasesMax = 2 ** 16;

export class ImportGuards {
  /** No database from the one in this word on has ever been armed. */
  readonly #end: Int32Array;
  readonly #states: Uint8Array;

  constructor(layout: Layout) {
    this.#end = layout.words(1);
    this.#states = layout.bytes(databasesMax);
  }

  /** Whether a guard has ever been armed. Until then writes need not be looked at. */
  get areUsed(): boolean {
    return this.#end[0] !== 0;
  }

  arm(db: number): void {
    Atomics.store(this.#states, db, State.armed);
    for (let end = 0; end <= db;) end = Atomics.compareExchange(this.#end, 0, end, db + 1);
  }

  trip(db: number): void {
    if (this.#states[db] === State.armed) this.#states[db] = State.tripped;
  }

  tripAll(): void {
    for (let db = 0; db < this.#end[0]!; db++) this.trip(db);
  }

  isArmed(db: number): boolean {
    return this.#states[db] === State.armed;
  }

  isTripped(db: number): boolean {
    return this.#states[db] === State.tripped;
  }
}
