/**
 * Sends the clients of a member away that cannot serve them, since the other members may. Most libraries keep their
 * connection after an error, so it is closed. They then take the first server that answers their greeting, so the
 * greeting is refused too, which also fails a load balancer's check.
 */
import { fullNames } from '../../commands/table/table.ts';
import type { Session } from '../../door/clients/session.ts';
import type { Primary } from './primary.ts';
import type { Relay } from './relay.ts';

/** Holds 1 for each command by which libraries and load balancers test a connection. */
export const testsConnection = Uint8Array.from(fullNames, (name) => Number(['hello', 'ping', 'echo'].includes(name)));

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

/** Whether a client has a connection of its own, which it can open elsewhere. */
export function isApplication({ who, connection }: Session): boolean {
  return !who.isInternal && !who.isMember && !who.isReplica && who.relayed === undefined && !connection.isHttp;
}
