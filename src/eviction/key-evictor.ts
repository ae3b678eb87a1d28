/** Evicts a shard's keys by one policy: those of a database that has its own, or those of all the others by maxmemory-policy. */
import type { EvictionPolicy } from '../base/eviction-policy.ts';
import { type Control, Setting } from '../channel/control.ts';
import type { Call } from '../commands/call/call.ts';
import { ChangedKey } from '../effects/changed-key.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { frequencyOf, idleMinutes, idleSeconds } from '../keyspace/access-clock.ts';
import { accessClock, expiryMs, isBlessed, keyLength, keyOffset } from '../keyspace/entry.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { EvictionDraw } from './eviction-draw.ts';
import { EvictionPool } from './eviction-pool.ts';

/** More samples at once gain nothing, and would have each write look at many keys. */
const sampledMax = 64;
/** So many samples may come without a key that can go, as where few of many keys have an expiry. */
const samplesMax = 16;

/** What evictions need of the shard's call; its effects are those of the moment. */
export type EvictionHost = Pick<Call, 'control' | 'effects' | 'random' | 'stats'>;

export class KeyEvictor {
  readonly policy: EvictionPolicy;
  readonly #host: EvictionHost;
  readonly #control: Control;
  readonly #own: Keyspace;
  readonly #draw: EvictionDraw;
  readonly #pool: EvictionPool;
  readonly #changed = new ChangedKey();
  #nowMs = 0;
  readonly #offer = (db: number, slot: number, entry: number): void => {
    if (!isBlessed(this.#own.arena, entry)) this.#pool.offer(db, slot, entry);
  };

  constructor(host: EvictionHost, own: Keyspace, policy: EvictionPolicy, databases: readonly number[]) {
    this.policy = policy;
    this.#host = host;
    this.#control = host.control;
    this.#own = own;
    this.#draw = new EvictionDraw(own, host.control, host.random, databases);
    this.#pool = new EvictionPool(own, (entry) => this.#rankOf(entry));
  }

  /** Evicts a key; false if none was found. */
  evict(nowMs: number): boolean {
    const { order, onlyVolatile } = this.policy;
    if (order === undefined) return false;
    this.#nowMs = nowMs;
    const count = order === 'random' ? 1 : Math.min(sampledMax, this.#control.settings[Setting.evictionSamples]!);
    for (let samples = 0; samples < samplesMax && this.#draw.sample(count, onlyVolatile, this.#offer); samples++) {
      const entry = this.#pool.take();
      if (entry === 0 || this.#control.isHidden(this.#pool.slot)) continue;
      this.#remove(this.#pool.db, this.#pool.slot, entry);
      return true;
    }
    return false;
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

  /** The lower it is, the earlier the key should go. */
  #rankOf(entry: number): number {
    const { arena } = this.#own;
    const { order, onlyVolatile } = this.policy;
    const clock = accessClock(arena, entry);
    if ((onlyVolatile && expiryMs(arena, entry) < 0) || isBlessed(arena, entry)) return Infinity;
    switch (order) {
      case 'lru':
      case 'lrm':
        return Math.floor(this.#nowMs / 1000) - idleSeconds(clock, this.#nowMs);
      case 'lfu':
        return frequencyOf(clock, this.#nowMs, this.#control.settings[Setting.lfuDecayMinutes]!) - idleMinutes(clock, this.#nowMs) / 65_536;
      case 'ttl':
        return expiryMs(arena, entry);
      default:
        return 0;
    }
  }
}
