/**
 * The node's shared control block: wake-ups, leases and the settings that shards read.
 *
 *   int32 words, each group on its own cache line (16 words):
 *     line 0            door: [0] signal, [1] 1 while the door sleeps, [2] the bell that wakes it instead of the signal; 0 for none
 *     line 1            node: [16] 1 = shards must stop, [17] the number of the narrow lease that has ended last
 *     line 2 + s        shard s: [0] signal, [1] 1 while it sleeps, 2 while another thread has borrowed it, [2] 1 if its thread is to
 *                       have it next, [3] how often it went to sleep or was given back, [4] how many threads wait for that,
 *                       [5] 1 while the door has reserved what is in its ring
 *   then float64 settings (see `Setting`), two bytes for each slot (see `SlotMark` and `SlotAccess`), two for each client, the scripts, who is
 *   subscribed, two words for each client (see `claims` and `userRules`), the rules of users, and each shard's hot keys
 *
 * Sleeping is announced before the last look at the work, and work is published before the look at
 * the announcement, so no wake-up is lost and an awake thread is never notified.
 */
import { ringBell } from '../base/bell.ts';
import { shareMovedTime } from '../base/clock.ts';
import { SLOT_COUNT } from '../base/crc16.ts';
import { Audience } from './audience.ts';
import { HotKeys, hotKeyUsers } from './hot-keys.ts';
import { KeyAccesses } from './key-accesses.ts';
import { ScriptStore } from './script-store.ts';
import { UserRules } from './user-rules.ts';

export const Setting = {
  /** The value of maxmemory in bytes; 0 for no limit. */
  maxmemory: 0,
  /** 1, or 0 after DEBUG SET-ACTIVE-EXPIRE 0. */
  activeExpire: 1,
  /** The value of active-expire-effort, 1 to 10. */
  activeExpireEffort: 2,
  /** The value of slowlog-log-slower-than in microseconds. Below zero the slow log is off. */
  slowerThanUs: 3,
  /** The requests and replies with at least so many bytes are logged. */
  largeRequestBytes: 10,
  largeReplyBytes: 11,
  /** The value of proto-max-bulk-len in bytes. */
  maxBulkBytes: 4,
  /** The number that is added to a lease's to make a transaction id which no earlier run of the node has used. */
  transactionBase: 5,
  /** 1 if latency-tracking is on. */
  latencyTracking: 6,
  /** The value of latency-monitor-threshold in milliseconds. With 0 the monitor is off. */
  latencyThresholdMs: 7,
  /** The value of maxmemory-cold in bytes. */
  coldBytes: 12,
  /** 1 while nothing is evicted or refused for want of memory, since the node takes in data. Values go to disk all the same. */
  keepsAllKeys: 13,
  /** 1 after DEBUG SET-ALL-COLD 1: all values go to disk before each command. */
  allCold: 14,
  /** 1 if maxmemory-policy is of the LFU family. */
  lfu: 8,
  /** 1 if cluster-enabled is on. */
  clusterEnabled: 9,
  /** The value of hll-sparse-max-bytes, up to which HyperLogLogs stay sparse. */
  hllSparseMaxBytes: 20,
  /** The number of slots that are hidden. */
  hiddenSlots: 21,
  /** The number of times that databases were emptied. */
  flushes: 22,
  /** 1 if lazyfree-lazy-user-flush is on. */
  lazyUserFlush: 23,
  /** The SlotMetric bits of what is counted slot by slot. */
  slotMetrics: 24,
  /** Who wants hot keys counted, as bits of HotKeyUser. */
  hotKeys: 27,
  /** 1 if the transaction that the door goes on with after its first record may go on. */
  transactionGoesOn: 25,
  /** The events of keys that shards tell of, as bits of effects/key-events.ts. */
  eventClasses: 35,
  /**
   * The reason why clients may not write, as the place of the answer in writeRefusals (protocol/replication-errors.ts); 0 if they
   * may.
   */
  clientWriteRefusal: 36,
  /** 1 while clients are not to be given data, since it may be old. */
  isStale: 44,
  /** 1 while somebody is shown what clients execute (MONITOR). */
  isMonitored: 45,
  /** Clients are paused until then, in milliseconds since 1970, and nothing is removed meanwhile because its time is over. */
  pausedUntilMs: 28,
  /** 1 while the node follows a primary, whose keys go when the primary says so. */
  followsPrimary: 40,
  /** The place of maxmemory-policy in evictionPolicies. */
  evictionPolicy: 29,
  /** The values of maxmemory-samples and maxmemory-eviction-tenacity. */
  evictionSamples: 30,
  evictionTenacity: 31,
  /** The values of lfu-log-factor and lfu-decay-time. */
  lfuLogFactor: 32,
  lfuDecayMinutes: 33,
  /** The first of the limits of compact values, which follow in the order of keyspace/value-limits.ts. */
  valueLimits: 48,
  /** The value of DEBUG QUICKLIST-PACKED-THRESHOLD in bytes; 0 for none. */
  listPlainBytes: 26,
  /** The value of busy-reply-threshold in milliseconds. With 0 clients are never told that a script takes long. */
  busyReplyThresholdMs: 34,
  /** The value of scripts-stay-in-slot, as 0 or 1. */
  scriptsStayInSlot: 43,
  /** The milliseconds by which all clocks are ahead of the system's, and the time at which they stand still (base/clock.ts). */
  timeAheadMs: 41,
  timeHeldAtMs: 42,
  /** The number of locks on keys that the door holds (door/key-locks.ts). */
  keyLocks: 39,
  /** 1 while a transaction has the door to itself. Clients that wait for its keys are served when it is over. */
  loneTransaction: 37,
} as const;

/** What can be counted slot by slot. */
export const SlotMetric = {
  cpu: 1,
  /** Bytes that clients send, and that they are sent. */
  net: 2,
} as const;

/** What is going on with a slot; the door writes it. */
export const SlotMark = {
  /** The slot's keys are not there for clients and do not expire: they are coming from or have gone to another node. */
  hidden: 1,
  /** The slot moves to another node, which is being sent its keys. */
  leaving: 2,
} as const;

/** What a script may do with keys of a slot that it was not called with; the door writes it, in a cluster. */
export const SlotAccess = {
  all: 0,
  reads: 1,
  none: 2,
  /** The script may do nothing with them, since the cluster is down. */
  down: 3,
  /** The script may only read them, since the cluster is down. */
  downForWrites: 4,
} as const;

const lineWords = 16;
const doorSignal = 0;
const doorSleeping = 1;
const doorBell = 2;
const stopWord = 16;
const narrowWord = 17;
const firstShardLine = 2;
/** States of a shard's thread. */
const awake = 0;
const asleep = 1;
const borrowed = 2;
const settingCount = 64;
/** The most clients. A process may have so many files open where nobody has changed Linux's limit. */
const clientCount = 1 << 20;

export class Control {
  readonly buffer: SharedArrayBuffer;
  readonly shardCount: number;
  readonly i32: Int32Array;
  readonly settings: Float64Array;
  /** Holds SlotMark bits for each slot. */
  readonly slotMarks: Uint8Array;
  /** Holds a SlotAccess for each slot. */
  readonly slotAccess: Uint8Array;
  /** Holds 1 at a client's position while a key that it watches has been changed. Shards write it, for CLIENT LIST alone. */
  readonly brokenWatches: Uint8Array;
  /** Holds 1 at the position of a client that has gone, as long as shards work for it. The door writes it. */
  readonly goneClients: Uint8Array;
  readonly scripts: ScriptStore;
  readonly audience: Audience;
  /**
   * A client's position holds another number than 0 while it waits for keys. Whoever ends the wait, be it a shard that serves the client or the
   * door, first puts 0 in the place of `claimOf` its run: so only one of them does, and nobody takes an element for a client
   * that has gone.
   */
  readonly claims: Int32Array;
  readonly userRules: UserRules;

  static create(shardCount: number): Control {
    const control = new Control(new SharedArrayBuffer(placesOf(shardCount).end), shardCount);
    control.settings[Setting.largeRequestBytes] = control.settings[Setting.largeReplyBytes] = Infinity;
    return control;
  }

  constructor(buffer: SharedArrayBuffer, shardCount: number) {
    const places = placesOf(shardCount);
    this.buffer = buffer;
    this.shardCount = shardCount;
    this.i32 = new Int32Array(buffer, 0, places.settings / 4);
    this.settings = new Float64Array(buffer, places.settings, settingCount);
    shareMovedTime(this.settings.subarray(Setting.timeAheadMs, Setting.timeHeldAtMs + 1));
    this.slotMarks = new Uint8Array(buffer, places.slotMarks, SLOT_COUNT);
    this.slotAccess = new Uint8Array(buffer, places.slotAccess, SLOT_COUNT);
    this.brokenWatches = new Uint8Array(buffer, places.brokenWatches, clientCount);
    this.goneClients = new Uint8Array(buffer, places.goneClients, clientCount);
    this.scripts = new ScriptStore(buffer, places.scripts);
    this.audience = new Audience(buffer, places.audience);
    this.claims = new Int32Array(buffer, places.claims, clientCount);
    this.userRules = new UserRules(buffer, places.userRules, new Uint32Array(buffer, places.restrictedUsers, clientCount));
  }

  /** Ends a client's wait for keys. Returns false if that has been done, or the client waits for something else. */
  claim(client: number, claim: number): boolean {
    return Atomics.compareExchange(this.claims, client, claim, 0) === claim;
  }

  /** Returns where a shard's hot keys are counted, in the order of `hotKeyUsers`. */
  hotKeysOf(shard: number): readonly HotKeys[] {
    const first = placesOf(this.shardCount).hotKeys + shard * hotKeyUsers.length * HotKeys.byteLength;
    return hotKeyUsers.map((_, i) => new HotKeys(this.buffer, first + i * HotKeys.byteLength));
  }

  /** Returns where a shard counts how often its keys are used. */
  keyAccessesOf(shard: number): KeyAccesses {
    return new KeyAccesses(this.buffer, placesOf(this.shardCount).keyAccesses + shard * KeyAccesses.byteLength);
  }

  isHidden(slot: number): boolean {
    return (this.slotMarks[slot]! & SlotMark.hidden) !== 0;
  }

  // The door.

  /** Wakes the door. Shards and the log thread call this after they have published something for it. */
  wakeDoor(): void {
    if (Atomics.load(this.i32, doorSleeping) === 0 || Atomics.exchange(this.i32, doorSleeping, 0) === 0) return;
    const bell = this.i32[doorBell]!;
    if (bell !== 0) return ringBell(bell);
    Atomics.add(this.i32, doorSignal, 1);
    Atomics.notify(this.i32, doorSignal);
  }

  /** Has the door woken by a bell (base/bell.ts) from now on, since it sleeps where the signal would reach it late. */
  set doorBell(bell: number) {
    Atomics.store(this.i32, doorBell, bell);
  }

  doorSleeps(sleeping: boolean): void {
    Atomics.store(this.i32, doorSleeping, sleeping ? 1 : 0);
  }

  doorSignal(): number {
    return Atomics.load(this.i32, doorSignal);
  }

  /** Resolves at the next wake-up after `seen` was read with `doorSignal`. */
  waitForDoorSignal(seen: number): Promise<unknown> | undefined {
    const outcome = Atomics.waitAsync(this.i32, doorSignal, seen);
    return outcome.async ? outcome.value : undefined;
  }

  // Shards.

  wakeShard(shard: number): void {
    const at = shardLine(shard);
    if (Atomics.load(this.i32, at + 1) === awake) return;
    Atomics.add(this.i32, at, 1);
    Atomics.notify(this.i32, at);
  }

  /**
   * Lets a shard sleep for at most `timeoutMs`, unless `hasWork` finds something once the sleep is announced. Another thread may
   * borrow the shard meanwhile. Returns whether the time has run out.
   */
  shardSleep(shard: number, timeoutMs: number, hasWork: () => boolean): boolean {
    const seen = this.#announceSleep(shard, false);
    const isOver = !hasWork() && !this.stopping && Atomics.wait(this.i32, shardLine(shard), seen, timeoutMs) === 'timed-out';
    this.#endSleep(shard);
    return isOver;
  }

  /**
   * Lets the door borrow a shard that has no thread yet. Resolves when there is work that the door leaves to one: the shard then
   * belongs to the thread that is to be started.
   */
  async untilThreadNeeded(shard: number): Promise<void> {
    const seen = this.#announceSleep(shard, false);
    await Atomics.waitAsync(this.i32, shardLine(shard), seen).value;
    this.#endSleep(shard);
  }

  /**
   * Sleeps with the record of a lease before it, for whose coordinator to borrow the shard. `hasMore`: the thread has something to
   * do besides its ring, for which it is to be woken behind the lease. `narrow` is the lease's number among narrow ones, or 0.
   * Returns whether the time has run out.
   */
  shardSleepBeforeLease(shard: number, timeoutMs: number, hasMore: boolean, narrow: number): boolean {
    const seen = this.#announceSleep(shard, hasMore);
    const isOver = !this.hasNarrowEnded(narrow) && Atomics.wait(this.i32, shardLine(shard), seen, timeoutMs) === 'timed-out';
    this.#endSleep(shard);
    return isOver;
  }

  /** Notes that a narrow lease has ended. They end in the order of their numbers, since each has a record in every ring. */
  endNarrow(narrow: number): void {
    Atomics.store(this.i32, narrowWord, narrow);
  }

  /** Whether the narrow lease of this number has ended; false for 0, which other leases have. */
  hasNarrowEnded(narrow: number): boolean {
    return narrow !== 0 && ((Atomics.load(this.i32, narrowWord) - narrow) | 0) >= 0;
  }

  /** Returns the signal that a wake-up will change. */
  #announceSleep(shard: number, hasMore: boolean): number {
    const at = shardLine(shard);
    const seen = Atomics.load(this.i32, at);
    Atomics.store(this.i32, at + 2, hasMore ? 1 : 0);
    Atomics.store(this.i32, at + 1, asleep);
    this.#noteLoan(at);
    if (this.isReserved(shard)) this.wakeDoor();
    return seen;
  }

  /** Whoever has borrowed the shard hands it to the thread that waits here, and not to the next who would borrow it. */
  #endSleep(shard: number): void {
    const at = shardLine(shard);
    while (Atomics.compareExchange(this.i32, at + 1, asleep, awake) === borrowed) {
      Atomics.store(this.i32, at + 2, 1);
      Atomics.wait(this.i32, at + 1, borrowed);
    }
  }

  /**
   * Says whether the door means to execute what is in a shard's ring. If so, a thread that has woken by itself leaves the ring alone, and
   * wakes the door when it sleeps again. A thread that does not leave it ends the reservation.
   */
  reserve(shard: number, isReserved: boolean): void {
    Atomics.store(this.i32, shardLine(shard) + 5, isReserved ? 1 : 0);
  }

  isReserved(shard: number): boolean {
    return Atomics.load(this.i32, shardLine(shard) + 5) === 1;
  }

  isAwake(shard: number): boolean {
    return Atomics.load(this.i32, shardLine(shard) + 1) === awake;
  }

  /** Makes a sleeping shard the caller's until `giveBack`: its thread does not wake before. Returns false if it is awake. */
  tryBorrow(shard: number): boolean {
    return Atomics.compareExchange(this.i32, shardLine(shard) + 1, asleep, borrowed) === asleep;
  }

  /** Ends a loan. The shard's thread sleeps on, unless there is work for it, or it wants to wake. */
  giveBack(shard: number, hasWork = false): void {
    const at = shardLine(shard);
    if (hasWork) Atomics.store(this.i32, at + 2, 1);
    this.giveBackUnused(shard);
    this.#noteLoan(at);
  }

  /** Ends a loan that has changed nothing, so that others who wait for the shard need not look again. */
  giveBackUnused(shard: number): void {
    const at = shardLine(shard);
    Atomics.store(this.i32, at + 1, asleep);
    if (Atomics.load(this.i32, at + 2) === 0 || Atomics.compareExchange(this.i32, at + 1, asleep, awake) !== asleep) return;
    Atomics.add(this.i32, at, 1);
    Atomics.notify(this.i32, at);
    Atomics.notify(this.i32, at + 1);
  }

  /** Changes whenever a shard that could not be borrowed, or not for a lease, may have got on. */
  loans(shard: number): number {
    return Atomics.load(this.i32, shardLine(shard) + 3);
  }

  /** Blocks the calling thread until `loans` is no longer `seen`, `timeoutMs` at most. */
  awaitLoan(shard: number, seen: number, timeoutMs: number): void {
    const at = shardLine(shard);
    Atomics.add(this.i32, at + 4, 1);
    Atomics.wait(this.i32, at + 3, seen, timeoutMs);
    Atomics.sub(this.i32, at + 4, 1);
  }

  #noteLoan(line: number): void {
    Atomics.add(this.i32, line + 3, 1);
    if (Atomics.load(this.i32, line + 4) !== 0) Atomics.notify(this.i32, line + 3);
  }

  get stopping(): boolean {
    return Atomics.load(this.i32, stopWord) === 1;
  }

  stop(): void {
    Atomics.store(this.i32, stopWord, 1);
    for (let shard = 0; shard < this.shardCount; shard++) {
      Atomics.add(this.i32, shardLine(shard), 1);
      Atomics.notify(this.i32, shardLine(shard));
    }
  }
}

/** The offset of each part, in bytes. */
function placesOf(shardCount: number) {
  const settings = (firstShardLine + shardCount) * lineWords * 4;
  const slotMarks = settings + settingCount * 8;
  const slotAccess = slotMarks + SLOT_COUNT;
  const brokenWatches = slotAccess + SLOT_COUNT;
  const goneClients = brokenWatches + clientCount;
  const scripts = goneClients + clientCount;
  const audience = scripts + ScriptStore.byteLength;
  const claims = audience + Audience.byteLength;
  const restrictedUsers = claims + clientCount * 4;
  const userRules = restrictedUsers + clientCount * 4;
  const hotKeys = userRules + UserRules.byteLength;
  const keyAccesses = hotKeys + shardCount * hotKeyUsers.length * HotKeys.byteLength;
  return {
    settings, slotMarks, slotAccess, brokenWatches, goneClients, scripts, audience, claims, restrictedUsers, userRules,
    hotKeys, keyAccesses, end: keyAccesses + shardCount * KeyAccesses.byteLength,
  };
}

function shardLine(shard: number): number {
  return (firstShardLine + shard) * lineWords;
}

/** Returns the claim of a client that waits for the answer to `run`. */
export function claimOf(run: number): number {
  return (run << 1) | 1;
}
