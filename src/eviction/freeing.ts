/**
 * What a shard gives up when memory is wanted of one database or of the whole node. Values that are removed and wait for their memory to be
 * freed go first. For the node, values then go to disk where there is a place for them (cold-shift.ts). Last, keys are evicted.
 *
 * Ranks of different policies cannot be compared. So for the node a database is drawn, among those that can evict and by its bytes, and gives a
 * key by its own policy.
 */
import type { Clock } from '../base/clock.ts';
import { canEvict, type EvictionPolicy } from '../base/eviction-policy.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ColdShift } from './cold-shift.ts';
import { type EvictionHost, KeyEvictor } from './key-evictor.ts';

/** In the place of a database, this stands for all of them. */
export const wholeNode = -1;
/** Blocks freed before the memory in use is added up again. */
const blocksPerLook = 256;
const anyKey: EvictionPolicy = { name: '', order: 'random', onlyVolatile: false };

export class Freeing {
  /** Absent where all values stay in memory. */
  readonly cold: ColdShift | undefined;
  readonly #host: EvictionHost;
  readonly #control: Control;
  readonly #own: Keyspace;
  readonly #clock: Clock;
  /** By database, as far as they have been needed. Databases without a policy of their own share one. */
  readonly #evictors = new Map<number, KeyEvictor>();
  #generation = 0;
  #mayEvict = false;
  #nowMs = 0;

  constructor(host: EvictionHost, own: Keyspace, clock: Clock) {
    this.#host = host;
    this.#control = host.control;
    this.#own = own;
    this.#clock = clock;
    if (own.cold !== undefined) this.cold = new ColdShift(own, own.cold, host.control, host.random);
  }

  /** Whether no key may go: the node takes in data, or clients are paused, and then the data stands still. */
  keepsKeys(): boolean {
    if (this.#control.settings[Setting.keepsAllKeys] === 1) return true;
    const untilMs = this.#control.settings[Setting.pausedUntilMs]!;
    return untilMs !== 0 && untilMs > this.#clock.now();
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
  isPossible(keyspace: Keyspace, db: number): boolean {
    if (db !== wholeNode) return keyspace.unlinked.hasAnyOf(db) || (this.#mayEvict && canEvict(this.#control.policyOf(db), keyspace, db));
    if (this.#mayEvict ? canFree(this.#control, keyspace) : keyspace.unlinked.hasAny) return true;
    if (keyspace.cold?.takesMore(this.#nowMs) !== true) return false;
    for (let each = 0; each < keyspace.databaseCount; each++) if (canEvict(anyKey, keyspace, each)) return true;
    return false;
  }

  /** Frees a part of what was removed, moves a value to disk, or evicts a key; false if none of that is possible. */
  step(db: number): boolean {
    const { unlinked } = this.#own;
    if (db === wholeNode ? unlinked.hasAny : unlinked.hasAnyOf(db)) {
      if (db === wholeNode) unlinked.freeSome(blocksPerLook);
      else unlinked.freeSomeOf(db, blocksPerLook);
      return true;
    }
    if (db === wholeNode && this.cold?.step(this.#nowMs) === true) return true;
    return this.#mayEvict && this.#evictorOf(db === wholeNode ? this.#drawDatabase() : db).evict(this.#nowMs);
  }

  #drawDatabase(): number {
    if (this.#control.databaseLimits.end === 0) return 0;
    const own = this.#own;
    let drawn = 0;
    let sumBytes = 0;
    for (let db = 0; db < own.databaseCount; db++) {
      if (!canEvict(this.#control.policyOf(db), own, db)) continue;
      const bytes = own.accounts.usedBytes(db);
      sumBytes += bytes;
      if (this.#host.random.float() * sumBytes <= bytes) drawn = db;
    }
    return drawn;
  }

  #evictorOf(db: number): KeyEvictor {
    const { databaseLimits } = this.#control;
    const name = databaseLimits.policy(db) === undefined ? wholeNode : db;
    const known = this.#evictors.get(name);
    return known?.policy === this.#control.policyOf(db) ? known : this.#newEvictor(name, this.#control.policyOf(db));
  }

  #newEvictor(name: number, policy: EvictionPolicy): KeyEvictor {
    const all = Array.from({ length: this.#own.databaseCount }, (_, db) => db);
    const databases = name === wholeNode ? all.filter((db) => this.#control.databaseLimits.policy(db) === undefined) : [name];
    const evictor = new KeyEvictor(this.#host, this.#own, policy, databases);
    this.#evictors.set(name, evictor);
    return evictor;
  }
}

/** Whether a shard has removed values to free, or keys that their databases' policies let go. */
export function canFree(control: Control, keyspace: Keyspace): boolean {
  if (keyspace.unlinked.hasAny) return true;
  for (let db = 0; db < keyspace.databaseCount; db++) if (canEvict(control.policyOf(db), keyspace, db)) return true;
  return false;
}
