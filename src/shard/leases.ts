/**
 * The leases that a shard coordinates: holds the other shards for each, and has its transaction go into the files of all.
 *
 * The shards stay held behind a lease, since the next record is often a lease of the same ones, as with the scripts of a queue. Such a series
 * takes one write for each file. `letGo` ends it, and has to be called before the shard does anything else.
 *
 * A narrow lease holds no other shard at first. Those wait at its records as at any lease's, and pass them once it has ended. If its script
 * is left in the middle, the lease is widened, and ends like any other.
 */
import { uint32Range } from '../base/uint32-range.ts';
import { Setting } from '../channel/control.ts';
import { requestWord } from '../channel/records.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { WrittenEffects } from '../effects/effect-writer.ts';
import { LeaseEffects } from '../effects/lease-effects.ts';
import type { BegunRun } from './begun-run.ts';
import { Draft } from './draft.ts';
import type { HeldShards } from './held-shards.ts';
import { Participants } from './participants.ts';
import type { ShardParts } from './shard-parts.ts';

const doNothing = (): void => {};

export class Leases {
  /** The shards of the newest lease; undefined before the first. */
  participants: Participants | undefined;
  /** The receiver of effects of the lease in hand; undefined outside of one, and where no files are written. */
  effects: LeaseEffects | Draft | undefined;
  /** Whether the lease in hand holds no other shard. */
  isNarrow = false;
  readonly #draft = new Draft();
  readonly #parts: ShardParts;
  readonly #held: HeldShards;
  readonly #beforeWaiting: () => void;
  /** Whether the shards of the newest lease are held although it has ended. */
  #areKept = false;
  /** Whether their logs have transactions that are published, and not in the files yet. */
  #areUnsaved = false;
  /** Whether the own log has effects of other commands before the transaction in hand that are not in the file yet. */
  #isBehindOthers = false;
  /** Whether narrow leases have ended at which other shards may still wait. */
  #areToPass = false;

  /** `beforeWaiting` is called before the thread waits for a shard. */
  constructor(parts: ShardParts, held: HeldShards, beforeWaiting: () => void) {
    this.#parts = parts;
    this.#held = held;
    this.#beforeWaiting = beforeWaiting;
  }

  /** Begins the lease at `index` of the ring. The front door, which `isBorrowing`, does not wait for its shards and may get false. */
  hold(index: number, isBorrowing: boolean): boolean {
    const { requests: { i32 }, taps } = this.#parts;
    // Taps would be handed half a transaction when the lease is widened.
    if (i32[index + requestWord.narrow] !== 0 && taps?.areOpen !== true) return this.#beginNarrow(index, isBorrowing);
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

  /** Goes on with the lease at `index`, which was left in the middle: with all its shards held, or narrow. */
  takeOver(index: number, { draft, script }: BegunRun): void {
    this.letGo(false);
    const { shards, writers } = this.#choose(index);
    if (draft === undefined) {
      this.#held.takeOver(shards);
      this.#begin(index, writers.some(({ isInTransaction }) => isInTransaction));
      return;
    }
    const { control, stats, requests } = this.#parts;
    control.scripts.noteWidened(script.name);
    stats.f64[Counter.widenedScripts]! += 1;
    // Whoever has left the script has published all that came before it, and nothing of the script itself may be published.
    this.#held.holdAll(shards, requests.i32[index + requestWord.lease]!, doNothing);
    this.#begin(index, false)?.append(draft);
  }

  /** Gives up the effects of a narrow lease whose script is left in the middle. Returns undefined if no such lease is in hand. */
  leaveDraft(): WrittenEffects | undefined {
    return this.isNarrow ? this.#draft.leave() : undefined;
  }

  /** Ends the transaction of the lease in hand, if there is one. */
  endTransaction(): void {
    const { effects } = this;
    if (effects === undefined) return;
    if (effects instanceof Draft) return effects.moveTo(this.participants!.writers[0]!);
    if (!effects.end()) return;
    this.#areUnsaved = true;
    // A log that runs full is written at once, and no file may have a transaction before all have what came before it (log-report.ts).
    if (this.#isBehindOthers) this.save();
  }

  /** Ends the lease in hand, whose record is at `index`. If it `isLeft` to the shard's thread, so are its shards. */
  end(index: number, isLeft: boolean): void {
    const { isNarrow } = this;
    this.effects = undefined;
    this.isNarrow = false;
    if (isLeft) return;
    const { control, stats, requests } = this.#parts;
    const narrow = requests.i32[index + requestWord.narrow]!;
    stats.f64[isNarrow ? Counter.narrowScripts : Counter.leases]! += 1;
    if (isNarrow) {
      this.#areToPass = true;
    } else {
      this.#held.stepOver(this.participants!.shards);
      this.#areKept = true;
    }
    if (narrow !== 0) control.endNarrow(narrow);
  }

  /** Writes the transactions that have ended into the files, the coordinator's first. */
  save(): void {
    if (!this.#areUnsaved) return;
    this.#areUnsaved = false;
    for (const { log } of this.participants!.writers) log.save();
  }

  /**
   * Saves, and lets the other shards go on: those that were kept, or that wait at narrow leases. The front door, which `isBorrowing`, sees
   * itself to what they have to do next.
   */
  letGo(isBorrowing: boolean): void {
    this.save();
    if (this.#areToPass && !isBorrowing) this.#held.letAllPass();
    this.#areToPass = false;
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

  #beginNarrow(index: number, isBorrowing: boolean): true {
    if (this.#areKept) this.letGo(isBorrowing);
    if (this.#choose(index).writers[0]!.enabled) this.effects = this.#draft;
    return (this.isNarrow = true);
  }

  /** Begins a lease whose shards are held, and returns the receiver of its effects. `isOpen`: another thread has begun its transaction. */
  #begin(index: number, isOpen: boolean): LeaseEffects | undefined {
    const { control, keyspaces, requests: { i32 } } = this.#parts;
    const { shards, writers } = this.participants!;
    const own = writers[0]!;
    this.#areKept = false;
    for (const shard of shards) keyspaces[shard]!.arena.refresh();
    if (!own.enabled) return undefined;
    const id = control.settings[Setting.transactionBase]! + i32[index + requestWord.leaseHigh]! * uint32Range + (i32[index + requestWord.lease]! >>> 0);
    this.#isBehindOthers = own.position !== own.log.written;
    return (this.effects = new LeaseEffects(shards, writers, id, isOpen));
  }
}
