/**
 * Keeps the resident size below the limit of the container, the host or `maxmemory-process`
 * (docs/internals/eviction.md). It only measures, and tells the mechanisms that free memory how much there is.
 *
 *   ──── data and all else ────┬──────────── the reserve ────────────┬
 *                             goal        writes wait   clients     limit
 *                                                       are closed
 *
 * The data gets a part of the limit (data-room.ts), which acts as a maxmemory (eviction/limit.ts).
 * Free pages, gaps that compaction can close, and garbage cost no keys: writes wait for them instead.
 */
import { effectBytesMin, effectLogBytes } from '../base/capacities.ts';
import { availableMemoryBytes, processLimitBytes, readText } from '../base/host-limits.ts';
import { trimAllocator } from '../base/large-garbage.ts';
import { formatBytesHuman } from '../base/memory-size.ts';
import { memoryReturn, processResidentBytes, residentFileBytes } from '../base/system-memory.ts';
import { Setting } from '../channel/control.ts';
import { Figure } from '../channel/door-figures.ts';
import { commandBytesMin, Pressure, type ProcessMemory } from '../channel/process-memory.ts';
import { applyLimits } from '../eviction/limits.ts';
import { allDatabases } from '../keyspace/candidates.ts';
import { freeableBytesOf } from '../keyspace/freeable.ts';
import { countedBytes } from '../keyspace/unlinked.ts';
import { compactableBytes, tightIgnoredBytes, tightPercent } from '../shard/compaction.ts';
import { DataRoom, heldFactor } from './data-room.ts';
import type { ClientEviction } from './doors/client-eviction.ts';
import { closedBytesMin } from './doors/client-limits.ts';
import type { Host } from './host.ts';
import {
  busyBytesMin,
  dataFactor,
  reserveBytesMin,
  reserveOf,
  reserveShare,
  snapshotBytesWithin,
  threadBytes,
  waitingShare,
} from './process-budget.ts';
import { hasSnapshotThread } from './threads/start-thread.ts';

const mib = 2 ** 20;
/** The shares of the reserve at which clients are closed, and a command or a full sync fails. */
const [closingShare, exhaustedShare] = [1 / 2, 7 / 8];
/** Commands check the limit from half of it on, or once it is closer than this. The largest string fits. */
const checkedBytesMin = 768 * mib;
/** Keys are evicted for clients' buffers up to this share of the limit, and for the effect logs as much. */
const buffersShare = 1 / 16;
/** Further threads leave the data its room up to this size, however little there is yet. */
const expectedDataBytesMax = 256 * mib;
/** Clients may hold this share of the reserve in any case. */
const clientsShareMin = 1 / 4;
/** No look comes later than it takes to reach the goal at this rate. */
const bytesPerMs = 2 * mib;
const [periodMsMin, periodMsMax] = [10, 1000];
/** The allocator returns its free pages at most this often. */
const trimmingMs = 100;
/** Unless writes wait, or garbage exceeds this share of the reserve above the goal, it is collected no more often. */
const [garbageShareMax, givingBackMs] = [1 / 2, 30_000];
/**
 * A collection waits for so many times the duration of the last, until this share of the reserve is used. It takes up
 * to a quarter of the reserve itself.
 */
const [givingBackPauseFactor, urgentShare] = [3, 3 / 8];
/** Below this limit of a container Node's own file does not count, which the system can page out. */
const smallLimitBytes = 256 * mib;
/** About this much of that file is resident. Pages that the server has unmapped come back with the next load. */
const usualFileBytes = 28 * mib;
const warningMs = 60_000;
/** What the host or the container has left is read this often while the limit is far away, and when it is near. */
const [farHostMs, nearHostMs] = [500, 100];
/** Small clients have so long to finish their commands, while doors read no others (doors/read-pause.ts). */
const finishingMs = 250;
/** A client that holds less is idle, or nearly so, and is never closed. */
const idleClientBytes = 4096;

export interface ProcessLimitParts {
  readonly host: Pick<Host, 'clock' | 'config' | 'logger'> & {
    readonly pool: Pick<Host['pool'], 'control' | 'keyspaces'>;
    readonly threads: Pick<Host['threads'], 'giveBack'>;
  };
  readonly clients: Pick<ClientEviction, 'closeLargest'>;
  readonly system?: typeof thisSystem;
}

/** The resident size by its parts. */
interface Sizes {
  readonly residentBytes: number;
  /** What counts for maxmemory. */
  readonly dataBytes: number;
  /** What the arenas take of it. */
  readonly arenaBytes: number;
  /** What lies outside the arenas, with at least the usual part of Node's file. */
  readonly outsideBytes: number;
  /** What the arenas hold beside the data, and cannot give back. */
  readonly lostBytes: number;
  /** What they give back under pressure. */
  readonly spareBytes: number;
}

type Measure = 'residentBytes' | 'fileBytes' | 'availableBytes';
const thisSystem: Record<Measure, () => number> & { readonly hasSnapshotThread: () => boolean } = {
  hasSnapshotThread,
  residentBytes: processResidentBytes,
  fileBytes: () => residentFileBytes() ?? usualFileBytes,
  availableBytes: () => availableMemoryBytes(readText, true),
};

/** Returns the size of each shard's effect log. A slow disk fills them all. */
export function effectLogBytesWithin(limitBytes: number, shardCount: number): number {
  const fittingBytes = 2 ** Math.floor(Math.log2((limitBytes * buffersShare) / shardCount));
  return Math.min(effectLogBytes, Math.max(2 * effectBytesMin, fittingBytes));
}

/** Returns by how much the resident size may exceed a container's limit, if so much of Node's file is resident. */
function uncountedBytesOf(containerBytes: number, fileBytes: () => number): number {
  return containerBytes < smallLimitBytes ? Math.min(fileBytes(), smallLimitBytes - containerBytes) : 0;
}

export class ProcessLimit {
  readonly #host: ProcessLimitParts['host'];
  readonly #clients: ProcessLimitParts['clients'];
  readonly #system: typeof thisSystem;
  readonly #shared: ProcessMemory;
  readonly #room: DataRoom;
  #timer: NodeJS.Timeout | undefined;
  #isResting = true;
  #isStopped = false;
  /** The arenas' memory at the last look, and the uptime until which a change of it keeps the timer going in a rest. */
  #arenaBytes = 0;
  #changingUntilMs = -Infinity;
  /** The limit less what other processes take of it, and the uptime at which that is read again. */
  #limitBytes = Infinity;
  #limitDueMs = 0;
  /** The goal while the process shrinks to a lowered limit, or 0. */
  #inheritedBytes = 0;
  /** The least memory outside the arenas since garbage was last collected. */
  #settledBytes = 0;
  /** What clients held at that collection. */
  #settledClientBytes = 0;
  #isGivingBack = false;
  #givenBackMs = -Infinity;
  #givingTookMs = 0;
  #trimmedMs = -Infinity;
  /** The memory of clients that were closed, until it has been given back. */
  #closedBytes = 0;
  /** The last uptime at which the resident size was within the goal. */
  #withinGoalMs = 0;
  #warnedMs = -Infinity;

  constructor({ host, clients, system = thisSystem }: ProcessLimitParts) {
    this.#host = host;
    this.#clients = clients;
    this.#system = system;
    this.#shared = host.pool.control.memory.process;
    this.#room = new DataRoom(host, system.hasSnapshotThread);
    this.#settledBytes = this.#measure().outsideBytes;
  }

  /** While it rests, as it does at first, it has a timer only while background work changes a nearly full process. */
  setResting(isResting: boolean): void {
    if (isResting === this.#isResting || this.#isStopped) return;
    this.#isResting = isResting;
    clearTimeout(this.#timer);
    // The caller may be in the middle of a command.
    if (!isResting) this.#timer = setTimeout(this.look, 0).unref();
  }

  /** Ends the timer, and with it all waiting, since nobody would tell when that is over. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#shared.pressure = Pressure.none;
  }

  /** Has to be called once a second, and after a change of the directive. */
  readonly look = (): void => {
    const sizes = this.#measure();
    const goalBytes = this.#followGoal(sizes.residentBytes);
    const roomBytes = this.#followRoom(sizes, goalBytes);
    if (sizes.residentBytes <= goalBytes) this.#withinGoalMs = this.#host.clock.uptimeMs();
    this.#setMarks(sizes, goalBytes, roomBytes);
    if (this.#isChecked(sizes.residentBytes)) this.#hold(sizes, goalBytes, roomBytes);
    else this.#release();
    clearTimeout(this.#timer);
    if (this.#isStopped || (this.#isResting && !this.#isChanging(sizes))) return;
    const periodMs = Math.min(periodMsMax, Math.max(periodMsMin, (goalBytes - sizes.residentBytes) / bytesPerMs));
    this.#timer = setTimeout(this.look, Math.floor(periodMs)).unref();
  };

  #isChanging({ arenaBytes }: Sizes): boolean {
    const nowMs = this.#host.clock.uptimeMs();
    if (arenaBytes !== this.#arenaBytes) this.#changingUntilMs = nowMs + periodMsMax;
    this.#arenaBytes = arenaBytes;
    return this.#shared.pressure !== Pressure.none && nowMs < this.#changingUntilMs;
  }

  #measure(): Sizes {
    const residentBytes = this.#system.residentBytes();
    const returnsPages = memoryReturn() !== undefined;
    let [dataBytes, arenaBytes, lostBytes, spareBytes] = [0, 0, 0, 0];
    for (const { arena } of this.#host.pool.keyspaces) {
      const gapBytes = compactableBytes(arena);
      dataBytes += countedBytes(arena);
      arenaBytes += arena.residentBytes;
      lostBytes += arena.reservedBytes - countedBytes(arena) - gapBytes;
      spareBytes += Math.max(0, gapBytes - (arena.usedBytes * tightPercent) / 100);
      if (returnsPages) spareBytes += arena.residentBytes - arena.reservedBytes;
    }
    const outsideBytes = residentBytes - arenaBytes + Math.max(0, usualFileBytes - this.#system.fileBytes());
    return { residentBytes, dataBytes, arenaBytes, outsideBytes, lostBytes, spareBytes };
  }

  /** Once `maxmemory-process` has been lowered, the goal follows the resident size down, so that writes go on. */
  #followGoal(residentBytes: number): number {
    const formerBytes = this.#limitBytes;
    this.#followLimit(residentBytes);
    const isLowered = this.#host.config.values['maxmemory-process'] > 0 && this.#limitBytes < formerBytes;
    if (isLowered) this.#inheritedBytes = this.#shared.goalBytes;
    const goalBytes = this.#limitBytes - this.#reserveBytes();
    this.#inheritedBytes = Math.min(this.#inheritedBytes, residentBytes + this.#reserveBytes() * waitingShare);
    if (this.#inheritedBytes <= goalBytes) this.#inheritedBytes = 0;
    return this.#inheritedBytes || goalBytes;
  }

  /** Other processes can keep this one from growing, but never make it shrink. */
  #followLimit(residentBytes: number): void {
    const { clock, config } = this.#host;
    const givenBytes = config.values['maxmemory-process'];
    if (givenBytes > 0) {
      this.#limitBytes = givenBytes;
    } else if (clock.uptimeMs() >= this.#limitDueMs) {
      this.#limitDueMs = clock.uptimeMs() + (this.#shared.pressure === Pressure.none ? farHostMs : nearHostMs);
      const keptBytes = Math.min(this.#limitBytes, (residentBytes * dataFactor + reserveBytesMin) / (1 - reserveShare));
      const availableBytes = this.#system.availableBytes();
      const leftBytes = residentBytes + availableBytes;
      const hostBytes = processLimitBytes(0);
      const fileBytes = uncountedBytesOf(hostBytes, () => residentFileBytes() ?? 0);
      this.#limitBytes = Math.min(hostBytes + fileBytes, Math.max(keptBytes, leftBytes + fileBytes));
      this.#closeSockets(availableBytes + fileBytes);
    }
  }

  /** The kernel charges the buffers of sockets to the container, so clients can fill that beside the process. */
  #closeSockets(availableBytes: number): void {
    const reserveBytes = this.#reserveBytes();
    if (availableBytes >= reserveBytes * (1 - closingShare)) return;
    const excessOf = (takenBytes: number): number =>
      Math.min(reserveBytes - availableBytes, takenBytes - reserveBytes * clientsShareMin);
    this.#clients.closeLargest(excessOf, { leastBytes: 4 * idleClientBytes, countsSockets: true });
  }

  /** Clients above their share do not count while they can still be closed in time. */
  #followRoom({ residentBytes, dataBytes, outsideBytes, lostBytes }: Sizes, goalBytes: number): number {
    const beyondShareBytes = this.#clientBytes() - this.#limitBytes * buffersShare;
    const ignoredBytes = residentBytes > goalBytes ? 0 : Math.max(0, Math.min(beyondShareBytes, outsideBytes));
    const hostBytes = processLimitBytes(0);
    const givenBytes = this.#host.config.values['maxmemory-process'];
    return this.#room.follow({
      dataBytes,
      overheadBytes: outsideBytes - ignoredBytes + lostBytes,
      collectedBytes: this.#settledBytes + lostBytes,
      limitBytes: this.#limitBytes,
      ownLimitBytes: givenBytes || hostBytes + uncountedBytesOf(hostBytes, () => usualFileBytes),
    });
  }

  #setMarks({ dataBytes, arenaBytes, outsideBytes, lostBytes }: Sizes, goalBytes: number, roomBytes: number): void {
    const reserveBytes = this.#reserveBytes();
    const clientBytesMin = reserveBytes * clientsShareMin;
    // A process that is too large for its data alone still serves reads.
    this.#settledBytes = Math.min(this.#settledBytes, outsideBytes);
    const ownBytes = arenaBytes + this.#settledBytes - this.#settledClientBytes;
    const criticalBytes = goalBytes + reserveBytes * closingShare;
    const snapshotBytes = snapshotBytesWithin(this.#limitBytes, this.#host.pool.keyspaces.length);
    const leftBytes = goalBytes - snapshotBytes - Math.max(outsideBytes, busyBytesMin) - lostBytes;
    const spareThreadsBeside = (bytes: number): number =>
      Math.max(0, Math.floor((leftBytes - bytes * dataFactor) / threadBytes));
    const expectedBytes = Math.min(roomBytes, this.#host.config.values.maxmemory || Infinity, expectedDataBytesMax);
    this.#shared.setMarks({
      goalBytes,
      criticalBytes,
      closingBytes: Math.max(criticalBytes, ownBytes + clientBytesMin),
      ceilingBytes: goalBytes + reserveBytes * exhaustedShare,
      clientShareBytes: this.#limitBytes * buffersShare,
      clientBytesMin,
      dataBytesMax: roomBytes,
      spareThreadCount: spareThreadsBeside(Math.max(dataBytes, expectedBytes)),
      spareThreadCountWhenFull: spareThreadsBeside(roomBytes),
    });
  }

  #reserveBytes(): number {
    return reserveOf(this.#limitBytes);
  }

  #isChecked(residentBytes: number): boolean {
    const fromBytes = Math.min(this.#limitBytes / 2, this.#limitBytes - checkedBytesMin);
    return residentBytes > (this.#shared.limitBytes === 0 ? fromBytes : (fromBytes * 3) / 4);
  }

  #release(): void {
    const shared = this.#shared;
    shared.roomBytes[0] = shared.commandBytes = 0;
    shared.pressure = Pressure.none;
    this.#check(0);
  }

  /** Has commands check a limit, or none. */
  #check(limitBytes: number): void {
    const { pool, clock } = this.#host;
    if (limitBytes === this.#shared.limitBytes) return;
    this.#shared.limitBytes = limitBytes;
    applyLimits({ control: pool.control, keyspaces: pool.keyspaces, clock });
  }

  #hold(sizes: Sizes, goalBytes: number, roomBytes: number): void {
    const { residentBytes, dataBytes, spareBytes } = sizes;
    const { control } = this.#host.pool;
    const shared = this.#shared;
    const reserveBytes = this.#reserveBytes();
    const isAcute = residentBytes > goalBytes + reserveBytes * waitingShare;
    const leftBytes = shared.ceilingBytes - residentBytes + spareBytes;
    // What a command has stored stays, so it leaves a part of the reserve, and the memory for a snapshot.
    const storedBytesMax = Math.max(0, roomBytes - dataBytes) + reserveBytes * closingShare;
    shared.commandBytes = Math.max(commandBytesMin, Math.min(leftBytes, storedBytesMax));
    this.#setRoom(roomBytes, dataBytes);
    this.#check(processLimitBytes(this.#host.config.values['maxmemory-process']));
    // Writes no longer go on while an excess is evicted.
    if (isAcute) control.memory.stateOf(allDatabases).inheritedBytes[0] = 0;
    shared.pressure = this.#pressureOf(sizes, goalBytes);
    if (residentBytes <= goalBytes && roomBytes > dataBytes + reserveBytes / 4 && !this.#room.awaitsCollection) return;
    if (residentBytes > goalBytes) this.#closeClients(sizes, goalBytes);
    // Much garbage must not stay in the reserve, which large requests and replies need.
    const hasMuchGarbage = sizes.outsideBytes > this.#settledBytes + reserveBytes * garbageShareMax;
    this.#giveBack(sizes, isAcute || (hasMuchGarbage && residentBytes > goalBytes));
    if (shared.roomBytes[0]! <= Math.ceil(dataBytes * heldFactor) && !this.#mayCompress()) this.#warn(sizes);
  }

  #pressureOf({ residentBytes, outsideBytes, lostBytes, spareBytes }: Sizes, goalBytes: number): Pressure {
    const usedShare = (residentBytes - goalBytes) / this.#reserveBytes();
    // Keys are evicted for clients' writes, or those are refused. A primary's writes can only wait.
    if (this.#host.pool.control.settings[Setting.followsPrimary] === 1) {
      if (usedShare - spareBytes / this.#reserveBytes() > exhaustedShare) return Pressure.exhausted;
      if (usedShare > closingShare) return Pressure.waiting;
    }
    const passingShare = (outsideBytes + lostBytes - this.#room.lastingBytes) / this.#reserveBytes();
    const mayGain = usedShare - passingShare <= waitingShare || spareBytes > tightIgnoredBytes;
    if ((usedShare > waitingShare && mayGain) || this.#room.awaitsCollection) return Pressure.waiting;
    if (usedShare > 0 || this.#inheritedBytes > 0) return Pressure.short;
    return usedShare > -2 ? Pressure.near : Pressure.none;
  }

  #setRoom(roomBytes: number, dataBytes: number): void {
    const room = this.#shared.roomBytes;
    const keptBytes = Math.min(room[0]! || Infinity, dataBytes);
    if (roomBytes < keptBytes) {
      // As under a lowered maxmemory, writes go on while the excess is freed.
      const { inheritedBytes } = this.#host.pool.control.memory.stateOf(allDatabases);
      inheritedBytes[0] = Math.max(inheritedBytes[0]!, keptBytes);
    }
    room[0] = roomBytes;
  }

  #closeClients({ residentBytes, outsideBytes, spareBytes }: Sizes, goalBytes: number): void {
    const liveBytes = residentBytes - this.#closedBytes;
    const shareBytes = this.#limitBytes * buffersShare;
    const reserveBytes = this.#reserveBytes();
    const isLast = liveBytes > goalBytes + reserveBytes * closingShare;
    // Asking each client for its size is costly.
    const mayExceedShare = outsideBytes > this.#settledBytes + shareBytes / 2 || this.#clientBytes() > shareBytes;
    if (!isLast && (liveBytes - spareBytes <= goalBytes || !mayExceedShare)) return;
    const acuteBytes = isLast ? liveBytes - goalBytes - reserveBytes * waitingShare : 0;
    const excessOf = (takenBytes: number): number =>
      Math.max(takenBytes - shareBytes, Math.min(acuteBytes, takenBytes - reserveBytes * clientsShareMin));
    const hasLasted = this.#host.clock.uptimeMs() >= this.#withinGoalMs + finishingMs;
    const leastBytes = isLast || hasLasted ? idleClientBytes : closedBytesMin;
    this.#closedBytes += this.#clients.closeLargest(excessOf, { leastBytes, countsSockets: false });
  }

  #clientBytes(): number {
    return this.#host.pool.control.figures.sum(Figure.clientBytes);
  }

  #giveBack({ residentBytes, outsideBytes }: Sizes, isAcute: boolean): void {
    const { clock, threads } = this.#host;
    const closedBytes = this.#closedBytes;
    const nowMs = clock.uptimeMs();
    if (isAcute && nowMs >= this.#trimmedMs + trimmingMs) {
      this.#trimmedMs = nowMs;
      trimAllocator();
    }
    const hasGrown = outsideBytes > this.#settledBytes + this.#reserveBytes() / 4;
    const pauseMs = isAcute ? Math.min(givingBackMs, givingBackPauseFactor * this.#givingTookMs) : givingBackMs;
    const isUrgent = residentBytes > this.#shared.goalBytes + this.#reserveBytes() * urgentShare;
    const isDue = hasGrown && (nowMs >= this.#givenBackMs + pauseMs || isUrgent);
    if (this.#isGivingBack || !(isDue || this.#room.awaitsCollection || closedBytes > 0)) return;
    this.#isGivingBack = true;
    void threads.giveBack().finally(() => {
      this.#isGivingBack = false;
      this.#givenBackMs = clock.uptimeMs();
      this.#givingTookMs = this.#givenBackMs - nowMs;
      this.#closedBytes -= closedBytes;
      this.#settledBytes = this.#measure().outsideBytes;
      this.#settledClientBytes = this.#clientBytes();
      if (this.#room.awaitsCollection && !this.#isStopped) this.look();
    });
  }

  #mayCompress(): boolean {
    const { keyspaces } = this.#host.pool;
    return freeableBytesOf(keyspaces) > this.#reserveBytes() * waitingShare;
  }

  #warn({ residentBytes, dataBytes }: Sizes): void {
    const { clock, logger, pool } = this.#host;
    if (clock.uptimeMs() < this.#warnedMs + warningMs) return;
    this.#warnedMs = clock.uptimeMs();
    const [resident, limit, data] = [residentBytes, this.#limitBytes, dataBytes].map(formatBytesHuman);
    const isReplica = pool.control.settings[Setting.followsPrimary] === 1;
    const effect = isReplica
      ? 'replication waits if it grows further'
      : 'keys are evicted, or writes refused, as maxmemory-policy says';
    logger.warning(
      `The process takes ${resident} of the ${limit} that it can have, with ${data} of data: ${effect}. ` +
        'Add memory, or raise maxmemory-process.',
    );
  }
}
