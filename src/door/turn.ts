/**
 * Runs one turn of work for each turn of the event loop. It never waits: whatever a client has to wait for, the others go on.
 *
 *   readable socket -> read -> judge -> send
 *   end of turn     -> publish, take replies, settle: write each socket once, let waiting clients go on
 *
 * A read that has only had direct commands answered leaves nothing for the end of the turn, which is then left out. If
 * their replies only wait for the AOF, the end of the turn does nothing but write it and let them go.
 * A wake-up from a worker or the log thread starts a turn of its own.
 */
import { assert } from '../base/assert.ts';
import { maxWaitingInputBytes, pacedBytes } from '../base/capacities.ts';
import { callAt } from '../base/clock.ts';
import { Figure } from '../channel/door-figures.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { Request } from '../protocol/request.ts';
import { Check, type Checks } from './checks.ts';
import type { ClientDefects } from './client-defects.ts';
import type { KeyWaits } from './clients/key-waits.ts';
import { invalidateBeforeClose } from './clients/last-invalidation.ts';
import type { Leftovers } from './clients/leftovers.ts';
import type { Session } from './clients/session.ts';
import { Wait, waitsForOthers } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';
import type { Deliveries } from './deliveries.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Intake } from './intake.ts';
import type { LocalCommands } from './local-commands.ts';
import type { RequestTimer } from './request-timer.ts';
import type { RollCall } from './roll-call.ts';
import type { Router } from './route.ts';
import type { ColdReads } from './shards/cold-reads.ts';
import type { ShardLinks } from './shards/shard-links.ts';
import type { LoneTransaction } from './transactions/lone-transaction.ts';

/** A client that has taken none of its replies for so long is not paced. */
const stalledAfterMs = 100;

export interface TurnParts extends CommonParts {
  readonly checks: Checks;
  readonly intake: Intake;
  readonly dispatcher: Dispatcher;
  readonly deliveries: Deliveries;
  readonly defects: ClientDefects;
  readonly keyWaits: KeyWaits;
  readonly leftovers: Leftovers;
  readonly alone: LoneTransaction;
  readonly local: LocalCommands;
  readonly rollCall: RollCall;
  readonly router: Router;
  readonly timer: RequestTimer;
  /** Calls a function once the sockets that are readable now have been read. */
  readonly soon: (callback: () => void) => void;
}

export class Turn {
  /** What shards need of their values on disk; undefined where all are in memory. */
  coldReads: ColdReads | undefined;
  readonly #parts: TurnParts;
  readonly #links: ShardLinks;
  readonly #checks: Checks;
  readonly #intake: Intake;
  readonly #dispatcher: Dispatcher;
  readonly #stats: ShardStats;
  readonly #figures: Float64Array;
  /** The clients at which the door is going to look whether they still read. */
  readonly #watched = new Set<Session>();
  #isPlanned = false;
  #isSavePlanned = false;
  #isRunning = false;
  #putsRepliesFirst = false;

  constructor(parts: TurnParts) {
    this.#parts = parts;
    this.#links = parts.links;
    this.#checks = parts.checks;
    this.#intake = parts.intake;
    this.#dispatcher = parts.dispatcher;
    this.#stats = parts.stats;
    this.#figures = parts.control.figures.ofDoors[parts.links.door]!;
  }

  /** Makes a turn run once the sockets that are readable now have been read. */
  plan(): void {
    if (this.#isPlanned || this.#isRunning) return;
    this.#parts.soon(this.#onPlanned);
    this.#isPlanned = true;
    this.#parts.control.doorPlans(this.#links.door);
  }

  /**
   * Has the replies of the next turn leave before shards get further commands. Those that have waited for a lock may be many, and the
   * holder of the lock would get its answer only behind them.
   */
  putRepliesFirst(): void {
    this.#putsRepliesFirst = true;
  }

  /** Takes wake-ups. The next one is awaited before the last look at the rings, so none is missed. */
  async listen(): Promise<void> {
    const { control } = this.#parts;
    for (;;) {
      const wakeUp = control.nextWakeUp(this.#links.door);
      this.#rest();
      if (wakeUp !== undefined) await wakeUp;
      this.#run();
    }
  }

  /** Takes what was read from a client's socket. Returns whether it has left nothing for promises. */
  read(session: Session, bytes: Uint8Array, start: number, end: number): boolean {
    const checks = this.#checks;
    if (session.standIn === undefined) {
      this.#stats.f64[Counter.socketReads]! += 1;
      this.#figures[Figure.receivedBytes]! += end - start;
    }
    if (session.reader !== undefined) {
      session.reader(bytes.subarray(start, end));
      return false;
    }
    checks.beginRead();
    session.lastInteractionMs = checks.arrivalMs;
    this.#take(session, bytes, start, end);
    const isDone = checks.arePlain && !this.#links.needsTurn(checks);
    checks.endRead();
    if (isDone && this.#links.marks.hasOpen) this.#planSave();
    if (isDone) return true;
    this.plan();
    this.#publishSoon();
    return false;
  }

  /** Takes what a client within the process has sent, which may be in the middle of another client's command. */
  receive(session: Session, bytes: Uint8Array, start: number, end: number): void {
    this.#checks.dropAll();
    session.lastInteractionMs = this.#parts.services.noteArrival();
    this.#take(session, bytes, start, end);
  }

  /** The same with the end of the turn, which saves going through the event loop. No command may be under way. */
  receiveInTurn(session: Session, bytes: Uint8Array, start: number, end: number): void {
    this.#beginOwnTurn();
    this.receive(session, bytes, start, end);
    this.#run();
    this.#rest();
  }

  /** The same for a request of such a client that needs no judging. Returns whether it could be executed directly. */
  executeInTurn(session: Session, request: Request, shards: readonly number[]): boolean {
    let isExecuted = true;
    this.#beginOwnTurn();
    this.#checks.dropAll();
    session.lastInteractionMs = this.#parts.services.noteArrival();
    session.replies.beginTurn();
    try {
      isExecuted = this.#parts.router.tryReplay(session, request, shards);
    } catch (error) {
      this.#parts.defects.ofRequest(session, error);
    }
    this.#parts.agenda.touch(session);
    this.#run();
    this.#rest();
    return isExecuted;
  }

  #beginOwnTurn(): void {
    assert(!this.#isRunning, 'a turn does not begin within another');
    this.#isRunning = true;
    this.#parts.control.doorPlans(this.#links.door);
  }

  #take(session: Session, bytes: Uint8Array, start: number, end: number): void {
    session.replies.beginTurn();
    try {
      this.#checks.beginClient(session);
      // This comes first, so that what the commands leave for this door does not have the kernel wake it.
      if (!this.#checks.arePlain) this.plan();
      const { timer } = this.#parts;
      const timed = --timer.countdown <= 0 ? timer.begin(session, end - start) : undefined;
      this.#intake.take(session, bytes, start, end);
      if (!this.#needsOnlyWrite(session)) this.#settle(session);
      else if (session.replies.mark === undefined) this.#write(session);
      // Earlier replies leave together with those behind the mark.
      else this.#parts.agenda.touch(session);
      if (timed === undefined) return;
      timer.noteTaken(timed);
      if (timed.isAnswered && this.#checks.arePlain) this.#parts.soon(this.#endTiming);
      else this.plan();
    } catch (error) {
      this.#checks.dropAll();
      this.#parts.defects.ofRequest(session, error);
    }
  }

  /** Notes that a client has stopped sending. A member that ends a link has closed its client, who may since have written over another. */
  end(session: Session): void {
    const { wait, replies } = session;
    if (session.who.relayed !== undefined) return this.#parts.close(session);
    session.ended = true;
    replies.forwarded?.blocked?.onEnd();
    wait.isAbandoned =
      session.isOrphan ||
      wait.reason === Wait.room ||
      wait.reason > Wait.answer ||
      (!replies.isSettled && this.#links.hasBusyShard);
    this.#goOn(session);
    return this.plan();
  }

  readonly #endTiming = (): void => this.#parts.timer.endTurn();

  readonly #onPlanned = (): void => {
    this.#isPlanned = false;
    this.#run();
    this.#rest();
  };

  #planSave(): void {
    if (this.#isSavePlanned || this.#isPlanned) return;
    this.#parts.soon(this.#save);
    this.#isSavePlanned = true;
  }

  /** Other threads still take the door for asleep, so whatever else comes meanwhile wakes it for a whole turn. */
  readonly #save = (): void => {
    const { deliveries, agenda } = this.#parts;
    this.#isSavePlanned = false;
    if (this.#isPlanned) return;
    this.#links.publish();
    deliveries.deliverMarks();
    agenda.work(this.#goOn);
    if (this.#links.hasUnpublished || this.#links.marks.all.length > 0) this.plan();
  };

  #run(): void {
    this.#isRunning = true;
    const {
      services,
      sessions: { departures },
      defects,
      keyWaits,
      alone,
      agenda,
    } = this.#parts;
    const putsOff = this.#putsRepliesFirst;
    this.#putsRepliesFirst = false;
    services.beforeTurn();
    if (!putsOff) this.#links.publish(true);
    this.#parts.control.doorLooks(this.#links.door);
    this.#takeReplies();
    const owesAnswer = this.#parts.rollCall.look();
    services.afterReplies();
    while (departures.hasWatchers && this.#links.batches.takesWordsEverywhere)
      defects.attempt(departures.takeWatcher(), this.#unwatch);
    if (alone.session !== undefined) agenda.touch(alone.session);
    agenda.work(this.#goOn);
    if (keyWaits.hasErrands && this.#links.batches.takesWordsEverywhere) keyWaits.runErrands();
    if (!putsOff) this.#links.publish();
    this.#links.keepUp();
    this.coldReads?.begin();
    this.#parts.timer.endTurn();
    this.#isRunning = false;
    if (putsOff || owesAnswer) this.plan();
  }

  readonly #unwatch = (session: Session): void => this.#parts.send.unwatch(session);

  /** Announces that the door may sleep, unless there is something to do. */
  #rest(): void {
    if (this.#isPlanned) return;
    const hasWork =
      !this.#parts.control.doorSleeps(this.#links.door) || this.#links.hasUnpublished || this.#parts.deliveries.hasMore;
    if (hasWork || this.coldReads?.hasNews === true) this.plan();
  }

  /**
   * Lets shards begin, and clients have what is answered, while other clients are still to be read. The node's own clients do not lead
   * here: they send in the middle of others' commands, which must not be gone on with there.
   */
  #publishSoon(): void {
    if (!this.#links.hasEnough) return;
    this.#checks.dropAll();
    this.#links.publish();
    this.#takeReplies();
    this.#parts.agenda.work(this.#goOn);
    this.plan();
  }

  #takeReplies(): void {
    this.#parts.deliveries.deliverAll();
    // Rare: clients wait for room in a lane.
    if (this.#parts.waiting.for(Wait.room).size > 0) this.#goOnWithRoom();
  }

  /** Lets clients go on that have waited for room in a lane. The longest waiting go first, before all others. */
  #goOnWithRoom(): void {
    const clients = this.#parts.waiting.for(Wait.room);
    let left = clients.size;
    for (const session of clients) {
      if (left-- <= 0) return;
      this.#parts.defects.attempt(session, this.#goOnIfOver);
    }
  }

  readonly #goOnIfOver = (session: Session): void => {
    if (this.#parts.waiting.isOver(session)) this.#goOn(session);
  };

  readonly #goOn = (session: Session): void => {
    try {
      this.#serve(session);
    } catch (error) {
      this.#parts.defects.ofRequest(session, error);
    }
  };

  /** Writes what a client is owed, goes on with its commands and closes if it is to: after replies, writability or the end of a wait. */
  #serve(session: Session): void {
    if (session.plainContext >= 0 && isAtRest(session) && !session.replies.isPaced) {
      return this.#parts.services.outputLimitReached(session) ? this.#parts.close(session) : this.#write(session);
    }
    if (session.wait.isAlone) this.#parts.alone.goOn();
    if (isGone(session)) return session.standIn?.look();
    // A command that has waited for the replies before it is answered together with them.
    if (session.wait.reason === Wait.replies) this.#retry(session);
    else if (session.wait.reason === Wait.disk && this.#parts.waiting.isOver(session)) this.#parts.waiting.end(session);
    else if (session.wait.keys !== undefined) this.#goOnBlocked(session);
    this.#write(session);
    const isSentMuch = session.replies.areLarge || session.replies.hasHadItsTurn;
    if (isSentMuch && this.#parts.services.outputLimitReached(session)) return this.#parts.close(session);
    session.replies.beginTurn();
    if (session.replies.areLarge || session.replies.isPaced) this.#pace(session);
    this.#retry(session);
    this.#intake.goOn(session);
    return this.#settle(session);
  }

  /** Whoever has seen a blocked client's reply no longer finds it counted in INFO. */
  #goOnBlocked(session: Session): void {
    const { keyWaits, waiting, local } = this.#parts;
    keyWaits.goOn(session);
    this.#figures[Figure.blockedCount] = waiting.blockedCount + local.patience.count;
  }

  /** Keeps large replies from piling up while their client reads them. One that writes all its commands first is not kept waiting. */
  #pace(session: Session): void {
    const {
      connection: { input, output },
      replies,
    } = session;
    const { takenBytes } = output;
    // Only an output that keeps something back tells when the client has read.
    const isBehind = output.pendingBytes > pacedBytes && !output.isEmpty;
    replies.isPaced =
      isBehind && replies.isSettled && input.length > 0 && takenBytes !== replies.stalledAtBytes && !session.listens;
    if (!replies.isPaced || this.#watched.has(session)) return;
    const { clock } = this.#parts.services.node;
    // Rare: a pipeline waits until its client has read large replies.
    this.#watched.add(session);
    callAt(clock, clock.now() + stalledAfterMs, () => {
      this.#watched.delete(session);
      replies.stalledAtBytes = takenBytes;
      this.#resume(session);
    });
  }

  /** Executes the command with which the client waits, if it may. */
  #retry(session: Session): void {
    if (
      session.wait.held !== undefined &&
      !session.closing &&
      !session.wait.isAlone &&
      this.#parts.waiting.isOver(session)
    )
      this.#dispatcher.retry(session);
  }

  #needsOnlyWrite(session: Session): boolean {
    return (this.#checks.word & ~Check.memoryLimit) === 0 && isAtRest(session);
  }

  /** Decides how a session that was worked on goes on. */
  #settle(session: Session): void {
    const { connection, replies } = session;
    const isLimited = (this.#checks.word & (Check.client | Check.outputLimit)) !== 0;
    if (session.ended && isWaitGivenUp(session)) return this.#leave(session);
    // Rare: a client has left before its command blocks.
    if (session.wait.isAbandoned && this.#parts.keyWaits.isUnserved(session)) return this.#leave(session);
    if (session.failure !== undefined && replies.isSettled) this.#failProtocol(session, session.failure);
    if (session.ended && replies.isSettled && this.#dispatcher.mayExecute(session)) session.closing = true;
    if (session.closing && replies.isSettled && session.wait.reason !== Wait.command && !session.wait.isAlone) {
      invalidateBeforeClose(session);
      this.#write(session);
      return session.isOrphan ? this.#parts.close(session) : connection.closeAfterFlush();
    }
    if (replies.hasHadItsTurn && (connection.input.length > 0 || session.ended)) setImmediate(this.#resume, session);
    if (session.reader === undefined)
      connection.reading =
        this.#dispatcher.mayExecute(session) ||
        waitsForOthers(session.wait) ||
        connection.input.length < maxWaitingInputBytes;
    if (isLimited && this.#parts.services.outputLimitReached(session)) this.#parts.close(session);
    // What shards answer in this turn leaves with it.
    else if (replies.areUnderWay && connection.output.hasNews) this.#parts.agenda.resume(session);
    else this.#write(session);
    session.relay?.followFlow();
    if (session.who.relayed !== undefined) this.#parts.leftovers.addIfQuitting(session);
    return session.standIn?.look();
  }

  #leave(session: Session): void {
    this.#write(session);
    this.#parts.close(session);
  }

  readonly #resume = (session: Session): void => {
    if (!isGone(session)) this.#parts.agenda.resume(session);
  };

  /** Gives the socket what was collected. */
  #write({ connection: { output }, who: { isInternal }, standIn, replies }: Session): void {
    if (!output.hasNews || replies.forwarded?.defersOutput === true) return;
    if (!isInternal && standIn === undefined) {
      this.#stats.f64[Counter.socketWrites]! += 1;
      this.#figures[Figure.writtenBytes]! += output.uncountedBytes;
    }
    output.uncountedBytes = 0;
    output.flush();
  }

  #failProtocol(session: Session, text: string): void {
    session.failure = undefined;
    session.closing = true;
    this.#parts.local.refuse(session, -1, text);
  }
}

/** Whether a plain client has had all its commands executed, and goes on sending. It may have a mark. */
function isAtRest({ connection, replies, closing, ended, failure }: Session): boolean {
  const isOpen = !closing && !ended && failure === undefined && connection.reading && !connection.isClosed;
  return isOpen && replies.areExecuted && connection.input.length === 0;
}

function isGone({ connection, isOrphan }: Session): boolean {
  return connection.isClosed && !isOrphan;
}

/** Whether a client that sends no more is closed instead of being kept waiting, as in Redis: for the end of a pause, for keys, or for others. */
function isWaitGivenUp({ wait }: Session): boolean {
  return wait.reason === Wait.pause || wait.reason === Wait.keys || wait.isPatient;
}
