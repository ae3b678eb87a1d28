/**
 * One limit as a shard heeds it: maxmemory, or that of a database. All shards together may use so much. When they use more, the shard
 * of a write frees memory, or asks the shards that have what should go first (freeing.ts, candidates.ts).
 *
 * Nobody waits for long: a command frees for a moment and is executed, and the rest follows between commands.
 * Only when nothing is left to free are commands refused that need memory.
 *
 * But clients can write faster than values are compressed or go to disk. So above the limit a shard first moves as much as it has grown
 * (channel/memory-debts.ts), however long that takes. And since each write brings a value to move, such work never runs out: once the shards have
 * grown too far in spite of it, debts are paid by evicting keys, or commands are refused.
 *
 * A write does not add up what all shards use, since other cores keep changing that. It reads the sum of their ceilings
 * (channel/memory-ceilings.ts), so freeing begins a little below the limit. Commands are refused by the exact sum.
 */
import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { MemoryCeilings } from '../channel/memory-ceilings.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { countedBytes } from '../keyspace/unlinked.ts';
import type { Freeing } from './freeing.ts';
import { type Peers, wholeNode } from './ranking.ts';
import { ValueMover } from './value-mover.ts';

/**
 * One of several shards frees a little more than it must, so that the next writes find room without a look at other shards: at most so many
 * keys, so many bytes, and this share of the limit.
 */
const [spareKeysMax, spareBytesMax, spareShare] = [16, 64 * 1024, 1 / 512];
/** For so long after a shard has asked others, its commands do not look for keys again, unless the limit is exceeded by this share. */
const [patienceMs, patienceShare] = [1, 1 / 128];
/** Growth is a debt where the limit is exceeded by this share. */
const debtShare = 1 / 64;

export interface KeeperParts {
  readonly control: Control;
  readonly peers: Peers;
  readonly own: Keyspace;
  readonly clock: Clock;
  readonly random: Random;
  readonly freeing: Freeing;
}

export class LimitKeeper {
  readonly #control: Control;
  readonly #keyspaces: readonly Keyspace[];
  readonly #askToFree: Peers['askToFree'];
  readonly #own: Keyspace;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #freeing: Freeing;
  readonly #db: number = 0;
  readonly #ceilings: MemoryCeilings;
  /** By shard, as far as they have been needed. */
  readonly #movers: (ValueMover | undefined)[] = [];
  #askedAtMs = 0;

  /** `db` may be `wholeNode`. */
  constructor({ control, peers, own, clock, random, freeing }: KeeperParts, db: number) {
    this.#control = control;
    this.#keyspaces = peers.keyspaces;
    this.#askToFree = peers.askToFree;
    this.#own = own;
    this.#clock = clock;
    this.#random = random;
    this.#freeing = freeing;
    this.#db = db;
    this.#ceilings = db === wholeNode ? control.ceilings : control.databaseLimits.openCeilings(db);
  }

  /** Whether commands that need memory may be executed: there is some, or there will be. */
  get hasRoom(): boolean {
    if (!this.isNeeded() || this.#freeing.keepsKeys()) return true;
    this.#freeing.begin();
    const isOverrun = this.#isOverrun();
    for (const keyspace of this.#keyspaces) if (this.#freeing.isPossible(keyspace, this.#db, isOverrun)) return true;
    return this.#usedBytes() <= this.#limitBytes();
  }

  /** Frees memory for a moment, if more is in use than allowed; false if there was nothing to do. */
  free(isBeforeCommand = false): boolean {
    const freeing = this.#freeing;
    if (!this.isNeeded() || (!freeing.movesValues() && freeing.keepsKeys())) return false;
    if (freeing.movesValues() && this.repay(this.#own) && !this.isNeeded()) return true;
    const startMs = freeing.begin();
    const endMs = startMs + stepMs(this.#control.settings[Setting.evictionTenacity]!);
    const limitBytes = this.#limitBytes();
    if (isBeforeCommand && Math.abs(startMs - this.#askedAtMs) < patienceMs && this.#ceilings.areWithin(limitBytes * (1 + patienceShare))) {
      this.#askToFree(this.#own.shard);
      return false;
    }
    for (let hasFreed = false; ; hasFreed = true) {
      const isOverrun = this.#isOverrun();
      // An evicted key may have freed room on disk, and little memory.
      const outcome = isOverrun && this.#moverOf(this.#own).step(this.#clock.now()) ? 'freed' : freeing.step(this.#db, true, isOverrun);
      if (outcome === 'asked') this.#askedAtMs = startMs;
      if (outcome !== 'freed') return hasFreed;
      if (!this.#isStillNeeded(limitBytes)) {
        if (this.#keyspaces.length > 1 && this.#ceilings.areKnown) this.#freeSpare(limitBytes);
        return true;
      }
      if (this.#clock.now() >= endMs && !(isOverrun && this.#ceilings.debts.hasUnpaid(this.#own.shard))) {
        this.#askToFree(this.#own.shard);
        return true;
      }
    }
  }

  /** Moves values of a shard whose lock is held, until it is out of debt or has none left. Returns whether it was in debt. */
  repay(keyspace: Keyspace): boolean {
    this.noteUse(keyspace);
    if (!this.#isInDebt(keyspace)) return false;
    const { shard } = keyspace;
    const mover = this.#moverOf(keyspace);
    mover.endRest(this.#clock.now());
    while (this.#isInDebt(keyspace)) {
      const hasMoved = mover.step(this.#clock.now());
      this.noteUse(keyspace);
      if (!hasMoved) this.#ceilings.debts.giveUp(shard, this.#ceilings.bytesOf(shard), this.#freeing.keepsKeys());
    }
    return true;
  }

  /** Whether more memory is in use than allowed, or nearly so. */
  isNeeded(): boolean {
    const limitBytes = this.#limitBytes();
    if (limitBytes === 0) return false;
    if (this.#keyspaces.length === 1) return this.#bytesOf(this.#own) > limitBytes;
    const ceilings = this.#ceilings;
    this.noteUse();
    if (ceilings.areWithin(limitBytes)) return false;
    // The ceiling of another shard may be outdated for a moment, for which no key is to go.
    return this.#usedBytes() + (ceilings.areKnown ? ceilings.excessBytes(limitBytes) : 0) > limitBytes;
  }

  /** Tells other shards how much this one uses, or another whose lock is held. Returns whether that is news. */
  noteUse(keyspace = this.#own): boolean {
    const ceilings = this.#ceilings;
    const { shard } = keyspace;
    if (!ceilings.note(shard, this.#bytesOf(keyspace), this.#limitBytes())) return false;
    ceilings.debts.follow(shard, ceilings.bytesOf(shard), !this.#countsDebts());
    return true;
  }

  #moverOf(keyspace: Keyspace): ValueMover {
    return this.#movers[keyspace.shard] ??= new ValueMover(keyspace, this.#control, this.#random, this.#db);
  }

  #countsDebts(): boolean {
    return this.#freeing.movesValues() && this.#ceilings.sumBytes > this.#limitBytes() * (1 + debtShare);
  }

  #isInDebt(keyspace: Keyspace): boolean {
    return this.#countsDebts() && this.#bytesOf(keyspace) > this.#ceilings.debts.goalBytes(keyspace.shard);
  }

  #isOverrun(): boolean {
    return this.#countsDebts() && this.#ceilings.debts.isOverrun(this.#limitBytes());
  }

  /** Answers as `isNeeded` does after this shard has freed something, and adds up only when its ceiling has come down. */
  #isStillNeeded(limitBytes: number): boolean {
    const ceilings = this.#ceilings;
    return this.noteUse() || this.#keyspaces.length === 1 || !ceilings.areKnown ? this.isNeeded() : !ceilings.areWithin(limitBytes);
  }

  #freeSpare(limitBytes: number): void {
    const spareBytes = Math.min(spareBytesMax, limitBytes * spareShare);
    const goalBytes = this.#bytesOf(this.#own) - spareBytes + Math.max(0, limitBytes - this.#ceilings.sumBytes);
    for (let left = spareKeysMax; left > 0 && this.#bytesOf(this.#own) > goalBytes; left--) {
      if (this.#freeing.step(this.#db, false) !== 'freed') break;
    }
    this.noteUse();
  }

  #limitBytes(): number {
    return this.#db === wholeNode ? this.#control.settings[Setting.maxmemory]! : this.#control.databaseLimits.limitBytes(this.#db);
  }

  #bytesOf(keyspace: Keyspace): number {
    return this.#db === wholeNode ? countedBytes(keyspace.arena) : keyspace.accounts.usedBytes(this.#db);
  }

  #usedBytes(): number {
    let bytes = 0;
    for (const keyspace of this.#keyspaces) bytes += this.#bytesOf(keyspace);
    return bytes;
  }
}

/** How long one step may free, by maxmemory-eviction-tenacity as in Redis: up to half a millisecond at 10, two minutes at 99. */
function stepMs(tenacity: number): number {
  if (tenacity <= 10) return tenacity * 0.05;
  return tenacity < 100 ? 0.5 * 1.15 ** (tenacity - 10) : Infinity;
}
