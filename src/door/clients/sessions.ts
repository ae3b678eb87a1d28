/** All clients, by the position that names them in the rings. A position is another's once nothing is under way for it. */
import { ordinaryUser, type User } from '../../acl/user.ts';
import { assert } from '../../base/assert.ts';
import { type Control, Setting } from '../../channel/control.ts';
import { internalRequestLimits, type RequestLimits } from '../../protocol/request-limits.ts';
import type { Connection } from '../../socket/connection.ts';
import { Departures } from './departures.ts';
import { Session, type SessionParts } from './session.ts';

/** The user of clients within this process. */
const nodeItself = ordinaryUser('default');

export class Sessions {
  /** The user that clients are before they say otherwise. */
  defaultUser: User = ordinaryUser('default');
  readonly departures: Departures;
  /** Called before clients are listed. */
  beforeListing: (() => void) | undefined;
  /** Called when `areMonitored` or `isClosed` has changed. */
  onChange: () => void = () => {};
  readonly #limits: RequestLimits;
  readonly #control: Control;
  readonly #restrictedUsers: Uint32Array;
  readonly #sessions: (Session | undefined)[] = [];
  readonly #freeIndexes: number[] = [];
  #nextId = 1;
  #count = 0;
  #areMonitored = false;
  #isClosed = false;

  /** `onFree` is given by a door that has its positions from the main thread. It is told of each that the door has done with. */
  constructor(limits: RequestLimits, control: Control, onFree?: (index: number) => void) {
    this.departures = new Departures(onFree ?? ((index) => {
      control.goneClients[index] = 0;
      this.#freeIndexes.push(index);
    }));
    // Only the main thread tells shards who the clients are.
    this.#restrictedUsers = onFree === undefined ? control.userRules.userOfClient : new Uint32Array(0);
    this.#limits = limits;
    this.#control = control;
  }

  /** The number of clients from outside of this process. */
  get count(): number {
    return this.#count;
  }

  *[Symbol.iterator](): Iterator<Session> {
    for (const session of this.#sessions) if (session !== undefined) yield session;
  }

  /** Returns the clients that CLIENT LIST shows, the oldest first. */
  clients(): Session[] {
    this.beforeListing?.();
    return [...this].filter(isShown).toSorted((a, b) => a.id - b.id);
  }

  byId(id: number): Session | undefined {
    return this.#sessions.find((session) => session?.id === id && isShown(session));
  }

  at(index: number): Session | undefined {
    return this.#sessions[index];
  }

  open(connection: Connection, authenticated: boolean, nowMs: number, limits = this.#limits): Session {
    return this.openAt({ index: this.#freeIndexes.pop() ?? this.#sessions.length, id: this.#nextId++, connection, authenticated, nowMs, limits });
  }

  openAt(parts: Pick<SessionParts, 'index' | 'id' | 'connection' | 'authenticated' | 'nowMs'> & { readonly limits?: RequestLimits }): Session {
    const { index } = parts;
    const session = new Session({
      limits: this.#limits, ...parts, account: this.defaultUser, brokenWatches: this.#control.brokenWatches, restrictedUsers: this.#restrictedUsers,
    });
    while (this.#sessions.length < index) this.#sessions.push(undefined);
    this.#count++;
    session.modes.isMonitored = session.modes.hasPassingMode = this.#areMonitored;
    session.closing = this.#isClosed;
    this.#sessions[index] = session;
    return session;
  }

  /** Opens the session of a client within this process. */
  openInternal(connection: Connection, nowMs: number): Session {
    const session = this.open(connection, true, nowMs, internalRequestLimits);
    session.authenticate(nodeItself);
    session.who.isInternal = true;
    session.closing = false;
    this.#count--;
    return session;
  }

  /** Has no command of any client taken up any more, nor of clients to come, but for replicas and those within this process. */
  close(): void {
    this.#isClosed = true;
    for (const session of this) if (!session.who.isInternal && !session.who.isReplica) session.closing = true;
    this.onChange();
  }

  /** Notes that shards have given one of the answers that they owed a client, which may have gone. */
  answered(session: Session): void {
    if (--session.replies.owed === 0 && this.#sessions[session.index] !== session) this.departures.look(session);
  }

  /** Tells the shards that the client is gone, so that they need not make its replies to their end. */
  noteGone({ index }: Session): void {
    Atomics.store(this.#control.goneClients, index, 1);
  }

  get areMonitored(): boolean {
    return this.#areMonitored;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Notes whether somebody is shown what clients execute. */
  setMonitored(isMonitored: boolean): void {
    this.#areMonitored = isMonitored;
    this.#control.settings[Setting.isMonitored] = Number(isMonitored);
    for (const session of this) {
      session.modes.isMonitored = isMonitored;
      session.modes.hasPassingMode ||= isMonitored;
    }
    this.onChange();
  }

  forget(session: Session): void {
    assert(this.#sessions[session.index] === session, 'a session is forgotten once');
    if (!session.who.isInternal) this.#count--;
    this.#sessions[session.index] = undefined;
    this.noteGone(session);
    session.closing = true;
    this.departures.add(session);
  }
}

function isShown({ who: { isInternal, isPrimary }, connection }: Session): boolean {
  return (!isInternal || isPrimary) && !connection.isClosed;
}
