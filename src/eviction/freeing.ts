/**
 * What a shard gives up when memory is wanted of one database or of the whole node. Values that are removed and wait for their memory to be
 * freed go first, and next values are compressed (compression-shift.ts). For the node, values then go to disk where there is a place for them
 * (cold-shift.ts). Last, keys are evicted. No shard goes on to a later stage while another can still do an earlier one, unless the limit is
 * overrun (limit-keeper.ts).
 *
 * Ranks of different policies cannot be compared. So for the node a database is drawn, among those that can evict and by its bytes, and gives a
 * few keys by its own policy.
 */
import type { Clock } from '../base/clock.ts';
import { canEvict, type EvictionPolicy } from '../base/eviction-policy.ts';
import { type Control, Setting } from '../channel/control.ts';
import { commonBoard } from '../channel/rank-board.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ColdShift } from './cold-shift.ts';
import { canCompress, CompressionShift, maySearch } from './compression-shift.ts';
import { type EvictionHost, KeyEvictor } from './key-evictor.ts';
import { isStuck, type Outcome, type Peers, wholeNode } from './ranking.ts';

/** Blocks freed before the memory in use is added up again. */
const blocksPerLook = 256;
/** The mean number of keys that a database gives before another is drawn. */
const keysPerDraw = 4;
const anyKey: EvictionPolicy = { name: '', order: 'random', onlyVolatile: false };

export class Freeing {
  /** Absent where all values stay in memory. */
  readonly cold: ColdShift | undefined;
  readonly #host: EvictionHost;
  readonly #control: Control;
  readonly #own: Keyspace;
  readonly #peers: Peers;
  readonly #clock: Clock;
  /** By board, as far as they have been needed. Databases without a policy of their own share one. */
  readonly #evictors = new Map<number, KeyEvictor>();
  /** By database, or `wholeNode`. */
  readonly #compressions = new Map<number, CompressionShift>();
  #generation = 0;
  #mayEvict = false;
  #nowMs = 0;

  constructor(host: EvictionHost, own: Keyspace, peers: Peers, clock: Clock) {
    this.#host = host;
    this.#control = host.control;
    this.#own = own;
    this.#peers = peers;
    this.#clock = clock;
    if (own.cold !== undefined) this.cold = new ColdShift(own, own.cold, host.control, host.random, peers);
  }

  /** Whether no key may go: the node takes in data, or clients are paused, and then the data stands still. */
  keepsKeys(): boolean {
    if (this.#control.settings[Setting.keepsAllKeys] === 1) return true;
    const untilMs = this.#control.settings[Setting.pausedUntilMs]!;
    return untilMs !== 0 && untilMs > this.#clock.now();
  }

  /** Whether values are compressed or go to disk, which they do also while keys are kept. */
  movesValues(): boolean {
    return this.cold !== undefined || this.#control.settings[Setting.valueCompression] === 1;
  }

  /** Reads the clock and the settings for the calls that follow. Returns the time. */
  begin(): number {
    const { generation } = this.#control.databaseLimits;
    if (generation !== this.#generation) this.#evictors.clear();
    this.#generation = generation;
    this.#mayEvict = !this.keepsKeys();
    return this.#nowMs = this.#clock.now();
  }

  /** Whether a shard can give memory back. */
  isPossible(keyspace: Keyspace, db: number, isOverrun: boolean): boolean {
    if (!isOverrun && canCompress(this.#control, keyspace, db, this.#nowMs)) return true;
    if (db !== wholeNode) return keyspace.unlinked.hasAnyOf(db) || (this.#mayEvict && canEvict(this.#control.policyOf(db), keyspace, db));
    if (this.#mayEvict ? canFree(this.#control, keyspace) : keyspace.unlinked.hasAny) return true;
    if (isOverrun || keyspace.cold?.takesMore(this.#nowMs) !== true) return false;
    for (let each = 0; each < keyspace.databaseCount; each++) if (canEvict(anyKey, keyspace, each)) return true;
    return false;
  }

  /** Frees a part of what was removed, compresses a value or moves it to disk, or evicts a key. Unless it `insists`, it asks no other shard. */
  step(db: number, insists: boolean, isOverrun = false): Outcome {
    const { unlinked } = this.#own;
    if (hasUnlinked(this.#own, db)) {
      if (db === wholeNode) unlinked.freeSome(blocksPerLook);
      else unlinked.freeSomeOf(db, blocksPerLook);
      return 'freed';
    }
    if (isOverrun && this.#evict(db, insists) === 'freed') return 'freed';
    if (this.#control.settings[Setting.valueCompression] === 1) {
      if (this.#compressionOf(db).step(this.#nowMs)) return 'freed';
      if (!insists && this.#mayAnySearch(db)) return 'nothing';
    }
    if (insists && this.#askForLossless(db)) return 'asked';
    const outcome = db === wholeNode && this.cold !== undefined ? this.cold.step(this.#nowMs, insists) : 'nothing';
    return outcome === 'nothing' ? this.#evict(db, insists) : outcome;
  }

  #evict(db: number, insists: boolean): Outcome {
    if (!this.#mayEvict) return 'nothing';
    if (db === wholeNode && this.#control.databaseLimits.end !== 0) return this.#evictByDatabase(insists);
    return this.#evictorOf(Math.max(0, db)).evict(this.#nowMs, insists);
  }

  /** Asks the other shards that can free memory without giving anything up. Returns whether there are any. */
  #askForLossless(db: number): boolean {
    const { keyspaces, askToFree } = this.#peers;
    let hasAsked = false;
    for (let shard = 0; shard < keyspaces.length; shard++) {
      const mayHave = hasUnlinked(keyspaces[shard]!, db) || maySearch(this.#control, keyspaces[shard]!, db, this.#nowMs);
      if (shard === this.#own.shard || !mayHave || isStuck(this.#control, shard, this.#nowMs)) continue;
      askToFree(shard);
      hasAsked = true;
    }
    return hasAsked;
  }

  /** The draw holds for all shards, since the database's next key may be in another one. */
  #evictByDatabase(insists: boolean): Outcome {
    const drawn = this.#control.evictingDatabase;
    const outcome = this.#evictorOf(drawn[0]!).evict(this.#nowMs, insists);
    if (outcome === 'nothing' || (outcome === 'freed' && this.#host.random.below(keysPerDraw) === 0)) drawn[0] = this.#drawDatabase();
    return outcome === 'nothing' ? this.#evictorOf(drawn[0]!).evict(this.#nowMs, insists) : outcome;
  }

  #drawDatabase(): number {
    let drawn = 0;
    let sumBytes = 0;
    for (let db = 0; db < this.#own.databaseCount; db++) {
      const policy = this.#control.policyOf(db);
      let bytes = 0;
      for (const keyspace of this.#peers.keyspaces) if (canEvict(policy, keyspace, db)) bytes += keyspace.accounts.usedBytes(db);
      sumBytes += bytes;
      if (bytes > 0 && this.#host.random.float() * sumBytes <= bytes) drawn = db;
    }
    return drawn;
  }

  #mayAnySearch(db: number): boolean {
    return this.#peers.keyspaces.some((keyspace) => maySearch(this.#control, keyspace, db, this.#nowMs));
  }

  #compressionOf(db: number): CompressionShift {
    if (!this.#compressions.has(db)) this.#compressions.set(db, new CompressionShift(this.#own, this.#control, this.#host.random, db));
    return this.#compressions.get(db)!;
  }

  #evictorOf(db: number): KeyEvictor {
    const { databaseLimits } = this.#control;
    const board = databaseLimits.policy(db) === undefined ? commonBoard : db;
    const known = this.#evictors.get(board);
    return known?.policy === this.#control.policyOf(db) ? known : this.#newEvictor(board, this.#control.policyOf(db));
  }

  #newEvictor(board: number, policy: EvictionPolicy): KeyEvictor {
    const all = Array.from({ length: this.#own.databaseCount }, (_, db) => db);
    const databases = board === commonBoard ? all.filter((db) => this.#control.databaseLimits.policy(db) === undefined) : [board];
    const evictor = new KeyEvictor(this.#host, this.#own, this.#peers, { board, policy, databases });
    this.#evictors.set(board, evictor);
    return evictor;
  }
}

function hasUnlinked({ unlinked }: Keyspace, db: number): boolean {
  return db === wholeNode ? unlinked.hasAny : unlinked.hasAnyOf(db);
}

/** Whether a shard has removed values to free, or keys that their databases' policies let go. */
export function canFree(control: Control, keyspace: Keyspace): boolean {
  if (keyspace.unlinked.hasAny) return true;
  for (let db = 0; db < keyspace.databaseCount; db++) if (canEvict(control.policyOf(db), keyspace, db)) return true;
  return false;
}
