/** The indexes of a worker's shard. Their code is loaded when the first one is defined. */
import type { IndexCode, ShardIndexes, ShardIndexesParts } from '../commands/call/indexes.ts';
import { chargeTo, nobody } from '../keyspace/accounts.ts';
import { loadIndexCode } from '../keyspace/family-types.ts';

export class IndexUpkeep {
  readonly #parts: ShardIndexesParts;
  #indexes: ShardIndexes | undefined;
  #generation = 0;
  #isAsked = false;

  constructor(parts: ShardIndexesParts) {
    this.#parts = parts;
  }

  /** Whether something has come since the last step. This can be asked without the lock. */
  get hasNews(): boolean {
    return this.#isAsked || this.#parts.keyspace.changedKeys.first !== 0 || this.#generation !== this.#parts.control.definitions.generation;
  }

  ask(question: unknown, answer: (result: unknown) => void): void {
    chargeTo(nobody);
    this.#open().ask(question, answer);
    this.#isAsked = true;
  }

  /** Returns whether there is more to do. */
  step(): boolean {
    this.#generation = this.#parts.control.definitions.generation;
    this.#isAsked = false;
    chargeTo(nobody);
    return (this.#generation !== 0 || this.#indexes !== undefined) && this.#open().step();
  }

  #open(): ShardIndexes {
    return this.#indexes ??= loadIndexCode<IndexCode>().openShard(this.#parts);
  }
}
