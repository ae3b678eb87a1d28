/**
 * The node's shared control block: what doors and workers know of each other, and the settings that shards read.
 *
 *   int32 words, each group on its own cache line (16 words):
 *     line 0            node: [0] 1 = workers must stop, [1] the number of doors
 *     line 1 + d        door d: [0] signal, [1] DoorState, [2] the bell that wakes it instead of the signal, or 0,
 *                       [4] to [7] a bit for each shard that has written into its reply ring
 *   then the parts that the constructor names
 *
 * Sleeping is announced before the last look at the work, and work is published before the look at
 * the announcement, so no wake-up is lost and an awake thread is never notified.
 */
import { ringBell } from '../base/bell.ts';
import { allowanceBytes, clientCountMax, userLinesBytes } from '../base/capacities.ts';
import { shareMovedTime } from '../base/clock.ts';
import { SLOT_COUNT } from '../base/crc16.ts';
import { type EvictionPolicy, evictionPolicies } from '../base/eviction-policy.ts';
import { Audience } from './audience.ts';
import { AuditQueue } from './audit-queue.ts';
import { BackgroundBudget } from './background-budget.ts';
import { DatabaseLimits } from './database-limits.ts';
import { DefinitionStore } from './definition-store.ts';
import { DoorFigures } from './door-figures.ts';
import { HotKeys, hotKeyUsers } from './hot-keys.ts';
import { ImportGuards } from './import-guards.ts';
import { KeyAccesses } from './key-accesses.ts';
import { Layout } from './layout.ts';
import { LeftoverSlots } from './leftover-slots.ts';
import { readAfterAtomic } from './memory-order.ts';
import { MemoryReports } from './memory-reports.ts';
import { ReportQueue } from './report-queue.ts';
import { RollCalls } from './roll-calls.ts';
import { Rounds } from './rounds.ts';
import { UnsavedSlots } from './unsaved-slots.ts';
import { ScriptStore } from './script-store.ts';
import { Sequence } from './sequence.ts';
import { ShardLocks } from './shard-locks.ts';
import { SharedValue } from './shared-value.ts';
import { TrackedKeys } from './tracked-keys.ts';
import { WaitingMoves } from './waiting-moves.ts';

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
  /** The number that is added to a place in the sequence to make a transaction id which no earlier run of the node has used. */
  transactionBase: 5,
  /** 1 if latency-tracking is on. */
  latencyTracking: 6,
  /** The value of latency-monitor-threshold in milliseconds. With 0 the monitor is off. */
  latencyThresholdMs: 7,
  /** The value of maxmemory-cold in bytes. */
  coldBytes: 12,
  /** 1 while nothing is evicted or refused for want of memory, since the node takes in data. Values go to disk all the same. */
  keepsAllKeys: 13,
  /** 1 with `replica-ignore-maxmemory no`. */
  replicaEvicts: 15,
  /** 1 after DEBUG SET-ALL-COLD 1: all values are compressed, or go to disk, before each command. */
  allCold: 14,
  /** The value of DEBUG PAUSE-WALKS: snapshots and change feeds do not walk on shards below this index. */
  pausedWalks: 55,
  /** The values of value-compression, value-compression-idle and value-compression-dictionary. */
  valueCompression: 16,
  compressionIdleSeconds: 17,
  compressionDictionary: 18,
  /** 1 with cold-directory, and once value-compression has been on. Until then no command has to ask its shard for cold values. */
  mayHaveCold: 19,
  /** 1 if cluster-enabled is on. */
  clusterEnabled: 9,
  /** The value of hll-sparse-max-bytes, up to which HyperLogLogs stay sparse. */
  hllSparseMaxBytes: 20,
  /** 1 while some slot is hidden. */
  hasHiddenSlots: 21,
  /** The number of deletions of slots that are under way (`droppedSlots`). */
  slotDrops: 63,
  /** The number of times that databases were emptied. */
  flushes: 22,
  /** 1 if lazyfree-lazy-user-flush is on. */
  lazyUserFlush: 23,
  /** The SlotMetric bits of what is counted slot by slot. */
  slotMetrics: 24,
  /** Who wants hot keys counted, as bits of HotKeyUser. */
  hotKeys: 27,
  /** Whether the transaction that the door goes on with after its first record may go on: a GoesOn. */
  transactionGoesOn: 25,
  /** The events of keys that shards tell of, as bits of effects/key-events.ts. */
  eventClasses: 35,
  /**
   * The reason why clients may not write, as the place of the answer in writeRefusals (protocol/replication-errors.ts); 0 if they
   * may.
   */
  clientWriteRefusal: 36,
  /** 1 while clients may not write, since the last snapshot has failed (stop-writes-on-bgsave-error). */
  snapshotStopsWrites: 41,
  /** 1 while clients are not to be given data, since it may be old. */
  isStale: 44,
  /** 1 while the node is a replica. */
  isReplica: 45,
  /** Clients are paused until then, in milliseconds since 1970, and nothing is removed meanwhile because its time is over. */
  pausedUntilMs: 28,
  /** The same without the endless pause of a node that follows a primary. */
  clientsPausedUntilMs: 59,
  /** 1 while the node follows a primary, whose keys go when the primary says so. */
  followsPrimary: 40,
  /** The place of maxmemory-policy in evictionPolicies. */
  evictionPolicy: 29,
  /** The values of maxmemory-samples and maxmemory-eviction-tenacity. */
  evictionSamples: 30,
  evictionTenacity: 31,
  /** 1 while there is an audit log. */
  audits: 61,
  /** The values of lfu-log-factor and lfu-decay-time. */
  lfuLogFactor: 32,
  lfuDecayMinutes: 33,
  /** 1 once a value may name a key of another slot (`linkedKeys` in commands/table/row-facts.ts). Any thread may set it, and none clears it. */
  linksCrossSlots: 47,
  /** The value of activedefrag as 0 or 1, and those of the directives that begin with active-defrag. */
  defrag: 48,
  defragIgnoredBytes: 49,
  defragThresholdLower: 50,
  defragThresholdUpper: 51,
  defragPercentMin: 52,
  defragPercentMax: 53,
  defragStepUs: 54,
  /** The first of the limits of compact values, which follow in the order of keyspace/value-limits.ts. */
  valueLimits: 64,
  /** The first of the families' directives, which follow in the order of families/list.ts. */
  familyDirectives: 80,
  /** 1 if the node persists its data, so that indexes keep files that speed up the next start. */
  indexesKeepFiles: 46,
  /** The value of DEBUG QUICKLIST-PACKED-THRESHOLD in bytes; 0 for none. */
  listPlainBytes: 26,
  /** The value of busy-reply-threshold in milliseconds. With 0 clients are never told that a script takes long. */
  busyReplyThresholdMs: 34,
  /** The value of scripts-stay-in-slot, as 0 or 1. */
  scriptsStayInSlot: 43,
  /** The three numbers that all clocks share (base/clock.ts). */
  clock: 56,
  /** 1 if a transaction that has the door to itself has made a key ready for which a client waits. */
  hasUnservedWaiters: 39,
  /** 1 + the node's config epoch while no key has moved through its open slots; else 0 (key-migrations.ts). */
  openSlotsAreUnused: 42,
  /** 1 while a transaction has the door to itself. Clients that wait for its keys are served when it is over. */
  loneTransaction: 37,
  /** The time by which the cluster bus has to have ticked again; 0 outside a cluster. Doors take up no command after it. */
  tickDueMs: 38,
} as const;

/** What can be counted slot by slot. */
export const SlotMetric = {
  cpu: 1,
  /** Bytes that clients send, and that they are sent. */
  net: 2,
} as const;

/** What is going on with a slot. The main thread changes it without a lock, so it may change during a command. */
export const SlotMark = {
  /** The slot's keys are not there for clients and do not expire: they are coming from or have gone to another node. */
  hidden: 1,
  /** The slot moves to another node, which is being sent its keys. */
  leaving: 2,
  /** The slot is hidden since it has gone to another node, and its keys are being deleted. */
  trimmed: 4,
} as const;

/** Why this node or its primary needs the keys of a slot. The main thread writes it, in a cluster. */
export const SlotClaim = { none: 0, owned: 1, imported: 2 } as const;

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
const stopWord = 0;
const doorCountWord = 1;
const doorSignal = 0;
const doorState = 1;
const doorBell = 2;
const doorReplies = 4;
const DoorState = {
  awake: 0,
  asleep: 1,
  /** Something has come for the door since it last looked. */
  notified: 2,
} as const;
export const settingCount = 112;
const textsBytes = 128 * 1024;

export class Control {
  readonly buffer: SharedArrayBuffer;
  readonly shardCount: number;
  readonly doorCount: number;
  readonly locks: ShardLocks;
  readonly sequence: Sequence;
  readonly rounds: Rounds;
  readonly unsavedSlots: readonly UnsavedSlots[];
  readonly rollCalls: RollCalls;
  readonly memory: MemoryReports;
  readonly databaseLimits: DatabaseLimits;
  readonly importGuards: ImportGuards;
  readonly backgroundBudget: BackgroundBudget;
  /** These hold for each shard the uptime at which active expiry last left nothing due, and that of its next sample for INFO. */
  readonly expiryDoneMs: Float64Array;
  readonly expirySampleDueMs: Float64Array;
  readonly i32: Int32Array;
  readonly settings: Float64Array;
  /** The settings that are texts, by name. The main thread alone writes them. */
  readonly texts: SharedValue<Readonly<Record<string, string>>>;
  /** Holds SlotMark bits for each slot. */
  readonly slotMarks: Uint8Array;
  /** See keyspace/key-digests.ts. */
  readonly keyDigests: Float64Array;
  /** Holds 1 for each slot whose keys are only left over from a migration of this node's present or former primary. */
  readonly leftoverSlots: Uint8Array;
  /** Holds 1 for each slot whose keys its shard is to delete (shard/slot-drop.ts). */
  readonly droppedSlots: Uint8Array;
  /** Holds 1 for each slot to which no waiting client may write, since it is locked (door/key-locks.ts). */
  readonly lockedSlots: Uint8Array;
  /** Holds a SlotClaim for each slot. */
  readonly slotClaims: Uint8Array;
  /** Holds a SlotAccess for each slot. */
  readonly slotAccess: Uint8Array;
  /** Holds 1 at a client's position while a key that it watches has been changed. Shards write it, for CLIENT LIST alone. */
  readonly brokenWatches: Uint8Array;
  /** Holds 1 at the position of a client that has gone, as long as shards work for it. The door writes it. */
  readonly goneClients: Uint8Array;
  /** Holds at the position of a client that may be blocked the door that waits for its answer. */
  readonly doorOfClient: Uint8Array;
  readonly scripts: ScriptStore;
  readonly definitions: DefinitionStore;
  readonly audience: Audience;
  /**
   * A client's position holds another number than 0 while it waits for keys. Whoever ends the wait, be it a shard that serves the client or the
   * door, first puts 0 in the place of `claimOf` its run: so only one of them does, and nobody takes an element for a client
   * that has gone.
   */
  readonly claims: Int32Array;
  readonly waitingMoves: WaitingMoves;
  readonly leftoverWrites: LeftoverSlots;
  /** Holds at a client's position the nanoseconds that it took to serve it, after it had waited for keys. */
  readonly servingNs: Int32Array;
  /** Holds at a client's position the number of values that are being read from disk for it (door/prefetch.ts). */
  readonly pendingReads: Int32Array;
  /** Its one word counts the executions of FLUSHALL. */
  readonly flushAllCount: Int32Array;
  readonly trackedKeys: TrackedKeys;
  readonly figures: DoorFigures;
  /** The memory of door/allowances.ts. */
  readonly allowances: Int32Array;
  /** Holds at a client's position the number of its user; 0 if that may do everything. The door writes it before the client's script is sent. */
  readonly userOfClient: Int32Array;
  /** The rules of the other users, for scripts: each user's number, a space, and its line as in an ACL file. */
  readonly userLines: SharedValue<readonly string[]>;
  readonly audit: AuditQueue;
  readonly reports: ReportQueue;
  /** These return where a shard's hot keys are counted, in the order of `hotKeyUsers`, and how often its keys are used. */
  readonly hotKeysOf: (shard: number) => readonly HotKeys[];
  readonly keyAccessesOf: (shard: number) => KeyAccesses;
  /** A bit for each door that waits for a horizon, for the AOF or for replicas. */
  readonly #gated: Int32Array;

  static create(shardCount: number, doorCount = 1): Control {
    const buffer = new SharedArrayBuffer(Layout.bytesOf((layout) => new Control(layout, shardCount, doorCount)));
    new Int32Array(buffer)[doorCountWord] = doorCount;
    const control = Control.attach(buffer, shardCount);
    control.sequence.format();
    control.settings[Setting.largeRequestBytes] = control.settings[Setting.largeReplyBytes] = Infinity;
    return control;
  }

  static attach(buffer: SharedArrayBuffer, shardCount: number): Control {
    const control = new Control(new Layout(buffer), shardCount, new Int32Array(buffer)[doorCountWord]!);
    shareMovedTime(control.settings.subarray(Setting.clock, Setting.clock + 3));
    return control;
  }

  private constructor(layout: Layout, shardCount: number, doorCount: number) {
    this.buffer = layout.buffer!;
    this.shardCount = shardCount;
    this.doorCount = doorCount;
    this.i32 = layout.words(doorLine(doorCount));
    this.#gated = layout.words(Math.ceil(doorCount / 32));
    this.locks = new ShardLocks(layout, shardCount, (shard) => !this.sequence.isEmpty(shard));
    this.sequence = new Sequence(layout, shardCount, doorCount);
    this.rounds = new Rounds(layout, shardCount);
    this.unsavedSlots = UnsavedSlots.ofShards(layout, shardCount);
    this.rollCalls = new RollCalls(layout, doorCount);
    this.memory = new MemoryReports(layout, shardCount);
    this.databaseLimits = new DatabaseLimits(layout);
    this.backgroundBudget = new BackgroundBudget(layout);
    this.expiryDoneMs = layout.floats(shardCount);
    this.expirySampleDueMs = layout.floats(shardCount);
    this.settings = layout.floats(settingCount);
    this.keyDigests = layout.floats(2 * SLOT_COUNT + shardCount);
    this.slotMarks = layout.bytes(SLOT_COUNT);
    this.leftoverSlots = layout.bytes(SLOT_COUNT);
    this.droppedSlots = layout.bytes(SLOT_COUNT);
    this.lockedSlots = layout.bytes(SLOT_COUNT);
    this.slotClaims = layout.bytes(SLOT_COUNT);
    this.slotAccess = layout.bytes(SLOT_COUNT);
    this.brokenWatches = layout.bytes(clientCountMax);
    this.goneClients = layout.bytes(clientCountMax);
    this.doorOfClient = layout.bytes(clientCountMax);
    this.scripts = new ScriptStore(layout);
    this.definitions = new DefinitionStore(layout);
    this.texts = new SharedValue(layout, textsBytes, {});
    this.audience = new Audience(layout);
    this.claims = layout.words(clientCountMax);
    this.waitingMoves = new WaitingMoves(layout, shardCount);
    this.leftoverWrites = new LeftoverSlots(layout);
    this.flushAllCount = layout.words(1);
    this.servingNs = layout.words(clientCountMax);
    this.pendingReads = layout.words(clientCountMax);
    this.trackedKeys = new TrackedKeys(layout, doorCount, clientCountMax);
    this.figures = new DoorFigures(layout, doorCount);
    this.allowances = layout.words(allowanceBytes / 4);
    this.userOfClient = layout.words(clientCountMax);
    this.userLines = new SharedValue<readonly string[]>(layout, userLinesBytes, []);
    this.audit = new AuditQueue(layout);
    this.reports = new ReportQueue(layout);
    this.importGuards = new ImportGuards(layout);
    this.hotKeysOf = layout.each(shardCount, (ofShard) => hotKeyUsers.map(() => new HotKeys(ofShard)));
    this.keyAccessesOf = layout.each(shardCount, (ofShard) => new KeyAccesses(ofShard));
  }

  /** Lets shards serve a door's client, whose command in run `run` may block it. */
  expectWait(client: number, door: number, run: number): void {
    this.doorOfClient[client] = door;
    Atomics.store(this.claims, client, claimOf(run));
  }

  /** Ends a client's wait for keys. Returns false if that has been done, or the client waits for something else. */
  claim(client: number, claim: number): boolean {
    return Atomics.compareExchange(this.claims, client, claim, 0) === claim;
  }

  /** Returns a database's own policy of eviction, or else maxmemory-policy. */
  policyOf(db: number): EvictionPolicy {
    return this.databaseLimits.policy(db) ?? evictionPolicies[this.settings[Setting.evictionPolicy]!]!;
  }

  /** Whether the access clocks of a database's keys count uses (keyspace/access-clock.ts). */
  countsUses(db: number): boolean {
    return this.policyOf(db).order === 'lfu';
  }

  isHidden(slot: number): boolean {
    return (this.slotMarks[slot]! & SlotMark.hidden) !== 0;
  }

  // Doors.

  /** Wakes a door, which is the main thread's unless another is named. Whoever has published something for it calls this. */
  wakeDoor(door = 0): void {
    const line = doorLine(door);
    if (Atomics.load(this.i32, line + doorState) === DoorState.notified) return;
    if (Atomics.exchange(this.i32, line + doorState, DoorState.notified) !== DoorState.asleep) return;
    const bell = this.i32[line + doorBell]!;
    if (bell !== 0) return ringBell(bell);
    Atomics.add(this.i32, line + doorSignal, 1);
    Atomics.notify(this.i32, line + doorSignal);
  }

  /** Does as `wakeDoor` does if the door is awake, which takes no system call. Returns false if it sleeps. */
  notifyIfAwake(door: number): boolean {
    const { awake, notified, asleep } = DoorState;
    return Atomics.compareExchange(this.i32, doorLine(door) + doorState, awake, notified) !== asleep;
  }

  /** Tells a door that a shard has published records in its reply ring. So the door need not look into the other rings. */
  noteReplies(door: number, shard: number): void {
    Atomics.or(this.i32, doorLine(door) + doorReplies + (shard >> 5), 1 << shard);
  }

  /** It finds all that was noted before the door's last atomic operation, as `takeReplies` does. */
  hasReplies(door: number): boolean {
    for (let first = 0; first < this.shardCount; first += 32) {
      if (readAfterAtomic(this.i32, doorLine(door) + doorReplies + (first >> 5)) !== 0) return true;
    }
    return false;
  }

  /** Returns a bit for each of the 32 shards from `first` on that has been noted since the last call. */
  takeReplies(door: number, first: number): number {
    const word = doorLine(door) + doorReplies + (first >> 5);
    return readAfterAtomic(this.i32, word) === 0 ? 0 : Atomics.exchange(this.i32, word, 0);
  }

  wakeDoors(): void {
    for (let door = 0; door < this.doorCount; door++) this.wakeDoor(door);
  }

  /** Has a door woken by a bell (base/bell.ts) from now on, since it sleeps where the signal would reach it late. */
  setDoorBell(door: number, bell: number): void {
    Atomics.store(this.i32, doorLine(door) + doorBell, bell);
  }

  /** Says that a door is about to look at everything that it may be woken for. */
  doorLooks(door: number): void {
    Atomics.store(this.i32, doorLine(door) + doorState, DoorState.awake);
  }

  /** Says that a door has a turn before it, so that it need not be woken. */
  doorPlans(door: number): void {
    Atomics.store(this.i32, doorLine(door) + doorState, DoorState.notified);
  }

  /** Says that a door sleeps. Returns false instead if something has come since it looked. */
  doorSleeps(door: number): boolean {
    return Atomics.compareExchange(this.i32, doorLine(door) + doorState, DoorState.awake, DoorState.asleep) !== DoorState.notified;
  }

  /** Says whether a door has replies or messages that wait for a horizon or for the AOF. It has to look once more behind saying so. */
  setGated(door: number, isGated: boolean): void {
    const wasGated = (this.#gated[door >> 5]! & (1 << door)) !== 0;
    if (wasGated !== isGated) Atomics.xor(this.#gated, door >> 5, 1 << door);
  }

  /** Returns the first gated door from `from` on, or -1. The caller has published its progress atomically before. */
  nextGated(from: number): number {
    for (let door = from; door < this.doorCount; door = (door | 31) + 1) {
      const bits = readAfterAtomic(this.#gated, door >> 5) >> door;
      if (bits !== 0) return door + 31 - Math.clz32(bits & -bits);
    }
    return -1;
  }

  wakeGatedDoors(): void {
    for (let door = this.nextGated(0); door >= 0; door = this.nextGated(door + 1)) this.wakeDoor(door);
  }

  /** Resolves at the door's next wake-up; undefined if one has just come. */
  nextWakeUp(door: number): Promise<unknown> | undefined {
    const signal = doorLine(door) + doorSignal;
    const outcome = Atomics.waitAsync(this.i32, signal, Atomics.load(this.i32, signal));
    return outcome.async ? outcome.value : undefined;
  }

  // Workers.

  wakeShard(shard: number): void {
    this.locks.owners.call(shard);
  }

  get stopping(): boolean {
    return Atomics.load(this.i32, stopWord) === 1;
  }

  stop(): void {
    Atomics.store(this.i32, stopWord, 1);
    for (let shard = 0; shard < this.shardCount; shard++) this.wakeShard(shard);
  }
}

function doorLine(door: number): number {
  return (1 + door) * lineWords;
}

/** Stands in the place of a claim once its client has been served, and waits in no shard any more. */
export const releasedClaim = 2;

/** Returns the claim of a client that waits for the answer to `run`. */
export function claimOf(run: number): number {
  return (run << 1) | 1;
}

/** Outside a cluster, only a group replicates synchronously. */
export function isGroupMember({ rounds, settings }: Control): boolean {
  return rounds.isOn && settings[Setting.clusterEnabled] !== 1;
}
