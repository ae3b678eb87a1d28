/**
 * The front door: all clients, and what stands between them and the shards. This file puts its parts together and is what the rest of
 * the node knows of them; the work is done in turns (turn.ts).
 */
import type { Socket } from 'node:net';
import type { Clock } from '../base/clock.ts';
import type { Control } from '../channel/control.ts';
import type { ScriptStore } from '../channel/script-store.ts';
import { Counter, type ShardStats } from '../channel/shard-stats.ts';
import type { RequestLimits } from '../protocol/request-limits.ts';
import type { Connection, ConnectionKind } from '../socket/connection.ts';
import { DirectConnection } from '../socket/direct-connection.ts';
import type { Reader } from '../socket/stream-reader.ts';
import { Agenda } from './agenda.ts';
import { ClientDefects } from './client-defects.ts';
import { ClientPause } from './client-pause.ts';
import { KeyWaits } from './clients/key-waits.ts';
import type { Session } from './clients/session.ts';
import { type ConnectionEvents, SessionOwner } from './clients/session-owner.ts';
import { Sessions } from './clients/sessions.ts';
import { Wait } from './clients/wait.ts';
import { Waiting } from './clients/waiting.ts';
import { Deliveries } from './deliveries.ts';
import { Dispatcher } from './dispatcher.ts';
import type { DoorServices } from './door-services.ts';
import type { Forwarding } from './forwarding.ts';
import { Intake } from './intake.ts';
import { Judge } from './judge/judge.ts';
import type { ThreadRules } from './judge/main-commands.ts';
import { KeyLocks } from './key-locks.ts';
import { LocalCommands } from './local-commands.ts';
import { Prefetch } from './prefetch.ts';
import { Refusals } from './refusals.ts';
import { Send } from './send.ts';
import type { ColdReads } from './shards/cold-reads.ts';
import type { NodeView } from './threads/node-view.ts';
import { Throttle } from './throttle.ts';
import { LoneTransaction } from './transactions/lone-transaction.ts';
import { Turn } from './turn.ts';
import { Upkeep } from './upkeep.ts';

export interface DoorParts {
  readonly links: Send['links'];
  readonly control: Control;
  /** Counters of what the door executes and refuses. */
  readonly stats: ShardStats;
  readonly clock: Clock;
  readonly limits: RequestLimits;
  /** The memory for what is read from sockets, which lies here until the next read. */
  readonly readBuffer: Buffer;
  readonly services: DoorServices;
  /** Calls a function once the sockets that are readable now have been read. */
  readonly soon: (callback: () => void) => void;
  /** Absent in the main thread's door. `onFree` is told of each position that the door has done with. */
  readonly thread?: { readonly rules: ThreadRules; readonly onFree: (position: number) => void };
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
  /** Called when `view` or the slots have changed. `isStricter`: some command may have to wait or be refused that need not before. */
  onChange: (isStricter: boolean) => void = () => {};
  readonly #defects: ClientDefects;
  readonly #judge: Judge;
  readonly #upkeep: Upkeep;
  readonly #agenda: Agenda;
  readonly #resume: (session: Session) => void;
  readonly #turn: Turn;
  readonly #events: ConnectionEvents;
  readonly #stats: ShardStats;
  readonly #rules: ThreadRules | undefined;
  #passesCommandsOn = false;

  constructor(given: DoorParts) {
    const { links, control, stats, clock, limits, readBuffer, services, thread } = given;
    const { scripts, shardCount } = control;
    this.links = links;
    this.clock = clock;
    this.services = services;
    this.scripts = scripts;
    this.shardCount = shardCount;
    this.#stats = stats;
    this.#rules = thread?.rules;
    const whenOver = (reason: Wait) => () => {
      this.waiting.over(reason);
      if (this.keyWaits.hasErrands) this.planTurn();
      this.onChange(false);
    };
    const onStricter = (): void => this.onChange(true);
    // Only the main thread tells shards of pauses and locks.
    const told = thread === undefined ? control : { settings: new Float64Array(control.settings.length) };
    const agenda = new Agenda(() => this.planTurn());
    const attempt = (session: Session, action: (session: Session) => void): void => defects.attempt(session, action);
    const goOn = (session: Session): void => agenda.resume(session);
    const resume = (session: Session): void => attempt(session, goOn);
    const close = (session: Session): void => this.closeNow(session);
    const send = new Send(links, scripts);
    const upkeep = new Upkeep(send);
    const sessions = new Sessions(limits, control, thread?.onFree);
    const pause = new ClientPause(clock, told, whenOver(Wait.pause), () => {
      // Whoever reads during the pause sees all writes that were taken up before it.
      send.barrier();
      onStricter();
    });
    const locks = new KeyLocks(told, () => {
      this.#turn.putRepliesFirst();
      whenOver(Wait.locks)();
    }, onStricter);
    const waiting = new Waiting({
      admits: (shards) => links.batches.admits(shards), isReadingFor: (position) => Atomics.load(control.pendingReads, position) > 0,
    }, attempt, goOn);
    const throttle = new Throttle(clock, waiting, resume);
    const local = new LocalCommands({
      services, stats, clock, control, waiting, onEnd: resume, onUnanswered: (session, error) => defects.ofReply(session, error),
    });
    const alone = new LoneTransaction({
      waiting, services, clock, control, shardCount,
      perform: (session, step) => dispatcher.perform(session, step),
      onBegin: onStricter,
      onEnd: (session, isLeft) => this.#endTransaction(session, isLeft),
    });
    const defects = new ClientDefects({ clock, send, waiting, alone, agenda, services, close });
    const judge = new Judge({ shardCount, locks, pause, scripts, settings: control.settings, refusals: this.refusals, services, alone, rules: thread?.rules });
    const keyWaits = new KeyWaits({
      door: links.door, waiting, agenda, upkeep, judge, patience: local.patience, clock, control, stats, attempt,
    });
    const dispatcher = new Dispatcher({
      judge, send, local, waiting, keyWaits, throttle, alone, upkeep, agenda, services, scripts, shardCount,
      prefetch: new Prefetch(send, waiting, limits, this.refusals),
      onDefect: (session, error) => defects.ofReply(session, error),
    });
    const intake = new Intake(dispatcher, services);
    const deliveries = new Deliveries({ links, sessions, keyWaits, agenda, defects, services, control, stats, close });
    const turn = new Turn({
      agenda, intake, dispatcher, links, deliveries, defects, departures: sessions.departures, waiting, keyWaits, alone, local, upkeep, services, control, stats,
      soon: given.soon, close,
    });
    sessions.onChange = throttle.onChange = this.refusals.onChange = onStricter;
    this.sessions = sessions;
    this.pause = pause;
    this.locks = locks;
    this.waiting = waiting;
    this.keyWaits = keyWaits;
    this.throttle = throttle;
    this.alone = alone;
    this.local = local;
    this.deliveries = deliveries;
    this.#defects = defects;
    this.#judge = judge;
    this.#upkeep = upkeep;
    this.#agenda = agenda;
    this.#resume = resume;
    this.#turn = turn;
    this.#events = {
      readTarget: (session) => intake.readTarget(session) ?? readBuffer,
      bytes: (session, bytes, start, end) => turn.read(session, bytes, start, end),
      writable: (session) => { if (!session.connection.isClosed) resume(session); },
      end: (session) => defects.attempt(session, (ended) => turn.end(ended)),
      close: (session) => this.#forget(session),
    };
    void turn.listen();
  }

  // What the node tells the door.

  /** The situation of each slot in a cluster (slot-table.ts); undefined without cluster mode. */
  get situations(): Uint8Array | undefined {
    return this.#judge.keys.situations;
  }

  set situations(situations: Uint8Array | undefined) {
    this.#judge.keys.situations = situations;
    this.onChange(true);
  }

  /** Has commands for other nodes passed on from now on. */
  forwardBy(forwarding: Forwarding): void {
    this.#judge.forwarding = forwarding;
  }

  /** Whether the node is a member of a group and not its primary. */
  set passesCommandsOn(passesOn: boolean) {
    if (passesOn === this.#passesCommandsOn) return;
    this.#passesCommandsOn = passesOn;
    this.onChange(passesOn);
  }

  /** Whether the main thread has to see the commands of all clients. */
  get wantsAllCommands(): boolean {
    return this.sessions.areMonitored || this.throttle.limitsCommands || this.#passesCommandsOn;
  }

  /** Returns what other doors have to know of this one. */
  view(): Omit<NodeView, 'values' | 'slots'> {
    return {
      ...this.pause.ends, locks: this.locks.locked, refusals: this.refusals.save(), isExclusive: this.alone.session !== undefined,
      wantsAll: this.wantsAllCommands, isClosed: this.sessions.isClosed,
    };
  }

  /** Takes over the view of the main thread's door. Clients that wait are judged anew. */
  follow(view: NodeView): void {
    const rules = this.#rules!;
    const wasExclusive = rules.isExclusive;
    rules.isExclusive = view.isExclusive;
    this.pause.follow(view);
    this.locks.follow(view.locks);
    this.refusals.follow(view.refusals);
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
    this.refusals.isLoading = isLoading;
  }

  /** The error with which every write is refused because it could not be saved; '' while it can be. */
  get writeRefusal(): string {
    return this.refusals.unsaved;
  }

  set writeRefusal(text: string) {
    this.refusals.unsaved = text;
  }

  // Connections.

  accept(socket: Socket, kind: ConnectionKind, unixPath: string, certifiedNames: readonly string[] = []): Reader {
    const connection = new DirectConnection(socket, kind, unixPath, certifiedNames);
    return connection.start(this.welcome(connection));
  }

  /** Opens the session of a client. What is returned has to be told what the client's connection does. */
  welcome(connection: Connection): SessionOwner {
    const session = this.sessions.open(connection, !this.services.authenticationRequired(), Math.floor(this.clock.now()));
    this.#defects.attempt(session, () => this.services.onConnect(session));
    return new SessionOwner(session, this.#events);
  }

  /** Opens this door's session of a client that the main thread has welcomed. */
  adopt(connection: Connection, index: number, id: number, createdMs: number): SessionOwner {
    return new SessionOwner(this.sessions.openAt({ index, id, connection, authenticated: true, nowMs: createdMs }), this.#events);
  }

  /** Takes bytes that a client has sent earlier. */
  receive(session: Session, bytes: Uint8Array): void {
    this.#turn.receive(session, bytes, 0, bytes.length);
  }

  /** Counts a read from, or a write to, the socket of a client that is lent. */
  countRead(): void {
    this.#stats.add(Counter.socketReads, 1);
  }

  countWrite(): void {
    this.#stats.add(Counter.socketWrites, 1);
  }

  /** Opens the session of a client within this process, which is served while the data is loaded. */
  acceptInternal(socket: Socket, kind: ConnectionKind = 'unix'): { session: Session; receive: (bytes: Uint8Array) => void } {
    const connection = new DirectConnection(socket, kind, 'internal');
    const session = this.sessions.openInternal(connection, Math.floor(this.clock.now()));
    connection.start(new SessionOwner(session, this.#events));
    return { session, receive: (bytes) => this.#turn.receive(session, bytes, 0, bytes.length) };
  }

  /** Has files read for shards that have values on disk. */
  readFor(reads: ColdReads): void {
    this.#turn.coldReads = reads;
    reads.onReady = (position) => {
      const session = this.sessions.at(position);
      if (session?.home?.isAway === true) session.home.resume();
      else if (session !== undefined) this.resume(session);
    };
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
      session.connection.closeNow();
    }
  }

  // What commands and the node ask for.

  discardTransaction(session: Session): void {
    this.#upkeep.discardTransaction(session);
  }

  /** Ends all watches of a client. */
  unwatch(session: Session): void {
    this.#upkeep.unwatch(session);
  }

  /**
   * Ends a client's wait for keys or for replicas, as if its time were over or with an error. Returns whether it has waited. While its command is
   * on its way to the shards nobody knows, and the answer comes once they have told.
   */
  unblock(session: Session, error: string | undefined): boolean | Promise<boolean> {
    if (session.home?.isAway === true) return session.home.unblock(error);
    if (session.replies.forwarded !== undefined) return session.replies.forwarded.unblock(error);
    const end = (): boolean => this.keyWaits.stop(session, error) || this.local.patience.end(session, error === undefined ? 'late' : 'unblocked');
    return this.keyWaits.decision(session)?.then(end) ?? end();
  }

  slotInput(session: Session, flags: number, slot: number): number {
    return this.#judge.keys.slotInput(session, flags, slot);
  }

  /** Sends a client the first `length` of these bytes, which are no reply to a command. */
  push(session: Session, bytes: Uint8Array, length = bytes.length): void {
    try {
      session.replies.push(bytes, length);
      this.resume(session);
    } catch (error) {
      this.#defects.ofReply(session, error);
    }
  }

  /** Makes this turn look at the session: its output is written, and its commands are gone on with. */
  touch(session: Session): void {
    this.#agenda.touch(session);
  }

  /** Lets a session go on with what it has been sent, if it may. */
  resume(session: Session): void {
    this.#resume(session);
  }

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
      if (isLeft) this.#forget(session);
      else this.resume(session);
    } finally {
      this.waiting.over(Wait.door);
      this.keyWaits.lookEverywhere();
      this.onChange(false);
    }
  }

  #forget(session: Session): void {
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
    if (this.sessions.departures.hasWatchers) this.planTurn();
  }
}
