/**
 * Sends the clients of a member away that cannot serve them, since the other members may. Most libraries keep their
 * connection after an error, so it is closed. PING is refused too, which fails a load balancer's check. HELLO works, so
 * that clients of RESP3 can examine the member.
 */
import { fullNames } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import type { Request } from '../../protocol/request.ts';
import type { Primary } from './primary.ts';
import type { Relay } from './relay.ts';

/** Holds 1 for each command by which libraries and load balancers test a connection. */
export const testsConnection = Uint8Array.from(fullNames, (name) => Number(['ping', 'echo'].includes(name)));

const setInfoId = fullNames.indexOf('client|setinfo');

/** A client stays for so long, so that the rest of its pipeline is answered, and it cannot reconnect in a busy loop. */
const graceMs = 250;

export class Outage {
  readonly #primary: Primary;
  readonly #leaving = new WeakSet<Session>();
  #hasServed = false;

  constructor(primary: Primary) {
    this.#primary = primary;
  }

  /**
   * Whether the member has lost its primary, and commands no longer wait for one. One that has had none since its start
   * still answers PING, since a script may wait for that before it starts the next member.
   */
  get isOn(): boolean {
    const { kind } = this.#primary.route.standing;
    return this.#hasServed && (kind === 'failing' || (kind === 'waiting' && this.#primary.isOverdue));
  }

  /** Called when the door's clients go by a new route. */
  follow(): void {
    const { route, parts } = this.#primary;
    this.#hasServed ||= route.standing.kind === 'leading' || route.standing.kind === 'following';
    if (!this.isOn) return;
    // Those that listen to Sentinel's channels would not hear of the next primary here.
    for (const session of parts.door.sessions) {
      if (session.subscriptions !== undefined && session.relay?.isMoving !== true) this.sendAway(session);
    }
  }

  /** Closes a client in a moment, unless it is served by then. */
  sendAway(session: Session): void {
    if (!isApplication(session) || this.#leaving.has(session)) return;
    const { after, door } = this.#primary.parts;
    this.#leaving.add(session);
    after(graceMs, () => {
      this.#leaving.delete(session);
      if (session.connection.isClosed || this.#serves(session)) return;
      session.closing = true;
      door.resume(session);
    });
  }

  #serves({ relay }: Session): boolean {
    const { kind } = this.#primary.route.standing;
    return kind === 'leading' || (kind === 'following' && (relay as Relay | undefined)?.isReady === true);
  }
}

/**
 * Whether a command is the end of Lettuce's handshake. Lettuce asks only the first Sentinel that it can connect to, and
 * ignores an error here. So this command waits, and its client is closed unless a primary comes.
 */
export function endsLettuceHandshake(request: Request): boolean {
  return request.id === setInfoId && request.length(3) < 256 && request.text(3).startsWith('Lettuce');
}

/** Whether a client has a connection of its own, which it can open elsewhere. */
export function isApplication({ who, connection }: Session): boolean {
  return !who.isInternal && !who.isMember && !who.isReplica && who.relayed === undefined && !connection.isHttp;
}
