/**
 * Keeps a PUBLISH from overtaking a SUBSCRIBE that lies unread in a socket of another door. One Redis thread reads sockets in the order in
 * which bytes have come, and redis-py and go-redis rely on it: they do not wait for the reply to SUBSCRIBE.
 *
 * So a PUBLISH waits until every other door has read its sockets once more. One call serves all clients that wait when it begins, and all that
 * they have sent by its end. A steady stream of messages does without calls, as long as nobody subscribes to anything (busy-channels.ts).
 *
 * A SUBSCRIBE may be the first bytes of a connection that has not reached a door yet. So a call begins only when those have arrived.
 *
 * A SUBSCRIBE that needs another node, as at a member of a group, counts as unread until that node has confirmed it, in its own door too.
 */
import { distance } from '../channel/position.ts';
import type { RollCalls } from '../channel/roll-calls.ts';
import type { Request } from '../protocol/request.ts';
import { BusyChannels } from './busy-channels.ts';
import type { Session } from './clients/session.ts';
import { Wait } from './clients/wait.ts';
import type { CommonParts } from './common-parts.ts';

/** A call ends after so many ticks without the doors that have not answered, and the subscriptions that are not confirmed. */
const ticksMax = 2;

/** What a door knows of sockets that it has not read. With Node's sockets that is nothing. */
export interface DoorSockets {
  readonly wire?: { readonly hasNewSocket: boolean; readonly hasReadAll: boolean; readAllNext(): void } | undefined;
  /** The connections that no door has yet. `gather` resolves when those of this moment have arrived. Undefined in the main thread. */
  readonly arrivals?: { arePending(): boolean; gather(): Promise<void> } | undefined;
}

interface Call {
  /** Undefined while it waits for new connections. */
  number: number | undefined;
  readonly clients: readonly Session[];
  ticks: number;
}

export class RollCall {
  readonly #parts: CommonParts;
  readonly #sockets: DoorSockets;
  readonly #calls: RollCalls;
  readonly #door: number = 0;
  /** The other doors that may have sockets. The main thread's has none beside doors with threads. */
  readonly #others: readonly number[];
  /** For each door that has let a call time out, its last answer before that. Nobody waits for it until it gives another. */
  readonly #stalled = new Map<number, number>();
  readonly #busyChannels = new BusyChannels();
  #subscribeCount = 0;
  #call: Call | undefined;
  /** The call for which new connections are being gathered. If that has timed out, no other waits for them meanwhile. */
  #gatheringFor: Call | undefined;
  /** The clients whose SUBSCRIBE waits for another node, oldest first, each with the last call that need not wait for it. */
  readonly #forwarded = new Map<Session, { readonly behind: number; ticks: number }>();
  /** The newest call for which the sockets are being read, the last one after which the sockets were read, and the last one that has been answered. */
  #seen = 0;
  #read = 0;
  #answered = 0;

  constructor(parts: CommonParts, sockets: DoorSockets) {
    const { control: { rollCalls, doorCount }, links: { door } } = parts;
    this.#parts = parts;
    this.#sockets = sockets;
    this.#calls = rollCalls;
    this.#door = door;
    this.#others = door === 0 ? [] : Array.from({ length: doorCount - 1 }, (_, i) => i + 1).filter((other) => other !== door);
  }

  /** Whether a client's PUBLISH has to wait for a call. */
  holds(session: Session, request: Request): boolean {
    if (this.#isExempt(session) || this.#currentBusyChannels().note(session.index, request)) return false;
    if (this.#mayBeUnread() || this.#call !== undefined || this.#hasArrivals()) return true;
    session.wait.calledAtBytes = session.connection.receivedBytes;
    return false;
  }

  /** Whether `holds` would let a PUBLISH go on without a look at other doors. Only `holds` counts messages. */
  letsPass(session: Session, request: Request): boolean {
    return this.#isExempt(session) || this.#currentBusyChannels().isBusy(session.index, request);
  }

  /** Notes a SUBSCRIBE that is about to wait for another node. */
  noteForwarded(session: Session): void {
    this.#calls.noteSubscribe();
    if (!this.#forwarded.has(session)) this.#forwarded.set(session, { behind: this.#read, ticks: 0 });
  }

  /** Answers the calls of others and makes this door's own, in each turn. Returns true if another turn has to follow once the sockets are read. */
  look(): boolean {
    if (this.#others.length === 0 && this.#forwarded.size === 0 && this.#call === undefined && !this.#isCallWanted()) return false;
    const { wire } = this.#sockets;
    if (wire?.hasReadAll !== false) this.#read = this.#seen;
    const isRetrying = this.#forwarded.size > 0 && this.#dropConfirmed();
    const oldest = this.#forwarded.size === 0 ? undefined : this.#forwarded.values().next().value;
    this.#answer(oldest?.behind ?? this.#read);
    const number = this.#call?.number;
    const isHeldHere = number !== undefined && distance(oldest?.behind ?? this.#read, number) < 0;
    if (number !== undefined && !isHeldHere && !this.#others.some(this.#isMissing)) this.#end(this.#call!);
    else if (number === undefined && this.#call !== undefined && this.#call.ticks >= ticksMax) this.#end(this.#call);
    if (this.#call === undefined && this.#isCallWanted()) this.#begin();
    if (this.#call !== undefined && this.#call.number === undefined && this.#call !== this.#gatheringFor) this.#callDoors(this.#call);
    if (this.#seen !== this.#read) return true;
    this.#seen = this.#calls.newest;
    if (this.#seen !== this.#read) wire?.readAllNext();
    return this.#seen !== this.#read || isRetrying;
  }

  /** Has to be called ten times a second. */
  tick(): void {
    this.#busyChannels.tick();
    if (this.#forwarded.size > 0) this.#parts.control.wakeDoor(this.#door);
    for (const [session, entry] of this.#forwarded) if (++entry.ticks >= ticksMax) this.#forwarded.delete(session);
    if (this.#call === undefined) return;
    const late = ++this.#call.ticks < ticksMax || this.#call.number === undefined ? [] : this.#others.filter(this.#isMissing);
    for (const door of late) this.#stalled.set(door, this.#calls.answeredBy(door));
    this.#parts.control.wakeDoor(this.#door);
  }

  #isExempt({ wait, connection, who }: Session): boolean {
    if (wait.calledAtBytes === connection.receivedBytes || who.isInternal || wait.isAlone) return true;
    return this.#sockets.arrivals === undefined && !this.#mayBeUnread();
  }

  #mayBeUnread(): boolean {
    return this.#forwarded.size > 0 || this.#sockets.wire?.hasNewSocket === true || this.#others.some(this.#isAwaited);
  }

  /** A SUBSCRIBE on the node ends all steady streams. */
  #currentBusyChannels(): BusyChannels {
    const { subscribeCount } = this.#calls;
    if (subscribeCount !== this.#subscribeCount) this.#busyChannels.clear();
    this.#subscribeCount = subscribeCount;
    return this.#busyChannels;
  }

  #isCallWanted(): boolean {
    return this.#parts.waiting.for(Wait.doors).size > 0;
  }

  /** Forgets the clients that wait for no other node any more. Returns whether one tries its SUBSCRIBE again in this turn, which may end it. */
  #dropConfirmed(): boolean {
    let isRetrying = false;
    for (const session of this.#forwarded.keys()) {
      const { reason } = session.wait;
      if (reason === Wait.turn && !session.closing) isRetrying = true;
      else if (reason !== Wait.primary && reason !== Wait.command) this.#forwarded.delete(session);
    }
    return isRetrying;
  }

  #answer(number: number): void {
    if (number === this.#answered) return;
    this.#calls.answer(this.#door, this.#answered = number);
    for (const door of this.#others) if (this.#calls.isWaiting(door)) this.#parts.control.wakeDoor(door);
  }

  #hasArrivals(): boolean {
    return this.#gatheringFor === undefined && this.#sockets.arrivals?.arePending() === true;
  }

  #begin(): void {
    const { control, waiting } = this.#parts;
    this.#call = { number: undefined, clients: [...waiting.for(Wait.doors)], ticks: 0 };
    if (!this.#hasArrivals()) return;
    this.#gatheringFor = this.#call;
    void this.#sockets.arrivals!.gather().finally(() => {
      this.#gatheringFor = undefined;
      control.wakeDoor(this.#door);
    });
  }

  #callDoors(call: Call): void {
    const { control } = this.#parts;
    call.number = this.#calls.begin(this.#door);
    for (const door of this.#others) if (control.figures.isRunning(door)) control.wakeDoor(door);
  }

  #end({ clients }: Call): void {
    this.#call = undefined;
    this.#calls.end(this.#door);
    for (const session of clients) if (session.wait.reason === Wait.doors) this.#parts.attempt(session, this.#release);
  }

  readonly #release = (session: Session): void => {
    session.wait.calledAtBytes = session.connection.receivedBytes;
    this.#parts.waiting.begin(session, Wait.turn, session.wait.held);
    this.#parts.agenda.touch(session);
  };

  readonly #isAwaited = (door: number): boolean =>
    this.#parts.control.figures.isRunning(door) && this.#stalled.get(door) !== this.#calls.answeredBy(door);

  readonly #isMissing = (door: number): boolean => this.#isAwaited(door) && distance(this.#calls.answeredBy(door), this.#call!.number!) < 0;
}
