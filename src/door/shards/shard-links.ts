/**
 * A door's way to the shards: it keeps the batches of the turn open, queues them at its end, and executes what is short.
 *
 * Short commands of all clients share a batch if each is for one shard. Any other batch is one client's, so that nobody
 * else has to wait for it before a reply can leave.
 */
import { effectBytesMin, privateBatchesMax, sharedBytesMax, sharedCommandsMax } from '../../base/capacities.ts';
import { callAt, type Clock } from '../../base/clock.ts';
import { empty } from '../../base/empty.ts';
import type { Sleeper } from '../../base/sleep.ts';
import { type Control, Setting } from '../../channel/control.ts';
import { noOwner } from '../../channel/shard-owners.ts';
import { type BigRequest, Trait } from '../../channel/records.ts';
import { type EffectLog, LogWord } from '../../effects/effect-log.ts';
import type { LogControl } from '../../effects/log-control.ts';
import { End } from '../../eviction/freeing.ts';
import type { MemoryGuard } from '../../eviction/memory-guard.ts';
import { DeferredCalls } from '../../shard/deferred-calls.ts';
import { DirectExecution } from '../../shard/direct-execution.ts';
import { DoorUpkeep } from '../../shard/door-upkeep.ts';
import { LockSet } from '../../shard/lock-set.ts';
import { Runner } from '../../shard/runner.ts';
import { Shard } from '../../shard/shard.ts';
import type { NumberedOrder } from '../../shard/shard-orders.ts';
import type { ShardParts } from '../../shard/shard-parts.ts';
import { memoryGuardOf } from '../../shard/shard-visits.ts';
import type { ReplyMark } from '../clients/reply-mark.ts';
import { anyShard, type Batch } from './batch.ts';
import { Batches } from './batches.ts';
import { ReplyGate } from './reply-gate.ts';
import { ReplyMarks } from './reply-marks.ts';
import { ReplyRings } from './reply-rings.ts';
import type { ShardLink } from './shard-link.ts';
import { isShortPart } from './short-work.ts';

/** A shard counts as busy when it has been at one part for so long. */
const busyAfterMs = 10;

/** What a shard's worker is at. */
export const Load = { none: 0, mayBeSlow: 1, busy: 2 } as const;

export interface ShardLinksParts {
  /** The door's number; the main thread's is 0. */
  readonly door?: number;
  readonly links: readonly ShardLink[];
  readonly control: Control;
  readonly clock: Pick<Clock, 'now' | 'uptimeMs'>;
  readonly logControl: LogControl | undefined;
  /** Returns what a shard is made of in this thread. Without it workers execute everything. */
  readonly partsOf?: ((index: number) => ShardParts) | undefined;
}

export class ShardLinks {
  readonly door: number = 0;
  readonly control: Control;
  readonly clock: ShardLinksParts['clock'];
  readonly batches: Batches;
  readonly marks = new ReplyMarks();
  readonly replies: ReplyRings;
  readonly gate: ReplyGate;
  /** These are absent where workers execute everything. */
  readonly direct: DirectExecution | undefined;
  readonly memory: MemoryGuard | undefined;
  /** The Load of each shard when the first open batch was begun, and whether some had one. */
  readonly loads: Uint8Array;
  hasLoads = false;
  /** Whether the open batches have a pipeline. Other clients' commands then join them. */
  hasPipelines = false;
  /** The execution time of direct commands, since the timer of requests last set it to 0. */
  directUs = 0;
  /** Whether some request is being timed, so that the time of the AOF's writes is wanted. */
  timesWrites = false;

  readonly #links: readonly ShardLink[];
  readonly #runner: Runner | undefined;
  readonly #logs: readonly EffectLog[] = [];
  readonly #deferred: DeferredCalls;
  readonly #upkeep: DoorUpkeep | undefined;
  /** The open batches. The shared ones are queued first, so that none stands behind a slow command of the same turn. */
  readonly #shared: Batch[] = [];
  readonly #private: Batch[] = [];
  /** The shared batches that further clients join, in the order of their `onlyShard`. */
  readonly #newest: (Batch | undefined)[] = [];
  #knowsBusy = false;
  /** Whether the door has had commands for shards since its last upkeep. */
  #hasExecuted = false;
  #callOffLook: (() => void) | undefined;

  constructor({ door = 0, links, control, clock, logControl, partsOf }: ShardLinksParts) {
    this.door = door;
    this.#links = links;
    this.control = control;
    this.clock = clock;
    this.batches = new Batches(
      door,
      control,
      links.map(({ requests }) => requests),
    );
    this.replies = new ReplyRings(
      door,
      control,
      links.map(({ replies }) => replies),
      this.batches,
    );
    this.gate = new ReplyGate(door, links, control, logControl, clock);
    this.loads = new Uint8Array(links.length);
    const deferred = (this.#deferred = new DeferredCalls(control, door));
    this.gate.wakeMain = () => deferred.wakeNow(0);
    if (partsOf === undefined) return;
    const onFullReplies = (): void => {
      this.replies.take();
      this.replies.release();
    };
    const parts = links.map((_, index) => ({ ...partsOf(index), onFullReplies, deferred }));
    parts[0]!.taps.deferred = deferred;
    const shards = links.map((): Shard | undefined => undefined);
    const make = (index: number): Shard => new Shard({ ...parts[index]! }, memory);
    const shardAt = (index: number): Shard => (shards[index] ??= make(index));
    const attend = (shard: number): void => this.batches.attend(shard);
    const holds = (shard: number): boolean => this.direct!.locks.held.includes(shard);
    const memory = (this.memory = memoryGuardOf(parts[0]!, shardAt, { effectBytesMin, attend, holds }));
    const moving = make(0);
    const aloneAt = (index: number): Shard => moving.moveTo(parts[index]!);
    this.#runner = new Runner({ control, deferred, shardAt, aloneAt, isShort: isShortPart });
    this.#upkeep = new DoorUpkeep(parts, aloneAt, this.#runner, effectBytesMin);
    this.#logs = parts[0]!.effectWriters.map(({ log }) => log);
    this.replies.onWorkerRecord = (shard) => deferred.write(this.#logs[shard]!);
    const locks = new LockSet(control, this.#runner, parts[0]!.clock, parts[0]!.callStats ?? parts[0]!.stats);
    this.direct = new DirectExecution(door, parts, make(0), locks, effectBytesMin);
  }

  /** Returns this door as a thread that may have to sleep. `makeMoreRoom` empties what else it reads. */
  asSleeper(makeMoreRoom?: () => void): Sleeper {
    const { door, control, batches, replies } = this;
    return {
      role: door === 0 ? 'main' : 'door',
      words: control.figures.sleepWords[door]!,
      handOn: () => {
        control.sequence.letGo();
        this.#deferred.flush();
      },
      makeRoom: () => {
        replies.take();
        replies.release();
        makeMoreRoom?.();
        control.wakeDoor(door);
        for (const [shard, isUnattended] of batches.unattended.entries())
          if (isUnattended === 1) control.wakeShard(shard);
      },
    };
  }

  get count(): number {
    return this.#links.length;
  }

  linkOf(shard: number): ShardLink {
    return this.#links[shard]!;
  }

  /** Whether there are commands that no shard knows of. */
  get hasUnpublished(): boolean {
    return this.batches.hasUnattended || !this.#deferred.isEmpty || this.#shared.length > 0 || this.#private.length > 0;
  }

  /** Whether direct commands have left more for the end of the turn than to write the AOF and lift their marks. */
  needsTurn(now: { readonly uptimeMs: number }): boolean {
    const { marks, batches } = this;
    if (this.#isUpkeepDue(now) || batches.hasUnattended || this.#shared.length + this.#private.length > 0) return true;
    if (!marks.hasOpen) return !this.#deferred.isEmpty;
    // A door that waits for the files would wake itself by writing them. The main thread has to take the stream.
    const isWaiting = marks.firstOpen + batches.queued.length + this.replies.messages.length > 0;
    const takesStream = this.door === 0 && this.#logs[0]!.streamNumber !== 0;
    return isWaiting || takesStream || this.#deferred.hasWakeUps || this.control.rounds.isOn;
  }

  #isUpkeepDue({ uptimeMs }: { readonly uptimeMs: number }): boolean {
    // With `?.` V8 would box the time.
    const isDue = this.#upkeep !== undefined && uptimeMs >= this.#upkeep.dueMs;
    return this.#hasExecuted && (isDue || (this.control.memory.isLimited && this.direct?.mayHaveGrown === true));
  }

  /** Whether there is so much that shards should begin before the door reads further clients. */
  get hasEnough(): boolean {
    const shared = this.#newest[0];
    return this.#private.length >= privateBatchesMax || (shared !== undefined && isLarge(shared));
  }

  /** The highest place that has been given to any command so far. Orders that follow without an await stand right behind it. */
  get newestPlace(): number {
    this.control.sequence.keep();
    this.enqueue();
    return this.control.sequence.lastPlace;
  }

  /** Brings `loads` up to date, once for all batches that are open together. */
  lookForBusy(): void {
    if (this.#knowsBusy || this.count === 1) return;
    this.#knowsBusy = true;
    this.hasLoads = false;
    for (let shard = 0; shard < this.count; shard++) {
      this.loads[shard] = this.#isBusyNow(shard)
        ? Load.busy
        : this.control.locks.mayBeSlow(shard)
          ? Load.mayBeSlow
          : Load.none;
      this.hasLoads ||= this.loads[shard] !== Load.none;
    }
  }

  /** Whether a shard that has been at one part since then counts as busy. */
  isLongAgo(ms: number): boolean {
    return this.clock.now() - ms >= busyAfterMs;
  }

  /**
   * Whether a large command may be posted. It stays with the worker that gets it, so it waits in the door while all
   * workers are at slow commands of other shards, until a further one has started. The door then looks again soon.
   */
  hasWorkerFor(shard: number): boolean {
    const { locks } = this.control;
    if (locks.owners.ownerOf(shard) !== noOwner) return true;
    const uptime = { now: () => this.clock.uptimeMs() };
    const beforeMs = uptime.now() - busyAfterMs;
    for (let worker = 0; worker < locks.owners.count; worker++) if (!locks.isStuck(worker, beforeMs)) return true;
    this.#callOffLook?.();
    this.#callOffLook = callAt(uptime, uptime.now() + 1, () => this.control.wakeDoor(this.door));
    return false;
  }

  get hasBusyShard(): boolean {
    return this.#links.some((_, shard) => this.#isBusyNow(shard));
  }

  /** Returns a shard that is not busy and has room, looking from shard `from` on; -1 if there is none. */
  freeShard(from: number): number {
    for (let i = 0; i < this.count; i++) {
      const shard = (from + i) % this.count;
      if (!this.#isBusyNow(shard) && this.batches.hasRoom(shard)) return shard;
    }
    return -1;
  }

  /** Returns the shared batch for a client that has none. With `onlyShard` it has nothing for other shards. */
  sharedBatch(onlyShard = anyShard): Batch {
    const kind = onlyShard - anyShard;
    const newest = this.#newest[kind];
    if (newest !== undefined && !isLarge(newest)) return newest;
    const batch = this.batches.open();
    batch.onlyShard = onlyShard;
    this.#shared.push(batch);
    return (this.#newest[kind] = batch);
  }

  privateBatch(): Batch {
    const batch = this.batches.open();
    batch.isPrivate = true;
    this.#private.push(batch);
    return batch;
  }

  /** Notes that commands were executed directly, which may leave upkeep for the end of the turn. */
  noteDirect({ tookUs }: DirectExecution): void {
    this.directUs += tookUs;
    this.#hasExecuted = true;
  }

  /** Has a mark wait for all that is sealed in a shard's log. This turn writes that, unless another thread does. */
  awaitLog(mark: ReplyMark, shard: number): void {
    const log = this.#logs[shard]!;
    mark.awaitLog(shard, log.words[LogWord.written]!);
    this.#deferred.write(log);
  }

  /** Gives the open batches their places, so that whatever is sent next comes behind them. */
  enqueue(): void {
    this.#knowsBusy = this.hasPipelines = false;
    empty(this.#newest);
    for (let i = 0; i < this.#shared.length; i++) this.batches.enqueue(this.#shared[i]!);
    for (let i = 0; i < this.#private.length; i++) this.batches.enqueue(this.#private[i]!);
    empty(this.#shared);
    empty(this.#private);
  }

  /**
   * Executes the open batches ahead of the turn's end, so that a direct command can follow them. They stay open if they
   * have to wait for slow work, or if they have pipelines, which a command for one shard joins at little cost.
   */
  clearTheWay(shards: readonly number[]): void {
    if (this.#private.some(isSlow) || (this.hasPipelines && shards.length === 1)) return;
    for (let i = 0; i < shards.length; i++) if (this.control.locks.isSlow(shards[i]!)) return;
    this.publish();
  }

  /**
   * Queues the open batches, and has them executed. `isAheadOfStamps`: the turn stamps replies next, and then publishes
   * again. The main thread is then woken once, for both the stream and the round.
   */
  publish(isAheadOfStamps = false): void {
    if (!this.hasUnpublished) return void (this.#knowsBusy = false);
    const { queued } = this.batches;
    const firstNew = queued.length;
    this.runQueues();
    if (this.#shared.length + this.#private.length > 0) this.enqueue();
    this.#knowsBusy = this.hasPipelines = false;
    this.runQueues();
    const keepsDoors = isAheadOfStamps && this.control.rounds.isOn;
    if (!this.#deferred.hasWrites || (!this.timesWrites && firstNew === queued.length)) {
      return this.#deferred.flush(keepsDoors);
    }
    const fromMs = this.clock.uptimeMs();
    this.#deferred.flush(keepsDoors);
    const savedUs = ((this.clock.uptimeMs() - fromMs) * 1000) | 0;
    const { all, firstOpen } = this.marks;
    for (let i = firstNew; i < queued.length; i++) queued[i]!.savedUs += savedUs;
    for (let i = firstOpen; i < all.length; i++) all[i]!.savedUs += savedUs;
  }

  /** Executes the parts that this door has queued, or leaves them to the holders of their shards. */
  runQueues(): void {
    if (!this.batches.hasUnattended) return;
    this.batches.hasUnattended = false;
    this.#hasExecuted = true;
    const { unattended } = this.batches;
    // Doors begin with different shards, so that they do not follow each other.
    const first = Math.floor((this.door * this.count) / this.control.doorCount);
    for (let i = 0; i < unattended.length; i++) {
      const shard = (first + i) % unattended.length;
      if (unattended[shard] === 0) continue;
      unattended[shard] = 0;
      if (this.#runner === undefined) this.control.wakeShard(shard);
      else this.#runner.tryRun(shard);
    }
  }

  /** Expires keys and frees memory at the end of a turn that has had commands. */
  keepUp(): void {
    if (this.#hasExecuted) this.#upkeep?.run();
    if (this.#hasExecuted && this.control.memory.isLimited && this.memory?.isLeftToWorker() !== true) this.freeMemory();
    this.#hasExecuted = false;
    if (this.direct !== undefined) this.direct.mayHaveGrown = false;
  }

  /** Frees memory for a moment, for a database's limits or for all. A worker frees the rest. */
  freeMemory(db?: number): End {
    const end = this.memory?.free(db) ?? End.blocked;
    if (end >= End.blocked) this.control.wakeShard(Math.max(0, this.freeShard(0)));
    return end;
  }

  /** Whether maxmemory is exceeded and nothing can be freed. A replica has to queue its primary's commands anyway. */
  get isOutOfMemory(): boolean {
    return this.control.settings[Setting.followsPrimary] !== 1 && this.memory?.limits.maxmemory?.isFull() === true;
  }

  /** Hands a shard's worker a large command, which the next run of a private batch announces. */
  postBig(shard: number, big: BigRequest): void {
    this.#links[shard]!.port.postMessage(big);
  }

  /**
   * Sends an order to every shard, at one place behind all commands so far. No command of another door comes between orders that are sent
   * without an await. If this fails, all shards have been sent theirs or none, since what some begin may wait for the others.
   */
  sendOrders(orders: readonly NumberedOrder[]): void {
    this.control.sequence.keep();
    this.enqueue();
    const batch = this.privateBatch();
    let nextShard = 0;
    const sendRest = (): void =>
      orders.forEach((order, shard) => {
        if (shard < nextShard) return;
        const part = this.batches.partOf(batch, shard);
        this.#links[shard]!.port.postMessage(order);
        part.traits = Trait.order | Trait.slow | Trait.behindLongWrites;
        nextShard = shard + 1;
      });
    try {
      sendRest();
    } catch (error) {
      if (nextShard > 0) sendRest();
      throw error;
    } finally {
      this.enqueue();
      // This may be in the middle of a client's command, where nothing is executed.
      for (let shard = 0; shard < this.count; shard++)
        if (this.control.sequence.first(shard) >= 0) this.control.wakeShard(shard);
    }
  }

  /** Whether some shard has values on disk. */
  get hasColdValues(): boolean {
    return this.#links[0]!.cold !== undefined && this.#links.some(hasCold);
  }

  #isBusyNow(shard: number): boolean {
    const sinceMs = this.control.locks.busySinceMs(shard);
    return sinceMs !== 0 && this.isLongAgo(sinceMs);
  }
}

function hasCold({ cold }: ShardLink): boolean {
  return cold!.valueCount > 0;
}

function isSlow({ traits }: Batch): boolean {
  return (traits & Trait.slow) !== 0;
}

function isLarge({ commands, size }: Batch): boolean {
  return commands >= sharedCommandsMax || size >= sharedBytesMax;
}
