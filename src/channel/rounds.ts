/**
 * The rounds in which replies leave under synchronous replication. A door stamps what shards have answered with the open round. The main thread
 * closes that round, and releases it once replicas have all that was executed until then (server/replication/round-keeper.ts).
 *
 * Reads need no round if the lease holds, and their shards or their slots (slot-changes.ts) have changed nothing since
 * a round that is committed.
 *
 *   line 0          int32 [0] 1 = in use   [1] the open round   [2] 1 = something has its stamp   [3] the last one released
 *                   [4] 1 = a round has been committed under the present lease
 *   line 1          float64 [0] see `isVoid`   [1] the uptime at which the lease ends
 *   a line a shard  int32 [0] counts its changes   [1] that count in the last round that was committed
 *
 * Rounds are odd numbers that wrap around, so 0 stands for no stamp.
 */
import type { Clock } from '../base/clock.ts';
import { firstCount } from '../base/head-start.ts';
import { floatsOver, type Layout } from './layout.ts';
import { OrderedFloats, readAfterAtomic } from './memory-order.ts';
import { SlotChanges } from './slot-changes.ts';

const [onWord, openWord, wantedWord, releasedWord, hasCommitWord] = [0, 1, 2, 3, 4];
const lineWords = 16;
const [voidPlace, leaseEnd] = [0, 1];

export class Rounds {
  readonly slots: SlotChanges;
  readonly #i32: Int32Array;
  readonly #floats: OrderedFloats;
  readonly #shardCount: number = 0;

  constructor(layout: Layout, shardCount: number) {
    this.#i32 = layout.words(changesWord(shardCount));
    this.#floats = new OrderedFloats(floatsOver(this.#i32).subarray(lineWords / 2));
    this.#shardCount = shardCount;
    this.slots = new SlotChanges(layout, shardCount);
  }

  get isOn(): boolean {
    return this.#i32[onWord] === 1;
  }

  /** Called with a shard's lock when it may have changed data, and its effects are in the stream. */
  noteChange(shard: number): void {
    // Bug switch read-shows-what-is-not-committed: skip.
    if (this.isOn) Atomics.add(this.#i32, changesWord(shard), 1);
  }

  /** Returns how often a shard has changed, for the holder of its lock. */
  changeCountOf(shard: number): number {
    return this.#i32[changesWord(shard)]!;
  }

  // Doors.

  /** Returns a round that is released, if all that these shards have is committed and nobody else can have been elected; else 0. */
  roundOfRead(shards: readonly number[], clock: Pick<Clock, 'uptimeMs'>): number {
    for (let i = 0; i < shards.length; i++) {
      const word = changesWord(shards[i]!);
      if (Atomics.load(this.#i32, word) !== Atomics.load(this.#i32, word + 1)) return 0;
    }
    return clock.uptimeMs() < this.#floats.get(leaseEnd) ? Atomics.load(this.#i32, releasedWord) : 0;
  }

  /** Whether the lease holds, so that `isCommitted` counts. */
  trustsSlots(clock: Pick<Clock, 'uptimeMs'>): boolean {
    return clock.uptimeMs() < this.#floats.get(leaseEnd) && Atomics.load(this.#i32, hasCommitWord) === 1;
  }

  /** Whether the last change of an entry of `slots` is committed. One that is 2^31 changes old counts as new. */
  isCommitted(entry: number, shard: number): boolean {
    return ((this.slots.countOf(entry) - readAfterAtomic(this.#i32, changesWord(shard) + 1)) | 0) <= 0;
  }

  /** Returns the open round. The caller has to wake the main thread. */
  stamp(): number {
    const round = Atomics.load(this.#i32, openWord);
    Atomics.store(this.#i32, wantedWord, 1);
    return round;
  }

  isReleased(round: number): boolean {
    return round !== 0 && ((Atomics.load(this.#i32, releasedWord) - round) | 0) >= 0;
  }

  /** Whether what was executed at a place in the sequence may be lost, so that nobody must learn of it. To be asked after `isReleased`. */
  isVoid(place: number): boolean {
    return place < this.#floats.get(voidPlace);
  }

  // The main thread.

  turnOn(): void {
    this.#i32[openWord] = firstCount('round') | 1;
    this.#i32[releasedWord] = this.#i32[openWord] - 2;
    Atomics.store(this.#i32, onWord, 1);
  }

  get isWanted(): boolean {
    return Atomics.load(this.#i32, wantedWord) === 1;
  }

  /** Closes the open round and returns it; 0 if nothing has been stamped since the last call. */
  close(): number {
    return Atomics.exchange(this.#i32, wantedWord, 0) === 0 ? 0 : Atomics.add(this.#i32, openWord, 2);
  }

  release(round: number): void {
    Atomics.store(this.#i32, releasedWord, round);
  }

  voidBefore(place: number): void {
    this.#floats.set(voidPlace, place);
  }

  /** Returns how often each shard has changed so far, for `commit`. */
  changeCounts(): number[] {
    const counts: number[] = [];
    for (let shard = 0; shard < this.#shardCount; shard++) counts.push(readAfterAtomic(this.#i32, changesWord(shard)));
    return counts;
  }

  commit(changeCounts: readonly number[]): void {
    this.#setCommitted(changeCounts);
    if (changeCounts.length > 0 && this.#i32[hasCommitWord] === 0) Atomics.store(this.#i32, hasCommitWord, 1);
  }

  #setCommitted(changeCounts: readonly number[]): void {
    for (let shard = 0; shard < changeCounts.length; shard++) {
      const word = changesWord(shard) + 1;
      if (this.#i32[word] !== changeCounts[shard]) Atomics.store(this.#i32, word, changeCounts[shard]!);
    }
  }

  /** Sets until when this node may give clients data. With 0 it may not, and afterwards nothing counts as committed before the next round. */
  setLease(untilMs: number): void {
    if (untilMs === this.#floats.getOwn(leaseEnd)) return;
    if (!this.hasLease) {
      Atomics.store(this.#i32, hasCommitWord, 0);
      this.#setCommitted(this.changeCounts().map((count) => count - 1));
    }
    this.#floats.set(leaseEnd, untilMs);
  }

  get hasLease(): boolean {
    return this.#floats.getOwn(leaseEnd) !== 0;
  }
}

function changesWord(shard: number): number {
  return (2 + shard) * lineWords;
}
