/**
 * One shard: takes requests from its ring, executes them over its keyspace, writes replies into the
 * reply ring and effects into its effect log. It cannot tell whether it runs in a worker.
 *
 * A drain is one batch: all records that are there, then one publication of effects and one wake-up
 * of the door. Time is read once per record and comes in as a value everywhere else.
 */
import type { EffectWriter } from '../effects/effect-writer.ts';
import type { Effects } from '../effects/effects.ts';
import {
  commandArgc, commandId, contextDb, contextFlags, contextResp, RequestFlag, RequestKind, requestWord,
} from '../channel/records.ts';
import { NewsWriter } from '../channel/news.ts';
import { Counter } from '../channel/shard-stats.ts';
import type { BegunScript } from '../commands/call/begun-script.ts';
import { Call } from '../commands/call/call.ts';
import { CommandFlag } from '../commands/table/command.ts';
import { flagsOf, quickArgcOf, singleKeyOf } from '../commands/table/table.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { lookAheadMax } from '../keyspace/look-ahead.ts';
import { ReplyWriter } from '../protocol/reply-writer.ts';
import type { Ring } from '../channel/ring.ts';
import { Accounting } from './accounting.ts';
import type { BegunRun } from './begun-run.ts';
import { ColdRuns } from './cold-runs.ts';
import { CommandUse } from './command-use.ts';
import { EffectReaders } from './effect-readers.ts';
import { Eviction } from './eviction.ts';
import { Executor, Extra } from './executor.ts';
import { takeUpRun } from './held-runs.ts';
import { HeldShards } from './held-shards.ts';
import { Leases } from './leases.ts';
import { Loan, LoanEnd } from './loan.ts';
import { LongRuns, mayTakeLong } from './long-runs.ts';
import { isHeldUp, letPass, nextToExecute } from './next-record.ts';
import { ReadKeys } from './read-keys.ts';
import { ReplyStream } from './reply-stream.ts';
import { scriptsOf } from './shard-scripts.ts';
import type { ShardParts } from './shard-parts.ts';
import { Waiters } from './waiters.ts';
import { WriteRefusal } from './write-refusal.ts';

const noWaits: readonly number[] = [];
/** The door is woken and effects are published at least every so many records. */
const recordsPerPublication = 8;

export class Shard {
  readonly call: Call;
  /** What the front door has executed in its last drain, and why it has stopped. */
  readonly loan: Loan;
  readonly #parts: ShardParts;
  readonly #keyspace: Keyspace;
  readonly #stream: ReplyStream;
  readonly #reply: ReplyWriter;
  readonly #effects: EffectWriter;
  readonly #soloParticipants: readonly number[];
  /** The shard has waited for others or for the disk since the last reading, which is no command's time. */
  #hasWaited = false;
  #publishedEffects = 0;
  /** The place in the keyspace's LookAhead of each of the next commands' keys. */
  readonly #places = new Int32Array(lookAheadMax);
  readonly #use: CommandUse;
  readonly #accounting: Accounting;
  readonly #executor: Executor;
  readonly #leases: Leases;
  readonly #news = new NewsWriter();
  readonly #readers: EffectReaders;
  readonly #waiters: Waiters;
  readonly #held: HeldShards;
  /** The effects of commands end here, whoever reads them on the way. */
  #chosenEffects: Effects;
  readonly #eviction: Eviction;
  /** Absent where all values stay in memory. */
  readonly #cold: ColdRuns | undefined;
  readonly #long: LongRuns;
  /** Whether another thread has the shard, which only does what is quick. */
  #isBorrowed = false;
  /** Whether the next record waited for runs set aside when the last drain ended. */
  #isHeldUp = false;
  /** The script that is left to the shard's own thread, with the rest of the ring. */
  #left: BegunScript | undefined;
  /** The narrow lease that this thread has left, to widen it at once. */
  #toWiden: BegunRun | undefined;
  /** The number of commands that were executed of the last run, with the one that was left. */
  #executed = 0;

  constructor(parts: ShardParts) {
    this.#parts = parts;
    this.#keyspace = parts.keyspaces[parts.index]!;
    this.#effects = parts.effectWriters[parts.index]!;
    this.#stream = new ReplyStream(parts.replies, parts.control, this.#effects, () => (flagsOf[this.call.id]! & CommandFlag.readonly) !== 0);
    this.#reply = new ReplyWriter(this.#stream);
    this.#soloParticipants = [parts.index];
    this.#publishedEffects = this.#effects.position;
    this.call = new Call(
      {
        reply: this.#reply, keyspaces: parts.keyspaces, own: parts.index,
        stats: parts.stats, control: parts.control, random: parts.random, flagsOf, news: this.#news,
      },
      this.#effects,
    );
    this.loan = new Loan(this.call);
    this.#eviction = new Eviction(this.call, parts.keyspaces, this.#keyspace, parts.clock);
    this.#chosenEffects = this.#effects;
    this.#readers = new EffectReaders(parts, this.#news, () => this.call.heldKeyspaces());
    this.#held = new HeldShards(parts.control, parts.index, parts.rings ?? [], this.#effects);
    this.#leases = new Leases(parts, this.#held, () => this.#publish());
    this.#stream.saveOthers = () => this.#leases.save();
    this.#waiters = new Waiters(this.call, parts.control, this.#stream, parts.clock);
    for (const { watches } of parts.keyspaces) watches.broken = parts.control.brokenWatches;
    this.#use = new CommandUse(parts, this.call);
    const accounting = new Accounting(parts, this.call, this.#use);
    this.#accounting = accounting;
    const writeRefusal = new WriteRefusal(this.#effects, this.#eviction);
    const executor = new Executor(parts, {
      call: this.call, reply: this.#reply, stream: this.#stream, accounting, use: this.#use, readers: this.#readers,
      readKeys: new ReadKeys(this.#news), waiters: this.#waiters, eviction: this.#eviction, writeRefusal,
    });
    this.#executor = executor;
    if (this.#keyspace.cold !== undefined) this.#cold = new ColdRuns(this.call, this.#keyspace, parts.aside, parts.control);
    const long = new LongRuns(parts, accounting);
    this.#long = long;
    const { call } = this;
    const scripts = parts.scripts ?? scriptsOf(parts);
    this.call.host = {
      refusalOfWrite: (flags) => writeRefusal.of(flags),
      executePart: () => (this.#waiters.isServing ? executor.executeAllowed() : executor.executePart()),
      waits: this.#waiters,
      tasks: long,
      watchesChanged: () => this.#chooseEffects(this.#chosenEffects),
      noteUncalled: () => { accounting.uncalled++; },
      keepFromReplicas: (isKept) => parts.stream?.withhold(isKept),
      leaveScript: (begun) => {
        this.#left = begun;
        this.call.isLeft = true;
        accounting.uncalled++;
      },
      holdOthers: (isFirst) => {
        this.#leases.save();
        this.#held.holdRuns(this.call.participants, this.call.connection, isFirst);
      },
      get scripts() { return scripts(call); },
    };
  }

  /** Takes the shard over from the thread that had it last. */
  takeOver(): void {
    this.#parts.requests.takeOver();
    this.#parts.replies.takeOver();
    this.#parts.aside.takeOver();
    this.#keyspace.arena.refresh();
    this.#publishedEffects = this.#effects.log.written;
    this.#left = undefined;
    this.#parts.stream?.takeOver();
    this.#chooseEffects(this.#effects);
  }

  /** Whether replicas can be sent so many bytes of effects without waiting for the door. */
  hasRoomForReplicas(bytes: number): boolean {
    return this.#parts.stream === undefined || this.#parts.stream.hasRoom(bytes);
  }

  /** What to do when the reply ring is full; without it the thread waits for the door. */
  set onFullReplies(makeRoom: () => void) {
    this.#stream.onFull = makeRoom;
  }

  /**
   * Executes everything that has been requested up to the next lease of another shard; false if there was nothing. The front door says
   * how many elements of values may be read at most, and gets as far as its `loan` lets it.
   */
  drain(elementsMax = Infinity): boolean {
    const { aside, requests } = this.#parts;
    this.#isBorrowed = elementsMax !== Infinity;
    this.loan.begin(elementsMax);
    let index = nextToExecute(this.#parts, this.#parts.control);
    // Nothing is executed in the middle of a run that has begun.
    const hasReady = aside.hasReady && (index < 0 || requests.i32[index + requestWord.kind] !== RequestKind.begun);
    if (index >= 0 || hasReady) {
      this.#accounting.startOver();
      this.loan.start(this.#accounting.nowMs);
      this.#hasWaited = false;
      this.#effects.log.startOver();
      this.#parts.stream?.startOver();
      if (hasReady) index = this.#executeAside();
      this.#drainRing(index);
      this.#publish();
      this.loan.stop(this.#accounting.nowMs);
      this.#parts.stats.f64[Counter.batches]! += 1;
    }
    this.#isHeldUp = isHeldUp(this.#parts);
    return index >= 0 || hasReady;
  }

  #drainRing(first: number): void {
    const { requests } = this.#parts;
    const { loan } = this;
    const cold = this.#cold;
    for (let index = first, records = 1; index >= 0; records++) {
      if (cold?.take(requests, index, this.#isBorrowed) !== true && !this.#long.take(requests, index)) {
        if (this.#isBorrowed && !loan.admits(requests, index, cold?.weight ?? 0, this.#accounting.nowMs)) return;
        this.#executeRecord(index);
        if (loan.end !== LoanEnd.done) return;
        if (this.#isBorrowed) loan.count(requests, index);
      }
      requests.advance(index);
      if (records % recordsPerPublication === 0) this.#publish();
      index = nextToExecute(this.#parts, this.#parts.control);
    }
  }

  /** Executes what was set aside and need not wait any more. Returns the next record of the ring, which may have waited for that. */
  #executeAside(): number {
    const { cold } = this.#keyspace;
    if (cold !== undefined) cold.isAskedFor = true;
    this.#parts.aside.executeReady((records, record, number) =>
      !this.#long.holds(records, record, number) && this.#executeRun(records, record, record + requestWord.runBody, number), this.#isBorrowed);
    if (cold !== undefined) cold.isAskedFor = false;
    this.#publish();
    return nextToExecute(this.#parts, this.#parts.control);
  }

  /** Whether something can be executed now, as far as is known since the last drain. Others may have the shard meanwhile. */
  get hasWork(): boolean {
    return (!this.#isHeldUp && this.#parts.requests.hasMore) || this.hasReadyAside;
  }

  /** Whether runs that were set aside need not wait any more. */
  get hasReadyAside(): boolean {
    return this.#parts.aside.hasReady;
  }

  /** Whether everything that was requested has been executed. */
  get isDone(): boolean {
    return !this.#parts.requests.hasMore && this.#parts.aside.count === 0;
  }

  /** Lets the shard go on behind narrow leases that the front door has ended. */
  letPass(): void {
    letPass(this.#parts.index, this.#parts, this.#parts.control);
  }

  /** Does a part of the commands that take long; false if there are none. */
  goOn(): boolean {
    return this.#long.goOn();
  }

  /** Frees memory for a moment if all shards together use too much; false if there was nothing to do. */
  evict(): boolean {
    if (!this.#eviction.free()) return false;
    this.publishEffects();
    return true;
  }

  /** Goes on with what values on disk leave behind; false if there is nothing to do. */
  tidy(): boolean {
    return this.#eviction.tidy();
  }

  /** Serves clients for whom something has come about outside of requests. */
  serveWaiters(): void {
    if (!this.#keyspace.waits.hasReady) return;
    this.call.setTime(Math.floor(this.#parts.clock.now()));
    this.#waiters.serve();
    this.#waiters.tell(this.#reply, () => this.#endReply(1, noWaits));
    this.#stream.publish(this.#news, noWaits, -1);
    this.#publish();
  }

  /** Hands effects that came about outside of requests to the log thread. */
  publishEffects(): void {
    if (this.#effects.position !== this.#publishedEffects) this.#publishedEffects = this.#effects.publish();
    this.#parts.taps?.publish(this.#soloParticipants);
    // The stream is cut between commands only.
    if (this.#left === undefined && this.#parts.stream?.publish() === true) this.#parts.control.wakeDoor();
    if (this.#news.length > 0) this.#stream.tell(this.#news, []);
  }

  /** Has effects go to `effects`, past those who read them on the way. */
  #chooseEffects(effects: Effects): void {
    this.#chosenEffects = effects;
    this.call.effects = this.#readers.before(this.#parts.stream?.along(effects) ?? effects, this.call.participants);
  }

  #publish(): void {
    const published = this.#publishedEffects;
    this.#leases.letGo(this.#isBorrowed);
    this.publishEffects();
    if (this.#publishedEffects !== published) this.#hasWaited = true;
    this.#parts.requests.release();
    this.#parts.control.wakeDoor();
  }

  #executeRecord(index: number): void {
    const { i32 } = this.#parts.requests;
    const begun = i32[index + requestWord.kind] === RequestKind.begun ? this.#parts.takeBegun!() : undefined;
    const kind = begun?.kind ?? i32[index + requestWord.kind]!;
    if (kind === RequestKind.run || kind >= RequestKind.held) {
      this.#leases.letGo(this.#isBorrowed);
      if (kind === RequestKind.run || takeUpRun(i32, index)) this.#executeRun(this.#parts.requests, index, index + requestWord.runBody, undefined, begun);
      return;
    }
    if (kind === RequestKind.leased) {
      this.#executeLease(index, begun);
      if (this.#toWiden !== undefined) this.#widen(index, this.#toWiden);
    } else {
      this.#publish();
      this.#parts.onOrder();
      this.#chooseEffects(this.#effects);
    }
    this.#hasWaited = true;
  }

  /**
   * Executes the commands of one client, whose record is at `index` of `ring`. `body` is the index of the first command's head word, and
   * `number` that of a run set aside. `begun`: where the front door has left the run. Returns false if the run is answered later.
   */
  #executeRun(ring: Ring, index: number, body: number, number?: number, begun?: BegunRun): boolean {
    const accounting = this.#accounting;
    if (this.#hasWaited) {
      this.#hasWaited = false;
      accounting.startOver();
    }
    const { i32 } = ring;
    const { call } = this;
    const context = i32[index + requestWord.context]!;
    const flags = contextFlags(context);
    const count = i32[index + requestWord.commands]!;
    call.db = contextDb(context);
    call.connection = i32[index + requestWord.connection]!;
    call.setTime((flags & RequestFlag.replay) === 0 ? Math.floor(accounting.nowMs) : 0, accounting.nowMs);
    call.noTouch = (flags & RequestFlag.noTouch) !== 0;
    this.#reply.resp = contextResp(context);
    accounting.isInternal = (flags & (RequestFlag.internal | RequestFlag.stream)) === RequestFlag.internal;
    let extras = (flags & (RequestFlag.internal | RequestFlag.replay)) === 0 ? this.#use.begin() : 0;
    if ((flags & RequestFlag.tracked) !== 0) extras |= Extra.reads;
    if (this.#readers.hasWaiters || (flags & RequestFlag.mayWait) !== 0) extras |= Extra.waits;
    accounting.extras = extras;
    this.#executor.begin((flags & RequestFlag.big) !== 0);
    if ((flags & RequestFlag.mayWait) !== 0) this.#waiters.expect(i32[index + requestWord.run]!, context);
    const pairs = call.participants.length > 1 ? call.participants.length : 0;
    const isLong = !this.#isBorrowed && mayTakeLong(ring, index);
    if (isLong) this.#long.begin(ring, index, number);
    this.#stream.begin(
      this.#reply, call.connection, i32[index + requestWord.run]!, pairs, (flags & RequestFlag.silent) !== 0);
    if ((flags & RequestFlag.big) === 0) {
      if (begun !== undefined) this.#goOnWith(begun, ring, index, body);
      else if ((flags & RequestFlag.fetch) === 0) this.#executeCommands(count, i32, body, ring.u8, index * 4 + i32[index + requestWord.bytesOffset]!);
      if (this.#left !== undefined) return this.#leave(index);
    } else {
      const big = this.#parts.takeBig();
      call.loadBig(big.index, big.bytes);
      this.#executor.executeWithExtras();
      accounting.endOne();
    }
    if (isLong && !this.#long.end()) return false;
    this.#leases.endTransaction();
    this.#parts.stream?.endRun(call.participants, i32[index + requestWord.lease]!);
    const waits = pairs === 0 ? noWaits : this.#leases.participants!.logPositions();
    this.#endReply(count, waits);
    if (this.#waiters.hasMessages) this.#waiters.tell(this.#reply, () => this.#endReply(1, waits));
    this.#stream.publish(this.#news, waits, call.connection);
    return true;
  }

  /** Leaves the run in hand to the shard's own thread, where a script takes long or needs other shards. */
  #leave(index: number): false {
    const { requests, stream, onBegun } = this.#parts;
    const { call } = this;
    const kind = index + requestWord.kind;
    const run: BegunRun = {
      kind: requests.i32[kind]!, draft: this.#leases.leaveDraft(), script: this.#left!, done: this.#executed - 1, nowMs: call.nowMs,
      ...this.#stream.leave(this.#reply), served: this.#waiters.leave(), news: this.#news.leave(), marks: stream?.leaveTransaction(),
    };
    if (onBegun === undefined) this.#toWiden = run;
    else onBegun(run);
    this.#publishedEffects = this.#effects.position;
    requests.i32[kind] = RequestKind.begun;
    call.isLeft = false;
    this.loan.end = LoanEnd.left;
    return false;
  }

  /** Goes on with a run that the front door has left in the middle of a script. */
  #goOnWith({ kind, script, done, nowMs, reply, hasWritten, served, news, marks }: BegunRun, { i32, u8 }: Ring, index: number, body: number): void {
    const { call } = this;
    const base = index * 4 + i32[index + requestWord.bytesOffset]!;
    let at = body;
    for (let i = 0; i < done; i++) at += 2 + commandArgc(i32[at]!) * 2;
    call.setTime(nowMs);
    this.#stream.goOn(this.#reply, reply, hasWritten);
    this.#waiters.goOnWith(served);
    this.#news.goOnWith(news);
    if (marks !== undefined && script.hasWritten && kind === RequestKind.run) this.#parts.stream!.goOnWith(marks, false);
    at = call.load(i32, at, u8, base);
    call.host.scripts.goOnWith(script);
    this.#executor.executeWithExtras(script);
    this.#accounting.endOne();
    this.#executeCommands(i32[index + requestWord.commands]! - done - 1, i32, at, u8, base);
  }

  /** Ends a reply that leaves once the logs of other shards are kept as far as the pairs of `waits` tell. */
  #endReply(count: number, waits: readonly number[]): void {
    for (let i = 0; i < waits.length; i += 2) this.#stream.setWait(i / 2, waits[i]!, waits[i + 1]!);
    this.#stream.end(this.#reply, count);
  }

  #executeCommands(count: number, index: Int32Array, first: number, bytes: Uint8Array, base: number): void {
    const { call } = this;
    let at = first;
    let stretchId = -1;
    let stretch = 0;
    let stretchAt = first;
    const isAhead = count > 1;
    const accounting = this.#accounting;
    const executor = this.#executor;
    const hasExtras = accounting.extras !== 0;
    const { timesEach } = accounting;
    // Whoever borrows a shard has made sure that all of it is quick.
    const isAllQuick = this.#isBorrowed && accounting.isSlowLogCoarse;
    for (let done = 0; ; done++) {
      const isOver = done === count || call.isLeft;
      const id = isOver ? -1 : commandId(index[at]!);
      // While the call still is the stretch's last command, which the slow log may have to show.
      if (stretch > 0 && (id !== stretchId || timesEach || (!isAllQuick && commandArgc(index[at]!) > quickArgcOf[id]!))) {
        accounting.endStretch(stretchId, stretch, index, stretchAt);
        stretch = 0;
        stretchAt = at;
      }
      if (isOver) {
        this.#executed = done;
        return;
      }
      if (isAhead && (done & (lookAheadMax - 1)) === 0) this.#lookAhead(Math.min(lookAheadMax, count - done), index, at, bytes, base);
      at = call.load(index, at, bytes, base);
      if (isAhead) call.keyAhead = this.#places[done & (lookAheadMax - 1)]!;
      stretchId = id;
      stretch++;
      if (hasExtras) executor.executeWithExtras();
      else executor.execute();
    }
  }

  /** Finds the keys of the next commands that have a single one. */
  #lookAhead(count: number, index: Int32Array, first: number, bytes: Uint8Array, base: number): void {
    const { ahead } = this.#keyspace;
    const { db } = this.call;
    for (let i = 0, at = first; i < count; i++) {
      const head = index[at]!;
      const key = singleKeyOf[commandId(head)]! * 2;
      this.#places[i] = key === 0 ? -1 : ahead.add(db, index[at + 1]! & 0x3fff, bytes, base + index[at + 2 + key]!, index[at + 3 + key]!);
      at += 2 + commandArgc(head) * 2;
    }
    ahead.run();
  }

  /** Executes one command over the memories of all participants. `begun`: where the front door has left it. */
  #executeLease(index: number, begun: BegunRun | undefined): void {
    const { requests, stream, taps } = this.#parts;
    const leases = this.#leases;
    if (begun !== undefined) {
      leases.takeOver(index, begun);
    } else if (!leases.hold(index, this.#isBorrowed)) {
      this.loan.end = LoanEnd.blocked;
      return;
    }
    const participants = leases.participants!;
    const shards = leases.isNarrow ? this.#soloParticipants : participants.shards;
    this.call.participants = shards;
    this.call.mayWiden = leases.isNarrow;
    if (begun === undefined) stream?.beginJoint();
    else if (begun.marks !== undefined) stream!.goOnWith(begun.marks, true);
    this.#chooseEffects(leases.effects ?? this.#effects);
    this.#news.beginBehind(participants.replyPositions(this.#held));
    // The time that it has taken to hold the shards is not the command's.
    this.#hasWaited = true;
    this.#executeRun(requests, index, index + requestWord.participants + 1 + participants.shards.length, undefined, begun);
    this.#news.clear();
    taps?.publish(shards);
    this.call.participants = this.#soloParticipants;
    this.call.mayWiden = false;
    this.#chooseEffects(this.#effects);
    leases.end(index, this.#left !== undefined);
  }

  /** Goes on with a narrow lease that this thread has left, as it would with one that the front door has left. */
  #widen(index: number, begun: BegunRun): void {
    this.#publish();
    this.#left = this.#toWiden = undefined;
    this.loan.end = LoanEnd.done;
    this.#executeLease(index, begun);
  }
}
