/**
 * What a worker does from start to end: takes the shards that call for one, a step at a time (channel/shard-owners.ts), and sleeps when there are
 * none. Ten times a second it looks at the shards whose number, modulo the number of workers, is its own, and at those whose indexer it is.
 * While the node is idle (server/pulse.ts) it does so only when a key expires, or its rest is over.
 *
 * The loop gives the thread's event loop a turn once a second, for the garbage collector's statistics.
 */
import type { MessagePort } from 'node:worker_threads';
import { Clock } from '../base/clock.ts';
import { LargeGarbage, noteGarbage, trimAllocator } from '../base/large-garbage.ts';
import { type Loop, loopEnd, runLoop } from '../base/loop.ts';
import { dropSpareMemory, dropUnusedMemory } from '../base/spare-memory.ts';
import { freeStartGarbage } from '../base/thread-start.ts';
import { collectYoungGarbage } from '../base/young-garbage.ts';
import { setSleeper } from '../base/sleep.ts';
import type { Control } from '../channel/control.ts';
import { publishHeap, watchGarbageCollection } from '../channel/gc-watch.ts';
import { Pressure } from '../channel/process-memory.ts';
import type { BigRequest } from '../channel/records.ts';
import { noOwner, type ShardOwners } from '../channel/shard-owners.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { IndexVisits } from '../commands/call/indexes.ts';
import { nextTickMs, periodMs } from './expiry-cycle.ts';
import { type DutiesParts, ShardDuties } from './shard-duties.ts';
import { openVisits } from './index-upkeep.ts';
import { attachShards, type ShardMemory } from './shard-memory.ts';
import type { NumberedOrder } from './shard-orders.ts';
import { workerShards } from './shard-visits.ts';
import { ThreadShards } from './thread-shards.ts';
import { channelBetween, type IndexQuestion, WorkerMail } from './worker-mail.ts';

/** Everything a worker needs; plain data and shared memory. */
export interface ShardTask extends ShardMemory {
  /** The worker's number. Its heap is counted in the statistics of the shard of that number. */
  readonly index: number;
  /** The port to the main thread. The first message through it says that the worker is ready. */
  readonly port: MessagePort;
}

const statisticsPeriodMs = 1000;
/** A shorter sleep would cost more CPU time than it saves. */
const sleepMsMin = 0.2;
/** The first worker has the allocator return its free pages this often. V8's compiler leaves tens of megabytes. */
const trimSeconds = 2;
/** MEMORY PURGE waits no longer for shards that are busy. */
const purgeMsMax = 500;

export class ShardThread implements Loop {
  readonly #index: number;
  readonly #control: Control;
  readonly #owners: ShardOwners;
  readonly #clock = new Clock();
  readonly #garbage = new LargeGarbage();
  readonly #stats: ShardStats;
  readonly #mail: WorkerMail;
  readonly #parts: DutiesParts;
  readonly #duties: (ShardDuties | undefined)[];
  /** For each shard, the uptime from which on the worker looks at it without a call. */
  readonly #dueMs: Float64Array;
  /** Holds 1 for each shard that the worker holds between steps. */
  readonly #isKept: Uint8Array;
  /** Those of the shard in the current step, or in the last. */
  #current: ShardDuties | undefined;
  /** Questions that have come. Mail may be read in the middle of a command, so they wait for the next step. */
  readonly #questions: IndexQuestion[] = [];
  #visits: IndexVisits | undefined;
  #tickMs = 0;
  #statisticsDueMs = Infinity;
  #isLeaving = false;
  #mustGiveBack = false;
  /** While shards give their memory back: the uptime at which the main thread is answered in any case. Else 0. */
  #purgeEndMs = 0;
  #isResting = false;
  #hasServedSinceTick = false;

  constructor(task: ShardTask) {
    const clock = this.#clock;
    const attached = attachShards(task, clock);
    const { control } = attached;
    const post = (message: unknown): void => task.port.postMessage(message);
    const current = (): ShardDuties => this.#current!;
    // Doors send the functions of libraries that keep state to the first shard.
    const takesState = (): boolean => (current().keepsLibraries = current().index === 0);
    const shards = new ThreadShards(attached, clock, post, { askDoor: post, takesState, readMail: () => this.#mail.read(0) });
    const worker = {
      takeBig: (door: number) => this.#takeBig(door),
      skipBig: () => control.locks.owners.drop(current().index),
      executeOrder: () => current().executeOrder(this.#mail.take(current().index, 0) as NumberedOrder),
    };
    const shardAt = workerShards((index) => ({ ...shards.partsOf(index), worker }));
    const ports = Array.from({ length: control.doorCount }, (_, door) => (door === 0 ? task.port : channelBetween(task, door, task.index)));
    this.#index = task.index;
    this.#control = control;
    this.#owners = control.locks.owners;
    this.#stats = attached.stats[task.index]!;
    const compactionRest = { fromMs: 0, tookMs: 0 };
    this.#parts = { worker: task.index, attached, shards, shardAt, clock, post, compactionRest };
    this.#duties = task.arenas.map(() => undefined);
    this.#dueMs = new Float64Array(task.shardCount).fill(Infinity);
    this.#isKept = new Uint8Array(task.shardCount);
    this.#mail = new WorkerMail(this.#owners, ports, (letter) => {
      if (letter.kind === 'stream') shards.prepareStream(letter.stream);
      else if (letter.kind === 'taps') shards.taps.follow(letter.taps);
      else if (letter.kind === 'indexes') this.#questions.push(letter);
      else if (letter.kind === 'give-back') this.#mustGiveBack = true;
      else this.#isLeaving = true;
    });
  }

  /** Serves until the node stops, or needs the worker no more. */
  async run(): Promise<void> {
    freeStartGarbage();
    watchGarbageCollection(this.#stats);
    const { deferred } = this.#parts.shards;
    setSleeper({ role: 'worker', words: this.#owners.sleepWordsOf(this.#index), handOn: () => deferred.flush() });
    this.#parts.post({ kind: 'ready' });
    for (let seconds = 1; !this.#isDone(); seconds++) {
      if (this.#index === 0 && seconds % trimSeconds === 0) trimAllocator();
      await this.#everySecond();
      await runLoop(this);
    }
    setSleeper(undefined);
  }

  /** Does a step for the next shard that needs one. The loop ends when statistics are due. */
  step(): number {
    const nowMs = this.#clock.uptimeMs();
    if (this.#isDone() || nowMs >= this.#statisticsDueMs) return loopEnd;
    if (nowMs >= this.#tickMs || this.#isRestOver() || this.#owners.hasMail(this.#index)) this.#tick(nowMs);
    if (this.#mustGiveBack) return this.#giveBack();
    if (this.#purgeEndMs > 0) this.#lookAtPurge(nowMs);
    while (this.#questions.length > 0) this.#visit(this.#questions.shift()!);
    const dueMs = this.#dueMs;
    let nextMs = Math.min(this.#tickMs, this.#statisticsDueMs);
    for (let i = 1; i <= dueMs.length; i++) {
      const shard = ((this.#current?.index ?? -1) + i) % dueMs.length;
      if (dueMs[shard]! <= nowMs || this.#owners.isCalling(shard)) {
        dueMs[shard] = Infinity;
        if (this.#mayTake(shard) && this.#owners.tryHold(shard, this.#index)) return this.#serve(shard, nowMs);
      }
      nextMs = Math.min(nextMs, dueMs[shard]!);
    }
    return Math.max(sleepMsMin, nextMs - nowMs);
  }

  sleep(timeoutMs: number): void {
    this.#owners.sleep(this.#index, timeoutMs, this.#isNeeded);
  }

  #serve(shard: number, fromMs: number): 0 {
    const owners = this.#owners;
    const duties = this.#dutiesOf(shard);
    this.#current = duties;
    this.#hasServedSinceTick = true;
    owners.beginStep(this.#index, shard, fromMs);
    // The step may take long, and this worker may be the only one that was woken.
    for (let other = 0; other < this.#dueMs.length; other++) if (owners.isCalling(other) && owners.ownerOf(other) === noOwner) owners.call(other);
    this.#mail.read(0);
    const restMs = duties.step();
    this.#parts.shards.deferred.flush();
    const nowMs = this.#clock.uptimeMs();
    this.#dueMs[shard] = Math.min(this.#dueMs[shard]!, nowMs + restMs);
    owners.endStep(this.#index, shard, nowMs);
    const wasKept = this.#isKept[shard] === 1;
    this.#isKept[shard] = Number(duties.isKept);
    if (wasKept) owners.drop(shard);
    if (this.#isKept[shard] === 0) owners.drop(shard);
    if (!this.#mayTake(shard) && owners.isCalling(shard)) owners.call(shard);
    return 0;
  }

  /** Does the worker's part of `ThreadKeeper.giveBack`. */
  #giveBack(): 0 {
    this.#mustGiveBack = false;
    dropSpareMemory();
    this.#garbage.giveBack();
    publishHeap(this.#stats);
    const nowMs = this.#clock.uptimeMs();
    for (let shard = 0; shard < this.#dueMs.length; shard++) {
      if (!this.#mayTake(shard) || !this.#tends(shard, nowMs)) continue;
      this.#dutiesOf(shard).purge();
      this.#dueMs[shard] = 0;
    }
    // Near the limit of the process the next collection must not wait for the purge.
    this.#purgeEndMs = nowMs + (this.#control.memory.process.pressure >= Pressure.short ? 0 : purgeMsMax);
    return 0;
  }

  #lookAtPurge(nowMs: number): void {
    if (nowMs < this.#purgeEndMs && this.#duties.some((duties) => duties?.isPurging === true)) return;
    this.#purgeEndMs = 0;
    this.#parts.post({ kind: 'give-back' });
  }

  #visit({ number, shards, place, question }: IndexQuestion): void {
    const visited = shards.map((shard) => this.#dutiesOf(shard).indexes.visit(place, () => { this.#dueMs[shard] = 0; }));
    this.#visits ??= openVisits(this.#dueMs.length, this.#clock);
    this.#visits.ask(visited, question, (result) => {
      for (const shard of shards) {
        this.#owners.drop(shard);
        if (this.#owners.isCalling(shard)) this.#owners.call(shard);
      }
      this.#parts.post({ kind: 'order', number, shard: shards[0], result });
    });
  }

  #tick(nowMs: number): void {
    const { restMs } = this.#owners;
    if (this.#isRestOver()) this.#statisticsDueMs = Math.min(this.#statisticsDueMs, nowMs + statisticsPeriodMs);
    this.#isResting = restMs > 0;
    this.#tickMs = nextTickMs(this.#clock, restMs || periodMs);
    this.#owners.takeMail(this.#index);
    this.#mail.read(0);
    if (this.#hasServedSinceTick) collectYoungGarbage();
    this.#hasServedSinceTick = false;
    for (let shard = 0; shard < this.#dueMs.length; shard++) {
      if (!this.#tends(shard, nowMs)) continue;
      this.#duties[shard]?.tick();
      if (this.#duties[shard]?.hasWork() !== false) this.#dueMs[shard] = 0;
      if (!this.#isResting) continue;
      this.#tickMs = Math.min(this.#tickMs, nowMs + Math.max(periodMs, this.#duties[shard]?.untilExpiryMs() ?? 0));
    }
    if (this.#control.definitions.generation === 0) return;
    for (let shard = 0; shard < this.#dueMs.length; shard++) {
      if (this.#owners.indexerOf(shard) === this.#index && this.#dutiesOf(shard).indexes.hasWork) this.#dueMs[shard] = 0;
    }
  }

  /** Whether this worker looks at a shard without a call. It stands in for one whose step takes long. */
  #tends(shard: number, nowMs: number): boolean {
    const owners = this.#owners;
    const usual = shard % owners.count;
    return usual === this.#index || this.#isKept[shard] === 1 || (owners.isSettled ? this.#mayTake(shard) : nowMs - (owners.sinceMs(usual) || nowMs) > periodMs);
  }

  #mayTake(shard: number): boolean {
    const owner = this.#owners.ownerOf(shard);
    return owner === this.#index || (owner === noOwner && this.#index < this.#owners.count);
  }

  #isRestOver(): boolean {
    return this.#isResting && this.#owners.restMs === 0;
  }

  readonly #isNeeded = (): boolean => {
    if (this.#isRestOver() || this.#owners.hasMail(this.#index)) return true;
    for (let shard = 0; shard < this.#dueMs.length; shard++) if (this.#owners.isCalling(shard) && this.#mayTake(shard)) return true;
    return false;
  };

  #isDone(): boolean {
    const { stopping, sequence, locks } = this.#control;
    if (!stopping) return this.#isLeaving && !this.#dueMs.some((_, shard) => this.#mayTake(shard));
    return this.#dueMs.every((_, shard) => !this.#mayTake(shard) || (sequence.first(shard) < 0 && locks.longCount(shard, false) === 0));
  }

  async #everySecond(): Promise<void> {
    this.#statisticsDueMs = nextTickMs(this.#clock, this.#owners.restMs || statisticsPeriodMs);
    dropUnusedMemory();
    this.#garbage.everySecond();
    publishHeap(this.#stats);
    for (let shard = 0; shard < this.#dueMs.length; shard++) {
      if (this.#mayTake(shard) && this.#tends(shard, this.#clock.uptimeMs())) this.#dutiesOf(shard).everySecond();
    }
    // Node notes in one turn what the garbage collector did, and tells in the next.
    for (let turns = 0; turns < 2; turns++) await new Promise((resolve) => { setImmediate(resolve); });
  }

  #dutiesOf(shard: number): ShardDuties {
    return this.#duties[shard] ??= new ShardDuties(shard, this.#parts);
  }

  /** Shared memory is freed only when each thread that has seen it has collected its garbage. */
  #takeBig(door: number): BigRequest {
    const big = this.#mail.take(this.#current!.index, door) as BigRequest;
    noteGarbage(big.index.byteLength + big.bytes.length);
    return big;
  }
}
