/**
 * The leases that a shard coordinates: holds the other shards for each, and has its transaction go into the files of all.
 *
 * The shards stay held behind a lease, since the next record is often a lease of the same ones, as with the scripts of a queue. Such a series
 * takes one write for each file. `letGo` ends it, and has to be called before the shard does anything else.
 */
import { uint32Range } from '../base/uint32-range.ts';
import { Setting } from '../channel/control.ts';
import { requestWord } from '../channel/records.ts';
import { Counter } from '../channel/shard-stats.ts';
import { LeaseEffects } from '../effects/lease-effects.ts';
import type { HeldShards } from './held-shards.ts';
import { Participants } from './participants.ts';
import type { ShardParts } from './shard-parts.ts';

export class Leases {
  /** The shards of the newest lease; undefined before the first. */
  participants: Participants | undefined;
  /** The receiver of effects of the lease in hand; undefined outside of one, and where no files are written. */
  effects: LeaseEffects | undefined;
  readonly #parts: ShardParts;
  readonly #held: HeldShards;
  readonly #beforeWaiting: () => void;
  /** Whether the shards of the newest lease are held although it has ended. */
  #areKept = false;
  /** Whether their logs have transactions that are published, and not in the files yet. */
  #areUnsaved = false;
  /** Whether the own log has effects of other commands before the transaction in hand that are not in the file yet. */
  #isBehindOthers = false;

  /** `beforeWaiting` is called before the thread waits for a shard. */
  constructor(parts: ShardParts, held: HeldShards, beforeWaiting: () => void) {
    this.#parts = parts;
    this.#held = held;
    this.#beforeWaiting = beforeWaiting;
  }

  /** Holds the shards of the lease at `index` of the ring. The front door, which `isBorrowing`, does not wait for them and may get false. */
  hold(index: number, isBorrowing: boolean): boolean {
    const { i32 } = this.#parts.requests;
    const lease = i32[index + requestWord.lease]!;
    const goesOn = this.#areKept && this.participants!.areThoseOf(i32, index) && this.#held.areAllAt(this.participants!.shards, lease);
    if (!goesOn) {
      this.letGo(isBorrowing);
      const { shards } = this.#choose(index);
      if (!isBorrowing) this.#held.holdAll(shards, lease, this.#beforeWaiting);
      else if (!this.#held.tryHoldAll(shards, lease)) return false;
    }
    this.#begin(index, false);
    return true;
  }

  /** Goes on with the lease at `index`, which the front door has left in the middle with all its shards held. */
  takeOver(index: number): void {
    this.letGo(false);
    const { shards, writers } = this.#choose(index);
    this.#held.takeOver(shards);
    this.#begin(index, writers.some(({ isInTransaction }) => isInTransaction));
  }

  /** Ends the transaction of the lease in hand, if there is one. */
  endTransaction(): void {
    if (this.effects?.end() !== true) return;
    this.#areUnsaved = true;
    // A log that runs full is written at once, and no file may have a transaction before all have what came before it (log-report.ts).
    if (this.#isBehindOthers) this.save();
  }

  /** Ends the lease in hand. If it `isLeft` to the shard's thread, so are its shards. */
  end(isLeft: boolean): void {
    this.effects = undefined;
    if (isLeft) return;
    this.#parts.stats.f64[Counter.leases]! += 1;
    this.#held.stepOver(this.participants!.shards);
    this.#areKept = true;
  }

  /** Writes the transactions that have ended into the files, the coordinator's first. */
  save(): void {
    if (!this.#areUnsaved) return;
    this.#areUnsaved = false;
    for (const { log } of this.participants!.writers) log.save();
  }

  /** Saves, and gives back the shards that were kept. The front door, which `isBorrowing`, sees itself to what they have to do next. */
  letGo(isBorrowing: boolean): void {
    this.save();
    if (!this.#areKept) return;
    this.#areKept = false;
    const { control, keyspaces } = this.#parts;
    const { shards } = this.participants!;
    this.#held.giveBackAll(shards, !isBorrowing);
    // Each shard frees its own, and one that has slept through the lease knows of nothing.
    for (const shard of shards) if (keyspaces[shard]!.unlinked.hasAny) control.wakeShard(shard);
  }

  #choose(index: number): Participants {
    const { requests: { i32 }, effectWriters } = this.#parts;
    if (this.participants?.areThoseOf(i32, index) !== true) this.participants = new Participants(i32, index, effectWriters);
    return this.participants;
  }

  /** Begins a lease whose shards are held. `isOpen`: another thread has begun its transaction. */
  #begin(index: number, isOpen: boolean): void {
    const { control, keyspaces, requests: { i32 } } = this.#parts;
    const { shards, writers } = this.participants!;
    const own = writers[0]!;
    this.#areKept = false;
    for (const shard of shards) keyspaces[shard]!.arena.refresh();
    if (!own.enabled) return;
    const id = control.settings[Setting.transactionBase]! + i32[index + requestWord.leaseHigh]! * uint32Range + (i32[index + requestWord.lease]! >>> 0);
    this.effects = new LeaseEffects(shards, writers, id, isOpen);
    this.#isBehindOthers = own.position !== own.log.written;
  }
}
