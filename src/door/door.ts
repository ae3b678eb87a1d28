/**
 * The front door: all clients, and what stands between them and the shards. This file puts its parts together and is what the rest of
 * the node knows of them; the work is done in turns (turn.ts).
 */
import type { Socket } from 'node:net';
import { callAt, type Clock } from '../base/clock.ts';
import type { Control } from '../channel/control.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import type { ShardStats } from '../channel/shard-stats.ts';
import type { RequestLimits } from '../protocol/request-limits.ts';
import type { Request } from '../protocol/request.ts';
import type { Connection } from '../socket/connection.ts';
import { DirectConnection } from '../socket/direct-connection.ts';
import { Agenda } from './agenda.ts';
import { Checks, type NumberedReads } from './checks.ts';
import { ClientDefects } from './client-defects.ts';
import { ClientPause } from './client-pause.ts';
import { KeyWaits } from './clients/key-waits.ts';
import { invalidateBeforeClose } from './clients/last-invalidation.ts';
import { Leftovers } from './clients/leftovers.ts';
import type { ConnectionEvents, Session, StandInLink } from './clients/session.ts';
import { Sessions } from './clients/sessions.ts';
import { Wait } from './clients/wait.ts';
import { Waiting } from './clients/waiting.ts';
import type { CommonParts } from './common-parts.ts';
import { Behind, Deliveries } from './deliveries.ts';
import { Dispatcher } from './dispatcher.ts';
import type { DoorServices } from './door-services.ts';
import { Intake } from './intake.ts';
import { Judge } from './judge/judge.ts';
import { KeyLocks } from './key-locks.ts';
import { LocalCommands } from './local-commands.ts';
import { MemoryGate } from './memory-gate.ts';
import { Monitors } from './monitors.ts';
import { Prefetch } from './prefetch.ts';
import { Refusals } from './refusals.ts';
import { type ArrivalTimes, RequestTimer } from './request-timer.ts';
import { type DoorSockets, RollCall } from './roll-call.ts';
import { Router } from './route.ts';
import { isLarge, Send } from './send.ts';
import type { ColdReads } from './shards/cold-reads.ts';
import type { NodeView } from './threads/node-view.ts';
import { Throttle } from './throttle.ts';
import { LoneTransaction } from './transactions/lone-transaction.ts';
import { Turn } from './turn.ts';

/** The longest time for which the socket of a closed client stays for its last invalidation. */
const dismissalMs = 100;

export interface DoorParts extends DoorSockets {
  readonly wire?: (DoorSockets['wire'] & ArrivalTimes & NumberedReads) | undefined;
  readonly links: Send['links'];
  readonly control: Control;
  /** Counters of what the door executes and refuses. */
  readonly stats: ShardStats;
  readonly clock: Clock;
  readonly limits: RequestLimits;
  readonly services: DoorServices;
  /** Calls a function once the sockets that are readable now have been read. */
  readonly soon: (callback: () => void) => void;
}

export class Door {
  readonly links: Send['links'];
  readonly clock: Clock;
  readonly services: DoorServices;
  readonly scripts: ScriptStore;
  readonly shardCount: number;
  readonly sessions: Sessions;
  readonly pause: ClientPause;
  readonly locks: KeyLocks;
  readonly refusals = new Refusals();
  readonly waiting: Waiting;
  readonly keyWaits: KeyWaits;
  readonly throttle: Throttle;
  readonly alone: LoneTransaction;
  readonly local: LocalCommands;
  readonly deliveries: Deliveries;
  readonly monitors: Monitors;
  readonly rollCall: RollCall;
  readonly timer: RequestTimer;
  readonly judge: Judge;
  /** Whether the node is the primary of a group. */
  leadsGroup = false;
  outdatedMembers: readonly string[] = [];
  requiredRevision = 0;
  awaitsListeners = false;
  /** Called when `view` or the slots have changed. `isStricter`: some command may have to wait or be refused that need not before. */
  onChange: (isStricter: boolean) => void = () => {};
  readonly #defects: ClientDefects;
  readonly #dispatcher: Dispatcher;
  readonly #router: Router;
  readonly #agenda = new Agenda(() => this.planTurn(), () => this.#leftovers.look());
  readonly #leftovers: Leftovers;
  readonly #turn: Turn;

  constructor(given: DoorParts) {
    const { links, control, stats, clock, limits, services } = given;
    const { main } = services;
    const { scripts, shardCount } = control;
    this.links = links;
    this.clock = clock;
    this.services = services;
    this.scripts = scripts;
    this.shardCount = shardCount;
    const whenOver = (reason: Wait) => () => {
      this.waiting.over(reason);
      if (this.keyWaits.hasErrands) this.planTurn();
      this.onChange(false);
    };
    const onStricter = (): void => this.onChange(true);
    // Only the main thread tells shards of pauses and locks.
    const told = main === undefined ? control : { settings: new Float64Array(control.settings.length) };
    const attempt = (session: Session, action: (session: Session) => void): void => defects.attempt(session, action);
    const events: ConnectionEvents = {
      bytes: (session, bytes, start, end) => turn.read(session, bytes, start, end),
      writable: (session) => { if (!session.connection.isClosed) this.resume(session); },
      end: (session) => attempt(session, (ended) => this.#noteEnd(ended)),
      close: (session) => this.#forget(session, true),
    };
    const send = new Send(links, scripts);
    const sessions = this.sessions = new Sessions({ limits, events }, control, main && ((position) => main.free(position)));
    const pause = this.pause = new ClientPause(clock, told, whenOver(Wait.pause), () => {
      // Whoever reads during the pause sees all writes that were taken up before it.
      send.barrier();
      onStricter();
    });
    const locks = this.locks = new KeyLocks(main === undefined ? control.lockedSlots : undefined, () => {
      this.#turn.putRepliesFirst();
      whenOver(Wait.locks)();
    }, onStricter);
    const waiting = this.waiting = new Waiting({
      admits: (shards, bytesMax = Infinity, held) =>
        links.batches.admits(shards) && links.batches.writes.admits(shards[0]!, bytesMax) &&
        (held === undefined || !isLarge(held) || links.hasWorkerFor(shards[0]!)),
      isReadingFor: (position) => Atomics.load(control.pendingReads, position) > 0,
    }, attempt, this.#goOn);
    const common: CommonParts = {
      clock, control, stats, services, refusals: this.refusals, links, send, sessions, waiting, agenda: this.#agenda, attempt,
      resume: (session) => this.resume(session),
      inOrder: (step) => deliveries.inOrder(step),
      push: (session, bytes, number) => deliveries.push(session, bytes, bytes.length, number),
      close: (session) => this.closeNow(session),
      onDefect: (session, error) => defects.ofReply(session, error),
    };
    this.#leftovers = new Leftovers(common);
    const throttle = this.throttle = new Throttle(common);
    const monitors = this.monitors = new Monitors(common);
    const router = this.#router = new Router(common, monitors);
    const local = this.local = new LocalCommands(common);
    const alone = this.alone = new LoneTransaction({
      ...common, local, monitors,
      perform: (session, step) => dispatcher.perform(session, step),
      onBegin: onStricter,
      onEnd: (session, isLeft) => this.#endTransaction(session, isLeft),
    });
    const defects = this.#defects = new ClientDefects({ ...common, alone });
    const rollCall = this.rollCall = new RollCall(common, given);
    const judge = this.judge = new Judge({
      shardCount, locks, pause, scripts, settings: control.settings, refusals: this.refusals, services, alone, rollCall,
      control,
    });
    const checks = new Checks({ clock, control, links, services, judge, monitors, throttle, wire: given.wire });
    const keyWaits = this.keyWaits = new KeyWaits({ ...common, checks, judge, router, patience: local.patience });
    const timer = this.timer = new RequestTimer(common, given.wire);
    const deliveries = this.deliveries = new Deliveries({ ...common, keyWaits, timer });
    const dispatcher = this.#dispatcher = new Dispatcher({
      ...common, judge, local, keyWaits, throttle, alone, monitors, deliveries, defects, rollCall, prefetch: new Prefetch(common, limits),
      memoryGate: new MemoryGate(common), checks, router,
    });
    const turn = this.#turn = new Turn({
      ...common, intake: new Intake(dispatcher, services), dispatcher, deliveries, defects, keyWaits, alone, local, rollCall, timer, soon: given.soon,
      leftovers: this.#leftovers,
      checks, router,
    });
    sessions.onChange = this.refusals.onChange = onStricter;
    sessions.door = links.door;
    void turn.listen();
  }

  // What the node tells the door.

  /** The situation of each slot in a cluster (slot-table.ts); undefined without cluster mode. */
  get situations(): Uint8Array | undefined {
    return this.judge.keys.situations;
  }

  set situations(situations: Uint8Array | undefined) {
    this.judge.keys.situations = situations;
    this.onChange(true);
    this.services.onSlots();
  }

  /** Returns what other doors have to know of this one. */
  view(): Omit<NodeView, 'values' | 'slots' | 'isChanging'> {
    return {
      ...this.pause.ends, locks: this.locks.locks, refusals: this.refusals.reasons, isExclusive: this.alone.session !== undefined,
      isClosed: this.sessions.isClosed,
    };
  }

  /** Takes over the view of the main thread's door. Clients that wait are judged anew. */
  follow(view: NodeView): void {
    const { judge } = this;
    const wasExclusive = judge.isExclusive;
    judge.isExclusive = view.isExclusive;
    judge.verdict.isNodeChanging = view.isChanging;
    this.pause.follow(view);
    this.locks.set(view.locks);
    this.refusals.set(view.refusals);
    if (view.slots !== undefined) {
      this.situations = view.slots.situations;
      this.keyWaits.redirect();
    }
    for (const reason of [Wait.pause, Wait.locks, Wait.slot, Wait.door]) this.waiting.over(reason);
    if (wasExclusive && !view.isExclusive) this.keyWaits.lookEverywhere();
    this.planTurn();
  }

  /** Whether the data is being loaded. Only commands that allow it are served then. */
  get loading(): boolean {
    return this.refusals.isLoading;
  }

  set loading(isLoading: boolean) {
    this.refusals.set({ isLoading });
  }

  /** The error with which every write is refused because it could not be saved; '' while it can be. */
  get writeRefusal(): string {
    return this.refusals.reasons.unsaved;
  }

  // Connections.

  /**
   * Opens the session of a client, with the position and id that the main thread has given it if this is another door. It has to be
   * told what the client's connection does.
   */
  welcome(connection: Connection, given?: Pick<Session, 'index' | 'id'>): Session {
    const session = this.sessions.open({ ...given, connection, authenticated: !this.services.authenticationRequired(), nowMs: Math.floor(this.clock.now()) });
    this.#defects.attempt(session, () => this.services.onConnect(session));
    return session;
  }

  /** Opens the session that stands in for a client of another door. */
  welcomeStandIn(connection: Connection & StandInLink, id: number): Session {
    return this.sessions.openStandIn(connection, id, Math.floor(this.clock.now()));
  }

  /** Opens the session of a client within this process, which is served while the data is loaded. */
  acceptInternal(socket: Socket): { session: Session; receive: (bytes: Uint8Array) => void } {
    const connection = new DirectConnection(socket, 'unix', 'internal');
    const session = this.sessions.openInternal(connection, Math.floor(this.clock.now()));
    connection.start(session);
    return { session, receive: (bytes) => this.receive(session, bytes) };
  }

  /** Takes bytes of such a client. */
  receive(session: Session, bytes: Uint8Array): void {
    this.#turn.receive(session, bytes, 0, bytes.length);
  }

  /** The same, and does at once what would be left for the end of the turn. */
  receiveInTurn(session: Session, bytes: Uint8Array, start: number, end: number): void {
    this.#turn.receiveInTurn(session, bytes, start, end);
  }

  /** The same for a request that needs no judging. Returns whether it could be executed directly. */
  executeInTurn(session: Session, request: Request, shards: readonly number[]): boolean {
    return this.#turn.executeInTurn(session, request, shards);
  }

  /** Has files read for shards that have values on disk. `resumeElsewhere` is told of the clients of other doors that may go on. */
  readFor(reads: ColdReads, resumeElsewhere: (position: number) => void): void {
    this.#turn.coldReads = reads;
    reads.onReady = (position) => {
      const session = this.sessions.at(position);
      if (session === undefined) resumeElsewhere(position);
      else this.resume(session);
    };
  }

  /** Executes a command that another door has parsed, for the client's stand-in. The next turn sends the reply. */
  execute(session: Session, request: Request): void {
    this.services.noteArrival();
    this.waiting.begin(session, Wait.turn, request);
    if (!session.closing && !session.wait.isAlone) this.#defects.attempt(session, this.#retry);
    this.resume(session);
  }

  readonly #retry = (session: Session): void => this.#dispatcher.retry(session);

  /** Begins the transaction of a client for whom the main thread has reserved the node, or gives the node back. */
  grant(session: Session): void {
    this.alone.granted = session;
    if (session.wait.reason === Wait.grant && !session.closing) this.#defects.attempt(session, () => this.#dispatcher.retry(session));
    this.alone.granted = undefined;
    if (this.alone.session !== session) this.services.main!.endAlone(session);
    this.resume(session);
  }

  /** Ends a client for which something could not be done because of a defect of ours. */
  endAfterDefect(session: Session, error: unknown): void {
    this.#defects.ofReply(session, error);
  }

  closeNow(session: Session): void {
    session.closing = true;
    try {
      this.keyWaits.leave(session);
    } finally {
      if (session.isOrphan) this.#forget(session);
      else this.#closeConnection(session);
    }
  }

  /** An idle client with a cache gets its invalidation first. Any other sees the close, since it reads. */
  #closeConnection(session: Session): void {
    const { connection, replies } = session;
    const isIdle = replies.isSettled && connection.output.pendingBytes === 0;
    if (!isIdle || !invalidateBeforeClose(session)) return connection.closeNow();
    session.isDismissed = true;
    callAt(this.clock, this.clock.now() + dismissalMs, () => connection.closeNow());
    return connection.closeAfterFlush();
  }

  // What commands and the node ask for.

  discardTransaction(session: Session): void {
    this.#dispatcher.discardTransaction(session);
  }

  /** Ends all watches of a client. */
  unwatch(session: Session): void {
    this.#router.unwatch(session);
  }

  /**
   * Ends a client's wait for keys or for replicas, as if its time were over or with an error. Returns whether it has waited. While its command is
   * on its way to the shards nobody knows, and the answer comes once they have told.
   */
  unblock(session: Session, error: string | undefined): boolean | Promise<boolean> {
    if (session.replies.forwarded !== undefined) return session.replies.forwarded.blocked?.unblock(error) ?? false;
    const end = (): boolean => this.keyWaits.stop(session, error) || this.local.patience.end(session, error === undefined ? 'late' : 'unblocked');
    return this.keyWaits.decision(session)?.then(end) ?? end();
  }

  slotInput(session: Session, flags: number, slot: number): number {
    return this.judge.keys.slotInput(session, flags, slot);
  }

  refusalOfChannels(session: Session, slot: number, isCrossed: boolean): string | undefined {
    return this.judge.keys.refusalOfChannels(session, slot, isCrossed);
  }

  /** Changes what a client listens to, behind the messages of all batches so far. */
  changeListening<Result>(change: () => Result): Promise<Result> {
    return new Promise((resolve) => { this.deliveries.inOrder(() => resolve(Promise.try(change)), Behind.batches); });
  }

  /** Sends a replica the first `length` of these bytes. Listeners get theirs from `deliveries`. */
  push(session: Session, bytes: Uint8Array, length = bytes.length): void {
    try {
      session.replies.push(bytes, length);
      // The output of a stand-in collects nothing.
      if (session.standIn === undefined) this.resume(session);
    } catch (error) {
      this.#defects.ofReply(session, error);
    }
  }

  /** Lets a session go on with what it has been sent, if it may. */
  resume(session: Session): void {
    this.#defects.attempt(session, this.#goOn);
  }

  readonly #goOn = (session: Session): void => this.#agenda.resume(session);

  /** Delivers the replies and messages that have come, ahead of the next turn. */
  catchUp(): void {
    if (!this.deliveries.hasMore) return;
    this.deliveries.deliverAll();
    this.planTurn();
  }

  /** Makes a turn run once the sockets that are readable now have been read. */
  planTurn(): void {
    this.#turn.plan();
  }

  #endTransaction(session: Session, isLeft: boolean): void {
    try {
      this.keyWaits.serveAfterTransaction(session);
      this.services.main?.endAlone(session);
      if (isLeft) this.#forget(session);
      else this.resume(session);
      if (this.links.control.memory.isLimited) this.links.freeMemory();
    } finally {
      this.waiting.over(Wait.door);
      this.keyWaits.lookEverywhere();
      this.planTurn();
      this.onChange(false);
    }
  }

  #noteEnd(session: Session): void {
    this.#turn.end(session);
    this.#leftovers.add(session);
  }

  /** What has been read of a client whose connection has just closed is executed first, as in Redis. */
  #forget(session: Session, hasJustClosed = false): void {
    const hasCommands = session.connection.input.length > 0 || session.wait.held !== undefined;
    if (hasJustClosed && hasCommands && !session.closing && !session.who.isInternal && session.standIn === undefined) {
      session.isOrphan = true;
      this.#defects.attempt(session, () => {
        session.replies.discard();
        this.sessions.noteGone(session);
        this.#noteEnd(session);
      });
      return;
    }
    session.isOrphan = false;
    if (session.wait.isAlone) {
      this.alone.isLeft = true;
      this.#defects.takeAll(session, () => this.sessions.noteGone(session));
      return;
    }
    this.#defects.takeAll(
      session,
      () => session.relay?.leave(),
      () => { if (!session.who.isInternal) this.services.onDisconnect(session); },
      () => this.keyWaits.leave(session),
      () => this.waiting.end(session),
      () => session.replies.forwarded?.onClose(),
      () => session.remoteWatch?.release(),
    );
    // Shards may still name the client's position, so it is never another's.
    if (this.#defects.hasMet(session)) session.replies.owed = Infinity;
    this.#defects.takeAll(session, () => this.sessions.forget(session));
    if (this.sessions.departures.hasWatchers || session.wait.leftoverSlots !== undefined) this.planTurn();
  }
}
