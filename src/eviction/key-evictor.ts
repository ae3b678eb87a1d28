/** Evicts a shard's keys by one policy: those of a database that has its own, or those of all the others by maxmemory-policy. */
import { evictableCount, evictionPolicies, type EvictionPolicy } from '../base/eviction-policy.ts';
import type { Control } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { ChangedKey } from '../effects/changed-key.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { accessClock, expiryMs, isBlessed, keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { Candidates, elsewhere } from './candidates.ts';
import { EvictionDraw } from './eviction-draw.ts';
import { type Outcome, type Peers, rankByFrequency, rankByLastUse, type Ranking, sampleSizeOf } from './ranking.ts';

/** What evictions need of the shard's call; its effects are those of the moment. */
export type EvictionHost = Pick<Call, 'control' | 'effects' | 'random' | 'stats'>;

/** Databases whose keys are compared with each other. */
export interface EvictionGroup {
  readonly board: number;
  readonly policy: EvictionPolicy;
  readonly databases: readonly number[];
}

export class KeyEvictor implements Ranking {
  readonly policy: EvictionPolicy;
  readonly board: number = 0;
  readonly kind: number = 0;
  readonly onlyVolatile: boolean;
  readonly triesMax = 16;
  readonly #databases: readonly number[];
  readonly #host: EvictionHost;
  readonly #control: Control;
  readonly #own: Keyspace;
  readonly #peers: Peers;
  readonly #candidates: Candidates;
  readonly #changed = new ChangedKey();
  #nowMs = 0;

  constructor(host: EvictionHost, own: Keyspace, peers: Peers, { board, policy, databases }: EvictionGroup) {
    const { control, random } = host;
    this.policy = policy;
    this.board = board;
    this.kind = evictionPolicies.indexOf(policy);
    this.onlyVolatile = policy.onlyVolatile;
    this.#databases = databases;
    this.#host = host;
    this.#control = control;
    this.#own = own;
    this.#peers = peers;
    this.#candidates = new Candidates({ own, control, random, peers }, this, new EvictionDraw(own, control, random, databases));
  }

  get sampleSize(): number {
    return this.policy.order === 'random' ? 1 : sampleSizeOf(this.#control);
  }

  countIn(keyspace: Keyspace): number {
    let count = 0;
    for (let i = 0; i < this.#databases.length; i++) count += evictableCount(this.policy, keyspace, this.#databases[i]!);
    return count;
  }

  /** Evicts a key, if the next one to go is in this shard. */
  evict(nowMs: number, insists: boolean): Outcome {
    if (this.policy.order === undefined) return 'nothing';
    const { pool } = this.#candidates;
    this.#nowMs = nowMs;
    let entry: number;
    do entry = this.#candidates.take(nowMs, insists);
    while (entry > 0 && this.#control.isHidden(pool.slot));
    if (entry <= 0) return entry === elsewhere ? 'asked' : 'nothing';
    if (this.#peers.needsWorker?.(entry) === true) {
      if (insists) this.#peers.askToFree(this.#own.shard);
      return 'asked';
    }
    this.#remove(pool.db, pool.slot, entry);
    return 'freed';
  }

  #remove(db: number, slot: number, entry: number): void {
    const { arena } = this.#own;
    const { effects, stats } = this.#host;
    const [offset, length] = [keyOffset(arena, entry), keyLength(arena, entry)];
    effects.change(KeyEvent.evicted, this.#changed.at(db, slot, arena.u8, offset, length));
    effects.command(db, 'DEL', 1);
    effects.bytes(arena.u8, offset, length);
    stats.countEviction(db);
    this.#own.remove(db, slot, entry);
  }

  rankOf(entry: number): number {
    const { arena } = this.#own;
    const { order, onlyVolatile } = this.policy;
    const clock = accessClock(arena, entry);
    if ((onlyVolatile && expiryMs(arena, entry) < 0) || isBlessed(arena, entry)) return Infinity;
    switch (order) {
      case 'lru':
      case 'lrm':
        return rankByLastUse(clock, this.#nowMs);
      case 'lfu':
        return rankByFrequency(clock, this.#nowMs, this.#control);
      case 'ttl':
        return expiryMs(arena, entry);
      default:
        return 0;
    }
  }
}
