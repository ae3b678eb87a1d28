/**
 * Keeps `tessera import` from overwriting what clients write. The import arms a guard for each of its databases. A
 * client's write trips it, and the import's writes are refused from then on (shard/import-writes.ts).
 *
 * Both happen under the locks of the command's keys. So an import's write to a key sees each earlier write to that key.
 *
 * A server does not see what clients write to another primary. So a change of its role suspends its guards, until the
 * import has made sure that no write was missed (cli/move/import-guard.ts). A further change undoes a claim.
 *
 *   off ──arm──▶ armed ──change of role──▶ suspended ──claim──▶ claimed ──resume──▶ armed
 */
import type { Layout } from './layout.ts';

const State = { off: 0, tripped: 1, armed: 2, suspended: 3, claimed: 4 } as const;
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
    if (this.#states[db]! >= State.armed) this.#states[db] = State.tripped;
  }

  tripAll(): void {
    for (let db = 0; db < this.#end[0]!; db++) this.trip(db);
  }

  suspendAll(): void {
    this.#changeAll(State.claimed, State.suspended);
    this.#changeAll(State.armed, State.suspended);
  }

  claim(db: number): void {
    Atomics.compareExchange(this.#states, db, State.suspended, State.claimed);
  }

  resume(db: number): void {
    Atomics.compareExchange(this.#states, db, State.claimed, State.armed);
  }

  /** For a node that gets keys to which clients may have written elsewhere. */
  disarmAll(): void {
    for (const state of [State.suspended, State.claimed, State.armed]) this.#changeAll(state, State.off);
  }

  isSuspended(db: number): boolean {
    return this.#states[db]! >= State.suspended;
  }

  isArmed(db: number): boolean {
    return this.#states[db] === State.armed;
  }

  isTripped(db: number): boolean {
    return this.#states[db] === State.tripped;
  }

  #changeAll(from: number, to: number): void {
    for (let db = 0; db < this.#end[0]!; db++) Atomics.compareExchange(this.#states, db, from, to);
  }
}
