/**
 * maxmemory as a shard heeds it. Values go to disk where there is a place for them (cold-shift.ts), and keys are removed where not. All shards together may use so much. When they use more, those go down that have more than
 * an equal share of it, so that a shard with few keys keeps them while another is full; what shards use that have nothing
 * to free goes off before the rest is shared. About equal is equal enough: else a write to one shard would have to wake
 * another for a single key, which costs more than the write.
 *
 * Values that are removed and wait for their memory to be freed go first, then values to disk, then keys by maxmemory-policy, one after
 * another.
 * Nobody waits for long: a command frees for a moment and is executed, and the shard's thread goes on between the batches.
 * Only when nothing is left to free are commands refused that need memory.
 *
 * A write does not add up what all shards use, since other cores keep changing that. It reads the sum of their ceilings
 * (channel/memory-ceilings.ts), so freeing begins up to 8.5 KB a shard below the limit. Commands are refused by the exact sum.
 */
import type { Clock } from '../base/clock.ts';
import { canFree, evictionPolicies, type EvictionPolicy } from '../base/eviction-policy.ts';
import { type Control, Setting } from '../channel/control.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { Call } from '../commands/call/call.ts';
import { ChangedKey } from '../effects/changed-key.ts';
import { KeyEvent } from '../effects/key-events.ts';
import { accessClock, expiryMs, isBlessed, keyLength, keyOffset } from '../keyspace/entry.ts';
import { frequencyOf, idleMinutes, idleSeconds } from '../keyspace/access-clock.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { ColdShift } from './cold-shift.ts';
import { EvictionDraw } from './eviction-draw.ts';
import { EvictionPool } from './eviction-pool.ts';

/** Blocks freed before the memory in use is added up again. */
const blocksPerLook = 256;
/** More samples at once gain nothing, and would have each write look at many keys. */
const sampledMax = 64;
/** The part of its share by which a shard may go below the share before others are woken. */
const slack = 1 / 32;
/** So many samples may come without a key that can go, as where few of many keys have an expiry. */
const samplesMax = 16;

const noEviction = evictionPolicies[0]!;
const anyKey: EvictionPolicy = { name: '', order: 'random', onlyVolatile: false };

/** What evictions need of the shard's call; its effects are those of the moment. */
export type EvictionHost = Pick<Call, 'control' | 'effects' | 'random' | 'stats'>;

export class Eviction {
  readonly #host: EvictionHost;
  readonly #control: Control;
  readonly #keyspaces: readonly Keyspace[];
  readonly #own: Keyspace;
  readonly #clock: Clock;
  readonly #draw: EvictionDraw;
  readonly #pool: EvictionPool;
  /** Absent where all values stay in memory. */
  readonly #cold: ColdShift | undefined;
  readonly #changed = new ChangedKey();
  #policy: EvictionPolicy = noEviction;
  #nowMs = 0;
  readonly #offer = (db: number, slot: number, entry: number): void => {
    if (!isBlessed(this.#own.arena, entry)) this.#pool.offer(db, slot, entry);
  };

  /** `keyspaces`: of all shards; keys of `own` are evicted. */
  constructor(host: EvictionHost, keyspaces: readonly Keyspace[], own: Keyspace, clock: Clock) {
    this.#host = host;
    this.#control = host.control;
    this.#keyspaces = keyspaces;
    this.#own = own;
    this.#clock = clock;
    this.#draw = new EvictionDraw(own, host.control, host.random);
    this.#pool = new EvictionPool(own, (entry) => this.#rankOf(entry));
    if (own.cold !== undefined) this.#cold = new ColdShift(own, own.cold, host.control, host.random);
  }

  /** Whether commands that need memory may be executed: there is some, or there will be. */
  get hasRoom(): boolean {
    if (!this.isNeeded() || this.#keepsKeys()) return true;
    this.#nowMs = this.#clock.now();
    this.#followPolicy();
    return this.#keyspaces.some((keyspace) => this.#canFree(keyspace)) || this.#usedBytes() <= this.#control.settings[Setting.maxmemory]!;
  }

  /** Frees memory for a moment, if more is in use than allowed; false if there was nothing to do. */
  free(): boolean {
    if (this.#cold !== undefined && this.#control.settings[Setting.allCold] === 1) this.#cold.moveAll();
    if (!this.isNeeded() || (this.#cold === undefined && this.#keepsKeys())) return false;
    this.#followPolicy();
    this.#nowMs = this.#clock.now();
    const limitBytes = this.#control.settings[Setting.maxmemory]!;
    const shareBytes = this.#shareOf(limitBytes - (this.#keyspaces.length === 1 ? 0 : this.#control.ceilings.excessBytes(limitBytes)));
    const endMs = this.#nowMs + stepMs(this.#control.settings[Setting.evictionTenacity]!);
    let hasFreed = false;
    const slackBytes = shareBytes * slack;
    while (this.#hasTooMuch(this.#own, shareBytes - slackBytes) && this.#freeSome()) {
      hasFreed = true;
      if (!this.#isStillNeeded(limitBytes)) return true;
      if (this.#clock.now() >= endMs) break;
    }
    // While none of them has so much, this shard is above what it goes down to.
    const othersBytes = shareBytes + slackBytes / this.#keyspaces.length;
    for (const keyspace of this.#keyspaces) if (this.#hasTooMuch(keyspace, othersBytes)) this.#control.wakeShard(keyspace.shard);
    return hasFreed;
  }

  #hasTooMuch(keyspace: Keyspace, shareBytes: number): boolean {
    return keyspace.arena.usedBytes > shareBytes && this.#canFree(keyspace);
  }

  /** Whether a shard can give memory back. */
  #canFree(keyspace: Keyspace): boolean {
    return canFree(this.#policy, keyspace) || (keyspace.cold?.takesMore(this.#nowMs) === true && canFree(anyKey, keyspace));
  }

  /** Whether more memory is in use than allowed, or nearly so. */
  isNeeded(): boolean {
    const limitBytes = this.#control.settings[Setting.maxmemory]!;
    if (limitBytes === 0) return false;
    if (this.#keyspaces.length === 1) return this.#own.arena.usedBytes > limitBytes;
    const { ceilings } = this.#control;
    this.noteUse();
    if (ceilings.areWithin(limitBytes)) return false;
    // The ceiling of another shard may be outdated for a moment, for which no key is to go.
    return this.#usedBytes() + (ceilings.areKnown ? ceilings.excessBytes(limitBytes) : 0) > limitBytes;
  }

  /** Tells other shards how much this one uses. It has to be called before anybody learns of a change. Returns whether that is news. */
  noteUse(): boolean {
    return this.#control.ceilings.note(this.#own.shard, this.#own.arena.usedBytes, this.#control.settings[Setting.maxmemory]!);
  }

  /** Answers as `isNeeded` does after this shard has freed something, and adds up only when its ceiling has come down. */
  #isStillNeeded(limitBytes: number): boolean {
    const { ceilings } = this.#control;
    return this.#keyspaces.length === 1 || this.noteUse() || !ceilings.areKnown ? this.isNeeded() : !ceilings.areWithin(limitBytes);
  }

  /** Whether no key may go: the node takes in data, or clients are paused, and then the data stands still. */
  #keepsKeys(): boolean {
    if (this.#control.settings[Setting.keepsAllKeys] === 1) return true;
    const untilMs = this.#control.settings[Setting.pausedUntilMs]!;
    return untilMs !== 0 && untilMs > this.#clock.now();
  }

  #followPolicy(): void {
    const policy = this.#keepsKeys() ? noEviction : evictionPolicies[this.#control.settings[Setting.evictionPolicy]!]!;
    if (policy !== this.#policy) this.#pool.clear();
    this.#policy = policy;
  }

  #usedBytes(): number {
    let bytes = 0;
    for (const { arena } of this.#keyspaces) bytes += arena.usedBytes;
    return bytes;
  }

  /** What each shard may keep that has something to free. */
  #shareOf(limitBytes: number): number {
    let restBytes = limitBytes;
    let sharers = 0;
    for (const keyspace of this.#keyspaces) {
      if (this.#canFree(keyspace)) sharers++;
      else restBytes -= keyspace.arena.usedBytes;
    }
    return sharers === 0 ? Infinity : restBytes / sharers;
  }

  /** Goes on with what leaves gaps on disk (ColdShift); false if there is nothing to do. */
  tidy(): boolean {
    return this.#cold?.tidy() === true;
  }

  /** Frees a part of what was removed, moves a value to disk, or evicts a key; false if none of that is possible. */
  #freeSome(): boolean {
    const { unlinked } = this.#own;
    if (!unlinked.hasAny) return this.#cold?.step(this.#nowMs) === true || this.#policy.order !== undefined && this.#evict();
    unlinked.freeSome(blocksPerLook);
    return true;
  }

  #evict(): boolean {
    const { order, onlyVolatile } = this.#policy;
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
    stats.f64[Counter.evictedKeys]! += 1;
    this.#own.remove(db, slot, entry);
  }

  /** The lower it is, the earlier the key should go. */
  #rankOf(entry: number): number {
    const { arena } = this.#own;
    const { order, onlyVolatile } = this.#policy;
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

/** How long one step may free, by maxmemory-eviction-tenacity as in Redis: up to half a millisecond at 10, two minutes at 99. */
function stepMs(tenacity: number): number {
  if (tenacity <= 10) return tenacity * 0.05;
  return tenacity < 100 ? 0.5 * 1.15 ** (tenacity - 10) : Infinity;
}
