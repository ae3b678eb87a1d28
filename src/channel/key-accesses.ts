/**
 * Counts how often clients use the keys of one shard, in one window of time after the other. Whoever executes on the shard counts
 * (shard/key-use.ts). The shard's thread ends a window and begins the next, as an order of the door.
 */
import { type HeavyKey, HeaviestKeys } from './heaviest-keys.ts';
import type { Layout } from './layout.ts';

export interface KeyWindowWish {
  /** So many of a hundred runs of commands are looked at. */
  readonly percentage: number;
  /** The most keys that are told of the window before. */
  readonly keysMax: number;
}

/** What was counted in a window that is over. */
export interface KeyWindow {
  readonly passedMs: number;
  /** The accesses that were looked at. */
  readonly sampleCount: number;
  /** Their weight is how often they were used in a second. */
  readonly keys: readonly HeavyKey[];
}

const one = Float64Array.of(1);

export class KeyAccesses {
  readonly #beganMs: Float64Array;
  /** The percentage, and the accesses counted. */
  readonly #counters: Int32Array;
  readonly #keys: HeaviestKeys;

  constructor(layout: Layout) {
    this.#beganMs = layout.floats(1);
    this.#counters = layout.words(2);
    this.#keys = new HeaviestKeys(layout);
  }

  get percentage(): number {
    return this.#counters[0]!;
  }

  /** Counts an access to a key, the hash of which is `hash`. */
  add(bytes: Uint8Array, offset: number, length: number, hash: number, db: number): void {
    this.#counters[1]!++;
    this.#keys.db = db;
    this.#keys.add(bytes, offset, length, hash, one);
  }

  /** Ends the window, and begins the next one. */
  turn({ percentage, keysMax }: KeyWindowWish, nowMs: number): KeyWindow {
    const passedMs = Math.max(1, nowMs - this.#beganMs[0]!);
    const perSecond = (100 / this.percentage) * (1000 / passedMs);
    const keys = this.#keys.list(keysMax).map((key) => ({ ...key, weight: key.weight * perSecond }));
    const window = { passedMs, sampleCount: this.#counters[1]!, keys };
    this.#beganMs[0] = nowMs;
    this.#counters.set([percentage, 0]);
    this.#keys.clear();
    return window;
  }
}
