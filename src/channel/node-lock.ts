/**
 * Lock escalation: one word that stands for the exclusive locks of all shards. A script over all shards leaves these
 * locked, and the next such script takes them with one atomic operation.
 *
 *   unused -> busy: a door holds the shards' locks, or is taking or releasing them -> idle: nobody uses them -> busy
 *
 * A thread that finds a shard locked calls `revoke` before it waits or relies on the holder. That releases idle locks,
 * and keeps busy ones from becoming idle. So nobody waits for a door that has gone on to other work.
 *
 * All accesses are atomic, so the word orders the shards' memory as their own locks do.
 */
import type { Layout } from './layout.ts';

const unused = 0;
const busy = 1;
const revoked = 2;
/** The word is this plus the number of the door that had the locks last. */
const idle = 3;

/** What a door gets with the node lock. `unchanged` shards have had no other holder since the door's last script. */
export const Grant = { refused: 0, noShards: 1, allShards: 2, unchanged: 3 } as const;
export type Grant = (typeof Grant)[keyof typeof Grant];

export class NodeLock {
  readonly #word: Int32Array;
  readonly #unlockShards: () => void;
  readonly #attendQueues: () => void;

  constructor(layout: Layout, unlockShards: () => void, attendQueues: () => void) {
    this.#word = layout.words(1);
    this.#unlockShards = unlockShards;
    this.#attendQueues = attendQueues;
  }

  /** Unless it is refused, a successful `tryKeep` or `unlock` has to follow. */
  tryLock(door: number): Grant {
    const state = Atomics.compareExchange(this.#word, 0, idle + door, busy);
    if (state === idle + door) return Grant.unchanged;
    if (state === busy || state === revoked || !this.#replace(state, busy)) return Grant.refused;
    return state === unused ? Grant.noShards : Grant.allShards;
  }

  /** Leaves all shards locked, unless revoked. The door must have found their queues empty since `tryLock`. */
  tryKeep(door: number): boolean {
    return this.#replace(busy, idle + door);
  }

  /** Leaves the door with the shards' locks that it has, as ordinary ones. */
  unlock(): void {
    Atomics.store(this.#word, 0, unused);
  }

  revoke(): void {
    for (;;) {
      const state = Atomics.load(this.#word, 0);
      if (state === unused || state === revoked || (state === busy && this.#replace(busy, revoked))) return;
      if (state >= idle && this.#replace(state, busy)) break;
    }
    // Rare: a thread releases the locks that a script has left.
    this.#unlockShards();
    // A thread that has revoked meanwhile may have queued a part, and relies on this one.
    if (Atomics.exchange(this.#word, 0, unused) === revoked) this.#attendQueues();
  }

  #replace(state: number, next: number): boolean {
    return Atomics.compareExchange(this.#word, 0, state, next) === state;
  }
}
