/**
 * The values of database-maxmemory as all threads read them. The main thread writes them.
 *
 *   int32 [0] the end   [1] the generation | float64 for each database: its limit | a byte for each: 1 + the place of its policy, or 0 | the ceilings of each
 */
import { type EvictionPolicy, evictionPolicies, limitedDatabasesMax } from '../base/eviction-policy.ts';
import { MemoryCeilings } from './memory-ceilings.ts';

const headerBytes = 64;
const [endWord, generationWord] = [0, 1];
const ceilingsAt = headerBytes + limitedDatabasesMax * 9;

export class DatabaseLimits {
  readonly #words: Int32Array<SharedArrayBuffer>;
  readonly #limits: Float64Array;
  readonly #policies: Uint8Array;
  readonly #shardCount: number;

  static byteLength(shardCount: number): number {
    return ceilingsAt + limitedDatabasesMax * MemoryCeilings.byteLength(shardCount);
  }

  constructor(buffer: SharedArrayBuffer, byteOffset: number, shardCount: number) {
    this.#words = new Int32Array(buffer, byteOffset, 2);
    this.#limits = new Float64Array(buffer, byteOffset + headerBytes, limitedDatabasesMax);
    this.#policies = new Uint8Array(buffer, byteOffset + headerBytes + limitedDatabasesMax * 8, limitedDatabasesMax);
    this.#shardCount = shardCount;
  }

  /** No database from this one on has ever had a limit or a policy of its own. */
  get end(): number {
    return this.#words[endWord]!;
  }

  /** This changes whenever a database's policy does. */
  get generation(): number {
    return this.#words[generationWord]!;
  }

  /** Returns 0 for no limit. */
  limitBytes(db: number): number {
    return db < this.end ? this.#limits[db]! : 0;
  }

  /** Returns undefined for a database that has no policy of its own. */
  policy(db: number): EvictionPolicy | undefined {
    return db < this.end && this.#policies[db] !== 0 ? evictionPolicies[this.#policies[db]! - 1] : undefined;
  }

  openCeilings(db: number): MemoryCeilings {
    const { buffer, byteOffset } = this.#words;
    return new MemoryCeilings(buffer, byteOffset + ceilingsAt + db * MemoryCeilings.byteLength(this.#shardCount), this.#shardCount);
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
    Atomics.add(this.#words, generationWord, 1);
  }
}
