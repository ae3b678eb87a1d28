/**
 * One memory limit as a thread sees it: that of a database, or that of all data. The latter is maxmemory, or what the
 * limit of the process leaves for the data, whichever is less.
 *
 * Between commands, the holder of a shard's lock reports the shard's memory and its ways to free some. Both are in one
 * word, so no other thread sees a new value's bytes without seeing that the value could go to disk.
 *
 *   bits 0-4 Way bits    bits 5-31 the memory, in units of 128 bytes
 *
 * A report is a little above the truth, and stands while it stays so. Small writes thus seldom touch the shared line.
 */
import { ampleCandidateCount } from '../base/capacities.ts';
import { type Control, Setting, SlotMark } from '../channel/control.ts';
import { Pressure } from '../channel/process-memory.ts';
import { allDatabases, List, Rule } from '../keyspace/candidates.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { countedBytes } from '../keyspace/unlinked.ts';

/** The ways to free memory, in the order in which they are taken. */
export const Way = {
  none: 0,
  /** Free values that have been deleted. */
  unlinked: 1,
  /** Complete the lists of candidates, which may show further ways. */
  walk: 2,
  compress: 4,
  move: 8,
  evict: 16,
} as const;
export type Way = (typeof Way)[keyof typeof Way];

export const losslessWays: readonly Way[] = [Way.unlinked, Way.walk, Way.compress, Way.move];

const firstListBit = 2;
const wayBits = 5;
const unitBytes = 128;
const unitsMax = 2 ** (32 - wayBits) - 1;
/** The reports of all shards overstate the memory by at most this share of the limit, and each by at most 64 KB. */
const overstatedShare = 1 / 1024;
const overstatedUnitsMax = 512;
/** The hottest values stay uncompressed: up to these shares of the limit, and of the compressed values' memory. */
const hotShareOfLimit = 1 / 64;
const hotShareOfCompressed = 1 / 8;
/** Memory is short from this share of a limit on. */
const shortShare = 7 / 8;
/** Keys whose values are too small to be listed shrink by less than this factor. */
const unlistedRatioMax = 8;
/** Tables and collections grow in steps, which may exceed a write's reservation by this much. */
const growthStepBytes = 64 * 1024;
/** Half of the reserve of the process is about so many bytes, and this share of the room for the data. */
const [overrunBytes, overrunShare] = [16 * 2 ** 20, 1 / 64];
/** No room is made for a cold value above this share of the limit. */
const roomShareMax = 1 / 8;

export interface NodeMemory {
  readonly control: Control;
  readonly keyspaces: readonly Keyspace[];
  readonly clock: { now(): number };
}

/** Returns 2% or 1 MB, whichever is more, but at most a 32nd of a small limit. */
function marginOf(limitBytes: number): number {
  return Math.floor(Math.max(limitBytes / 50, Math.min(2 ** 20, limitBytes / 32)));
}

export function listOf(way: number): List {
  return (31 - Math.clz32(way) - firstListBit) as List;
}

/** Whether no key may be evicted: the node loads data, clients are paused, or a primary decides. */
export function keepsKeys({ control: { settings }, clock }: NodeMemory): boolean {
  if (settings[Setting.keepsAllKeys] === 1) return true;
  const evictsAsReplica = settings[Setting.isReplica] === 1 && settings[Setting.replicaEvicts] === 1;
  const untilMs = settings[evictsAsReplica ? Setting.clientsPausedUntilMs : Setting.pausedUntilMs]!;
  return untilMs !== 0 && untilMs > clock.now();
}

export class Limit {
  /** A database, or `allDatabases`. */
  readonly db: number = 0;
  /** Writes wait once memory is so far above the limit. As much again is kept for those that are queued by then. */
  readonly halfMarginBytes: number = 0;
  /** The sum of the reports at the last call of `isExceeded`. */
  usedBytes = 0;
  /** By how much the command in hand has raised the sum, less what has been freed for it. */
  grownBytes = 0;
  /** The memory that this thread's commands have taken above the ceiling, without a reservation, and not freed. */
  overdraftBytes = 0;
  /** Whether that has taken memory beyond the margin. It becomes true only between commands. */
  isOverdrawn = false;
  /** The size of the largest cold value that this thread has read and dropped, until room has been made for it. */
  wantedRoomBytes = 0;
  /** The largest share of one command in the overdraft. */
  #largestBytes = 0;
  readonly #node: NodeMemory;
  readonly #bytesMax: number = 0;
  /** Holds a lower limit that changes with the process, or 0. */
  readonly #roomBytes: Float64Array;
  readonly #reports: Int32Array;
  readonly #inheritedBytes: Float64Array;
  readonly #overstatedUnits: number = 0;
  /** The ways by lists that the settings allow. */
  readonly #listWays: number = 0;
  /** All ways that the settings allow. A thread that has yet to see them may report others. */
  readonly #allowedWays: number = 0;
  /** The ways in any report at the last call of `isExceeded`. */
  #ways = 0;

  /** `rule` has the lists that serve this limit. */
  constructor(node: NodeMemory, db: number, bytes: number, rule: number) {
    const { reports, inheritedBytes } = node.control.memory.stateOf(db);
    this.db = db;
    this.#bytesMax = bytes;
    this.#roomBytes = db === allDatabases ? node.control.memory.process.roomBytes : new Float64Array(1);
    this.halfMarginBytes = Math.floor(marginOf(bytes) / 2);
    this.#node = node;
    this.#reports = reports;
    this.#inheritedBytes = inheritedBytes;
    this.#overstatedUnits = Math.min(overstatedUnitsMax, (bytes * overstatedShare) / reports.length / unitBytes) | 0;
    this.#listWays = (rule & ~Rule.onlyVolatile) << firstListBit;
    this.#allowedWays = Way.unlinked | (this.#listWays === 0 ? 0 : Way.walk) | this.#listWays;
  }

  get bytes(): number {
    return Math.min(this.#bytesMax, this.#roomBytes[0]! || Infinity);
  }

  /** The memory beyond which workers compress values, however recently they were used. */
  get shortBytes(): number {
    return Math.floor(this.bytes * shortShare);
  }

  /** Returns the memory in use now, which the reports may not have yet. */
  liveBytes(): number {
    const { keyspaces } = this.#node;
    let bytes = 0;
    for (let i = 0; i < keyspaces.length; i++) bytes += this.bytesIn(keyspaces[i]!);
    return bytes;
  }

  /** The memory beyond which writers wait. Under a lowered limit it follows the memory in use downwards. */
  get ceilingBytes(): number {
    return Math.max(this.bytes, this.#inheritedBytes[0]!) + this.halfMarginBytes;
  }

  bytesIn(keyspace: Keyspace): number {
    return this.db === allDatabases ? countedBytes(keyspace.arena) : keyspace.accounts.usedBytes(this.db);
  }

  /** Reports a shard whose lock this thread holds. */
  report(keyspace: Keyspace): void {
    const former = this.#reports[keyspace.shard]!;
    const report = this.#reportOf(keyspace, former, keyspace.candidates.isIncomplete);
    if (report === former) return;
    this.#reports[keyspace.shard] = report;
    this.grownBytes = Math.max(0, this.grownBytes + ((report >>> wayBits) - (former >>> wayBits)) * unitBytes);
  }

  /** Whether the report of a locked shard has all of its memory. */
  covers(keyspace: Keyspace): boolean {
    return this.#reportedBytes(keyspace) >= this.bytesIn(keyspace);
  }

  /** Reports all shards for new settings, without their locks. A holder's report that comes between prevails. */
  reportAll(rules: Uint8Array): void {
    for (const keyspace of this.#node.keyspaces) {
      const { shard, candidates } = keyspace;
      const former = Atomics.load(this.#reports, shard);
      const report = this.#reportOf(keyspace, former, candidates.isIncomplete || candidates.differsFrom(rules));
      Atomics.compareExchange(this.#reports, shard, former, report);
    }
    this.inherit();
  }

  /** Accepts the memory in use as the base of the margin, so that writers need not wait until all excess is freed. */
  inherit(): void {
    this.#inheritedBytes[0] = this.isExceeded() ? this.usedBytes : 0;
  }

  /** Reads the reports, for `usedBytes` and `nextWay`. */
  isExceeded(): boolean {
    const reports = this.#reports;
    let units = 0;
    let ways = 0;
    for (let shard = 0; shard < reports.length; shard++) {
      const report = reports[shard]!;
      units += report >>> wayBits;
      ways |= report;
    }
    this.#ways = ways & this.#allowedWays;
    this.usedBytes = units * unitBytes;
    if (this.usedBytes < this.#inheritedBytes[0]!) this.#inheritedBytes[0] = this.usedBytes;
    if (this.overdraftBytes > 0) {
      this.isOverdrawn &&= this.#isBeyondMargin();
      if (this.usedBytes <= this.ceilingBytes) this.setOverdraft(0);
    }
    return this.usedBytes > this.bytes;
  }

  /** Whether the command in hand has to free memory: it has taken some above the ceiling, or wants room. */
  isOwedMemory(): boolean {
    return this.wantedRoomBytes > 0 || (this.grownBytes > 0 && this.isExceeded() && this.usedBytes > this.ceilingBytes);
  }

  /** Whether memory is short, and a worker can gain some without the disk and without evicting. */
  wantsCompression(): boolean {
    this.isExceeded();
    return this.usedBytes > this.shortBytes && this.nextWay() === Way.compress;
  }

  /** Whether memory is within half of the margin. An inherited ceiling, which rises on a replica, does not count. */
  hasRoomForRead(): boolean {
    return this.liveBytes() <= this.bytes + this.halfMarginBytes;
  }

  wantRoom(bytes: number): void {
    if (bytes <= this.bytes * roomShareMax) this.wantedRoomBytes = Math.max(this.wantedRoomBytes, bytes);
  }

  /** Has to be called after a command. One command of any size counts as in execution, and has no other refused. */
  setOverdraft(bytes: number): void {
    this.#largestBytes = Math.min(bytes, Math.max(this.#largestBytes, bytes - this.overdraftBytes));
    this.overdraftBytes = bytes;
    const toleratedBytes = this.#largestBytes + growthStepBytes + this.bytes * overstatedShare;
    this.isOverdrawn = bytes > toleratedBytes && this.#isBeyondMargin();
  }

  /** Whether a shard refuses commands that need memory. */
  refusesWrites(heedsOverdraft: boolean): boolean {
    return this.isFull() || (this.isOverdrawn && heedsOverdraft);
  }

  /** Whether a shard also refuses writes that only need memory to bring a cold value back. */
  refusesColdValues(): boolean {
    return this.isExceeded() && this.#isBeyondMargin() && this.isFull();
  }

  /** Whether the exact sum is above the limit, and nothing can be freed. */
  isFull(): boolean {
    if (!this.isExceeded() || this.#canMakeRoom() || keepsKeys(this.#node)) return false;
    return this.liveBytes() > this.bytes && !this.awaitsTrimming();
  }

  /** Whether the data has taken half of the process's reserve. Only commands that could not be refused go that far. */
  isBeyondProcess(): boolean {
    const roomBytes = this.#roomBytes[0]!;
    return roomBytes > 0 && this.isFull() && this.usedBytes > roomBytes * (1 + overrunShare) + overrunBytes;
  }

  /**
   * Whether writes wait until the process has given memory back, which no eviction would hasten. A full server refuses
   * them at once instead, until half of the reserve is used: it cannot refuse a script that begins with a pop.
   */
  awaitsProcess(): boolean {
    const { process } = this.#node.control.memory;
    if (process.pressure < Pressure.waiting || this.db !== allDatabases) return false;
    return !this.isFull() || process.exceeds('criticalBytes');
  }

  /** Whether writes have to wait: memory is above the ceiling and can be freed, or it is not known yet whether it can. */
  delaysWrites(): boolean {
    if (this.awaitsProcess()) return true;
    const way = this.isExceeded() ? this.nextWay() : Way.none;
    if (way === Way.walk) return !this.canAwaitWalk();
    // After a limit is lowered, writes go on only if compressing the listed values may be enough.
    if (this.#isOnlyCompressionLeft(way) && this.#unlistedBytes() > this.bytes + this.halfMarginBytes) {
      return this.#canMakeRoom();
    }
    return this.usedBytes > this.ceilingBytes && (way !== Way.none || this.awaitsTrimming());
  }

  /** Whether keys that the policy would evict are about to be deleted, since their slot has gone to another node. */
  awaitsTrimming(): boolean {
    const { control, keyspaces } = this.#node;
    for (const { candidates } of keyspaces) {
      if (candidates.asideSlot >= 0 && (control.slotMarks[candidates.asideSlot]! & SlotMark.trimmed) !== 0) return true;
    }
    return false;
  }

  /** Whether writes may go on while workers complete the lists: there is room below the ceiling, and a key to evict. */
  canAwaitWalk(): boolean {
    if (this.db !== allDatabases || this.usedBytes > this.ceilingBytes || this.nextWay() !== Way.walk) return false;
    const { control, keyspaces } = this.#node;
    for (const { candidates } of keyspaces) {
      if (candidates.generation === control.memory.generation && candidates.hasVictims) return true;
    }
    return false;
  }

  /** Returns the first way that any shard has. */
  nextWay(): Way {
    let ways = this.#ways;
    if ((ways & Way.evict) !== 0 && keepsKeys(this.#node)) ways -= Way.evict;
    if ((ways & Way.move) !== 0 && !this.#diskHasRoom()) ways -= Way.move;
    const mayKeepHot = (ways & Way.compress) !== 0 && (ways >= Way.move || this.usedBytes <= this.bytes);
    if (mayKeepHot && !this.needsSweep() && this.areOnlyHotValuesLeft()) ways -= Way.compress;
    if ((ways & Way.walk) !== 0 && ways >= Way.compress && this.#isFirstListAmple()) ways -= Way.walk;
    return (ways & -ways) as Way;
  }

  offers({ shard, cold }: Keyspace, way: Way): boolean {
    return (this.#reports[shard]! & way) !== 0 && (way !== Way.move || cold!.takesMore(this.#node.clock.now()));
  }

  mayEvict(): boolean {
    return (this.#ways & Way.evict) !== 0 && !keepsKeys(this.#node);
  }

  /** Whether any shard may gain by its keys that are too small for the list of candidates. */
  needsSweep(): boolean {
    const { keyspaces } = this.#node;
    for (let i = 0; i < keyspaces.length; i++) {
      if (keyspaces[i]!.candidates.needsSweep && this.offers(keyspaces[i]!, Way.compress)) return true;
    }
    return false;
  }

  /** If a full cache compressed its last value, each write would cost a decompression and a compression. */
  areOnlyHotValuesLeft(): boolean {
    const { keyspaces } = this.#node;
    const plainBytes = this.plainBytes();
    if (plainBytes === 0 || plainBytes >= this.bytes * hotShareOfLimit) return plainBytes === 0;
    let compressedBytes = 0;
    for (let i = 0; i < keyspaces.length; i++) compressedBytes += keyspaces[i]!.compressed.figure('bytes');
    return plainBytes < compressedBytes * hotShareOfCompressed;
  }

  /** Returns the memory of the values that are listed for compression. */
  plainBytes(): number {
    const { keyspaces } = this.#node;
    let bytes = 0;
    for (let i = 0; i < keyspaces.length; i++) bytes += keyspaces[i]!.candidates.bytes(this.db, List.compress);
    return bytes;
  }

  #unlistedBytes(): number {
    return this.usedBytes - this.plainBytes();
  }

  #isOnlyCompressionLeft(way: Way): boolean {
    return way === Way.compress && this.#ways < Way.move;
  }

  /** Whether any way is open. Compression does not count if the limit is out of its reach. */
  #canMakeRoom(): boolean {
    const way = this.nextWay();
    if (this.#isOnlyCompressionLeft(way)) return this.#unlistedBytes() < this.bytes * unlistedRatioMax;
    return way !== Way.none;
  }

  #reportedBytes({ shard }: Keyspace): number {
    return (this.#reports[shard]! >>> wayBits) * unitBytes;
  }

  #isBeyondMargin(): boolean {
    return this.usedBytes > this.ceilingBytes + this.halfMarginBytes;
  }

  /** The shards share maxmemory-cold, so it is full once a value of any shard does not fit. */
  #diskHasRoom(): boolean {
    let isOffered = false;
    for (const keyspace of this.#node.keyspaces) {
      if ((this.#reports[keyspace.shard]! & Way.move) === 0) continue;
      if (keyspace.cold!.isFull) return false;
      isOffered ||= this.offers(keyspace, Way.move);
    }
    return isOffered;
  }

  #isFirstListAmple(): boolean {
    const list = listOf(this.#listWays & -this.#listWays);
    let count = 0;
    for (const { candidates } of this.#node.keyspaces) count += candidates.count(this.db, list);
    return count >= ampleCandidateCount;
  }

  #reportOf(keyspace: Keyspace, former: number, isIncomplete: boolean): number {
    const { db } = this;
    const { candidates, unlinked } = keyspace;
    let ways = candidates.count(db, List.compress) > 0 || candidates.needsSweep ? Way.compress : 0;
    if (candidates.count(db, List.move) > 0) ways |= Way.move;
    if (candidates.count(db, List.evict) > 0) ways |= Way.evict;
    ways &= this.#listWays;
    if (isIncomplete && this.#listWays !== 0) ways |= Way.walk;
    if (db === allDatabases ? unlinked.hasAny : unlinked.hasAnyOf(db)) ways |= Way.unlinked;

    const units = Math.ceil(this.bytesIn(keyspace) / unitBytes);
    const overstated = (former >>> wayBits) - units;
    const stands = overstated >= 0 && overstated <= this.#overstatedUnits;
    return (Math.min(unitsMax, units + (stands ? overstated : this.#overstatedUnits >> 1)) << wayBits) | ways;
  }
}
