/**
 * The other shards of a lease, as its coordinator holds them. A shard that comes to the lease's record in its ring goes to sleep before
 * it. The coordinator borrows the shard, and steps over the record before it gives it back. So a thread that has nothing else to do
 * sleeps through all leases: to wake two threads, and have them wait for each other, takes longer than most commands.
 */
import type { Control } from '../channel/control.ts';
import { RequestKind, requestWord } from '../channel/records.ts';
import type { Ring } from '../channel/ring.ts';
import type { EffectWriter } from '../effects/effect-writer.ts';
import { holdRuns } from './held-runs.ts';
import { letPass, nextRecord, nextToExecute, type ShardWork } from './next-record.ts';

/** What a shard has to do, and the way of its replies. */
export interface ShardRings extends ShardWork {
  readonly replies: Ring;
}

/** The door makes the record visible in all rings at once, as far as a thread can: this is how long one ring may come behind another. */
const looksMax = 1000;
/** How long a coordinator waits for a word before it looks again: none comes if a ring is even later, or another coordinator was looking too. */
const waitMs = 1;

export class HeldShards {
  readonly #control: Control;
  /** The coordinator's own shard. */
  readonly #own: number = 0;
  /** The rings of all shards. */
  readonly #rings: readonly ShardRings[];
  readonly #effects: Pick<EffectWriter, 'publish'>;

  /** `effects`: what the coordinator's own shard has to keep before it answers. */
  constructor(control: Control, own: number, rings: readonly ShardRings[], effects: Pick<EffectWriter, 'publish'>) {
    this.#control = control;
    this.#own = own;
    this.#rings = rings;
    this.#effects = effects;
  }

  /** Holds all of these shards but the own, once each has done what came before the lease. It calls back before it waits for the first time. */
  holdAll(shards: readonly number[], lease: number, beforeWaiting: () => void): void {
    let hasWaited = false;
    for (const shard of shards) {
      if (shard === this.#own) continue;
      for (let seen = this.#control.loans(shard); !this.#tryHold(shard, lease, true); seen = this.#control.loans(shard)) {
        if (!hasWaited) beforeWaiting();
        hasWaited = true;
        this.#control.awaitLoan(shard, seen, waitMs);
      }
    }
  }

  /**
   * Does the same for the front door, if it need not wait for any of them. Else it returns false and holds none. No thread is woken: the door
   * sees to what the shards have to do before the lease.
   */
  tryHoldAll(shards: readonly number[], lease: number): boolean {
    for (let i = 0; i < shards.length; i++) {
      if (shards[i] === this.#own || this.#tryHold(shards[i]!, lease, false)) continue;
      while (--i >= 0) if (shards[i] !== this.#own) this.#control.giveBackUnused(shards[i]!);
      return false;
    }
    return true;
  }

  /** Takes over shards that another thread has held for the same lease, and not given back. */
  takeOver(shards: readonly number[]): void {
    for (const shard of shards) {
      if (shard === this.#own) continue;
      this.#rings[shard]!.requests.takeOver();
      this.#rings[shard]!.aside.takeOver();
    }
  }

  /** Steps over the record of the lease that has ended, in the rings of these shards but the own. They stay held. */
  stepOver(shards: readonly number[]): void {
    for (const shard of shards) {
      if (shard === this.#own) continue;
      const { requests } = this.#rings[shard]!;
      requests.advance(requests.next());
      requests.release();
    }
  }

  /** Whether these shards, which are held, have nothing to do before a further lease. */
  areAllAt(shards: readonly number[], lease: number): boolean {
    for (const shard of shards) if (shard !== this.#own && !this.#isNext(this.#rings[shard]!, lease)) return false;
    return true;
  }

  /** Gives all of these shards back but the own. `wakes`: their threads are woken for what they have to do next. */
  giveBackAll(shards: readonly number[], wakes: boolean): void {
    for (const shard of shards) if (shard !== this.#own) this.#control.giveBack(shard, wakes && nextToExecute(this.#rings[shard]!, this.#control) >= 0);
  }

  /** Lets all shards but the own go on behind narrow leases that have ended. */
  letAllPass(): void {
    for (let shard = 0; shard < this.#rings.length; shard++) if (shard !== this.#own) letPass(shard, this.#rings[shard]!, this.#control);
  }

  /** Returns false if the shard has something to do before the lease. `wakes`: its thread is woken for that. */
  #tryHold(shard: number, lease: number, wakes: boolean): boolean {
    if (!this.#control.tryBorrow(shard)) return false;
    const rings = this.#rings[shard]!;
    if (this.#isNext(rings, lease)) return true;
    if (wakes && nextToExecute(rings, this.#control) >= 0) this.#control.giveBack(shard, true);
    else this.#control.giveBackUnused(shard);
    return false;
  }

  /** The position behind the replies that a shard has published. */
  repliesOf(shard: number): number {
    const { replies } = this.#rings[shard]!;
    replies.takeOver();
    return replies.position;
  }

  /**
   * Has the door tell those whose commands wait for a script of `caller` in the rings of these shards, all of which are held. The
   * first time it also gives out what was answered before the script, which else leaves with the end of the batch.
   */
  holdRuns(shards: readonly number[], caller: number, isFirst: boolean): void {
    let hasNews = isFirst;
    if (isFirst) this.#effects.publish();
    for (const shard of shards) {
      const { requests } = this.#rings[shard]!;
      if (shard !== this.#own) requests.takeOver();
      if (holdRuns(requests, caller)) hasNews = true;
    }
    if (hasNews) this.#control.wakeDoor();
  }

  /** Whether the lease's record is the next one in the ring of a borrowed shard, and need not wait for runs set aside. */
  #isNext({ requests, aside }: ShardWork, lease: number): boolean {
    requests.takeOver();
    aside.takeOver();
    let index = -1;
    for (let looks = 0; index < 0 && looks < looksMax; looks++) index = nextRecord(requests, this.#control);
    return index >= 0 && requests.i32[index + requestWord.kind] === RequestKind.park && requests.i32[index + requestWord.lease] === lease &&
      !aside.holdsUp(requests, index);
  }
}
