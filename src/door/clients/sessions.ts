/**
 * A door's clients, by the position that names them in the rings. A position is another's once nothing is under way for it. The main thread
 * gives out the positions and ids of all doors.
 */
import { ordinaryUser, type User } from '../../acl/user.ts';
import { assert } from '../../base/assert.ts';
import type { Control } from '../../channel/control.ts';
import { Figure } from '../../channel/door-figures.ts';
import type { ClientName } from '../../commands/call/doors.ts';
import { isGroupId } from '../../commands/call/other-members.ts';
import { internalRequestLimits } from '../../protocol/request-limits.ts';
import type { Connection } from '../../socket/connection.ts';
import { Departures } from './departures.ts';
import { Session, type SessionParts, type StandInLink } from './session.ts';

/** The user of clients within this process. */
export const nodeItself = ordinaryUser('default');

/** Returns the id of a new client, in any thread. */
export function takeClientId(nextId: BigInt64Array): number {
  return Number(Atomics.add(nextId, 0, 1n));
}

export class Sessions {
  /** The user that clients are before they say otherwise. */
  defaultUser: User = ordinaryUser('default');
  /** The number of the door. */
  door = 0;
  /** The number of clients from outside of this process. The main thread counts those of all doors. */
  count = 0;
  isClosed = false;
  /** Doors that accept for themselves share the main thread's. */
  readonly nextId = new BigInt64Array(new SharedArrayBuffer(8)).fill(1n);
  readonly departures: Departures;
  readonly watchers = new Set<Session>();
  /** Called when `isClosed` has changed. */
  onChange: () => void = () => {};
  /** Called before it is forgotten who is at a position, by which the reports of shards name their clients. */
  beforeForgetting: () => void = () => {};
  readonly #common: Pick<SessionParts, 'limits' | 'events'>;
  readonly #control: Control;
  readonly #sessions: (Session | undefined)[] = [];
  readonly #freeIndexes: number[] = [];
  #nextIndex = 0;

  /** `onFree` is given by a door that has its positions from the main thread. It is told of each that the door has done with. */
  constructor(common: Pick<SessionParts, 'limits' | 'events'>, control: Control, onFree?: (index: number) => void) {
    this.departures = new Departures(onFree ?? ((index) => this.free(index)));
    this.#common = common;
    this.#control = control;
  }

  *[Symbol.iterator](): Iterator<Session> {
    for (const session of this.#sessions) if (session !== undefined) yield session;
  }

  /** Returns the clients that CLIENT LIST shows, or those of them that pass a test. */
  clients(test?: (session: Session) => boolean): Session[] {
    const found: Session[] = [];
    for (const session of this.#sessions) {
      if (session !== undefined && test?.(session) !== false && isShown(session)) found.push(session);
    }
    return found;
  }

  byId(id: number): Session | undefined {
    return this.#sessions.find((session) => session?.id === id && !session.connection.isClosed);
  }

  byName({ id, member, isOwn }: ClientName): Session | undefined {
    const named = this.clients().filter(({ id: own, who: { relayed } }) => (relayed === undefined ? own === id : isOwn !== true && relayed.id === id && (relayed.member === member || isGroupId(id))));
    return named.toSorted((a, b) => b.id - a.id)[0];
  }

  at(index: number): Session | undefined {
    return this.#sessions[index];
  }

  /** Has the ids of further clients begin with this one. */
  numberFrom(id: number): void {
    Atomics.store(this.nextId, 0, BigInt(id));
  }

  /** Counts a client of another door until `noteLeft`. */
  noteJoined(): void {
    this.count++;
  }

  noteLeft(): void {
    this.count--;
  }

  free(index: number): void {
    this.beforeForgetting();
    this.#control.goneClients[index] = 0;
    this.#freeIndexes.push(index);
  }

  /** Opens the session of a client. Its position and id are new unless they are given. */
  open(parts: Pick<SessionParts, 'connection' | 'authenticated' | 'nowMs'> & Partial<Pick<SessionParts, 'index' | 'id' | 'limits'>>): Session {
    const { index = this.takeIndex(), id = takeClientId(this.nextId) } = parts;
    const session = new Session({
      ...this.#common, ...parts, index, id,
      account: this.defaultUser, control: this.#control, noteWatching: this.#noteWatching,
    });
    while (this.#sessions.length < index) this.#sessions.push(undefined);
    this.count++;
    session.door = this.door;
    session.closing = this.isClosed;
    this.#sessions[index] = session;
    return session;
  }

  /** Opens the session of a client within this process. */
  openInternal(connection: Connection, nowMs: number): Session {
    const session = this.open({ connection, authenticated: true, nowMs, limits: internalRequestLimits });
    session.authenticate(nodeItself);
    session.who.isInternal = true;
    session.closing = false;
    this.count--;
    return session;
  }

  /** Opens a session that stands in for a client of another door, at a position of its own. */
  openStandIn(connection: Connection & StandInLink, id: number, nowMs: number): Session {
    const session = this.open({ connection, id, authenticated: true, nowMs });
    session.standIn = connection;
    session.isListed = false;
    this.count--;
    return session;
  }

  /** Has no command of any client taken up any more, nor of clients to come, but for replicas and those within this process. */
  close(): void {
    this.isClosed = true;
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

  /** Takes a session out of this door. Its position stays the client's. */
  remove(session: Session): void {
    assert(this.#sessions[session.index] === session, 'a session is forgotten once');
    if (!session.who.isInternal && session.standIn === undefined) this.count--;
    this.#noteWatching(session, false);
    this.#sessions[session.index] = undefined;
    session.closing = true;
  }

  forget(session: Session): void {
    this.beforeForgetting();
    this.remove(session);
    this.noteGone(session);
    this.departures.add(session);
  }

  readonly #noteWatching = (session: Session, isWatching: boolean): void => {
    if (isWatching) this.watchers.add(session);
    else this.watchers.delete(session);
    this.#control.figures.ofDoors[this.door]![Figure.watchingCount] = this.watchers.size;
  };

  /** Returns a position, which is the caller's until `free`. */
  takeIndex(): number {
    return this.#freeIndexes.pop() ?? this.#nextIndex++;
  }
}

function isShown({ who: { isInternal, isPrimary }, connection, isListed, isDismissed }: Session): boolean {
  return isListed && (!isInternal || isPrimary) && !connection.isClosed && !isDismissed;
}
