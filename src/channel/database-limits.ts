/** The values of database-maxmemory as all threads read them. The main thread writes them. */
import { type EvictionPolicy, evictionPolicies, limitedDatabasesMax } from '../base/eviction-policy.ts';
import type { Layout } from './layout.ts';

const endWord = 0;

export class DatabaseLimits {
  readonly #words: Int32Array;
  readonly #limits: Float64Array;
  /** Holds for each database 1 + the place of its policy, or 0. */
  readonly #policies: Uint8Array;

  constructor(layout: Layout) {
    this.#words = layout.words(1);
    this.#limits = layout.floats(limitedDatabasesMax);
    this.#policies = layout.bytes(limitedDatabasesMax);
  }

  /** No database from this one on has ever had a limit or a policy of its own. */
  get end(): number {
    return this.#words[endWord]!;
  }

  /** Returns 0 for no limit. */
  limitBytes(db: number): number {
    return db < this.end ? this.#limits[db]! : 0;
  }

  /** Returns undefined for a database that has no policy of its own. */
  policy(db: number): EvictionPolicy | undefined {
    return db < this.end && this.#policies[db] !== 0 ? evictionPolicies[this.#policies[db]! - 1] : undefined;
  }

  /** Puts these limits in the place of all others. */
  replace(limits: readonly { readonly db: number; readonly limitBytes: number; readonly policy: string }[]): void {
    const end = Math.max(this.end, ...limits.map(({ db }) => db + 1));
    for (let db = 0; db < end; db++) {
      const limit = limits.find((each) => each.db === db);
      this.#policies[db] = 1 + evictionPolicies.findIndex(({ name }) => name === limit?.policy);
      this.#limits[db] = limit?.limitBytes ?? 0;
    }
    Atomics.store(this.#words, endWord, end);
  }
}
